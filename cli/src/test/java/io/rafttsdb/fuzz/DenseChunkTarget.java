package io.rafttsdb.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.chunk.DenseChunk;
import io.rafttsdb.storage.model.SampleCursor;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntToDoubleFunction;

/** An input is a byte with the length of a times record, that record, and the values. */
final class DenseChunkTarget implements FuzzTarget {

  private record Sample(long timeMs, long bits) {}

  @Override
  public boolean run(byte[] input) {
    int valuesStart = input.length == 0 ? 1 : 1 + Byte.toUnsignedInt(input[0]);
    if (valuesStart > input.length) {
      return false;
    }
    Chunk chunk;
    List<Sample> samples;
    try {
      chunk =
          DenseChunk.of(
              Long.MIN_VALUE,
              Long.MAX_VALUE,
              ByteBuffer.wrap(input, 1, valuesStart - 1),
              ByteBuffer.wrap(input, valuesStart, input.length - valuesStart));
      boolean _ = chunk.samples().seek(NOW_MS + 100);
      samples = read(List.of(chunk));
    } catch (CorruptChunk e) {
      return false;
    }
    for (int i = 1; i < samples.size(); i++) {
      if (samples.get(i).timeMs <= samples.get(i - 1).timeMs) {
        return false; // left to the verifier of blocks
      }
    }
    assertThat(samples).hasSize(chunk.sampleCount());
    assertThat(read(DenseChunks.of(chunk.samples()))).isEqualTo(samples);
    if (!samples.isEmpty()) {
      checkBulkRead(chunk.samples(), samples.subList(samples.size() / 2, samples.size()));
    }
    return true;
  }

  private static void checkBulkRead(SampleCursor cursor, List<Sample> rest) {
    SampleCursor.FloatRun run = new SampleCursor.FloatRun(rest.size());
    assertThat(cursor.seek(rest.getFirst().timeMs)).isTrue();
    assertThat(cursor.addTo(run, Long.MAX_VALUE)).isFalse();
    assertThat(run.timesMs()).isEqualTo(rest.stream().mapToLong(Sample::timeMs).toArray());
    assertThat(run.valueBits()).isEqualTo(rest.stream().mapToLong(Sample::bits).toArray());
  }

  private static List<Sample> read(List<Chunk> chunks) {
    List<Sample> samples = new ArrayList<>();
    for (Chunk chunk : chunks) {
      for (SampleCursor cursor = chunk.samples(); cursor.next(); ) {
        samples.add(new Sample(cursor.timestampMs(), cursor.valueBits()));
      }
    }
    return samples;
  }

  @Override
  public List<byte[]> seeds() {
    return List.of(
        seed(_ -> 1),
        seed(i -> i * i + i % 3),
        seed(i -> i * 0.1),
        seed(i -> i % 50 == 0 ? Double.NaN : i % 7),
        seed(i -> Math.sqrt(i) * 1e200));
  }

  private static byte[] seed(IntToDoubleFunction valueAt) {
    byte[] data = DenseChunks.of(NOW_MS, 150, valueAt).getFirst().data();
    ByteBuffer times = DenseChunk.times(data);
    ByteBuffer values = DenseChunk.values(data);
    return ByteBuffer.allocate(1 + times.remaining() + values.remaining())
        .put((byte) times.remaining())
        .put(times)
        .put(values)
        .array();
  }
}
