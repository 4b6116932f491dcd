package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;

/** A chunk's encoding; the code is the byte stored in files. */
public enum Encoding {
  XOR(1, SampleKind.FLOAT),
  HISTOGRAM(2, SampleKind.HISTOGRAM),
  FLOAT_HISTOGRAM(3, SampleKind.FLOAT_HISTOGRAM),

  /** A {@link DenseChunk}; only in dense blocks, never in the Head or on the wire. */
  DENSE(128, SampleKind.FLOAT);

  private final int code;
  private final SampleKind kind;

  Encoding(int code, SampleKind kind) {
    this.code = code;
    this.kind = kind;
  }

  public int code() {
    return code;
  }

  public SampleKind kind() {
    return kind;
  }

  public boolean isAllowedIn(BlockEncoding block) {
    return this != (block == BlockEncoding.DENSE ? XOR : DENSE);
  }

  public static Encoding of(SampleKind kind) {
    return switch (kind) {
      case FLOAT -> XOR;
      case HISTOGRAM -> HISTOGRAM;
      case FLOAT_HISTOGRAM -> FLOAT_HISTOGRAM;
    };
  }

  /** Iterates over the first {@code count} samples of a chunk that may still be appended to. */
  public SampleCursor samples(byte[] bytes, int count) {
    return switch (this) {
      case XOR -> new XorReader(bytes, count);
      case HISTOGRAM, FLOAT_HISTOGRAM -> new HistogramReader(kind, bytes, count);
      case DENSE -> new DenseReader(bytes); // always complete
    };
  }

  /** Copies the first {@code count} samples of a possibly open chunk into a complete chunk. */
  public byte[] cutAfter(byte[] bytes, int count) {
    SampleCursor samples = samples(bytes, count);
    while (samples.next()) {
      // Only the end position is needed.
    }
    return XorWriter.completed(bytes, ((BitReader) samples).bitLength(), count);
  }

  /** Throws {@link CorruptChunk} for a code that is not Prometheus's. */
  public static Encoding of(int code) {
    return switch (code) {
      case 1 -> XOR;
      case 2 -> HISTOGRAM;
      case 3 -> FLOAT_HISTOGRAM;
      default -> throw new CorruptChunk("expected a chunk encoding from 1 to 3, found " + code);
    };
  }
}
