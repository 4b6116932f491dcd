package io.rafttsdb.storage.file;

import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Predicate;

/** Counts the bytes of some files instead of writing them. Not thread-safe. */
public final class CountingDisk implements Disk {

  private final Disk disk;
  private final Predicate<Path> isCounted;
  private long countedBytes;

  public CountingDisk(Disk disk, Predicate<Path> isCounted) {
    this.disk = disk;
    this.isCounted = isCounted;
  }

  public long countedBytes() {
    return countedBytes;
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return isCounted.test(file) ? new CountedFile() : disk.create(file);
  }

  @Override
  public void createDirectory(Path directory) throws IOException {
    disk.createDirectory(directory);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    disk.rename(from, to);
  }

  @Override
  public void link(Path existing, Path link) throws IOException {
    disk.link(existing, link);
  }

  @Override
  public void delete(Path path) throws IOException {
    disk.delete(path);
  }

  @Override
  public void forceDirectory(Path directory) throws IOException {
    disk.forceDirectory(directory);
  }

  private final class CountedFile implements DiskFile {
    private long sizeBytes;

    @Override
    public void write(byte[] bytes, int offset, int length) {
      sizeBytes += length;
      countedBytes += length;
    }

    @Override
    public void overwrite(long position, byte[] bytes) {}

    @Override
    public long length() {
      return sizeBytes;
    }

    @Override
    public void force() {}

    @Override
    public void close() {}
  }
}
