package io.rafttsdb.storage.index;

import io.rafttsdb.storage.model.Labels;
import java.util.Arrays;

/**
 * A label set as one canonical byte array per label, in order, so that series can share the arrays
 * of common labels. That saves most of the memory of labels.
 */
public final class LabelBytes {

  /** Up to this length a plain loop is faster than the JDK's vectorized comparison. */
  private static final int SHORT_BYTES = 48;

  private LabelBytes() {}

  public static Labels join(byte[][] each) {
    int length = 0;
    for (byte[] label : each) {
      length += label.length;
    }
    byte[] canonical = new byte[length];
    int start = 0;
    for (byte[] label : each) {
      System.arraycopy(label, 0, canonical, start, label.length);
      start += label.length;
    }
    return Labels.ofCanonical(canonical);
  }

  /** Like {@link Labels#compareTo}. Shared labels are compared by reference. */
  @SuppressWarnings("ReferenceEquality") // equal arrays that are not shared are compared below
  public static int compare(byte[][] one, byte[][] other) {
    int common = Math.min(one.length, other.length);
    for (int i = 0; i < common; i++) {
      if (one[i] != other[i]) {
        int order = compareLabel(one[i], other[i]);
        if (order != 0) {
          return order;
        }
      }
    }
    return Integer.compare(one.length, other.length);
  }

  static int compareLabel(byte[] one, byte[] other) {
    int common = Math.min(one.length, other.length);
    if (one[0] != other[0] || Math.max(one.length, other.length) > SHORT_BYTES) {
      return compareStrings(one, other);
    }
    // The names are equally long, and each length takes one byte.
    int valueLength = 1 + one[0];
    for (int i = 1; i < common; i++) {
      if (one[i] != other[i] && i != valueLength) {
        return Byte.compareUnsigned(one[i], other[i]);
      }
    }
    return Integer.compare(one.length, other.length);
  }

  private static int compareStrings(byte[] one, byte[] other) {
    int start = 0;
    int otherStart = 0;
    int order = 0;
    for (int string = 0; string < 2 && order == 0; string++) { // the name, then the value
      int from = Labels.startOfString(one, start);
      int to = Labels.endOfString(one, start);
      int otherFrom = Labels.startOfString(other, otherStart);
      int otherTo = Labels.endOfString(other, otherStart);
      order = Arrays.compareUnsigned(one, from, to, other, otherFrom, otherTo);
      start = to;
      otherStart = otherTo;
    }
    return order;
  }

  public static boolean areOf(byte[][] each, Labels labels) {
    byte[] canonical = labels.canonical();
    int start = 0;
    for (byte[] label : each) {
      int end = start + label.length;
      if (end > canonical.length || !Arrays.equals(label, 0, label.length, canonical, start, end)) {
        return false;
      }
      start = end;
    }
    return start == canonical.length;
  }
}
