package io.rafttsdb.node.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.rafttsdb.node.admission.CpuGauge.CpuWait;
import io.rafttsdb.node.admission.CpuGauge.Sampling;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class CpuWaitTest {

  private static final Duration NAP = Duration.ofMillis(50);

  /** So many seconds in which each nap took so long. */
  private static CpuWait after(CpuWait before, int seconds, int passedMs) {
    CpuWait wait = before;
    for (int ms = 0; ms < seconds * 1000; ms += passedMs) {
      wait = wait.after(NAP, Duration.ofMillis(passedMs));
    }
    return wait;
  }

  /** So many seconds in which each sleep, short or long, ended so late. */
  private static Sampling sampled(Sampling before, int seconds, int lateMs) {
    Sampling sampling = before;
    long ms = 0;
    while (ms < seconds * 1000L) {
      Duration passed = sampling.nap().plusMillis(lateMs);
      ms += passed.toMillis();
      sampling = sampling.after(passed);
    }
    return sampling;
  }

  @Test
  void longSleepsMeasureTheSameShareAsShortOnes() {
    Sampling sampling = sampled(Sampling.FIRST, 120, 5);
    assertThat(sampling.nap()).isEqualTo(Duration.ofSeconds(1));
    assertThat(sampling.measured().share())
        .isCloseTo(after(CpuWait.NONE, 120, 55).share(), within(0.001));
  }

  @Test
  void starvationAfterARestIsSeenWithinTenSeconds() {
    Sampling starved = sampled(sampled(Sampling.FIRST, 60, 0), 10, 150);
    assertThat(starved.measured().isStarved()).isTrue();
    assertThat(starved.nap()).isEqualTo(NAP);
    assertThat(sampled(starved, 20, 0).nap()).isEqualTo(Duration.ofSeconds(1));
  }

  @Test
  void aNodeThatRunsInTimeWaitsForNothing() {
    assertThat(after(CpuWait.NONE, 60, 50)).isEqualTo(CpuWait.NONE);
  }

  @Test
  void theWaitRatioCountsOnlyOversleeping() {
    assertThat(after(CpuWait.NONE, 120, 200).share()).isCloseTo(0.75, within(0.001));
  }

  @Test
  void aBusyMachineIsNotStarvation() {
    assertThat(after(CpuWait.NONE, 600, 75).isStarved()).isFalse();
  }

  @Test
  void onePauseIsNotStarvation() {
    assertThat(CpuWait.NONE.after(NAP, Duration.ofSeconds(5)).isStarved()).isFalse();
  }

  @Test
  void starvationIsSeenAfterSomeSecondsAndOverWhenTheNodeRunsInTime() {
    assertThat(after(CpuWait.NONE, 5, 500).isStarved()).isFalse();
    CpuWait starved = after(CpuWait.NONE, 10, 500);
    assertThat(starved.isStarved()).isTrue();
    assertThat(after(starved, 5, 50).isStarved()).isTrue();
    assertThat(after(starved, 15, 50).isStarved()).isFalse();
  }
}
