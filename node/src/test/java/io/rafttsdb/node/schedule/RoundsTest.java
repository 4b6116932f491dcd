package io.rafttsdb.node.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class RoundsTest {

  @Test
  void aFailedRoundIsCountedAndTriedAgain() {
    AtomicInteger rounds = new AtomicInteger();
    LoopFailures failures = new LoopFailures();
    Rounds.Round failsOnce =
        () -> {
          if (rounds.incrementAndGet() == 1) {
            throw new IllegalStateException("the first round fails");
          }
          return Duration.ofDays(1);
        };
    try (Rounds loop = new Rounds("example", failsOnce)) {
      loop.start(failures);
      await().until(() -> rounds.get() == 2);
    }
    Map<String, Long> counts = new HashMap<>();
    failures.forEach(counts::put);
    assertThat(counts).isEqualTo(Map.of("example", 1L));
  }
}
