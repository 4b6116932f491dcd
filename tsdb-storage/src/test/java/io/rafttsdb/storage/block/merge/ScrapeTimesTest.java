package io.rafttsdb.storage.block.merge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.block.BlockReader.ChunkSeries;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.model.Labels;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class ScrapeTimesTest {

  private static final int PER_CHUNK = 1000;

  /** A sample in each second that passes the test, so many milliseconds into it. */
  private static ChunkSeries series(int chunks, long lateMs, LongPredicate isScraped) {
    List<Chunk> all =
        LongStream.range(0, chunks)
            .mapToObj(chunk -> {
              long[] times =
                  LongStream.range(chunk * PER_CHUNK, (chunk + 1) * PER_CHUNK)
                      .filter(isScraped)
                      .map(second -> 1000 * second + lateMs)
                      .toArray();
              XorWriter xor = new XorWriter();
              xor.begin();
              LongStream.of(times).forEach(timeMs -> xor.append(timeMs, 0));
              return new Chunk(Encoding.XOR, times[0], times[times.length - 1], xor.toBytes());
            })
            .toList();
    return new ChunkSeries(Labels.of("a", "b"), all, Intervals.NONE);
  }

  @Test
  void aMonthOfSecondsNeedsNoMemoryForItsTimes() {
    int chunks = 2600;
    ChunkSeries stored = series(chunks, 0, second -> second != 1_000_000);
    ChunkSeries imported = series(chunks, 100, _ -> true);
    var threads = (com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = threads.getCurrentThreadAllocatedBytes();
    assertThat(ScrapeTimes.of(stored).coverAsStored(imported, 10).ranges())
        .containsExactly(
            new Interval(100, 999_999_100), new Interval(1_000_001_100, 2_599_999_100L));
    assertThat(threads.getCurrentThreadAllocatedBytes() - before)
        .isLessThan((long) chunks * PER_CHUNK * Long.BYTES / 2);
  }

  @Test
  void gapsAreCountedBeforeTheyAreKept() {
    ChunkSeries stored = series(1, 0, second -> second % 10 != 5);
    ChunkSeries imported = series(1, 100, _ -> true);
    assertThat(ScrapeTimes.of(stored).coverAsStored(imported, 101).ranges()).hasSize(101);
    assertThatThrownBy(() -> ScrapeTimes.of(stored).coverAsStored(imported, 100))
        .hasMessageContaining("more than 100 gaps");
  }
}
