package io.rafttsdb.wire;

import static io.rafttsdb.wire.WireType.FIXED64;
import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;
import static io.rafttsdb.wire.WireType.VARINT;

/**
 * The {@code prometheus.Histogram} message: its field tags, and writers for groups of fields.
 * Default values are written too, so that a zero keeps its sign.
 */
public final class HistogramMessage {

  public static final int COUNT_INT = 1 << TYPE_BITS | VARINT;
  public static final int COUNT_FLOAT = 2 << TYPE_BITS | FIXED64;
  public static final int SUM = 3 << TYPE_BITS | FIXED64;
  public static final int SCHEMA = 4 << TYPE_BITS | VARINT;
  public static final int ZERO_THRESHOLD = 5 << TYPE_BITS | FIXED64;
  public static final int ZERO_COUNT_INT = 6 << TYPE_BITS | VARINT;
  public static final int ZERO_COUNT_FLOAT = 7 << TYPE_BITS | FIXED64;
  public static final int NEGATIVE_SPAN = 8 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int NEGATIVE_DELTAS = 9 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int NEGATIVE_COUNTS = 10 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int POSITIVE_SPAN = 11 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int POSITIVE_DELTAS = 12 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int POSITIVE_COUNTS = 13 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int RESET_HINT = 14 << TYPE_BITS | VARINT;
  public static final int TIMESTAMP = 15 << TYPE_BITS | VARINT;
  public static final int CUSTOM_BOUNDS = 16 << TYPE_BITS | LENGTH_DELIMITED;

  /** The start time. Defined by remote write 2.0; nodes accept it in 1.0 too. */
  public static final int START = 17 << TYPE_BITS | VARINT;

  public static final int SPAN_OFFSET = 1 << TYPE_BITS | VARINT;
  public static final int SPAN_LENGTH = 2 << TYPE_BITS | VARINT;

  private HistogramMessage() {}

  /** Writes the counts of an integer histogram. Each bucket is a delta from the previous one. */
  public static void integers(
      ProtoWriter out, long count, long zeroCount, long[] negativeDeltas, long[] positiveDeltas) {
    out.varint(COUNT_INT, count).varint(ZERO_COUNT_INT, zeroCount);
    deltas(out, NEGATIVE_DELTAS, negativeDeltas);
    deltas(out, POSITIVE_DELTAS, positiveDeltas);
  }

  /** Counts of a float histogram, as bits. */
  public static void floats(
      ProtoWriter out, long count, long zeroCount, long[] negative, long[] positive) {
    out.fixed64(COUNT_FLOAT, count).fixed64(ZERO_COUNT_FLOAT, zeroCount);
    floats(out, NEGATIVE_COUNTS, negative);
    floats(out, POSITIVE_COUNTS, positive);
  }

  /** Writes the fields that both kinds share; doubles are given as bits. */
  public static void common(ProtoWriter out, long sum, int schema, long zeroThreshold) {
    out.fixed64(SUM, sum).varint(SCHEMA, zigzag32(schema)).fixed64(ZERO_THRESHOLD, zeroThreshold);
  }

  /** The spans of one side. */
  public static void spans(ProtoWriter out, int tag, int[] offsets, int[] lengths) {
    for (int i = 0; i < offsets.length; i++) {
      long offset = zigzag32(offsets[i]);
      out.varint(tag, 2L + ProtoWriter.varintSize(offset) + ProtoWriter.varintSize(lengths[i]))
          .varint(SPAN_OFFSET, offset)
          .varint(SPAN_LENGTH, lengths[i]);
    }
  }

  private static long zigzag32(int value) {
    return ProtoWriter.zigzag(value) & 0xffff_ffffL;
  }

  public static void deltas(ProtoWriter out, int tag, long[] deltas) {
    if (deltas.length > 0) {
      long size = 0;
      for (long delta : deltas) {
        size += ProtoWriter.varintSize(ProtoWriter.zigzag(delta));
      }
      out.varint(tag, size);
      for (long delta : deltas) {
        out.varint(ProtoWriter.zigzag(delta));
      }
    }
  }

  /** Writes a packed field of doubles, given as bits. */
  public static void floats(ProtoWriter out, int tag, long[] bits) {
    if (bits.length > 0) {
      out.varint(tag, (long) bits.length * Long.BYTES);
      for (long each : bits) {
        out.fixed64(each);
      }
    }
  }
}
