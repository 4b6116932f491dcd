package io.rafttsdb.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class SilenceTest {
  private static final Duration LIMIT = Duration.ofNanos(10);

  @Test
  void theWaitBeginsWithTheFirstUnansweredRequest() {
    Silence silence = Silence.ofSmallRequests(LIMIT);
    assertThat(silence.hasTimedOut(100)).as("nothing was asked").isFalse();
    silence.asked(100);
    silence.asked(105);
    assertThat(silence.hasTimedOut(109)).isFalse();
    assertThat(silence.hasTimedOut(110)).isTrue();
    assertThat(silence.isFirstTimeout()).isTrue();
    assertThat(silence.hasTimedOut(200)).as("nothing was asked again").isFalse();
    silence.asked(200);
    assertThat(silence.hasTimedOut(219)).isFalse();
    assertThat(silence.hasTimedOut(220)).isTrue();
    assertThat(silence.isFirstTimeout()).isFalse();
    silence.answered(300);
    silence.asked(400);
    assertThat(silence.hasTimedOut(410)).isTrue();
  }

  @Test
  void aSlowLinkGetsTimeForALargeRequestUntilItIsFastAgain() {
    Silence silence = Silence.ofLargeRequests(LIMIT);
    silence.asked(0);
    assertThat(silence.hasTimedOut(10)).isTrue();
    for (long start = 100; start <= 200; start += 100) {
      silence.asked(start);
      assertThat(silence.hasTimedOut(start + 19)).isFalse();
      silence.answered(start + 19);
    }
    silence.asked(300);
    silence.answered(301);
    silence.asked(400);
    assertThat(silence.hasTimedOut(410)).isTrue();
  }

  @Test
  void oneReplyDoesNotEndTheBackOff() {
    Silence silence = Silence.ofSmallRequests(LIMIT);
    silence.asked(0);
    assertThat(silence.hasTimedOut(10)).isTrue();
    silence.answered(11);
    silence.asked(11);
    assertThat(silence.hasTimedOut(30)).isFalse();
  }
}
