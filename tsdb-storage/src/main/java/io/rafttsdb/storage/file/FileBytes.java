package io.rafttsdb.storage.file;

import io.rafttsdb.storage.model.Uvarint;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * Sequentially decodes bytes copied from a file: big-endian numbers, uvarints (LEB128) and zigzag
 * varints. Malformed input throws {@link CorruptFile} with the file offset. Not thread-safe.
 */
public final class FileBytes {

  public static final VarHandle INT =
      MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

  private final Path path;
  private final long fileOffset;
  private final byte[] bytes;
  private final int end;
  private int at;

  /** Decodes bytes[start, end); {@code fileOffset} is the file offset of bytes[start]. */
  public FileBytes(Path path, long fileOffset, byte[] bytes, int start, int end) {
    this.path = path;
    this.fileOffset = fileOffset - start;
    this.bytes = bytes;
    this.at = start;
    this.end = end;
  }

  public long fileOffset() {
    return fileOffset + at;
  }

  public int position() {
    return at;
  }

  public int remaining() {
    return end - at;
  }

  public CorruptFile corrupt(String expected, String found) {
    return new CorruptFile(path, fileOffset(), expected, found);
  }

  private void require(int count, String what) throws CorruptFile {
    if (count < 0 || count > end - at) {
      throw corrupt(what + " of " + count + " bytes", remaining() + " bytes");
    }
  }

  /** Verifies the CRC-32C that follows the bytes; {@code fileOffset} is that of bytes[start]. */
  public static void checkChecksum(
      Path path, long fileOffset, byte[] bytes, int start, int length, String of)
      throws CorruptFile {
    CRC32C crc = new CRC32C();
    crc.update(bytes, start, length);
    int found = (int) INT.get(bytes, start + length);
    checkChecksum(path, fileOffset + length, (int) crc.getValue(), found, of);
  }

  static void checkChecksum(Path path, long fileOffset, int expected, int found, String of)
      throws CorruptFile {
    if (found != expected) {
      HexFormat hex = HexFormat.of();
      throw new CorruptFile(
          path,
          fileOffset,
          "checksum " + hex.toHexDigits(expected) + " of " + of,
          hex.toHexDigits(found));
    }
  }

  public int uint8() throws CorruptFile {
    require(1, "a number");
    return bytes[at++] & 0xff;
  }

  public long int64() throws CorruptFile {
    require(Long.BYTES, "a number");
    long value = (long) LONG.get(bytes, at);
    at += Long.BYTES;
    return value;
  }

  public long uvarint() throws CorruptFile {
    int last = at + Math.min(end - at, Uvarint.BYTES_MAX);
    long value = 0;
    for (int i = at, shift = 0; i < last; i++, shift += 7) {
      byte b = bytes[i];
      value |= (b & 0x7fL) << shift;
      if (b >= 0) {
        at = i + 1;
        return value;
      }
    }
    boolean isTooLong = last - at == Uvarint.BYTES_MAX;
    at = last;
    throw isTooLong
        ? corrupt("a 64-bit varint", "a longer one")
        : corrupt("the rest of a varint", "no more bytes");
  }

  public int uvarint(int max, String what) throws CorruptFile {
    long value = uvarint();
    if (value < 0 || value > max) {
      throw corrupt(what + " of at most " + max, Long.toUnsignedString(value));
    }
    return (int) value;
  }

  public long zigzag() throws CorruptFile {
    long value = uvarint();
    return (value >>> 1) ^ -(value & 1);
  }
}
