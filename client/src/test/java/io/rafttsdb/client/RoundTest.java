package io.rafttsdb.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class RoundTest {

  private static final WriterOptions OPTIONS =
      new WriterOptions(
          3, 4, Duration.ZERO, 100, WriterOptions.WhenFull.FAIL, Duration.ofSeconds(1));

  /** The first round of 20 samples of six series, as the samples' numbers by lane. */
  private static List<List<Integer>> firstRound(IntToLongFunction timestampMs) {
    List<Pending> samples =
        IntStream.range(0, 20)
            .<Pending>mapToObj(i ->
                Pending.OfSample.of(
                    Series.of("s" + i % 6), Sample.of(timestampMs.applyAsLong(i), i), List.of()))
            .toList();
    Queue<Pending> queue = new ArrayDeque<>(samples);
    return Round.takeFrom(queue, OPTIONS).lanes().stream()
        .map(lane -> lane.stream().map(samples::indexOf).toList())
        .toList();
  }

  @Test
  void samplesThatAreCloseInTimeUseAllLanesAndEachSeriesOnlyOne() {
    assertThat(firstRound(i -> i * 1000L))
        .containsExactly(List.of(0, 3, 6, 9), List.of(1, 4, 7, 10), List.of(2, 5, 8, 11));
  }

  @Test
  void samplesThatAreFarApartGoAsOneLaneWouldSendThem() {
    List<List<Integer>> oneBatch = List.of(List.of(0, 1, 2, 3));
    assertThat(firstRound(i -> i * 3_600_000L)).isEqualTo(oneBatch);
    assertThat(firstRound(i -> i == 7 ? -3_600_000 : 0)).isEqualTo(oneBatch);
    assertThat(firstRound(i -> i < 4 ? Long.MIN_VALUE : Long.MAX_VALUE)).isEqualTo(oneBatch);
  }
}
