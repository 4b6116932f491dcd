package io.rafttsdb.storage.api;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class RateLimiterTest {

  private static final long SECOND_NANOS = 1_000_000_000;

  @Test
  void aDebtIsKeptWhenTheClockWrapsAround() {
    long nowNanos = Long.MAX_VALUE - SECOND_NANOS;
    RateLimiter limiter = new RateLimiter(1000, () -> nowNanos);
    assertThat(limiter.reserve(4000, nowNanos)).isNotPositive();
    assertThat(limiter.reserve(1, nowNanos)).isEqualTo(3 * SECOND_NANOS);
  }
}
