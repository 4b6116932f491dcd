package io.rafttsdb.jepsen.environment;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Gives each node its own file system in an image file. Cutting its power loses everything that was
 * not fsynced, including file names and sizes.
 */
public final class Disks implements AutoCloseable {

  private static final long IMAGE_BYTES = 2L << 30;

  private final Map<String, Path> images = new HashMap<>();
  private final List<Path> mounted = new ArrayList<>();

  /** Creates a node's disk and mounts it. */
  public void add(String node, Path image, Path mountPoint) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(image.toFile(), "rw")) {
      file.setLength(IMAGE_BYTES);
    }
    Shell.run("mkfs.xfs", "-q", "-f", image.toString());
    Files.createDirectories(mountPoint);
    images.put(node, image);
    mounted.add(mountPoint);
    mount(node, mountPoint);
  }

  /** Discards everything that is not on disk yet. The caller must kill the node. */
  public void cutPower(Path mountPoint) {
    Shell.run("xfs_io", "-x", "-c", "shutdown", mountPoint.toString());
  }

  /** Remounts a disk after a power cut. No process may still be using it. */
  public void restorePower(String node, Path mountPoint) {
    Shell.run("umount", mountPoint.toString());
    mount(node, mountPoint);
  }

  /** Blocks all writes and fsyncs until {@link #thaw}. */
  public void freeze(Path mountPoint) {
    Shell.run("fsfreeze", "-f", mountPoint.toString());
  }

  /** Unblocks a frozen disk. Does nothing if it is not frozen. */
  public void thaw(Path mountPoint) {
    Shell.Result result = Shell.attempt("", List.of("fsfreeze", "-u", mountPoint.toString()));
    if (result.code() != 0 && !result.output().contains("Invalid argument")) {
      throw new IllegalStateException("thawing " + mountPoint + ": " + result.output());
    }
  }

  /** Unmounts all disks, even those without power. No process may still be using them. */
  @Override
  public void close() {
    for (Path mountPoint : mounted) {
      Shell.attempt("", List.of("fsfreeze", "-u", mountPoint.toString()));
      Shell.attempt("", List.of("umount", mountPoint.toString()));
    }
    mounted.clear();
  }

  private void mount(String node, Path mountPoint) {
    Path image = images.get(node);
    if (image == null) {
      throw new IllegalArgumentException(node + " has no disk of its own");
    }
    Shell.run("", List.of("mount", "-o", "loop", image.toString(), mountPoint.toString()));
  }
}
