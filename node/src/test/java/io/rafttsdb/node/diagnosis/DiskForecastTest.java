package io.rafttsdb.node.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class DiskForecastTest {
  @Test
  void onlyASteadyFallIsATrend() {
    Duration day = Duration.ofDays(1);
    assertThat(DiskForecast.daysLeft(List.of(90L, 80L, 70L, 60L, 50L, 40L), day, 30)).hasValue(3);
    assertThat(DiskForecast.daysLeft(List.of(90L, 90L, 90L, 40L, 40L, 40L), day, 30))
        .as("one import")
        .isEmpty();
    assertThat(DiskForecast.daysLeft(List.of(90L, 80L, 70L, 90L, 80L, 70L, 90L), day, 30))
        .as("a purged log")
        .isEmpty();
    assertThat(DiskForecast.daysLeft(List.of(90L, 80L), day, 30)).isEmpty();
  }
}
