package io.rafttsdb.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.junit.jupiter.api.Test;

class LossLogTest {

  @Test
  void theFirstLossIsLoggedAtOnceAndTheOthersInSummaries() {
    List<String> lines = new ArrayList<>();
    Queue<Runnable> timers = new ArrayDeque<>();
    LossLog log = new LossLog(lines::add, timers::add);
    Pending.OfSample sample =
        Pending.OfSample.of(Series.of("up", "a", "b\nc"), Sample.of(5, 1), List.of());

    for (int i = 0; i < 100; i++) {
      log.add(sample, new SampleOutcome.Refused("out of bounds"));
    }
    log.add(sample, new SampleOutcome.Unknown("no answer"));
    assertThat(lines)
        .singleElement()
        .asString()
        .endsWith("{__name__=up, a=b c} at 5: out of bounds");

    timers.remove().run();
    timers.remove().run();
    assertThat(lines)
        .hasSize(2)
        .last()
        .asString()
        .contains("99 refused, 1 with an unknown outcome");
    assertThat(timers).isEmpty();

    log.add(sample, new SampleOutcome.Unknown("no answer"));
    assertThat(lines).hasSize(3);
  }
}
