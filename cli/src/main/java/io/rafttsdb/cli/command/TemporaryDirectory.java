package io.rafttsdb.cli.command;

import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A scratch directory that is deleted when the command ends, even by Ctrl-C. */
public final class TemporaryDirectory implements AutoCloseable {

  private final Path directory;
  private final ShutdownHook atExit;

  public TemporaryDirectory(Path parent) throws IOException {
    directory = Files.createTempDirectory(parent.toAbsolutePath(), "raft-tsdb-");
    atExit = new ShutdownHook("scratch", this::delete);
  }

  public static Path defaultParent() {
    return Path.of(System.getProperty("java.io.tmpdir", "."));
  }

  /** Absolute, since a node on this machine may be told to read it. */
  public Path path() {
    return directory;
  }

  public Path directory(String name) throws IOException {
    return Files.createDirectories(directory.resolve(name));
  }

  private void delete() {
    try {
      DurableFiles.delete(directory);
    } catch (IOException e) {
      throw new UncheckedIOException("failed to delete " + directory + "; delete it manually", e);
    }
  }

  @Override
  public void close() {
    atExit.close();
    delete();
  }
}
