package io.rafttsdb.command;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * Reads a range of a byte array and never beyond it: every length is checked against what is left
 * before anything is read or allocated. Not thread-safe.
 */
final class ByteReader {
  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final byte[] bytes;
  private final int end;
  private final int listLengthMax;
  private int offset;

  ByteReader(byte[] bytes) {
    this(bytes, Integer.MAX_VALUE);
  }

  ByteReader(byte[] bytes, int listLengthMax) {
    this(bytes, 0, bytes.length, listLengthMax);
  }

  private ByteReader(byte[] bytes, int start, int end, int listLengthMax) {
    this.listLengthMax = listLengthMax;
    this.bytes = bytes;
    this.offset = start;
    this.end = end;
  }

  int remaining() {
    return end - offset;
  }

  int u8() throws MalformedBytes {
    if (offset == end) {
      throw new MalformedBytes(
          "unexpected end of input at offset " + offset + ", expected one more byte");
    }
    return bytes[offset++] & 0xff;
  }

  long uvarint() throws MalformedBytes {
    int start = offset;
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      int b = u8();
      if (shift == 63 && b > 1) {
        break;
      }
      value |= (long) (b & 0x7f) << shift;
      if (b < 0x80) {
        return value;
      }
    }
    throw new MalformedBytes("varint of more than 64 bits at offset " + start);
  }

  /** Reads a count, and checks that this many items of {@code bytesEachMin} bytes can follow. */
  int count(String what, int bytesEachMin) throws MalformedBytes {
    int start = offset;
    long count = uvarint();
    if (count < 0 || count > remaining() / bytesEachMin) {
      throw MalformedBytes.of(
          "%s count %s at offset %s, with %s bytes left",
          what, Long.toUnsignedString(count), start, remaining());
    }
    return (int) count;
  }

  /** Reads a value from the next bytes. */
  @FunctionalInterface
  interface Decoder<T> {
    T read() throws MalformedBytes, UnknownFormat;
  }

  /** Reads a {@link #count}, then that many elements. */
  <T> List<T> list(String what, int bytesEachMin, Decoder<T> element)
      throws MalformedBytes, UnknownFormat {
    int count = count(what, bytesEachMin);
    if (count > listLengthMax) {
      throw new MalformedBytes(
          "expected at most " + listLengthMax + " " + what + "s, got " + count);
    }
    List<T> elements = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      elements.add(element.read());
    }
    return elements;
  }

  long signed() throws MalformedBytes {
    return unzigzag(uvarint());
  }

  long fixed64() throws MalformedBytes {
    if (remaining() < 8) {
      throw new MalformedBytes(
          "expected 8 bytes at offset " + offset + ", only " + remaining() + " left");
    }
    long value = (long) LONG.get(bytes, offset);
    offset += 8;
    return value;
  }

  /** Reads {@code count} 8-byte numbers in bulk. */
  long[] fixed64s(int count) throws MalformedBytes {
    if (count > remaining() / 8) {
      throw new MalformedBytes(
          count + " times 8 bytes at offset " + offset + ", only " + remaining() + " left");
    }
    long[] values = new long[count];
    ByteBuffer.wrap(bytes, offset, count * 8)
        .order(ByteOrder.LITTLE_ENDIAN)
        .asLongBuffer()
        .get(values);
    offset += count * 8;
    return values;
  }

  /** Returns a reader over the next length-prefixed bytes. */
  ByteReader slice(String what) throws MalformedBytes {
    int length = count(what + " byte", 1);
    ByteReader slice = new ByteReader(bytes, offset, offset + length, listLengthMax);
    offset += length;
    return slice;
  }

  /** Reads a length-prefixed UTF-8 string. */
  String text() throws MalformedBytes {
    byte[] utf8 = slice("text").rest();
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(utf8)).toString();
    } catch (CharacterCodingException e) {
      throw new MalformedBytes("text of " + utf8.length + " bytes that is not UTF-8");
    }
  }

  byte[] raw(int length) throws MalformedBytes {
    if (remaining() < length) {
      throw new MalformedBytes(
          length + " bytes at offset " + offset + ", only " + remaining() + " left");
    }
    byte[] raw = Arrays.copyOfRange(bytes, offset, offset + length);
    offset += length;
    return raw;
  }

  byte[] rest() {
    byte[] rest = Arrays.copyOfRange(bytes, offset, end);
    offset = end;
    return rest;
  }

  void expectEnd(String what) throws MalformedBytes {
    if (offset != end) {
      throw new MalformedBytes(remaining() + " bytes after the end of " + what);
    }
  }

  static long unzigzag(long value) {
    return (value >>> 1) ^ -(value & 1);
  }

  /** Invalid bytes; decoding turns this into {@link LogCommand.Malformed}. */
  static final class MalformedBytes extends Exception {
    private static final long serialVersionUID = 1;

    MalformedBytes(String reason) {
      super(reason, null, false, false);
    }

    @SuppressWarnings("AnnotateFormatMethod") // no dependency on its annotations
    static MalformedBytes of(String format, Object... values) {
      return new MalformedBytes(String.format(Locale.ROOT, format, values));
    }
  }
}
