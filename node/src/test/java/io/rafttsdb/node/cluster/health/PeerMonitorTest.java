package io.rafttsdb.node.cluster.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.LoggedLines;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Whoever reads a node's log after a night finds who was away, and who led. */
class PeerMonitorTest {

  private static final Set<String> BOTH = Set.of("node2", "node3");
  private static final Set<String> ONE = Set.of("node2");

  @RegisterExtension final LoggedLines lines = new LoggedLines(PeerHealth.class.getPackageName());

  private long nowNanos = -5;
  private final PeerHealth health = new PeerHealth(() -> nowNanos);
  private final LeaderLog leaders = new LeaderLog();

  private void callAfter(int seconds, Set<String> answering) {
    nowNanos += Duration.ofSeconds(seconds).toNanos();
    health.update(BOTH, answering);
  }

  @Test
  void anOutageAndItsEndAreEachLoggedOnce() {
    callAfter(0, BOTH);
    callAfter(4, ONE);
    assertThat(lines.all()).isEmpty();

    callAfter(1, ONE);
    callAfter(60, ONE);
    callAfter(2, BOTH);
    callAfter(4, ONE);
    assertThat(lines.all())
        .containsExactly("node3 has not answered for 5 s", "node3 is reachable again after 67 s");
  }

  @Test
  void aFrozenNodeCountsAsSilentWhileTheNextPollStillWaits() {
    callAfter(0, BOTH);
    callAfter(4, ONE);
    assertThat(health.answering()).isEqualTo(BOTH);

    nowNanos += Duration.ofSeconds(1).toNanos();
    health.pollStarted();
    assertThat(health.answering()).isEqualTo(ONE);
    nowNanos +=
        Duration.ofSeconds(10).toNanos(); // the other one missed no poll, so it is not silent
    assertThat(health.answering()).isEqualTo(ONE);
  }

  @Test
  void oneMissedPollDoesNotBecomeSilenceWhileNobodyIsPolled() {
    callAfter(0, BOTH);
    callAfter(1, ONE);
    nowNanos += Duration.ofSeconds(10).toNanos(); // a leadership transfer holds up the polls
    assertThat(health.answering()).isEqualTo(BOTH);
  }

  @Test
  void aNodeThatHasAnsweredIsNotSilentWhileThePollWaitsForAnother() {
    callAfter(0, BOTH);
    callAfter(4, Set.of());
    health.pollStarted();
    health.answered("node2");
    nowNanos += Duration.ofSeconds(2).toNanos();
    assertThat(health.answering()).isEqualTo(ONE);
  }

  @Test
  void aNodeThatNeverAnsweredIsLogged() {
    callAfter(0, ONE);
    callAfter(5, ONE);
    assertThat(lines.all()).containsExactly("node3 has not answered for 5 s");
  }

  @Test
  void aMemberThatWasRemovedIsForgotten() {
    callAfter(0, ONE);
    health.update(ONE, ONE);
    callAfter(5, ONE);
    assertThat(lines.all()).isEmpty();
  }

  @Test
  void everyLeaderChangeIsLogged() {
    leaders.update(0, null, 1);
    leaders.update(0, "node1", 2);
    leaders.update(1, "node2", 2);
    leaders.update(0, "node1", 2);
    leaders.update(0, null, 2);
    leaders.update(0, null, 3);
    leaders.update(0, "node1", 4);
    assertThat(lines.all())
        .containsExactly(
            "shard 0 has no known leader",
            "node1 leads shard 0, in term 2",
            "node2 leads shard 1, in term 2",
            "shard 0 has no known leader",
            "node1 leads shard 0, in term 4");
  }
}
