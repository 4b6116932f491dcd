package io.rafttsdb.node.cluster.members;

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
  /**
   * A listener hears of its promotion only after a follower, which must be too few to commit it.
   */
  private static final int SIZE = 5;

  @TempDir Path directory;
  private NodesInProcess nodes;
  private int leader;
  private int follower;
  private int listener;
  private int absent;

  @BeforeEach
  void startFourVotersAndAListener() throws Exception {
    nodes = new NodesInProcess(directory, SIZE, "");
    nodes.startAll();
    leader = nodes.leader();
    follower = (leader + 1) % SIZE;
    listener = (leader + 2) % SIZE;
    absent = (leader + 3) % SIZE;
    write(listener);
    change(
        members(IntStream.range(0, SIZE).filter(node -> node != listener).toArray()),
        members(listener));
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
    change(replica(leader).membership().present().voters(), List.of());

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
    findRoles();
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
    List<Member> all = members(IntStream.range(0, SIZE).toArray());
    nodes.stop(absent);
    for (int attempt = 0; attempt < 10; attempt++) {
      nodes.stop(follower);
      assertThatThrownBy(() -> change(all, List.of())).isInstanceOf(ReplicaFailure.class);
      if (!replica(leader).membership().present().settled()) {
        await().atMost(LIMIT).until(() -> !replica(listener).membership().present().settled());
        return;
      }
      nodes.start(follower);
      write(follower);
      findRoles();
    }
    throw new AssertionError("the leader always stepped down before the change began");
  }

  private void findRoles() {
    leader = await().atMost(LIMIT).until(nodes::leader, node -> node >= 0);
    follower =
        IntStream.range(0, SIZE)
            .filter(node -> node != leader && node != listener && node != absent)
            .findFirst()
            .orElseThrow();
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
