package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three replicas through a seal, a fork and a release. */
@Slow
final class ReplicaForkTest {

  private static final Seal SEAL = new Seal(Piece.WHOLE, List.of(1, 2));

  @TempDir private Path root;

  private Map<Integer, String> fork(ShardReplica replica, List<Integer> children) throws Exception {
    Path into = Files.createTempDirectory(root, "fork");
    Map<Integer, Path> directories = new TreeMap<>();
    children.forEach(child -> directories.put(child, into.resolve("shard-" + child)));
    Map<Integer, String> hashes = new TreeMap<>();
    replica
        .fork(SEAL, directories, replica.membership().present().voters())
        .forEach((number, child) -> hashes.put(number, child.stateHash()));
    return hashes;
  }

  private static void awaitAgreed(TestCluster cluster, long index) {
    await()
        .atMost(TestCluster.PATIENCE)
        .until(() ->
            cluster.running().stream()
                .allMatch(each -> each.checks().agreedIndex() >= index && each.status().ready()));
  }

  @Test
  void replicasAgreeAtEveryStep() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3)) {
      cluster.limits = TestLimits.withCheckInterval(cluster.limits, Duration.ofSeconds(2));
      cluster.startAll().awaitReady();
      for (int i = 0; i < 10; i++) {
        cluster.write(batch("s" + i, 0, i));
      }
      assertThat(cluster.leader().proposals().seal(SEAL).get()).isEqualTo(new CommandResult.Done());
      assertThat(cluster.write(batch("a", 0, 1))).isEqualTo(new AppendResult.Sealed());
      assertThat(cluster.leader().proposals().cleanTombstones().get())
          .isEqualTo(new CommandResult.Sealed());
      awaitAgreed(cluster, cluster.leader().storage().publishedIndex());

      int follower = (cluster.leaderIndex() + 1) % 3;
      cluster.stop(follower);
      cluster.start(follower);
      cluster.awaitReady();
      Map<Integer, String> hashes = fork(cluster.leader(), SEAL.children());
      assertThat(hashes).containsOnlyKeys(1, 2);
      for (ShardReplica replica : cluster.running()) {
        assertThat(fork(replica, List.of(2))).containsOnlyKeys(2).containsValue(hashes.get(2));
      }

      assertThat(cluster.leader().proposals().release().get()).isEqualTo(new CommandResult.Done());
      long released = cluster.leader().storage().publishedIndex();
      awaitAgreed(cluster, released);
      for (ShardReplica replica : cluster.running()) {
        assertThat(TestCluster.samples(replica)).isZero();
        assertThat(replica.metrics())
            .allSatisfy(each ->
                assertThat(Math.abs(each.value().getAsDouble())).as(each.name()).isLessThan(1e12));
        assertThatIOException()
            .isThrownBy(() -> fork(replica, SEAL.children()))
            .withMessageContaining("not sealed");
      }
    }
  }

  @Test
  void anInterruptedForkLeavesTheParentAbleToFlushChunks() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1)) {
      cluster.startAll().awaitReady();
      ShardReplica replica = cluster.leader();
      writeAndFlush(cluster, "before");
      assertThat(replica.proposals().seal(SEAL).get()).isEqualTo(new CommandResult.Done());

      Thread.currentThread().interrupt();
      assertThatThrownBy(() -> fork(replica, SEAL.children()))
          .isInstanceOf(InterruptedException.class);

      assertThat(replica.proposals().unseal(SEAL).get()).isEqualTo(new CommandResult.Done());
      writeAndFlush(cluster, "after");
      assertThat(TestCluster.samples(replica)).isEqualTo(2000);
    }
  }

  private static void writeAndFlush(TestCluster cluster, String name) throws IOException {
    SampleBatch.Builder samples = new SampleBatch.Builder().series(Labels.of("__name__", name));
    for (int i = 0; i < 1000; i++) {
      samples.sample(1_700_000_000_000L + i, i);
    }
    cluster.write(samples.build());
    int _ = cluster.leader().loaded().storage.flushChunks();
  }
}
