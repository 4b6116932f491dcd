package io.rafttsdb.node.cluster.replica;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodeEnd;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.shard.PlacementFormat;
import io.rafttsdb.node.shard.ReplicaReport.State;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes that receive replicas. */
@Slow
class ReplicaMoveTest {
  private static final int SHARD = 1;
  private static final List<Integer> NODES = List.of(0, 1, 2, 3);

  @TempDir Path root;

  @Test
  void aMovedReplicaSurvivesAnOldTableAndAnOutdatedOneIsReplaced() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(root, NODES.size(), "")) {
      KeptReplicas kept = new KeptReplicas(nodes);
      nodes.startAll();
      kept.write(0);
      nodes.startScaleOut("shards=1&replicas=3");
      nodes.awaitScaleOut();
      int receiver =
          await()
              .atMost(LIMIT)
              .until(
                  () ->
                      NODES.stream()
                          .filter(node -> Files.notExists(kept.directory(node, SHARD)))
                          .findFirst(),
                  Optional::isPresent)
              .orElseThrow();
      List<Integer> others = NODES.stream().filter(node -> node != receiver).toList();
      int giver = others.getFirst();
      String giverId = nodes.shards(giver).self().id();
      String receiverId = nodes.shards(receiver).self().id();
      nodes.stop(receiver);
      copy(kept.directory(receiver, 0), root.resolve("old-table"));
      nodes.start(receiver);
      kept.awaitVoter(receiver, 0);

      nodes.stop(giver);
      move(nodes, giverId, receiverId);
      assertThat(kept.awaitVoter(receiver, SHARD)).isEqualTo(KeptReplicas.SERIES);
      await()
          .atMost(LIMIT)
          .until(() -> !nodes.shards(receiver).placement().isHolder(giverId, SHARD));
      kept.write(receiver);

      // The giver has slept through its removal, and is wanted again with its old directory.
      int last = others.getLast();
      move(nodes, nodes.shards(last).self().id(), giverId);
      await("a leaving voter reads from those that stay")
          .atMost(LIMIT)
          .until(() ->
              nodes.get(last, "/api/v1/labels").statusCode() == 200
                  && kept.metricSum(last, "remote_shard_received_bytes_total") > 0);
      nodes.start(giver);
      await().atMost(LIMIT).until(() -> Files.notExists(kept.directory(last, SHARD)));
      assertThat(kept.awaitVoter(giver, SHARD)).isEqualTo(2 * KeptReplicas.SERIES);

      restartWithOldTable(nodes, kept, receiver, others);
      kept.awaitState(receiver, 0, State.RUNNING);
      assertThat(nodes.shards(receiver).placement().isHolder(receiverId, SHARD)).isFalse();
      assertThatThrownBy(() -> nodes.shards(receiver).home().awaitReadable(Duration.ofSeconds(4)))
          .isInstanceOf(ReplicaFailure.Unavailable.class);
      assertThat(kept.directory(receiver, SHARD)).exists();
      assertThat(nodes.shards(receiver).replica(SHARD)).isPresent();
    }
  }

  @Test
  void aJoiningNodeStartsNoRetiredShardAndCopiesTheOthersWithTheirBlocks() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(root, 2, "shards = 2")) {
      KeptReplicas kept = new KeptReplicas(nodes);
      nodes.start(0, nodes.dataOf(0), NodesInProcess.ALONE);
      for (int hoursAgo = 6; hoursAgo >= 0; hoursAgo--) {
        kept.write(0, Duration.ofHours(hoursAgo));
      }
      await().atMost(LIMIT).until(() -> kept.metricSum(0, "blocks") >= 2);
      nodes.scaleOut(4);

      nodes.start(1, nodes.dataOf(1), "join = true");
      String add =
          "/api/v1/cluster/members?name=n1&http=" + nodes.httpOf(1) + "&raft=" + nodes.raftOf(1);
      assertThat(nodes.post(0, add, new byte[0]).statusCode()).isIn(200, 202);

      for (int shard : nodes.shards(0).routes().shards()) {
        kept.awaitVoter(1, shard);
        assertThat(ReplicaOrigin.read(kept.directory(1, shard))).contains(ReplicaOrigin.COPY);
      }
      assertThat(DataDirectory.shardNumbers(nodes.dataOf(1))).containsExactly(0, 2, 3, 4, 5);
      assertThat(kept.metricSum(1, "replicas_deleted_total")).isZero();
      assertThat(kept.metricSum(1, "head_series")).isEqualTo(KeptReplicas.SERIES);
      assertThat(kept.metricSum(1, "blocks_present")).isPositive();
    }
  }

  /** Two others answer the start exchange, but have no shard 0 that could confirm a table. */
  private void restartWithOldTable(
      NodesInProcess nodes, KeptReplicas kept, int receiver, List<Integer> others)
      throws Exception {
    for (int node : NODES) {
      nodes.stop(node);
      DurableFiles.delete(kept.directory(node, 0));
    }
    for (int node : others.subList(0, 2)) {
      nodes.startWith(node, "self-healing.enabled = false");
      NodeEnd end =
          await().atMost(LIMIT).until(() -> nodes.endOf(node), Optional::isPresent).orElseThrow();
      assertThat(end.toString()).contains("START_REFUSED", "shard-0 is missing");
    }
    Files.move(root.resolve("old-table"), kept.directory(receiver, 0));
    nodes.start(receiver);
  }

  private static void move(NodesInProcess nodes, String from, String to) {
    await()
        .atMost(LIMIT)
        .ignoreExceptions()
        .until(() -> {
          Member leader = Objects.requireNonNull(nodes.shards(nodes.leader()).home().leader());
          ShardMap shards = nodes.shards(Integer.parseInt(leader.name().substring(1)));
          ShardRow row = shards.placement().row(SHARD).orElseThrow();
          ShardRow moved =
              row.withNodes(
                  row.wanted().stream().map(id -> id.equals(from) ? to : id).toList(),
                  Stream.concat(row.holders().stream(), Stream.of(to)).toList());
          return shards
                  .home()
                  .proposals()
                  .commit(PlacementFormat.update(shards.placement().withRow(moved)))
                  .get()
              instanceof Transaction.Outcome.Taken;
        });
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }
}
