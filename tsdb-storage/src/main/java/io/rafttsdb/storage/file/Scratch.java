package io.rafttsdb.storage.file;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the {@link ScratchFile}s of one job, and deletes them when it is closed. Not thread-safe.
 */
public final class Scratch implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Scratch.class);

  public interface Names {
    /** The path of a file, which replaces whatever is there. */
    Path of(int number) throws IOException;
  }

  private final Disk disk;
  private final Names names;
  private final List<ScratchFile> files = new ArrayList<>();
  private int created;

  public Scratch(Disk disk, Names names) {
    this.disk = disk;
    this.names = names;
  }

  /** In a directory that only this job writes, and that is removed after a crash. */
  public static Scratch in(Disk disk, Path directory) {
    return new Scratch(disk, number -> directory.resolve("scratch-" + number + ".tmp"));
  }

  /** In the system's directory for temporary files, for a job that has none of its own. */
  public static Scratch ofSystem() {
    return new Scratch(new LocalDisk(), _ -> Files.createTempFile("raft-tsdb-", ".tmp"));
  }

  public ScratchFile create() throws IOException {
    Path path = names.of(created++);
    if (Files.exists(path)) {
      disk.delete(path);
    }
    files.add(new ScratchFile(disk, path));
    return files.getLast();
  }

  /** What can't be deleted only costs space, so it does not fail the job. */
  void delete(ScratchFile file) {
    files.remove(file);
    try {
      file.close();
    } catch (IOException e) {
      LOG.warn("failed to delete a temporary file", e);
    }
  }

  @Override
  public void close() {
    List.copyOf(files).forEach(this::delete);
  }
}
