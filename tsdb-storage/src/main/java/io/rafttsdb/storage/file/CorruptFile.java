package io.rafttsdb.storage.file;

import java.io.IOException;
import java.nio.file.Path;

/**
 * A file violates its format. It is quarantined and fetched again, never repaired. The subclasses
 * stand for unsupported format versions.
 */
@SuppressWarnings("serial") // never serialized
public sealed class CorruptFile extends IOException {

  private final transient Path path;

  /** The offset is where the expected content should have been, in bytes. */
  public CorruptFile(Path path, long offset, String expected, String found) {
    super(path + " at offset " + offset + ": expected " + expected + ", found " + found);
    this.path = path;
  }

  /** Rejects any format version but the known one. The offset is the version's, in bytes. */
  public static void checkVersion(Path path, long offset, long known, long found)
      throws CorruptFile {
    if (found > known) {
      throw new FormatTooNew(path, offset, known, found);
    }
    if (found < known) {
      throw new FormatTooOld(path, offset, known, found);
    }
  }

  public Path path() {
    return path;
  }

  /** The file is intact, but only a newer release knows its format version. */
  public static final class FormatTooNew extends CorruptFile {

    /**
     * @param offset position of the version in the file, in bytes
     */
    public FormatTooNew(Path path, long offset, long newest, long found) {
      super(
          path,
          offset,
          "format version " + newest + " or older",
          "version " + found + ": upgrade this node");
    }
  }

  /** The file is intact, but its format version is no longer supported. */
  public static final class FormatTooOld extends CorruptFile {

    /**
     * @param offset position of the version in the file, in bytes
     */
    public FormatTooOld(Path path, long offset, long oldest, long found) {
      super(path, offset, "format version " + oldest + " or newer", "version " + found);
    }
  }
}
