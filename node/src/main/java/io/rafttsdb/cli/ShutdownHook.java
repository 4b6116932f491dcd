package io.rafttsdb.cli;

import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs an action if the JVM shuts down, on Ctrl-C for example, before this is closed. */
final class ShutdownHook implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ShutdownHook.class);

  private final Thread hook;

  ShutdownHook(String name, Runnable action) {
    this.hook = new Thread(action, name);
    Runtime.getRuntime().addShutdownHook(hook);
  }

  @Override
  public void close() {
    if (hook.isAlive()) {
      return;
    }
    try {
      boolean _ = Runtime.getRuntime().removeShutdownHook(hook);
    } catch (IllegalStateException e) {
      LOG.debug("{} runs: the program ends", hook.getName(), e);
    }
  }

  /** A scratch directory that is deleted when the command ends, even by Ctrl-C. */
  static final class TemporaryDirectory implements AutoCloseable {

    private final Path directory;
    private final ShutdownHook atExit;

    TemporaryDirectory(Path parent) throws IOException {
      directory = Files.createTempDirectory(parent, "raft-tsdb-");
      atExit = new ShutdownHook("scratch", this::delete);
    }

    static Path defaultParent() {
      return Path.of(System.getProperty("java.io.tmpdir", "."));
    }

    Path path() {
      return directory;
    }

    Path directory(String name) throws IOException {
      return Files.createDirectories(directory.resolve(name));
    }

    private void delete() {
      try {
        DurableFiles.delete(directory);
      } catch (IOException e) {
        throw new UncheckedIOException("delete " + directory + " by hand", e);
      }
    }

    @Override
    public void close() {
      atExit.close();
      delete();
    }
  }
}
