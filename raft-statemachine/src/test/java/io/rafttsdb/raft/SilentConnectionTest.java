package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.PATIENCE;
import static io.rafttsdb.raft.TestCluster.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Open connections pass nothing any more and are never closed, while new ones would work. */
@Slow
class SilentConnectionTest {
  @TempDir private Path root;
  private TestCluster cluster;
  private final List<Relay> relays = new ArrayList<>();
  private int leader;
  private int follower;

  @BeforeEach
  void start() throws Exception {
    cluster = new TestCluster(root, 3);
    cluster.limits =
        TestLimits.withElection(cluster.limits, Duration.ofMillis(500), Duration.ofMillis(800));
    for (int i = 0; i < 3; i++) {
      relays.add(cluster.putRelayBefore(i));
    }
    cluster.startAll().awaitReady();
    leader = cluster.leaderIndex();
    follower = (leader + 1) % 3;
  }

  @AfterEach
  void close() throws IOException {
    for (Relay relay : relays) {
      relay.close();
    }
    cluster.close();
    assertThat(cluster.failures).isEmpty();
  }

  private void awaitSample(int node) {
    await().atMost(PATIENCE).until(() -> TestCluster.samples(cluster.replica(node)) == 1);
  }

  @Test
  void aLeaderReconnectsToAFollower() {
    relays.get(follower).silenceOpenConnections();
    cluster.write(batch("a", 0, 0));
    awaitSample(follower);
  }

  @Test
  void aLeaderReconnectsWhenOnlyHeartbeatsGetThrough() {
    relays.get(follower).silenceConnectionThatCarries("lost_on_the_way");
    cluster.write(batch("lost_on_the_way", 0, 0));
    awaitSample(follower);
    assertThat(relays.get(follower).silenced()).isOne();
  }

  @Test
  void aFollowerReconnectsToAskForTheReadIndex() throws Exception {
    relays.get(leader).silenceOpenConnections();
    cluster.write(batch("a", 0, 0));
    cluster.replica(follower).awaitReadable(PATIENCE);
    assertThat(TestCluster.samples(cluster.replica(follower))).isOne();
  }

  @Test
  void candidatesReconnectWhenAllConnectionsAreSilent() {
    for (int i = 0; i < 3; i++) { // a leader connects to all others
      int next = i;
      await()
          .atMost(PATIENCE)
          .ignoreExceptions()
          .until(() -> {
            cluster.leader().membership().transfer(cluster.members.get(next), PATIENCE);
            return cluster.leaderIndex() == next;
          });
    }
    relays.forEach(Relay::silenceOpenConnections);
    cluster.write(batch("a", 0, 0));
    for (int i = 0; i < 3; i++) {
      awaitSample(i);
    }
  }
}
