package io.rafttsdb.storage.chunk;

import io.rafttsdb.storage.chunk.Chunk.CorruptChunk;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import java.util.Arrays;

/** How a chunk's samples are encoded; the code is the byte that files have. */
public enum Encoding {
  XOR(1, SampleKind.FLOAT),
  HISTOGRAM(2, SampleKind.HISTOGRAM),
  FLOAT_HISTOGRAM(3, SampleKind.FLOAT_HISTOGRAM);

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

  public static Encoding of(SampleKind kind) {
    return switch (kind) {
      case FLOAT -> XOR;
      case HISTOGRAM -> HISTOGRAM;
      case FLOAT_HISTOGRAM -> FLOAT_HISTOGRAM;
    };
  }

  /** Walks the first samples of a chunk, which may still be written to behind them. */
  public SampleCursor samples(byte[] bytes, int count) {
    return this == XOR ? new XorReader(bytes, count) : new HistogramReader(kind, bytes, count);
  }

  /** A whole chunk of the first samples of one that may still be written to behind them. */
  public byte[] cutAfter(byte[] bytes, int count) {
    SampleCursor samples = samples(bytes, count);
    while (samples.next()) {
      // Only where the last one ends is of interest.
    }
    int bits =
        samples instanceof XorReader floats
            ? floats.bitLength()
            : ((HistogramReader) samples).bitLength();
    byte[] exact = Arrays.copyOf(bytes, XorWriter.sizeBytes(bits));
    XorWriter.endAt(exact, bits, count);
    return exact;
  }

  /** {@link CorruptChunk} where no known encoding has the code. */
  public static Encoding of(int code) {
    return switch (code) {
      case 1 -> XOR;
      case 2 -> HISTOGRAM;
      case 3 -> FLOAT_HISTOGRAM;
      default -> throw new CorruptChunk("expected a chunk encoding from 1 to 3, found " + code);
    };
  }
}
