package io.rafttsdb.node.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.wire.Snappy;
import java.io.ByteArrayOutputStream;

/** Builds the bytes of a remote write request by hand, wrong ones too. */
public final class RawRequest {

  public static final int SERIES = 1;
  public static final int METADATA = 3;
  public static final int LABEL = 1;
  public static final int SAMPLE = 2;
  public static final int EXEMPLAR = 3;
  public static final int HISTOGRAM = 4;

  private final ByteArrayOutputStream out = new ByteArrayOutputStream();

  /** Labels as names and values in turn, in this order. */
  public static byte[] labels(String... namesAndValues) {
    RawRequest labels = new RawRequest();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      labels.field(
          LABEL,
          new RawRequest()
              .field(1, namesAndValues[i].getBytes(UTF_8))
              .field(2, namesAndValues[i + 1].getBytes(UTF_8))
              .bytes());
    }
    return labels.bytes();
  }

  public static byte[] sample(long timestampMs, double value) {
    return new RawRequest()
        .fixed64(1, Double.doubleToRawLongBits(value))
        .varint(2, timestampMs)
        .bytes();
  }

  /** An exemplar with its labels as names and values in turn. */
  public static byte[] exemplar(long timestampMs, double value, String... namesAndValues) {
    return new RawRequest()
        .raw(labels(namesAndValues))
        .fixed64(2, Double.doubleToRawLongBits(value))
        .varint(3, timestampMs)
        .bytes();
  }

  public static byte[] metadata(int type, String family, String help, String unit) {
    return new RawRequest()
        .varint(1, type)
        .field(2, family.getBytes(UTF_8))
        .field(4, help.getBytes(UTF_8))
        .field(5, unit.getBytes(UTF_8))
        .bytes();
  }

  /** Bytes as they are. */
  public RawRequest raw(byte[] bytes) {
    out.writeBytes(bytes);
    return this;
  }

  /** A field with a length. */
  public RawRequest field(int number, byte[] content) {
    varint(number << 3 | 2);
    varint(content.length);
    out.writeBytes(content);
    return this;
  }

  public RawRequest varint(int number, long value) {
    return varint(number << 3).varint(value);
  }

  public RawRequest fixed64(int number, long bits) {
    return varint(number << 3 | 1).fixed64(bits);
  }

  public RawRequest fixed64(long bits) {
    for (int shift = 0; shift < Long.SIZE; shift += Byte.SIZE) {
      out.write((int) (bits >>> shift));
    }
    return this;
  }

  public RawRequest varint(long value) {
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      out.write((int) ((rest & 0x7f) | 0x80));
      rest >>>= 7;
    }
    out.write((int) rest);
    return this;
  }

  public byte[] bytes() {
    return out.toByteArray();
  }

  /** As a body: one snappy block. */
  public byte[] body() {
    return compress(bytes());
  }

  public static byte[] compress(byte[] message) {
    return new Snappy().compress(message, message.length);
  }
}
