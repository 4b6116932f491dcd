package io.rafttsdb.raft.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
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

  @Test
  void anErrorInAVitalLoopEndsTheNode() {
    List<String> reasons = new CopyOnWriteArrayList<>();
    try (Rounds loop =
        new Rounds(
            "example",
            () -> {
              throw new LinkageError("broken");
            })) {
      loop.start(new LoopFailures().vital((reason, cause) -> reasons.add(reason + ": " + cause)));
      await().until(loop::isClosed);
    }
    assertThat(reasons)
        .containsExactly("the background loop example died: java.lang.LinkageError: broken");
  }

  @Test
  void aVitalLoopSurvivesWhatInputCanCause() {
    List<String> reasons = new CopyOnWriteArrayList<>();
    LoopFailures vital = new LoopFailures().vital((reason, _) -> reasons.add(reason));
    awaitRetry(
        vital,
        () -> {
          throw new StackOverflowError();
        });
    awaitRetry(
        vital,
        () -> {
          throw new IllegalArgumentException();
        });
    assertThat(reasons).isEmpty();
  }

  @Test
  void anotherLoopSurvivesAnError() {
    awaitRetry(
        new LoopFailures(),
        () -> {
          throw new LinkageError();
        });
  }

  private static void awaitRetry(LoopFailures failures, Rounds.Round first) {
    AtomicInteger rounds = new AtomicInteger();
    try (Rounds loop =
        new Rounds(
            "example", () -> rounds.incrementAndGet() == 1 ? first.run() : Duration.ofDays(1))) {
      loop.start(failures);
      await().untilAsserted(() -> assertThat(rounds).hasValue(2));
    }
  }
}
