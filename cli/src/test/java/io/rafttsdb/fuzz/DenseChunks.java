package io.rafttsdb.fuzz;

import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.DenseEncoder;
import io.rafttsdb.storage.model.SampleCursor;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToDoubleFunction;

/** Makes dense chunks for tests. */
public final class DenseChunks {

  private DenseChunks() {}

  /** The chunks of a series with a sample each millisecond, whose values come from their number. */
  public static List<Chunk> of(long startMs, int count, IntToDoubleFunction values) {
    return of(
        new SampleCursor.SequentialCursor() {
          private int at = -1;

          @Override
          public boolean next() {
            return ++at < count;
          }

          @Override
          public boolean isOnSample() {
            return at >= 0 && at < count;
          }

          @Override
          public long timestampMs() {
            return startMs + at;
          }

          @Override
          public long valueBits() {
            return Double.doubleToRawLongBits(values.applyAsDouble(at));
          }
        });
  }

  static List<Chunk> of(SampleCursor samples) {
    List<Chunk> chunks = new ArrayList<>();
    DenseEncoder encoder = new DenseEncoder(Long.MAX_VALUE, WriterVersion.FIRST, chunks::add);
    encoder.add(samples);
    encoder.flush();
    return chunks;
  }
}
