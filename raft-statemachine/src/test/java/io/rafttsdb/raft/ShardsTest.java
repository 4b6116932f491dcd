package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.PATIENCE;
import static io.rafttsdb.raft.TestCluster.batch;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.ReplicaConfig.FirstRole;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.raft.ratis.PeerWatch;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes of four shards each, on one port a node. */
@Slow
class ShardsTest {
  private static final UUID CLUSTER = new UUID(3, 4);
  private static final int NODES = 3;
  private static final int SHARDS = 4;

  @TempDir Path root;

  private final List<Member> members = new ArrayList<>();
  private final Map<Integer, RaftNode> nodes = new TreeMap<>();
  private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();

  @AfterEach
  void closeAll() throws IOException {
    for (RaftNode node : nodes.values()) {
      node.close();
    }
  }

  @Test
  void shardsKeepTheirDataAcrossNodeLossAndAFullRestart() throws Exception {
    startAll();
    for (int i = 0; i < 40; i++) {
      write(i % SHARDS, i);
    }
    int lost = leaderOf(0);
    stop(lost);
    for (int i = 40; i < 80; i++) {
      write(i % SHARDS, i);
    }
    start(lost);
    assertEachShardHas(20);

    for (int i = 0; i < NODES; i++) {
      stop(i);
    }
    for (int i = 0; i < NODES; i++) {
      start(i);
    }
    assertEachShardHas(20);
    write(3, 80);
    assertThat(samplesOn(0, 3)).isEqualTo(21);
    assertThat(failures).isEmpty();
  }

  @Test
  void aReplicaRestartsWhileTheOthersKeepRunning() throws Exception {
    startAll();
    for (int shard = 0; shard < SHARDS; shard++) {
      write(shard, 0);
    }
    RaftNode node = node(leaderOf(0));
    List<ShardReplica> before = node.shards();

    node.stop(0);
    node.stop(2);
    assertThat(before.get(1).loaded().share.factor()).isEqualTo(0.5);
    assertThat(before.get(1).awaitReadable(PATIENCE)).isPositive();
    // A request that began before the stop may still look at the replica.
    assertThat(before.get(2).status().ready()).isFalse();
    assertThat(
            before.get(2).metrics().stream()
                .mapToDouble(each -> each.value().getAsDouble())
                .toArray())
        .isNotEmpty();
    assertThatThrownBy(() -> before.getFirst().awaitReadable(PATIENCE))
        .isInstanceOf(ReplicaFailure.Unavailable.class);
    assertThat(
            node.add(List.of(before.get(0).loaded().setup, before.get(2).loaded().setup), Map.of()))
        .isEmpty();

    for (int shard = 0; shard < SHARDS; shard++) {
      write(shard, 1);
    }
    assertEachShardHas(2);
    assertThat(node.replica(1)).containsSame(before.get(1));
    assertThat(before.get(1).loaded().share.factor()).isEqualTo(0.25);
    assertThat(failures).isEmpty();
  }

  @Test
  void anAbsentReplicaDoesNotCostOtherShardsTheirConnection() throws Exception {
    startAll();
    List<Integer> leaders = IntStream.range(0, SHARDS).mapToObj(this::leaderOf).toList();
    int ofSeveral =
        leaders.stream()
            .filter(each -> Collections.frequency(leaders, each) > 1)
            .findFirst()
            .orElseThrow();
    int shard = leaders.lastIndexOf(ofSeveral);
    int follower = (ofSeveral + 1) % NODES;
    ShardReplica leader = running(members.get(ofSeveral), shard);

    node(follower).stop(shard);
    write(shard, 1);
    long limitMs = PeerWatch.silenceLimit(leader.raft().division()).plusSeconds(2).toMillis();
    await()
        .atMost(PATIENCE)
        .until(() ->
            leader.membership().contacts().values().stream()
                .anyMatch(each -> each.silentMs() > limitMs));

    assertThat(leader.metrics())
        .filteredOn(each -> each.name().equals("raft_reconnects_total"))
        .extracting(each -> each.value().getAsDouble())
        .containsExactly(0.0);
  }

  @Test
  void groupIdsAreDistinctAndTheFirstIsTheClusterId() {
    List<UUID> groups = new ArrayList<>();
    for (int shard = 0; shard < ReplicaConfig.SHARD_NUMBERS; shard++) {
      groups.add(ReplicaConfig.groupId(CLUSTER, shard));
    }
    assertThat(groups).doesNotHaveDuplicates().startsWith(CLUSTER);
    assertThat(groups.getLast()).isEqualTo(new UUID(3, 4 ^ 255));
    assertThatThrownBy(() -> ReplicaConfig.groupId(CLUSTER, ReplicaConfig.SHARD_NUMBERS))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void oneDamagedShardFailsTheStartAndUnlocksAllDirectories() throws Exception {
    startAll();
    for (int shard = 0; shard < SHARDS; shard++) {
      write(shard, shard);
    }
    stop(0);
    Path meta =
        directory(0, 2)
            .resolve("raft")
            .resolve(ReplicaConfig.groupId(CLUSTER, 2).toString())
            .resolve("current")
            .resolve("raft-meta");
    byte[] bytes = Files.readAllBytes(meta);
    Files.delete(meta);
    assertThatThrownBy(() -> start(0))
        .isInstanceOf(DirectoryRefused.class)
        .hasMessageContaining(meta.toString());

    Files.write(meta, bytes);
    start(0);
    assertEachShardHas(1);
  }

  private void startAll() throws IOException, DirectoryRefused {
    for (int i = 0; i < NODES; i++) {
      String raft = TestCluster.HOST + ":" + FreePorts.next();
      members.add(new Member("node" + (i + 1), "abc" + i, raft, "127.0.0.1:" + (i + 1)));
    }
    for (int i = 0; i < NODES; i++) {
      start(i);
    }
  }

  private Path directory(int node, int shard) {
    return root.resolve("node" + node).resolve("shard-" + shard);
  }

  private void start(int node) throws IOException, DirectoryRefused {
    List<ReplicaSetup> setups = new ArrayList<>();
    for (int i = 0; i < SHARDS; i++) {
      int shard = i;
      ReplicaConfig config =
          new ReplicaConfig(
              CLUSTER,
              shard,
              members.get(node),
              members.get(node).raftAddress(),
              members,
              directory(node, shard),
              TestCluster.SETTINGS,
              SettingsChange.NONE,
              BlockPolicy.DEFAULT,
              ReplicaLimits.DEFAULT,
              FirstRole.VOTER);
      setups.add(
          new ReplicaSetup(
              config,
              new PeersInProcess(member -> running(member, shard).servedFiles()),
              new ReportsInProcess(member -> running(member, shard)),
              () -> Long.MAX_VALUE));
    }
    nodes.put(
        node,
        RaftNode.start(
            StartupCheck.all(setups),
            new UlidSource(InstantSource.system(), new SecureRandom(), () -> true),
            (reason, cause) -> failures.add(reason + ": " + cause),
            null,
            () -> false,
            () -> {}));
  }

  private ShardReplica running(Member member, int shard) throws IOException {
    RaftNode node = nodes.get(members.indexOf(member));
    if (node == null) {
      throw new IOException(member.name() + " is stopped");
    }
    return node.replica(shard).orElseThrow(() -> new IOException("the replica is stopped"));
  }

  private void stop(int node) throws IOException {
    RaftNode stopped = node(node);
    nodes.remove(node);
    stopped.close();
  }

  private RaftNode node(int node) {
    RaftNode running = nodes.get(node);
    if (running == null) {
      throw new IllegalStateException("node " + node + " is stopped");
    }
    return running;
  }

  private int leaderOf(int shard) {
    return await().atMost(PATIENCE).until(() -> presentLeader(shard), node -> node >= 0);
  }

  private int presentLeader(int shard) {
    for (Map.Entry<Integer, RaftNode> node : nodes.entrySet()) {
      if (node.getValue()
          .replica(shard)
          .map(ShardReplica::status)
          .filter(status -> status.ready() && status.role() == ReplicaStatus.Role.LEADER)
          .isPresent()) {
        return node.getKey();
      }
    }
    return -1;
  }

  /** Writes one sample until it is stored, as a patient client does. */
  private void write(int shard, long at) throws InterruptedException, TimeoutException {
    SampleBatch batch = batch("s" + shard, at, (double) at);
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      try {
        ShardReplica leader = node(leaderOf(shard)).replica(shard).orElseThrow();
        AppendResult result =
            TestCluster.append(leader, batch).get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        assertThat(result).isInstanceOf(AppendResult.Applied.class);
        return;
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof ReplicaFailure) || System.nanoTime() > deadline) {
          throw new AssertionError(e);
        }
      }
    }
  }

  private void assertEachShardHas(long samples) throws Exception {
    for (int node : nodes.keySet()) {
      for (int shard = 0; shard < SHARDS; shard++) {
        assertThat(samplesOn(node, shard)).as("node %d, shard %d", node, shard).isEqualTo(samples);
      }
    }
  }

  private long samplesOn(int node, int shard) throws Exception {
    ShardReplica replica = node(node).replica(shard).orElseThrow();
    long _ = replica.awaitReadable(PATIENCE);
    return TestCluster.samples(replica);
  }
}
