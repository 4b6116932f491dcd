package io.rafttsdb.node.ingest;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.wire.SeriesMessage;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads {@link RawLabels} in the form that most new series have: sorted, ASCII, none empty and each
 * shorter than 128 bytes. Their bytes are canonical already, so they need no strings and no
 * sorting.
 */
final class PlainLabels {

  /** Far fewer than {@link RawLabels#COUNT_MAX} labels fit into this. */
  private static final int BYTES_MAX = 64 << 10;

  /** Three tags and three lengths, and a byte each of name and value. */
  private static final int LABEL_BYTES_MIN = 8;

  private static final int SHORT_BYTES = 2 * Long.BYTES;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private PlainLabels() {}

  /** Null if the labels have any other form, valid or not. */
  static @Nullable Labels copy(byte[] message, int start, int end) {
    if (end - start > BYTES_MAX || !isAscii(message, start, end)) {
      return null;
    }
    byte[] canonical = new byte[end - start];
    int length = copy(message, start, end, canonical);
    return length < 0 ? null : Labels.ofCanonical(Arrays.copyOf(canonical, length));
  }

  /** The same without a check of the characters. Returns the canonical length, or -1. */
  static int copy(byte[] message, int start, int end, byte[] canonical) {
    if (end - start > canonical.length) {
      return -1;
    }
    int length = 0;
    int lastName = start;
    int lastNameEnd = start;
    int at = start;
    while (end - at >= LABEL_BYTES_MIN) {
      int labelEnd = at + 2 + message[at + 1];
      int name = at + 4;
      int nameEnd = name + message[name - 1];
      int value = nameEnd + 2;
      boolean isPlain =
          name < nameEnd
              && value < labelEnd
              && labelEnd <= end
              && message[at] == SeriesMessage.LABEL
              && message[name - 2] == SeriesMessage.LABEL_NAME
              && message[value - 2] == SeriesMessage.LABEL_VALUE
              && message[value - 1] == labelEnd - value
              && ((lastName < lastNameEnd && (message[lastName] & 0xff) < (message[name] & 0xff))
                  || Arrays.compareUnsigned(message, lastName, lastNameEnd, message, name, nameEnd)
                      < 0);
      if (!isPlain) {
        return -1;
      }
      length = append(message, name - 1, nameEnd, canonical, length);
      length = append(message, value - 1, labelEnd, canonical, length);
      lastName = name;
      lastNameEnd = nameEnd;
      at = labelEnd;
    }
    return at == end ? length : -1;
  }

  private static boolean isAscii(byte[] message, int start, int end) {
    int bits = 0;
    for (int at = start; at < end; at++) {
      bits |= message[at];
    }
    return bits >= 0;
  }

  /**
   * Most names and values are short: two 8-byte moves beat a call, and the excess is overwritten or
   * ignored.
   */
  private static int append(byte[] message, int start, int end, byte[] to, int length) {
    if (end - start <= SHORT_BYTES
        && message.length - start >= SHORT_BYTES
        && to.length - length >= SHORT_BYTES) {
      LONG.set(to, length, (long) LONG.get(message, start));
      LONG.set(to, length + Long.BYTES, (long) LONG.get(message, start + Long.BYTES));
    } else {
      System.arraycopy(message, start, to, length, end - start);
    }
    return length + end - start;
  }
}
