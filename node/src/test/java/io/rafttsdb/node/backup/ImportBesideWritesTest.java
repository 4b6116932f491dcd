package io.rafttsdb.node.backup;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A follower imports, and other samples arrive while the voters fetch its piece. */
@Slow
final class ImportBesideWritesTest {

  private static final int NODES = 3;
  private static final long HOUR_MS = Duration.ofHours(1).toMillis();
  private static final long NOW_MS = System.currentTimeMillis() / 1000 * 1000;

  @TempDir static Path root;

  private static NodesInProcess nodes;
  private static PeerTransport transport;
  private static int blocks;

  private interface Step {
    void run() throws Exception;
  }

  @BeforeAll
  static void start() throws Exception {
    transport = new PeerTransport(null);
    nodes = new NodesInProcess(root, NODES, "admin-api = true, storage.free-bytes-margin = 1MiB");
    nodes.startAll();
    write(0, "clock", NOW_MS, 0);
    await()
        .atMost(LIMIT)
        .until(() -> shardOn(0).replica().storage().clusterVersion() == ClusterVersions.KNOWN);
  }

  @AfterAll
  static void close() {
    transport.close();
    nodes.close();
  }

  @Test
  void aLateSampleStaysAcrossAChangeOfLeader() throws Exception {
    long timeMs = NOW_MS - 24 * HOUR_MS;
    int leader = nodes.leader();
    int importer = (leader + 1) % NODES;
    Path block = block("late", timeMs, 7);
    Step meanwhile =
        () -> {
          write(leader, "late", timeMs, 1);
          nodes.handOverAndStop(leader);
          nodes.start(leader);
          nodes.awaitReady(leader);
        };

    assertThat(importOn(importer, block, meanwhile).conflicts()).isEqualTo(1);

    assertOnlyTheFirstValueIsOne("late", timeMs);
    Imports.Done again = importOn(importer, block, () -> {});
    assertThat(again.result()).isEqualTo(Imports.Result.CONFLICTING);
    assertThat(again.conflicts()).isEqualTo(1);
  }

  @Test
  void aSampleInOrderIsReported() throws Exception {
    long timeMs = NOW_MS - 10_000;
    Path block = block("current", timeMs, 7);

    Imports.Done done = importOn(follower(), block, () -> write(0, "current", timeMs, 1));

    assertThat(done.conflicts()).isEqualTo(1);
    assertOnlyTheFirstValueIsOne("current", timeMs);
  }

  @Test
  void theSamplesOfAnImportOnAnotherNodeAreReported() throws Exception {
    long timeMs = NOW_MS - 48 * HOUR_MS;
    int importer = follower();
    Path other = block("twice", timeMs, 1);
    Step meanwhile =
        () -> assertThat(importOn((importer + 1) % NODES, other, () -> {}).conflicts()).isZero();

    assertThat(importOn(importer, block("twice", timeMs, 7), meanwhile).conflicts()).isEqualTo(1);

    assertOnlyTheFirstValueIsOne("twice", timeMs);
  }

  @Test
  void otherLateSamplesAreNoConflictAndTheBlockIsKnown() throws Exception {
    long timeMs = NOW_MS - 72 * HOUR_MS;
    int importer = follower();
    Path block = block("alone", timeMs, 1);

    Imports.Done done = importOn(importer, block, () -> write(0, "unrelated", timeMs, 3));

    assertThat(done.result()).isEqualTo(Imports.Result.IMPORTED);
    assertThat(done.conflicts()).isZero();
    assertOnlyTheFirstValueIsOne("alone", timeMs);
    HeldShard shard = shardOn(importer);
    Ulid id = ShardFiles.importId(block, BlockLabels.NONE);
    assertThat(shard.replica().files().importedInto(id, shard.piece())).isNotEmpty();
  }

  @Test
  void theLeaderHasABlockOfThePresentBeforeItsEntry() throws Exception {
    int leader = nodes.leader();
    int importer = follower();
    ShardReplica leading = shardOn(leader).replica();
    Thread importing = Thread.currentThread();
    AtomicBoolean wasInTime = new AtomicBoolean();
    ShardCommands commands = commandsOn(importer);
    // The threads that make the majority's copies don't reach the leader.
    ShardImport.Stager stager =
        (voter, replica, piece) -> {
          boolean isLeader = voter.id().equals(leading.self().id());
          if (isLeader && !importing.equals(Thread.currentThread())) {
            throw new IOException("busy");
          }
          commands.stage(voter, replica, piece);
          if (isLeader) {
            wasInTime.set(leading.storage().manifest().part(piece.ulid()).isEmpty());
          }
        };

    var _ = run(importer, block("present", NOW_MS - 20_000, 1), stager);

    assertThat(wasInTime).isTrue();
  }

  private static int follower() throws Exception {
    return (nodes.leader() + 1) % NODES;
  }

  private static void write(int node, String name, long timeMs, double value) throws Exception {
    assertThat(nodes.write(node, name, timeMs, value, LIMIT))
        .isInstanceOf(WriteOutcome.Acknowledged.class);
  }

  /** Has the value at that time, and 7 a second later. */
  private static Path block(String series, long timeMs, double value) throws Exception {
    Ulid name = new Ulid(1, ++blocks);
    SampleBatch.Builder batch = new SampleBatch.Builder();
    batch
        .series(Labels.of("__name__", series))
        .sample(timeMs, Double.doubleToRawLongBits(value))
        .sample(timeMs + 1000, Double.doubleToRawLongBits(7));
    try (Shard other = new Shard()) {
      other.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
      var _ = other.append(batch.build());
      other.publish(0);
      try (ShardSnapshot snapshot = other.snapshot()) {
        var _ = snapshot.writeBlocks(root, name);
      }
    }
    return root.resolve(name.toString());
  }

  private static void assertOnlyTheFirstValueIsOne(String series, long timeMs) throws Exception {
    long second = timeMs / 1000;
    String query = "/api/v1/query?query=" + series + "%5B1m%5D&time=" + (second + 1);
    for (int node = 0; node < NODES; node++) {
      int asked = node;
      String answer =
          await()
              .atMost(LIMIT)
              .until(() -> nodes.get(asked, query), reply -> reply.statusCode() == 200)
              .body();
      assertThat(answer).contains("[[" + second + ",\"1\"],[" + (second + 1) + ",\"7\"]]");
    }
  }

  private static HeldShard shardOn(int node) {
    return HeldShard.of(nodes.shards(node), 0).orElseThrow();
  }

  private static ShardCommands commandsOn(int node) {
    ShardTable table = new ShardTable();
    table.running(nodes.shards(node).localReplicas(), 1);
    return new ShardCommands(table, new PeerClient(transport));
  }

  private static Imports.Done run(int node, Path block, ShardImport.Stager stager)
      throws Exception {
    ShardCommands commands = commandsOn(node);
    return new ShardImport(
            commands.peers(), commands, stager, OptionalLong::empty, InstantSource.system())
        .run(
            List.of(shardOn(node)),
            Ulid.parse("" + block.getFileName()),
            block,
            BlockLabels.NONE,
            new Imports.Checks(false, false));
  }

  /** The step runs after the comparison, if there is a piece, and before its entry. */
  private static Imports.Done importOn(int node, Path block, Step meanwhile) throws Exception {
    ShardCommands commands = commandsOn(node);
    CountDownLatch compared = new CountDownLatch(1);
    CountDownLatch mayGoOn = new CountDownLatch(1);
    ShardImport.Stager stager =
        (voter, replica, piece) -> {
          compared.countDown();
          mayGoOn.await();
          commands.stage(voter, replica, piece);
        };
    FutureTask<Imports.Done> importing = new FutureTask<>(() -> run(node, block, stager));
    Thread.ofPlatform().daemon().start(importing);
    try {
      await().atMost(LIMIT).until(() -> compared.getCount() == 0 || importing.isDone());
      meanwhile.run();
    } finally {
      mayGoOn.countDown();
    }
    return importing.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
  }
}
