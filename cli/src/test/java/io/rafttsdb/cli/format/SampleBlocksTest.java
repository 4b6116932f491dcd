package io.rafttsdb.cli.format;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.client.BucketLayout.Span;
import io.rafttsdb.client.CounterReset;
import io.rafttsdb.client.NativeHistogram;
import io.rafttsdb.storage.model.BucketLayout;
import io.rafttsdb.storage.model.BucketLayout.BucketSpans;
import io.rafttsdb.storage.model.FloatHistogram;
import io.rafttsdb.storage.model.IntegerHistogram;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram.CounterResetHint;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SampleBlocksTest {

  private static final long HOUR_MS = 3_600_000;
  private static final Labels A = Labels.of("__name__", "a");
  private static final Labels B = Labels.of("__name__", "b");
  private static final IntegerHistogram HISTOGRAM =
      new IntegerHistogram(
          BucketLayout.exponential(1, 0, BucketSpans.of(-1, 2, 3, 1), BucketSpans.of(0, 1)),
          CounterResetHint.NOT_RESET,
          12,
          1,
          Double.doubleToRawLongBits(3.5),
          new long[] {2, 1, 1},
          new long[] {2});

  @TempDir private Path directory;

  /** Blocks with samples of 80 hours in no order; a time twice, with two values. */
  private SampleBlocks blocks(String scratch) throws Exception {
    SampleBlocks blocks = new SampleBlocks(Files.createDirectories(directory.resolve(scratch)));
    for (int i = 0; i < 80; i++) {
      long timeMs = (i * 37L % 80) * HOUR_MS;
      blocks.take(A, timeMs, i);
      blocks.take(B, timeMs, HISTOGRAM);
    }
    blocks.take(A, 0, 1234);
    return blocks;
  }

  @Test
  void eachBlockHasItsRangeAndADeterministicName() throws Exception {
    List<String> names = new ArrayList<>();
    for (String scratch : List.of("one", "two")) {
      SampleBlocks blocks = blocks(scratch);
      assertThat(blocks.left()).isEqualTo(161);
      long[] refused = new long[1];
      blocks.make(block -> {
        Path out = Files.createDirectories(directory.resolve("blocks-" + scratch));
        Path written = block.writeTo(out).orElseThrow();
        assertThat(written.resolve("meta.json")).exists();
        names.add(written.getFileName().toString());
        refused[0] += block.refused();
      });
      assertThat(refused[0]).isOne();
      assertThat(blocks.left()).isZero();
      try (var left = Files.list(directory.resolve(scratch))) {
        assertThat(left).isEmpty();
      }
    }
    assertThat(names).hasSize(6); // of 32 hours each
    assertThat(names.subList(0, 3)).isEqualTo(names.subList(3, 6)).doesNotHaveDuplicates();
  }

  @Test
  void whatIsTooOldIsLeftOut() throws Exception {
    SampleBlocks blocks = blocks("scratch");
    assertThat(blocks.dropBefore(10 * HOUR_MS)).isEqualTo(21);
    assertThat(blocks.left()).isEqualTo(140);
  }

  /** Each lies in a window of its own; a window with 20 KB would need 4 GB here. */
  @Test
  void aFewSamplesOfALongTimeNeedLittleMemory() throws Exception {
    SampleBlocks blocks = new SampleBlocks(directory);
    for (int i = 0; i < 200_000; i++) {
      blocks.take(A, i * 3L * HOUR_MS, i);
    }
    assertThat(blocks.left()).isEqualTo(200_000);
  }

  @Test
  void histogramsOfTheClientAreThoseThatAreStored() {
    var layout =
        new io.rafttsdb.client.BucketLayout(
            1, 0, List.of(new Span(-1, 2), new Span(3, 1)), List.of(new Span(0, 1)), List.of());
    long sumBits = Double.doubleToRawLongBits(3.5);
    assertThat(
            SampleOutput.StreamedHistogram.stored(
                new NativeHistogram.Integers(
                    layout,
                    CounterReset.NOT_RESET,
                    12,
                    1,
                    sumBits,
                    new long[] {2, 3, 4},
                    new long[] {2})))
        .isEqualTo(HISTOGRAM);
    assertThat(
            SampleOutput.StreamedHistogram.stored(
                new NativeHistogram.Floats(
                    layout,
                    CounterReset.GAUGE,
                    1.5,
                    0,
                    sumBits,
                    new double[] {0.5, 0, 1},
                    new double[] {0})))
        .isInstanceOfSatisfying(
            FloatHistogram.class,
            floats -> {
              assertThat(floats.hint()).isEqualTo(CounterResetHint.GAUGE);
              assertThat(floats.positiveBits()[2]).isEqualTo(Double.doubleToRawLongBits(1));
            });
  }
}
