package io.rafttsdb.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class SeedsTest {

  @Test
  void aNumberIsTheFirstSeed() {
    assertThat(Seeds.take(3, "500")).containsExactly(500L, 501L, 502L);
  }

  @Test
  void aRangeOverridesTheCount() {
    assertThat(Seeds.take(3, "7..7")).containsExactly(7L);
    assertThat(Seeds.take(1, "7..9")).containsExactly(7L, 8L, 9L);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "random", "-1", "9..7", "7..", "99999999999999999999"})
  void anythingElseIsRefused(String property) {
    assertThatThrownBy(() -> Seeds.take(3, property)).hasMessageContaining("names no seed");
  }

  @Test
  void noSeedBeginsAfterTheTimeIsOver() {
    AtomicLong nanos = new AtomicLong();

    assertThat(Seeds.within(Seeds.take(100, "5"), Duration.ofNanos(10), () -> nanos.getAndAdd(3)))
        .containsExactly(5L, 6L, 7L);
  }
}
