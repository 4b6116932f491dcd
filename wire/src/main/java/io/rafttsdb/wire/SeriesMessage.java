package io.rafttsdb.wire;

import static io.rafttsdb.wire.WireType.FIXED64;
import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;
import static io.rafttsdb.wire.WireType.VARINT;
import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * The {@code prometheus.TimeSeries} message of remote write and remote read: the tags of its fields
 * and nested messages, and their writers. Default values are written too, so that a zero keeps its
 * sign.
 */
public final class SeriesMessage {

  public static final int LABEL = 1 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int SAMPLE = 2 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int EXEMPLAR = 3 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int HISTOGRAM = 4 << TYPE_BITS | LENGTH_DELIMITED;

  public static final int LABEL_NAME = 1 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int LABEL_VALUE = 2 << TYPE_BITS | LENGTH_DELIMITED;

  public static final int SAMPLE_VALUE = 1 << TYPE_BITS | FIXED64;
  public static final int SAMPLE_TIMESTAMP = 2 << TYPE_BITS | VARINT;

  /** The time at which a counter was 0. Defined by remote write 2.0; nodes accept it in 1.0 too. */
  public static final int SAMPLE_START = 3 << TYPE_BITS | VARINT;

  public static final int EXEMPLAR_LABEL = 1 << TYPE_BITS | LENGTH_DELIMITED;
  public static final int EXEMPLAR_VALUE = 2 << TYPE_BITS | FIXED64;
  public static final int EXEMPLAR_TIMESTAMP = 3 << TYPE_BITS | VARINT;

  private SeriesMessage() {}

  /** A label of a series or, under the same tag, of an exemplar. */
  public static void label(ProtoWriter out, String name, String value) {
    byte[] names = name.getBytes(UTF_8);
    byte[] values = value.getBytes(UTF_8);
    label(out, names, 0, names.length, values, 0, values.length);
  }

  /** Writes a label given as UTF-8 bytes. */
  public static void label(
      ProtoWriter out,
      byte[] names,
      int nameStart,
      int nameEnd,
      byte[] values,
      int valueStart,
      int valueEnd) {
    int name = nameEnd - nameStart;
    int value = valueEnd - valueStart;
    long length = 2L + ProtoWriter.varintSize(name) + name + ProtoWriter.varintSize(value) + value;
    out.varint(LABEL, length)
        .field(LABEL_NAME, names, nameStart, nameEnd)
        .field(LABEL_VALUE, values, valueStart, valueEnd);
  }

  /**
   * Writes a float sample.
   *
   * @param startMs the time at which a counter was 0; 0 if unknown
   */
  public static void sample(ProtoWriter out, long startMs, long timestampMs, long valueBits) {
    int start = startMs == 0 ? 0 : 1 + ProtoWriter.varintSize(startMs);
    out.varint(SAMPLE, 2L + Long.BYTES + ProtoWriter.varintSize(timestampMs) + start)
        .fixed64(SAMPLE_VALUE, valueBits)
        .varint(SAMPLE_TIMESTAMP, timestampMs);
    if (startMs != 0) {
      out.varint(SAMPLE_START, startMs);
    }
  }
}
