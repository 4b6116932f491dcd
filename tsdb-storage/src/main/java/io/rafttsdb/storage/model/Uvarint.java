package io.rafttsdb.storage.model;

import java.nio.ByteBuffer;

/** Unsigned 64-bit varints (LEB128): seven bits per byte, lowest first. */
public final class Uvarint {

  public static final int BYTES_MAX = 10;

  private Uvarint() {}

  public static void put(ByteBuffer out, long value) {
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      out.put((byte) (rest | 0x80));
      rest >>>= 7;
    }
    out.put((byte) rest);
  }

  /** Reads a number; throws {@link IllegalArgumentException} unless it is in its shortest form. */
  public static long take(ByteBuffer in) {
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      long b = in.get() & 0xff;
      value |= (b & 0x7f) << shift;
      if (b < 0x80) {
        if ((b == 0 && shift > 0) || (shift == 63 && b > 1)) {
          throw new IllegalArgumentException("a varint that is not in its shortest form");
        }
        return value;
      }
    }
    throw new IllegalArgumentException("a varint longer than " + BYTES_MAX + " bytes");
  }
}
