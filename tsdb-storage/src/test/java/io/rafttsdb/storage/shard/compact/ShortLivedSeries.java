package io.rafttsdb.storage.shard.compact;

import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Series that are made when they are asked for. Series n has one sample, at time n, and two label
 * values of its own, one of them in no order.
 */
record ShortLivedSeries(int first, int count) implements BlockReader {

  private static final List<String> WORDS = List.of("__name__", "job", "pod", "uid", "zone");

  /** A prime, so that multiplying by it shuffles the numbers below a count. */
  private static final long SHUFFLE = 1_000_000_007;

  @Override
  public Iterator<String> symbols() {
    return IntStream.range(0, 2 * count + WORDS.size())
        .mapToObj(i -> i < 2 * count ? value(i) : WORDS.get(i - 2 * count))
        .iterator();
  }

  /** Ascending; a few are long, and not ASCII. */
  private String value(int i) {
    return (1_000_000_000 + 2 * first + i) + (i % 1001 == 0 ? "é".repeat(i % 400) : "");
  }

  @Override
  public Iterator<ChunkSeries> series() {
    XorWriter writer = new XorWriter();
    return IntStream.range(0, count).mapToObj(i -> series(i, writer)).iterator();
  }

  private ChunkSeries series(int i, XorWriter writer) {
    String uid = value(2 * (int) (i * SHUFFLE % count) + 1);
    Labels labels =
        Labels.of("__name__", "job", "pod", value(2 * i), "uid", uid, "zone", value(i % 7));
    long timestampMs = (long) first + i;
    writer.begin();
    writer.append(timestampMs, Double.doubleToRawLongBits(i % 10));
    Chunk chunk = new Chunk(Encoding.XOR, timestampMs, timestampMs, writer.toBytes());
    return new ChunkSeries(labels, List.of(chunk), Intervals.NONE);
  }

  /** A part with the samples in [minMs, maxMs] deleted. */
  record Deleted(BlockReader part, long minMs, long maxMs) implements BlockReader {
    @Override
    public Iterator<String> symbols() throws IOException {
      return part.symbols();
    }

    @Override
    public Iterator<ChunkSeries> series() throws IOException {
      Intervals deleted = Intervals.NONE.with(minMs, maxMs);
      return BlockReader.stream(part.series())
          .map(series -> new ChunkSeries(series.labels(), series.chunks(), deleted))
          .iterator();
    }
  }
}
