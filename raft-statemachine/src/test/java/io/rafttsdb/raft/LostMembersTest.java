package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DirectoryRefused.LossNotAccepted;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.raft.offline.ReplicaRepair;
import io.rafttsdb.raft.offline.ReplicaRepair.StoppedNode;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replicas whose file of members is lost, after the log with the members has been purged. */
@Slow
class LostMembersTest {
  @TempDir private Path root;
  private TestCluster cluster;
  private int written;

  @BeforeEach
  void startAlone() throws Exception {
    start(root, 1);
  }

  @AfterEach
  void stop() throws IOException {
    cluster.close();
  }

  @Test
  void aNodeOfAGrownClusterDoesNotStartWithItsFirstMembers() throws Exception {
    grow();
    purgeAndStop();
    for (int node = 0; node < 2; node++) {
      byte[] whole = Files.readAllBytes(file(node));
      for (int length : new int[] {0, whole.length / 2}) {
        Files.write(file(node), Arrays.copyOf(whole, length));
        assertRefused(node);
      }
      Files.delete(file(node));
      assertRefused(node);
    }
  }

  @Test
  void membersInALogThatEndsBeforeTheSnapshotDoNotCount() throws Exception {
    Path first = segments().getFirst();
    byte[] alone = Files.readAllBytes(first);
    grow();
    purgeAndStop();
    for (Path segment : segments()) {
      Files.delete(segment);
    }
    Files.write(first, alone);
    CommitMark.NONE.write(cluster.directory(0));
    Files.write(file(0), new byte[0]);
    assertRefused(0);
    assertNotRepaired();
  }

  @Test
  void aRepairDoesNotMakeTheFounderASecondCluster() throws Exception {
    grow();
    purgeAndStop();
    Files.write(file(0), new byte[0]);
    assertNotRepaired();
  }

  @Test
  void aNodeThatHasAlwaysBeenAloneStarts() throws Exception {
    purgeAndStop();
    Files.write(file(0), new byte[0]);
    try (ReplicaRepair repair = examine()) {
      assertThat(repair.shards().getFirst().report().isIntact()).isTrue();
    }
    assertStartsWhole();
  }

  @Test
  void aFounderDoesNotForgetTheListenersThatItsSnapshotOmits() throws Exception {
    startTwoFounders();
    int listener = cluster.startStranger();
    RaftGroupAdmin admin = cluster.leader().membership();
    admin.change(
        admin.present(),
        admin.present().voters(),
        List.of(cluster.members.get(listener)),
        () -> true);
    purgeAndStop();
    for (int node : List.of(0, listener)) {
      Files.delete(file(node));
      assertRefused(node);
    }
  }

  @Test
  void theLastMemberOfAShrunkClusterIsRepairedWithoutLoss() throws Exception {
    startTwoFounders();
    Member last = cluster.members.getFirst();
    if (cluster.leaderIndex() != 0) {
      cluster.leader().membership().transfer(last, TestCluster.PATIENCE);
    }
    RaftGroupAdmin admin = cluster.leader().membership();
    admin.change(admin.present(), List.of(last), List.of(), () -> true);
    cluster.stop(1);
    purgeAndStop();
    Files.delete(file(0));
    assertRefused(0);
    try (ReplicaRepair repair = examine()) {
      assertThat(repair.shards().getFirst().report().lost()).isEmpty();
      Path _ = repair.shards().getFirst().carryOut();
    }
    assertStartsWhole();
  }

  @Test
  void aFileFromBeforeTheClusterGrewIsNotBelieved() throws Exception {
    byte[] alone = Files.readAllBytes(file(0));
    grow();
    purgeAndStop();
    Files.write(file(0), alone);
    assertRefused(0);
    assertNotRepaired();

    Files.delete(cluster.log(0).resolve("raft-meta")); // so that another refusal comes first
    assertThatThrownBy(() -> examine().close()).isInstanceOf(LossNotAccepted.class);
  }

  private void assertStartsWhole() throws Exception {
    cluster.start(0);
    cluster.write(TestCluster.batch("a", ++written, 1));
    assertThat(TestCluster.samples(cluster.replica(0))).isEqualTo(written);
    assertThat(HardState.members(cluster.log(0))).isPresent();
  }

  private void startTwoFounders() throws Exception {
    cluster.close();
    start(root.resolve("two"), 2);
  }

  private void start(Path directory, int founders) throws Exception {
    cluster = new TestCluster(directory, founders);
    cluster.limits = SnapshotTest.smallLimits();
    cluster.startAll().awaitReady();
  }

  private void grow() throws Exception {
    int second = cluster.startStranger();
    RaftGroupAdmin admin = cluster.leader().membership();
    admin.change(
        admin.present(),
        admin.present().voters(),
        List.of(cluster.members.get(second)),
        () -> true);
    admin.change(admin.present(), cluster.members, List.of(), () -> true);
  }

  private void purgeAndStop() throws IOException {
    await()
        .atMost(TestCluster.PATIENCE)
        .pollInterval(Duration.ofMillis(5))
        .until(() -> {
          cluster.write(TestCluster.batch("a", ++written, 1));
          long index = cluster.leader().membership().present().index();
          return cluster.running().stream().allMatch(each -> each.raft().firstLogIndex() > index);
        });
    cluster.close();
  }

  private Path file(int node) {
    return cluster.log(node).resolve("raft-meta.conf");
  }

  private List<Path> segments() throws IOException {
    try (Stream<Path> files = Files.list(cluster.log(0))) {
      return files
          .filter(each -> each.getFileName().toString().startsWith("log_"))
          .sorted()
          .toList();
    }
  }

  private void assertRefused(int node) {
    assertThatThrownBy(() -> StartupCheck.of(cluster.setup(node)))
        .hasMessageContainingAll("the file of members", "replace-node");
  }

  private void assertNotRepaired() {
    assertThatThrownBy(() -> examine().close())
        .isInstanceOf(LossNotAccepted.class)
        .hasMessageContainingAll("the file of members", "replace-node", "raft-tsdb recover");
  }

  private ReplicaRepair examine() throws Exception {
    Member founder = cluster.members.getFirst();
    return ReplicaRepair.examine(
        new StoppedNode(
            cluster.clusterId,
            new TreeMap<>(Map.of(0, cluster.directory(0))),
            founder,
            _ -> cluster.config(0).members(),
            false,
            TestCluster.SETTINGS,
            (_, _) -> Map.of()),
        _ -> {});
  }
}
