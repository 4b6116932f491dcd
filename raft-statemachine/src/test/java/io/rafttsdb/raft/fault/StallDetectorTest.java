package io.rafttsdb.raft.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.raft.fault.StallDetector.Progress;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;

/** A log and an apply that stop, or are only slow. */
final class StallDetectorTest {

  private Progress now = new Progress(true, 5, 5, 5, 5);
  private int stepsDown;
  private final StallDetector stallDetector = new StallDetector(() -> now, () -> stepsDown++);

  private void check(int times, IntFunction<Progress> progress) {
    for (int i = 0; i < times; i++) {
      now = progress.apply(i);
      stallDetector.check();
    }
  }

  @Test
  void anIdleLeaderStays() {
    check(100, i -> new Progress(true, 5, 5, 5, 5));
    assertThat(stallDetector.reason()).isEmpty();
    assertThat(stepsDown).isZero();
  }

  @Test
  void aSlowDiskIsNotAStall() {
    int most = StallDetector.LOG_CHECKS - 1;
    check(100, i -> new Progress(true, 100 + i, 5 + i / most, 5, 5 + i / most));
    assertThat(stallDetector.reason()).isEmpty();
    assertThat(stepsDown).isZero();
  }

  @Test
  void aLeaderWithAStalledLogStepsDownAndReportsItUntilRecovery() {
    check(1, i -> new Progress(true, 5, 5, 5, 5));
    check(StallDetector.LOG_CHECKS - 1, i -> new Progress(true, 6 + i, 5, 5, 5));
    assertThat(stallDetector.reason()).isEmpty();
    check(1, i -> new Progress(true, 20, 5, 5, 5));
    assertThat(stallDetector.reason()).startsWith("the disk has stalled");
    assertThat(stepsDown).isEqualTo(1);

    check(StallDetector.LOG_CHECKS - 1, i -> new Progress(true, 20, 5, 5, 5));
    assertThat(stepsDown).isEqualTo(1); // it takes a moment
    check(1, i -> new Progress(true, 20, 5, 5, 5));
    assertThat(stepsDown).isEqualTo(2);

    check(3 * StallDetector.LOG_CHECKS, i -> new Progress(false, 20, 5, 40, 5));
    assertThat(stallDetector.reason()).isNotEmpty();
    assertThat(stepsDown).isEqualTo(2);
    check(1, i -> new Progress(false, 41, 40, 41, 5));
    assertThat(stallDetector.reason()).isEmpty();
  }

  @Test
  void aLeaderWithAStalledStateMachineStepsDown() {
    check(1, i -> new Progress(true, 5, 5, 5, 5));
    check(StallDetector.APPLY_CHECKS - 1, i -> new Progress(true, 9 + i, 9 + i, 9 + i, 5));
    assertThat(stepsDown).isZero();
    check(1, i -> new Progress(true, 90, 90, 90, 5));
    assertThat(stallDetector.reason()).contains("the state machine has stalled");
    assertThat(stepsDown).isEqualTo(1);
  }
}
