package io.rafttsdb.cli;

import static java.util.Objects.requireNonNullElse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.Program.Run;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.messages.StatusReport;
import io.rafttsdb.node.cluster.split.ScaleOutEndpoint;
import io.rafttsdb.node.cluster.split.ScaleOutPlan;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
final class ScaleOutCommandTest {

  private static final int SERIES = 100;

  private final long startMs = System.currentTimeMillis() - 60_000;
  private int writes;

  @Test
  void aClusterKeepsItsSamplesThroughAnAbortTwoSplitsAndARestart(@TempDir Path directory)
      throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      nodes.startAll();
      writeAndCount(nodes);

      Run unconfirmed = run(nodes, ExitCode.NOT_DONE, "scale-out --shards 2");
      assertThat(unconfirmed.out())
          .contains("after   2 shards", "WRITES PAUSE", " 100 ", "add --yes");
      String preview =
          nodes.post(0, ScaleOutEndpoint.PATH + "?shards=2&dry_run=true", new byte[0]).body();
      List<Long> growth =
          JsonRecords.read(preview, ScaleOutPlan.class).forecast().stream()
              .map(node -> node.headBytesAfter() - node.headBytes())
              .toList();
      assertThat(growth).containsExactly(50L, 50L, 50L);
      assertThat(run(nodes, ExitCode.OK, "scale-out --shards 1").out()).contains("nothing to do");
      assertThat(run(nodes, ExitCode.NOT_DONE, "scale-out --shards 17 --yes").toString())
          .contains("the limit is 16");
      assertThat(run(nodes, ExitCode.USAGE, "scale-out --shards 2 --replicas 2").err())
          .contains("3, 5 or all");
      assertThat(
              nodes
                  .post(0, ScaleOutEndpoint.PATH + "?shards=2&dryrun=true", new byte[0])
                  .statusCode())
          .isEqualTo(400);
      assertThat(nodes.shards(0).hasScaledOut()).isFalse();

      Run aborted = run(nodes, ExitCode.NOT_DONE, "scale-out --shards 2 --pause-max 1ms --yes");
      assertThat(aborted.out()).contains("timed out", "The cluster has 1 shard;");
      writeAndCount(nodes);

      assertThat(run(nodes, ExitCode.OK, "scale-out --yes --shards 2").out())
          .contains("done: the cluster has 2 shards");
      writeAndCount(nodes);
      aScaleOutInProgressTakesANewPauseLimit(nodes);
      writeAndCount(nodes);
      await()
          .atMost(NodesInProcess.LIMIT)
          .untilAsserted(() ->
              assertThat(nodes.dataOf(1).toFile().list((_, name) -> name.startsWith("shard-")))
                  .containsExactlyInAnyOrder(
                      "shard-0", "shard-5", "shard-6", "shard-7", "shard-8"));

      run(nodes, ExitCode.OK, "verify");
      IntStream.range(0, 3).forEach(nodes::stop);
      nodes.startAll();
      writeAndCount(nodes);
      StatusReport status =
          JsonRecords.read(nodes.get(2, ClusterClient.STATUS).body(), StatusReport.class);
      assertThat(status.stored().series()).isEqualTo(SERIES);
      assertThat(status.shards())
          .map(shard -> requireNonNullElse(shard.piece(), "-"))
          .containsExactly("-", "-", "-", "-", "-", "0/4", "1/4", "2/4", "3/4");
      placementFollowsTheLossOfNodes(nodes);
    }
  }

  /** It stays in progress for a while, since the cluster rests before each of its two splits. */
  private static void aScaleOutInProgressTakesANewPauseLimit(NodesInProcess nodes)
      throws Exception {
    for (String parameters : List.of("&pause_max=7m", "&pause_max=8m&dry_run=true", "")) {
      String target = ScaleOutEndpoint.PATH + "?shards=4" + parameters;
      await()
          .atMost(NodesInProcess.LIMIT)
          .until(() -> nodes.post(0, target, new byte[0]).statusCode() == 200);
    }
    assertThat(nodes.shards(0).placement().goal().pauseMax()).hasMinutes(7);

    FutureTask<Run> repeated =
        new FutureTask<>(
            () -> run(nodes, ExitCode.OK, "scale-out --yes --shards 4 --pause-max 9m"));
    Thread.ofPlatform().daemon().start(repeated);
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(
            () -> assertThat(nodes.shards(0).placement().goal().pauseMax()).hasMinutes(9));
    assertThat(repeated.get().out()).contains("for 9m", "done: the cluster has 4 shards");
  }

  private static void placementFollowsTheLossOfNodes(NodesInProcess nodes) {
    awaitOutput(nodes, ExitCode.OK, "status", "Every shard has a leader and all its copies");
    awaitOutput(nodes, ExitCode.OK, "placement --json", "\"shards\":[5,6,7,8]");

    nodes.stop(2);
    awaitOutput(nodes, ExitCode.NOT_DONE, "placement", "Shards 0, 5, 6, 7, 8: 2 of 3 copies");
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() ->
            assertThat(nodes.get(0, "/metrics").body() + nodes.get(1, "/metrics").body())
                .contains("placement_missing_copies 5", "placement_missing_copies 0"));

    nodes.stop(1);
    awaitOutput(nodes, ExitCode.NOT_DONE, "placement", "Shards 5, 6, 7, 8: no leader");
  }

  private static void awaitOutput(NodesInProcess nodes, int exitCode, String line, String text) {
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() -> assertThat(run(nodes, exitCode, line).out()).contains(text));
  }

  private static Run run(NodesInProcess nodes, int exitCode, String line) {
    Run run = Program.run((line + " --url " + nodes.uri(0, "")).split(" ", -1));
    assertThat(run.exitCode()).as("%s", run).isEqualTo(exitCode);
    return run;
  }

  private void writeAndCount(NodesInProcess nodes) throws Exception {
    long timeMs = startMs + writes++;
    List<TimeSeries> series =
        IntStream.range(0, SERIES)
            .mapToObj(i -> TimeSeries.of(Map.of("__name__", "m", "i", "" + i), timeMs, i))
            .toList();
    try (RaftTsdbClient client =
        new RaftTsdbClient(ClientOptions.of(List.of(nodes.uri(writes % 3, ""))))) {
      assertThat(client.write(RemoteWriteRequest.of(series), NodesInProcess.LIMIT))
          .isInstanceOf(WriteOutcome.Acknowledged.class);
    }
    for (int i = 0; i < 3; i++) {
      int node = i;
      await()
          .atMost(NodesInProcess.LIMIT)
          .until(() -> nodes.get(node, "/-/ready").statusCode() == 200);
      assertThat(nodes.get(node, "/api/v1/query?query=sum(count_over_time(m%5B1h%5D))").body())
          .contains("\"" + writes * SERIES + "\"]");
    }
  }
}
