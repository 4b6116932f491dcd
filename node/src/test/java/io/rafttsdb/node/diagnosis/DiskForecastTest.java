package io.rafttsdb.node.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class DiskForecastTest {
  @Test
  void onlyASteadyFallIsATrend() {
    Duration day = Duration.ofDays(1);
    assertThat(DiskForecast.byTrend(List.of(90L, 80L, 70L, 60L, 50L, 40L), day, 30)).hasValue(3);
    assertThat(DiskForecast.byTrend(List.of(90L, 90L, 90L, 40L, 40L, 40L), day, 30))
        .as("one import")
        .isEmpty();
    assertThat(DiskForecast.byTrend(List.of(90L, 80L, 70L, 90L, 80L, 70L, 90L), day, 30))
        .as("a purged log")
        .isEmpty();
    assertThat(DiskForecast.byTrend(List.of(90L, 80L), day, 30)).isEmpty();
  }

  @Test
  void aQuickFallCountsOnceItHasLastedFiveMinutes() {
    long anHourOfIt = 360;
    assertThat(DiskForecast.daysLeft(falling(6), List.of(), anHourOfIt)).isEmpty();
    assertThat(DiskForecast.daysLeft(falling(29), List.of(), anHourOfIt)).isEmpty();
    assertThat(DiskForecast.daysLeft(falling(30), List.of(), anHourOfIt)).hasValue(1.0 / 24);
  }

  @Test
  void aSlowFallIsJudgedByTheHours() {
    assertThat(DiskForecast.daysLeft(falling(360), List.of(), 2400)).isEmpty();
    assertThat(DiskForecast.daysLeft(falling(360), falling(6), 2400)).hasValue(100);
  }

  /** By one byte from each reading to the next. */
  private static List<Long> falling(int readings) {
    return LongStream.range(0, readings).map(i -> 10_000 - i).boxed().toList();
  }
}
