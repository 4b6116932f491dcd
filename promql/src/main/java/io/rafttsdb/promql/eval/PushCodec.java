package io.rafttsdb.promql.eval;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.Arrays;

/**
 * The encoding of pushed queries and their answers. Numbers are varints, and bytes and texts follow
 * their length. {@link ColumnCodec} encodes columns.
 */
final class PushCodec {
  private static final int BYTES_MAX = 1 << 30;

  private PushCodec() {}

  /** Its buffer is charged until it is closed. */
  static final class Writer implements AutoCloseable {
    private static final int FIRST_BYTES = 256;

    private final RequestBudget request;
    private byte[] buffer = new byte[0];
    private int size;

    Writer(RequestBudget request) {
      this.request = request;
    }

    Writer number(long value) {
      long rest = value;
      for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
        put(rest | 0x80);
      }
      put(rest);
      return this;
    }

    Writer text(String text) {
      return bytes(text.getBytes(UTF_8));
    }

    Writer bytes(byte[] bytes) {
      return bytes(bytes, bytes.length);
    }

    private Writer bytes(byte[] bytes, int length) {
      number(length);
      reserve(length);
      System.arraycopy(bytes, 0, buffer, size, length);
      size += length;
      return this;
    }

    void section(Writer section) {
      bytes(section.buffer, section.size);
    }

    void put(long lowByte) {
      reserve(1);
      buffer[size++] = (byte) lowByte;
    }

    private void reserve(int more) {
      long needed = (long) size + more;
      if (needed <= buffer.length) {
        return;
      }
      if (needed > BYTES_MAX) {
        throw new QueryLimitExceeded(
            "the aggregates of one shard exceed 1 GiB; ask for fewer groups, a larger step or a shorter time");
      }
      int before = buffer.length;
      int capacity = Math.clamp(2L * before + FIRST_BYTES, (int) needed, BYTES_MAX);
      request.charge(capacity);
      buffer = Arrays.copyOf(buffer, capacity);
      request.release(before);
    }

    /** The result stays charged. */
    byte[] toBytes() {
      request.charge(size);
      return Arrays.copyOf(buffer, size);
    }

    @Override
    public void close() {
      request.release(buffer.length);
    }
  }

  /** Throws {@link IllegalArgumentException} for malformed input. */
  static final class Reader {
    private final byte[] bytes;
    private final int end;
    private int at;

    Reader(byte[] bytes) {
      this(bytes, 0, bytes.length);
    }

    private Reader(byte[] bytes, int at, int end) {
      this.bytes = bytes;
      this.at = at;
      this.end = end;
    }

    /** Another reader of what is left. */
    Reader copy() {
      return new Reader(bytes, at, end);
    }

    long number() {
      long value = 0;
      for (int shift = 0; ; shift += 7) {
        require(shift < Long.SIZE);
        int next = next();
        value |= (next & 0x7fL) << shift;
        if (next < 0x80) {
          return value;
        }
      }
    }

    int count() {
      long value = number();
      require(value >= 0 && value <= Integer.MAX_VALUE);
      return (int) value;
    }

    Reader section() {
      int length = count();
      require(length <= end - at);
      at += length;
      return new Reader(bytes, at - length, at);
    }

    byte[] bytes() {
      Reader section = section();
      return Arrays.copyOfRange(bytes, section.at, section.end);
    }

    String text() {
      return new String(bytes(), UTF_8);
    }

    int next() {
      require(at < end);
      return Byte.toUnsignedInt(bytes[at++]);
    }

    void require(boolean isValid) {
      if (!isValid) {
        throw new IllegalArgumentException("malformed push-down message at byte " + at);
      }
    }
  }
}
