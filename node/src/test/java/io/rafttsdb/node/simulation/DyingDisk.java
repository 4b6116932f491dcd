package io.rafttsdb.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.LocalDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Fails every change after a number of them, as if the process were killed, and tracks what is not
 * forced.
 */
final class DyingDisk implements Disk {

  private final Disk disk = new LocalDisk();
  private final Set<Path> unforced = new HashSet<>();
  private final Set<Path> unforcedNames = new HashSet<>();
  private long operationsLeft = Long.MAX_VALUE;

  void dieAfter(int operations) {
    operationsLeft = operations;
  }

  boolean hasDied() {
    return operationsLeft < 0;
  }

  /** The files and directories whose name or content a power failure could lose. */
  List<Path> unforcedIn(Path directory) {
    return Stream.concat(unforced.stream(), unforcedNames.stream())
        .filter(path -> path.startsWith(directory))
        .toList();
  }

  private void operate() throws IOException {
    if (--operationsLeft < 0) {
      throw new IOException("the process has died");
    }
  }

  private void addName(Path path) throws IOException {
    operate();
    unforcedNames.add(path);
  }

  @Override
  public DiskFile create(Path path) throws IOException {
    addName(path);
    DiskFile file = disk.create(path);
    return new DiskFile() {
      @Override
      public void write(byte[] bytes, int offset, int length) throws IOException {
        operate();
        unforced.add(path);
        file.write(bytes, offset, length);
      }

      @Override
      public void overwrite(long position, byte[] bytes) throws IOException {
        operate();
        unforced.add(path);
        file.overwrite(position, bytes);
      }

      @Override
      public long length() {
        return file.length();
      }

      @Override
      public void force() throws IOException {
        operate();
        file.force();
        unforced.remove(path);
      }

      @Override
      public void close() throws IOException {
        file.close();
      }
    };
  }

  @Override
  public void createDirectory(Path directory) throws IOException {
    addName(directory);
    disk.createDirectory(directory);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    addName(to);
    unforcedNames.remove(from);
    assertThat(unforcedIn(from)).as("not forced before the rename to %s", to).isEmpty();
    disk.rename(from, to);
  }

  @Override
  public void link(Path existing, Path link) throws IOException {
    addName(link);
    disk.link(existing, link);
    if (unforced.contains(existing)) {
      unforced.add(link);
    }
  }

  @Override
  public void delete(Path path) throws IOException {
    operate();
    disk.delete(path);
    unforced.removeIf(each -> each.startsWith(path));
    unforcedNames.removeIf(each -> each.startsWith(path));
  }

  @Override
  public void forceDirectory(Path directory) throws IOException {
    operate();
    unforcedNames.removeIf(each -> directory.equals(each.getParent()));
  }
}
