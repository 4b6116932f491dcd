package io.rafttsdb.node.cluster;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RaftGroupAdmin;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A listener comes back after the members have changed. */
@Slow
final class ReturningListenerTest {
  @TempDir Path directory;
  private NodesInProcess nodes;
  private int leader;
  private int follower;
  private int listener;

  @BeforeEach
  void startTwoVotersAndAListener() throws Exception {
    nodes = new NodesInProcess(directory, 3, "");
    nodes.startAll();
    leader = nodes.leader();
    follower = (leader + 1) % 3;
    listener = (leader + 2) % 3;
    write(listener);
    change(members(leader, follower), members(listener));
    long _ = replica(listener).awaitReadable(LIMIT);
    nodes.stop(listener);
    nodes.start(listener);
    long _ = replica(listener).awaitReadable(LIMIT);
  }

  @AfterEach
  void stop() {
    nodes.close();
  }

  @Test
  void itLearnsThatItWasRemoved() throws Exception {
    nodes.stop(listener);
    change(members(leader, follower), List.of());

    nodes.start(listener);

    await()
        .atMost(LIMIT)
        .untilAsserted(
            () -> assertThat(nodes.get(listener, "/-/ready").body()).contains("removed"));
  }

  @Test
  void itVotesIfItStoppedHalfwayThroughItsPromotion() throws Exception {
    beginPromotionWithoutTheFollower();
    nodes.stop(listener);
    nodes.start(follower);
    await().atMost(LIMIT).until(() -> replica(leader).membership().present().settled());
    write(leader);
    nodes.stop(leader);

    nodes.start(listener);

    ShardReplica returned = replica(listener);
    write(follower);
    write(listener);
    assertThat(returned.membership().present().settled())
        .as("the replica ran until its promotion was complete")
        .isTrue();
  }

  /** On a busy machine the leader may step down before the change begins, so this tries again. */
  private void beginPromotionWithoutTheFollower() throws Exception {
    List<Member> all = members(0, 1, 2);
    for (int attempt = 0; attempt < 10; attempt++) {
      nodes.stop(follower);
      assertThatThrownBy(() -> change(all, List.of())).isInstanceOf(ReplicaFailure.class);
      if (!replica(leader).membership().present().settled()) {
        await().atMost(LIMIT).until(() -> !replica(listener).membership().present().settled());
        return;
      }
      nodes.start(follower);
      write(follower);
      leader = nodes.leader();
      follower = 3 - leader - listener;
    }
    throw new AssertionError("the leader always stepped down before the change began");
  }

  private ShardReplica replica(int node) {
    return await()
        .pollInterval(Duration.ofMillis(10))
        .atMost(LIMIT)
        .until(() -> nodes.replica(node), Optional::isPresent)
        .orElseThrow();
  }

  private List<Member> members(int... numbers) {
    return IntStream.of(numbers).mapToObj(node -> replica(node).self()).toList();
  }

  private void change(List<Member> voters, List<Member> listeners) throws Exception {
    RaftGroupAdmin admin = replica(leader).membership();
    admin.change(admin.present(), voters, listeners, () -> true);
  }

  private void write(int node) throws Exception {
    assertThat(nodes.write(node, "m", System.currentTimeMillis(), 1, LIMIT))
        .isInstanceOf(WriteOutcome.Acknowledged.class);
  }
}
