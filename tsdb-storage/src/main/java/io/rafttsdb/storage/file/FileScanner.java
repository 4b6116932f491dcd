package io.rafttsdb.storage.file;

import io.rafttsdb.storage.model.Uvarint;
import java.io.IOException;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * Sequentially reads a range of a file written by {@link DiskOutput}, through a window that bounds
 * the memory whatever the file claims. Not thread-safe.
 */
public final class FileScanner {

  public static final int WINDOW_BYTES = 64 << 10;

  private final ReadableFile file;
  private final long end;
  private final byte[] window;
  private final CRC32C crc = new CRC32C();
  private long windowOffset;
  private int at;
  private int limit;
  private int summed;

  public FileScanner(ReadableFile file, long start, long end) throws CorruptFile {
    this(file, start, end, WINDOW_BYTES);
  }

  public FileScanner(ReadableFile file, long start, long end, int windowBytes) throws CorruptFile {
    file.checkRange(start, end - start);
    this.file = file;
    this.end = end;
    this.window = new byte[(int) Math.min(windowBytes, Math.max(end - start, 1))];
    this.windowOffset = start;
  }

  public long position() {
    return windowOffset + at;
  }

  public long remaining() {
    return end - position();
  }

  public CorruptFile corrupt(String expected, String found) {
    return new CorruptFile(file.path(), position(), expected, found);
  }

  private void fill() throws IOException {
    sum();
    windowOffset += at;
    at = 0;
    summed = 0;
    limit = (int) Math.min(window.length, end - windowOffset);
    if (limit == 0) {
      throw corrupt("more bytes", "the end of this file section");
    }
    try {
      file.read(windowOffset, window, 0, limit);
    } catch (IOException e) {
      limit = 0;
      throw e;
    }
  }

  private void sum() {
    crc.update(window, summed, at - summed);
    summed = at;
  }

  public int uint8() throws IOException {
    if (at == limit) {
      fill();
    }
    return window[at++] & 0xff;
  }

  public int int32() throws IOException {
    if (limit - at >= Integer.BYTES) {
      at += Integer.BYTES;
      return (int) FileBytes.INT.get(window, at - Integer.BYTES);
    }
    return uint8() << 24 | uint8() << 16 | uint8() << 8 | uint8();
  }

  public long int64() throws IOException {
    return (long) int32() << Integer.SIZE | uint32();
  }

  public long uint32() throws IOException {
    return Integer.toUnsignedLong(int32());
  }

  public long uvarint() throws IOException {
    long value = 0;
    for (int shift = 0; shift < Uvarint.BYTES_MAX * 7; shift += 7) {
      int b = uint8();
      value |= (long) (b & 0x7f) << shift;
      if (b < 0x80) {
        if ((b == 0 && shift > 0) || (shift == 63 && b > 1)) {
          throw corrupt("a 64-bit varint in its shortest form", "an overlong encoding");
        }
        return value;
      }
    }
    throw corrupt("a 64-bit varint", "a longer one");
  }

  public long zigzag() throws IOException {
    long value = uvarint();
    return (value >>> 1) ^ -(value & 1);
  }

  /** Reads a length and checks that that many bytes remain. */
  public int length(String what) throws IOException {
    return length(Integer.MAX_VALUE - 8, what);
  }

  public int length(int max, String what) throws IOException {
    long start = position();
    long length = uvarint();
    if (length < 0 || length > remaining() || length > max) {
      throw new CorruptFile(
          file.path(),
          start,
          what + " of at most " + Math.min(max, remaining()) + " bytes",
          Long.toUnsignedString(length));
    }
    return (int) length;
  }

  /** Reads the next bytes. The caller must have validated the count. */
  public byte[] bytes(int count) throws IOException {
    if (count > remaining()) {
      throw corrupt(count + " bytes", remaining() + " bytes");
    }
    byte[] bytes = new byte[count];
    bytes(bytes, 0, count);
    return bytes;
  }

  public void bytes(byte[] target, int start, int count) throws IOException {
    int to = start;
    int left = count;
    while (left > 0) {
      if (at == limit) {
        fill();
      }
      int part = Math.min(left, limit - at);
      System.arraycopy(window, at, target, to, part);
      at += part;
      to += part;
      left -= part;
    }
  }

  /** Skips bytes; they still count toward the checksum. */
  public void skip(long count) throws IOException {
    if (count < 0 || count > remaining()) {
      throw corrupt(count + " bytes", remaining() + " bytes");
    }
    long left = count;
    while (left > 0) {
      if (at == limit) {
        fill();
      }
      int part = (int) Math.min(left, limit - at);
      at += part;
      left -= part;
    }
  }

  /** Reads and checks a file's header: its magic number and one-byte format version. */
  public void header(int magic, int version, String of) throws IOException {
    int found = int32();
    if (found != magic) {
      HexFormat hex = HexFormat.of();
      throw new CorruptFile(
          file.path(), 0, "magic " + hex.toHexDigits(magic) + " of " + of, hex.toHexDigits(found));
    }
    CorruptFile.checkVersion(file.path(), position(), version, uint8());
  }

  public void startChecksum() {
    crc.reset();
    summed = at;
  }

  public void checkChecksum(String of) throws IOException {
    sum();
    int expected = (int) crc.getValue();
    long start = position();
    FileBytes.checkChecksum(file.path(), start, expected, int32(), of);
  }
}
