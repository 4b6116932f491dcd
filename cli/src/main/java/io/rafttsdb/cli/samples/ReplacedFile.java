package io.rafttsdb.cli.samples;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;

/** Writes a regular file under another name, so that an earlier one stays until {@link #commit}. */
final class ReplacedFile implements AutoCloseable {

  private final Path target;
  private final TemporaryDirectory work;
  private final Path draft;

  /** The scratch directory is used if only the file itself is writable, and not its directory. */
  ReplacedFile(Path file, Path scratch) throws IOException {
    boolean exists = Files.exists(file);
    this.target = exists ? file.toRealPath() : file.toAbsolutePath();
    Path parent = target.resolveSibling(".").normalize();
    if (!Files.isDirectory(parent)) {
      throw new NoSuchFileException(file.toString());
    }
    if (!Files.isWritable(exists ? target : parent)) {
      throw new AccessDeniedException(file.toString());
    }
    this.work = new TemporaryDirectory(Files.isWritable(parent) ? parent : scratch);
    this.draft = work.path().resolve("draft");
  }

  /** Where to write. */
  Path draft() {
    return draft;
  }

  void commit() throws IOException {
    try (FileChannel written = FileChannel.open(draft, StandardOpenOption.WRITE)) {
      written.force(true);
    }
    PosixFileAttributeView earlier =
        Files.getFileAttributeView(target, PosixFileAttributeView.class);
    if (earlier != null && Files.exists(target)) {
      Files.setPosixFilePermissions(draft, earlier.readAttributes().permissions());
    }
    try {
      Files.move(draft, target, ATOMIC_MOVE);
    } catch (FileSystemException e) {
      // A file that is mounted into a container, or in a read-only directory, can't be replaced.
      try (OutputStream out = Files.newOutputStream(target)) {
        long _ = Files.copy(draft, out);
      }
      return;
    }
    DurableFiles.forceParent(target);
  }

  @Override
  public void close() {
    work.close();
  }
}
