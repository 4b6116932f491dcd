package io.rafttsdb.storage.block.merge;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.block.BlockReader;
import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.chunk.ChunkEncoder;
import io.rafttsdb.storage.chunk.XorReader;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.Samples;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Samples are written as their times in seconds, and stale markers with an x. The blocks cover 0 to
 * 60.
 */
final class ReplicaMergeTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "no gap, 9 19 29 39 49 59, 0 10 20 30 40 50, 9 19 29 39 49 59",
    "an outage, 0 10 40 50, 1 11 21 31 41 51, 0 10 21 31 40 50",
    "a failed scrape, 0 10 20x 30 40 50, 9 19 29 39 49 59, 0 10 19 30 40 50",
    "a failed scrape of the other, 0 10 20 30 40 50, 1 11 21x 31 41 51, 0 10 20 30 40 50",
    "both fail, 0 10 20x 30 40 50, 1 11 21x 31 41 51, 0 10 20x 21x 30 40 50",
    "a late start, 30 40 50, 1 11 21 31 41 51, 1 11 21 30 40 50",
    "the series ends, 0 10 20x, 1 11 21x, 0 10 20x 21x",
    "it ends in an outage, 0 10, 1 11 21 31x, 0 10 21 31x",
    "equal times, 0 10 20x 40 50, 0 10 20 30 40 50, 0 10 20 30 40 50",
    "only a marker, 0x, 1 11, 1 11",
    "one sample each, 5, 6, 5"
  })
  void theSecondReplicaFillsOnlyGaps(String name, String first, String second, String expected)
      throws IOException {
    ChunkSeries merged =
        new ReplicaMerge(List.of(new OneSeries(first), new OneSeries(second)), 0, 60_000)
            .series()
            .next();
    List<String> found = new ArrayList<>();
    for (SampleCursor samples = new ChunkCursor(merged, 0, 60_000); samples.next(); ) {
      found.add(samples.timestampMs() / 1000 + (samples.valueBits() == Samples.STALE ? "x" : ""));
    }
    assertThat(String.join(" ", found)).as(name).isEqualTo(expected);
  }

  private record OneSeries(String samples) implements BlockReader {
    @Override
    public Iterator<String> symbols() {
      return List.of("a").iterator();
    }

    @Override
    public Iterator<ChunkSeries> series() {
      XorWriter xor = new XorWriter();
      xor.begin();
      for (String sample : samples.split(" ", -1)) {
        xor.append(
            1000 * Long.parseLong(sample.replace("x", "")),
            sample.endsWith("x") ? Samples.STALE : 1);
      }
      return List.of(
              new ChunkSeries(
                  Labels.of("a", "a"),
                  new ChunkEncoder(new XorReader(xor.toBytes(), xor.count())).all(),
                  Intervals.NONE))
          .iterator();
    }
  }
}
