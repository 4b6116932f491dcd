package io.rafttsdb.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.ChunkCut;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.TreeSet;

/**
 * One block range of the devops series in memory, chunked as in the Head. Stands in for the
 * immutable head from which a block is built.
 */
final class WindowOfChunks implements BlockReader {

  private final long rangeMs;
  private final OneSeries[] series;
  private final List<OneSeries> byLabels;

  WindowOfChunks(int seriesCount, long rangeMs) {
    this.rangeMs = rangeMs;
    this.series = new OneSeries[seriesCount];
    for (int i = 0; i < seriesCount; i++) {
      series[i] = new OneSeries(BenchSeries.labels(i));
    }
    this.byLabels = Arrays.stream(series).sorted(Comparator.comparing(one -> one.labels)).toList();
  }

  /** Appends a sample to a series. Timestamps must ascend. */
  void append(int number, long timestampMs, double value) {
    series[number].append(timestampMs, Double.doubleToRawLongBits(value));
  }

  /** Forgets all samples. */
  void clear() {
    for (OneSeries one : series) {
      one.clear();
    }
  }

  @Override
  public Iterator<String> symbols() {
    TreeSet<String> symbols =
        new TreeSet<>((a, b) -> Arrays.compareUnsigned(a.getBytes(UTF_8), b.getBytes(UTF_8)));
    for (OneSeries one : series) {
      one.labels.forEach((name, value) -> {
        symbols.add(name);
        symbols.add(value);
      });
    }
    return symbols.iterator();
  }

  @Override
  public Iterator<ChunkSeries> series() {
    return byLabels.stream().map(OneSeries::toChunkSeries).iterator();
  }

  private final class OneSeries {
    private final Labels labels;
    private final XorWriter writer = new XorWriter();
    private final List<Chunk> closed = new ArrayList<>();
    private long startMs;
    private long endMs;

    OneSeries(Labels labels) {
      this.labels = labels;
    }

    void append(long timestampMs, long bits) {
      if (writer.count() == ChunkCut.SAMPLES_PREDICT) {
        endMs = ChunkCut.predictedEndMs(startMs, writer.timestampMs(), endMs);
      }
      if (writer.count() > 0
          && ChunkCut.isDue(writer.count(), writer.sizeBytes(), endMs, timestampMs)) {
        close();
      }
      if (writer.count() == 0) {
        startMs = timestampMs;
        endMs = ChunkCut.rangeEndMs(timestampMs, rangeMs);
      }
      writer.append(timestampMs, bits);
    }

    private void close() {
      closed.add(new Chunk(Encoding.XOR, startMs, writer.timestampMs(), writer.toBytes()));
      writer.begin();
    }

    void clear() {
      closed.clear();
      writer.begin();
    }

    ChunkSeries toChunkSeries() {
      if (writer.count() > 0) {
        close();
      }
      return new ChunkSeries(labels, List.copyOf(closed), Intervals.NONE);
    }
  }
}
