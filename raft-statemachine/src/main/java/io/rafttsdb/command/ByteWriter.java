package io.rafttsdb.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/** A growable, append-only byte array. Not thread-safe. */
final class ByteWriter {
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private byte[] bytes;
  private int length;

  ByteWriter(int capacity) {
    bytes = new byte[Math.max(capacity, 16)];
  }

  int length() {
    return length;
  }

  void u8(int value) {
    reserve(1);
    bytes[length++] = (byte) value;
  }

  /** Seven bits a byte, the lowest first, the high bit set on all but the last. */
  void uvarint(long value) {
    reserve(10);
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      bytes[length++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    bytes[length++] = (byte) rest;
  }

  void signed(long value) {
    uvarint(zigzag(value));
  }

  void fixed64(long value) {
    reserve(8);
    LONG.set(bytes, length, value);
    length += 8;
  }

  void raw(byte[] source) {
    reserve(source.length);
    System.arraycopy(source, 0, bytes, length, source.length);
    length += source.length;
  }

  /** Writes a length, then the bytes. */
  void sized(byte[] source) {
    uvarint(source.length);
    raw(source);
  }

  /** Writes a count, then the elements. */
  <T> void list(List<T> elements, Consumer<T> element) {
    uvarint(elements.size());
    elements.forEach(element);
  }

  /** Writes a length-prefixed UTF-8 string. */
  void text(String text) {
    sized(text.getBytes(UTF_8));
  }

  /** A section: its id, its length, its bytes. */
  void section(int id, ByteWriter content) {
    u8(id);
    uvarint(content.length);
    reserve(content.length);
    System.arraycopy(content.bytes, 0, bytes, length, content.length);
    length += content.length;
  }

  byte[] toBytes() {
    return Arrays.copyOf(bytes, length);
  }

  static int uvarintSize(long value) {
    return (70 - Long.numberOfLeadingZeros(value | 1)) / 7;
  }

  static long zigzag(long value) {
    return (value << 1) ^ (value >> 63);
  }

  private void reserve(int count) {
    int needed = Math.addExact(length, count);
    if (needed > bytes.length) {
      bytes =
          Arrays.copyOf(
              bytes, (int) Math.min(Integer.MAX_VALUE - 8, Math.max(needed, bytes.length * 2L)));
    }
  }
}
