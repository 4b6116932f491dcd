package io.rafttsdb.node.backup;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.PlacementFormat;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.Member;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Jobs for a shard that is on three of four nodes, while its holders move or are down. */
@Slow
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class MovingHoldersTest {

  private static final int SHARD = 1;
  private static final List<Integer> NODES = List.of(0, 1, 2, 3);

  @TempDir static Path root;

  private static NodesInProcess nodes;
  private static PeerTransport transport;
  private static Path backup;

  @BeforeAll
  static void start() throws Exception {
    transport = new PeerTransport(null);
    nodes =
        new NodesInProcess(
            root, NODES.size(), "admin-api = true, storage.free-bytes-margin = 1MiB");
    nodes.startAll();
    assertThat(nodes.write(0, "m", System.currentTimeMillis() - 60_000, 7, LIMIT))
        .isInstanceOf(WriteOutcome.Acknowledged.class);
    String answer =
        await()
            .atMost(LIMIT)
            .until(
                () -> nodes.post(0, "/api/v1/admin/tsdb/snapshot", new byte[0]),
                reply -> reply.statusCode() == 200)
            .body();
    String name = JsonRecords.readData(answer.getBytes(UTF_8), AdminAnswer.Named.class).name();
    backup = nodes.dataOf(0).resolve(Backups.DIRECTORY).resolve(name);
    nodes.startScaleOut("shards=1&replicas=3");
    nodes.awaitScaleOut();
  }

  @AfterAll
  static void close() {
    transport.close();
    nodes.close();
  }

  @Test
  @Order(1)
  void aBlockIsStagedAgainIfAVoterThatHasItMovesAwayBeforeTheCommit() throws Exception {
    int receiver = awaitNodeWithoutReplica();
    List<Integer> voters = NODES.stream().filter(node -> node != receiver).toList();
    int importer = voters.get(0);
    int leaver = voters.get(1);
    int unreachable = voters.get(2);
    PeerClient peers = new PeerClient(transport);
    ShardCommands commands = new ShardCommands(tableOf(importer), peers);
    Set<Integer> stagedBeforeCommit = ConcurrentHashMap.newKeySet();
    CountDownLatch moved = new CountDownLatch(1);
    ShardImport.Stager stager =
        (node, replica, block) -> {
          if (numberOf(node) == unreachable) {
            throw new IOException("unreachable");
          }
          commands.stage(node, replica, block);
          if (replica.storage().manifest().part(block.ulid()).isEmpty()) {
            stagedBeforeCommit.add(numberOf(node));
          }
          moved.await();
        };
    ShardImport work =
        new ShardImport(peers, commands, stager, OptionalLong::empty, InstantSource.system());
    HeldShard shard = shardOn(importer);
    Ulid source = BackupDescription.read(backup).blocks().getFirst().ulid();
    BlockLabels labels = BlockLabels.of(Map.of(), Map.of("origin", "imported"));
    FutureTask<Imports.Done> importing =
        new FutureTask<>(() ->
            work.run(
                List.of(shard),
                source,
                backup.resolve("" + source),
                labels,
                new Imports.Checks(false, false)));
    Thread.ofPlatform().daemon().start(importing);
    try {
      await().atMost(LIMIT).until(() -> stagedBeforeCommit.contains(leaver) || importing.isDone());
      move(leaver, receiver);
      await().atMost(LIMIT).until(() -> lacksReplica(leaver));
    } finally {
      moved.countDown();
    }

    assertThat(importing.get(LIMIT.toSeconds(), TimeUnit.SECONDS).result())
        .isEqualTo(Imports.Result.IMPORTED);
    assertThat(stagedBeforeCommit).containsExactlyInAnyOrder(leaver, receiver);
    await()
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(nodes.get(receiver, "/api/v1/query?query=m%5B1h%5D").body())
                .contains("\"imported\""));
  }

  @Test
  @Order(2)
  void aRetrySucceedsOnlyOnceAMajorityHasTheBlock() throws Exception {
    int outsider = awaitNodeWithoutReplica();
    List<Integer> voters = NODES.stream().filter(node -> node != outsider).toList();
    int importer = voters.get(0);
    Path source = blockOfYesterday();
    BlockLabels labels = BlockLabels.of(Map.of(), Map.of("origin", "retried"));
    Path obstacle = preventDownloads(voters.get(1));
    Path lastingObstacle = preventDownloads(voters.get(2));
    Ulid piece = commitWithoutCopies(importer, source, labels);
    String known = "/api/v1/admin/tsdb/upload?block=" + ShardFiles.importId(source, labels);
    // The same samples under another id are not recognized by name, but compared.
    BlockLabels sameLabels = BlockLabels.of(Map.of("origin", "retried"), Map.of());
    assertThat(ShardFiles.importId(source, sameLabels))
        .isNotEqualTo(ShardFiles.importId(source, labels));

    assertThat(nodes.get(importer, known).body()).contains("\"known\":false");
    for (BlockLabels each : List.of(labels, sameLabels)) {
      assertThatThrownBy(() -> importOn(importer, source, each))
          .hasMessageContaining("could not be copied to a majority");
    }

    Files.delete(obstacle);
    assertThat(importOn(importer, source, labels)).isEqualTo(Imports.Result.PRESENT);
    shardOn(voters.get(1)).catchUp();
    assertThat(shardOn(voters.get(1)).replica().storage().manifest().part(piece)).isPresent();
    assertThat(shardOn(voters.get(1)).replica().files().missingBlocks()).doesNotContain(piece);
    assertThat(nodes.get(importer, known).body()).contains("\"known\":true");
    Files.delete(lastingObstacle);
  }

  /** A node that hangs would cost each job a minute, and an import runs three for each block. */
  @Test
  @Order(3)
  void aHolderThatIsDownGetsNoJob() throws Exception {
    ShardTable table = tableOf(awaitNodeWithoutReplica());
    Member down = table.current().holders(SHARD).getFirst();
    nodes.stop(numberOf(down));
    ShardJobs jobs = new ShardJobs(table, transport, () -> Set.of("n0", "n1", "n2", "n3"));

    await("the other holders report in time")
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(jobs.run(table.current(), _ -> "here", holder -> holder.node().name()))
                .hasSize(2)
                .doesNotContain(down.name()));
  }

  /** Older than the Head, or an import could not recognize it by name. */
  private static Path blockOfYesterday() throws Exception {
    Ulid name = new Ulid(1, 1);
    long dayMs = TimeUnit.DAYS.toMillis(1);
    SampleBatch.Builder batch = new SampleBatch.Builder();
    batch.series(Labels.of("__name__", "old")).sample(System.currentTimeMillis() - dayMs, 1L);
    try (Shard other = new Shard()) {
      other.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, dayMs));
      var _ = other.append(batch.build());
      other.publish(other.publishedIndex() + 1);
      try (ShardSnapshot snapshot = other.snapshot()) {
        var _ = snapshot.writeBlocks(root, name);
      }
    }
    return root.resolve(name.toString());
  }

  /** Puts a file in the place of the directory for downloads. */
  private static Path preventDownloads(int node) {
    Path incoming = DataDirectory.shard(nodes.dataOf(node), SHARD).resolve("incoming");
    await()
        .atMost(LIMIT)
        .ignoreExceptions()
        .untilAsserted(() -> {
          Files.deleteIfExists(incoming);
          Files.createFile(incoming);
        });
    return incoming;
  }

  /** What an import leaves if the voter with the second copy moves away just before the commit. */
  private static Ulid commitWithoutCopies(int node, Path source, BlockLabels labels)
      throws Exception {
    HeldShard shard = shardOn(node);
    try (BlockImport begun =
        ShardFiles.beginImport(
            source, labels, List.of(shard.replica().files()), List.of(shard.piece()))) {
      BackupBlock piece = begun.stage(0, shard.replica()::newUlid).pieces().getFirst();
      new ShardCommands(tableOf(node), new PeerClient(transport))
          .run(shard.replica(), CommandEndpoints.ENTER, piece);
      return piece.ulid();
    }
  }

  private static Imports.Result importOn(int node, Path source, BlockLabels labels)
      throws Exception {
    PeerClient peers = new PeerClient(transport);
    ShardCommands commands = new ShardCommands(tableOf(node), peers);
    return new ShardImport(
            peers, commands, commands::stage, OptionalLong::empty, InstantSource.system())
        .run(
            List.of(shardOn(node)),
            Ulid.parse("" + source.getFileName()),
            source,
            labels,
            new Imports.Checks(false, false))
        .result();
  }

  private static HeldShard shardOn(int node) {
    return HeldShard.of(nodes.shards(node), SHARD).orElseThrow();
  }

  private static ShardTable tableOf(int node) {
    ShardTable table = new ShardTable();
    table.running(nodes.shards(node).localReplicas(), 1);
    return table;
  }

  private static int numberOf(Member node) {
    return Integer.parseInt(node.name().substring(1));
  }

  private static boolean lacksReplica(int node) {
    return Files.notExists(DataDirectory.shard(nodes.dataOf(node), SHARD));
  }

  private static int awaitNodeWithoutReplica() {
    return await()
        .atMost(LIMIT)
        .until(
            () -> NODES.stream().filter(MovingHoldersTest::lacksReplica).toList(),
            found -> found.size() == 1)
        .getFirst();
  }

  private static void move(int from, int to) {
    String fromId = nodes.shards(from).self().id();
    String toId = nodes.shards(to).self().id();
    await()
        .atMost(LIMIT)
        .ignoreExceptions()
        .until(() -> {
          ShardMap shards =
              NODES.stream()
                  .map(nodes::shards)
                  .filter(each -> each.home().isLeader())
                  .findFirst()
                  .orElseThrow();
          ShardRow row = shards.placement().row(SHARD).orElseThrow();
          ShardRow changed =
              row.withNodes(
                  row.wanted().stream().map(id -> id.equals(fromId) ? toId : id).toList(),
                  Stream.concat(row.holders().stream(), Stream.of(toId)).toList());
          return shards
                  .home()
                  .proposals()
                  .commit(PlacementFormat.update(shards.placement().withRow(changed)))
                  .get()
              instanceof Transaction.Outcome.Taken;
        });
  }
}
