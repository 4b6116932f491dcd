package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.Program.Run;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.recovery.RecoverShardEndpoint;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
final class RecoverShardCommandTest {

  private static final int NODES = 5;
  private static final Duration LIMIT = NodesInProcess.LIMIT.multipliedBy(2);

  private final long startMs = System.currentTimeMillis() - 60_000;

  /** A node that runs throughout. */
  private int asked;

  @Test
  void aShardIsRebuiltFromItsSurvivorOrElseEmpty(@TempDir Path directory) throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, NODES, "replicas = 3")) {
      nodes.startAll();
      List<Integer> holders = awaitThreeCopies(nodes, 1);
      int survivor = holders.getFirst();
      List<Integer> lost = holders.subList(1, 3);
      List<Integer> left =
          IntStream.range(0, NODES).boxed().filter(node -> !lost.contains(node)).toList();
      asked = left.stream().filter(node -> node != survivor).findFirst().orElseThrow();
      writeAndCount(nodes, survivor, 1);
      awaitRefusal(nodes, "recover-shard 1 --yes", "has a leader");

      lost.forEach(nodes::stop);
      awaitRefusal(nodes, "recover-shard 1 --yes", "remove-node NAME --force");
      lost.forEach(node -> succeed(nodes, "remove-node --force n" + node));
      awaitRefusal(nodes, "recover-shard 1", "had not reached n" + survivor);
      assertThat(nodes.shards(asked).placement().rebuilds()).isEmpty();

      assertThat(nodes.post(asked, RecoverShardEndpoint.PATH + "?shard=1", new byte[0]).body())
          .contains("is building shard 2");
      nodes.stop(survivor);
      assertThat(nodes.dataOf(survivor).resolve("shard-1")).exists();
      nodes.start(survivor);
      assertThat(awaitThreeCopies(nodes, 2)).isEqualTo(left);
      writeAndCount(nodes, asked, 2);
      await().atMost(LIMIT).until(() -> Files.notExists(nodes.dataOf(survivor).resolve("shard-1")));
      assertThat(succeed(nodes, "recover-shard 1 --yes")).contains("nothing to do");

      left.forEach(nodes::stop);
      for (int node : left) {
        Files.move(nodes.dataOf(node).resolve("shard-2"), directory.resolve("lost" + node));
        nodes.start(node);
      }
      awaitRefusal(nodes, "recover-shard 2 --yes", "--accept-loss");
      assertThat(succeed(nodes, "recover-shard 2 --yes --accept-loss"))
          .contains("all its samples are lost", "done:");
      assertThat(awaitThreeCopies(nodes, 3)).isEqualTo(left);
      writeAndCount(nodes, asked, 1);
    }
  }

  @Test
  @Nightly
  void aShardWhoseVotersAllRunButElectNobodyIsRecovered(@TempDir Path directory) throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 4, "replicas = 3")) {
      nodes.startAll();
      List<Integer> holders = awaitThreeCopies(nodes, 1);
      writeAndCount(nodes, asked, 1);
      RaftGroupId group =
          RaftGroupId.valueOf(ReplicaConfig.groupId(nodes.shards(asked).clusterId(), 1));
      CodeInjectionForTesting.put(
          GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST,
          (_, _, sent) -> {
            if (sent[0] instanceof RequestVoteRequestProto vote
                && vote.getServerRequest().getRaftGroupId().getId().equals(group.toByteString())) {
              throw new IllegalStateException("dropped by the test");
            }
            return true;
          });
      for (int node : holders) {
        if (nodes.shards(node).replica(1).orElseThrow().isLeader()) {
          nodes.stop(node);
          nodes.start(node);
        }
      }

      awaitRefusal(nodes, "recover-shard 1", "A new shard is built");
      assertThat(succeed(nodes, "recover-shard 1 --yes")).contains("done:");
      writeAndCount(nodes, asked, 2);
    } finally {
      CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
    }
  }

  /** Returns the nodes that have them. */
  private List<Integer> awaitThreeCopies(NodesInProcess nodes, int shard) {
    return await()
        .atMost(LIMIT)
        .until(
            () -> holders(nodes, shard),
            holders ->
                holders.size() == 3
                    && holders.stream()
                        .allMatch(node ->
                            nodes
                                .shards(node)
                                .replica(shard)
                                .filter(
                                    replica -> replica.membership().present().voters().size() == 3)
                                .isPresent()));
  }

  private List<Integer> holders(NodesInProcess nodes, int shard) {
    ShardMap shards = nodes.shards(asked);
    return shards.hasScaledOut()
        ? shards.holders(shard).stream()
            .map(member -> Integer.valueOf(member.name().substring(1)))
            .sorted()
            .toList()
        : List.of();
  }

  /** The query also proves that the node has received the sample. */
  private void writeAndCount(NodesInProcess nodes, int node, int count) throws Exception {
    assertThat(nodes.write(node, "m", startMs + count, 1, LIMIT))
        .isInstanceOf(WriteOutcome.Acknowledged.class);
    assertThat(nodes.get(node, "/api/v1/query?query=count_over_time(m%5B1h%5D)").body())
        .contains("\"" + count + "\"]");
  }

  private void awaitRefusal(NodesInProcess nodes, String line, String reason) {
    await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(500))
        .untilAsserted(() -> {
          Run run = run(nodes, line);
          assertThat(run.toString()).contains(reason);
          assertThat(run.exitCode()).isEqualTo(ExitCode.NOT_DONE);
        });
  }

  private String succeed(NodesInProcess nodes, String line) {
    Run run = run(nodes, line);
    assertThat(run.exitCode()).as("%s", run).isZero();
    return run.out();
  }

  private Run run(NodesInProcess nodes, String line) {
    return Program.run((line + " --url " + nodes.uri(asked, "")).split(" ", -1));
  }
}
