package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.Program.Run;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.testing.LiveFiles;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a damaged single node keeps of its blocks and settings, and what it says about the rest. */
@Slow
final class RepairCommandTest {

  /** A node compares its settings five times a second. */
  private static final Duration SEVERAL_COMPARISONS = Duration.ofSeconds(1);

  @TempDir Path directory;

  @Test
  void repairRebuildsABlockFromItsParentInTheOlderSnapshot() throws Exception {
    try (ImportCluster cluster = new ImportCluster(directory, 1, "")) {
      String block = stopWithADamagedRewrittenBlock(cluster);

      Run shown = Program.run("repair", "--config", configuration(cluster));
      assertThat(shown.exitCode()).as(shown.out()).isEqualTo(ExitCode.START_REFUSED);
      assertThat(shown.out()).contains("block " + block + " is damaged", "no samples");
      String _ = repair(cluster);

      start(cluster);
      assertThat(cluster.values("kept")).hasSize(10);
      assertThat(cluster.values("deleted")).isEmpty();
      await().atMost(NodesInProcess.LIMIT).until(() -> cluster.isOnAllNodes(block));
    }
  }

  @Test
  void dropBlockPutsBackTheParentInsteadOfDropping() throws Exception {
    try (ImportCluster cluster = new ImportCluster(directory, 1, "")) {
      String block = stopWithADamagedRewrittenBlock(cluster);
      start(cluster);

      assertThat(cluster.failed("drop-block", block, "--accept-loss")).contains("is not lost");

      assertThat(cluster.values("kept")).hasSize(10);
      assertThat(cluster.values("deleted")).isEmpty();
    }
  }

  private static String stopWithADamagedRewrittenBlock(ImportCluster cluster) throws Exception {
    NodesInProcess nodes = cluster.nodes;
    Stream<String> lines =
        Stream.concat(
            Files.readAllLines(Path.of(cluster.text("kept", 0, 10))).stream(),
            Files.readAllLines(Path.of(cluster.text("deleted", 0, 10))).stream());
    cluster.ran("import", cluster.file(lines.toList()));
    String parent = cluster.blocks().getFirst().ulid();
    nodes.stop(0); // takes a snapshot
    start(cluster);
    post(cluster, "delete_series?match%5B%5D=deleted");
    post(cluster, "clean_tombstones");
    await().atMost(NodesInProcess.LIMIT).until(() -> !cluster.isOnAllNodes(parent));
    String block = cluster.blocks().getFirst().ulid();
    nodes.stop(0);
    cluster.damage(0, block);
    return block;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void aLostStateNamesTheRuleSettingsAndTurnsOffTheRetentionBySize(int shard) throws Exception {
    try (ImportCluster cluster = new ImportCluster(directory, 1, "shards = 2")) {
      cluster.ran("settings", "retention_time=100d", "retention_size=10GiB");
      await() // the other shard follows a moment later
          .atMost(NodesInProcess.LIMIT)
          .until(() ->
              cluster.nodes.get(0, "/api/v1/cluster/settings?shard=1").body().contains("100d"));
      long timeMs = ImportCluster.time(0).toEpochMilli();
      cluster.ran(
          "import",
          cluster.file(
              Stream.of("a", "b", "c", "d", "e", "f", "g", "h")
                  .map(series -> series + " 1 " + timeMs)
                  .toList()));
      cluster.nodes.stop(0);
      Path damaged = cluster.nodes.dataOf(0).resolve("shard-" + shard);
      DurableFiles.delete(damaged.resolve("snapshots"));
      for (Path file : LiveFiles.below(damaged)) {
        if (file.getFileName().toString().startsWith("log_")) {
          Files.delete(file);
        }
      }

      assertThat(repair(cluster))
          .contains(SettingsTable.names(SettingsTable.Topic.RULES::equals))
          .contains("No alert is sent", "the retention by size is turned off");

      start(cluster);
      assertSettingsStay(cluster, "retention_time +100d\\s+retention_size +none");
      assertThat(cluster.values("{__name__=~\".\"}")).hasSize(8);
    }
  }

  @Test
  void withADamagedCommitMarkTheReportSaysHowFarTheLogReaches() throws Exception {
    try (ImportCluster cluster = new ImportCluster(directory, 1, "")) {
      Instant newest = ImportCluster.time(0);
      var _ = cluster.nodes.write(0, "m", newest.toEpochMilli(), 1, NodesInProcess.LIMIT);
      cluster.nodes.stop(0);
      Path old = cluster.nodes.dataOf(0);
      Files.writeString(old.resolve("shard-0/commit-mark"), "damaged");

      Run repair = Program.run("repair", "--config", configuration(cluster));
      Path conf = cluster.nodes.configuration(0, directory.resolve("new"), NodesInProcess.ALONE);
      Run recover = Program.run("recover", "--from", "" + old, "--config", "" + conf);

      for (Run run : List.of(repair, recover)) {
        assertThat(run.exitCode()).as(run.out()).isEqualTo(ExitCode.START_REFUSED);
        assertThat(run.out() + run.err())
            .contains("it is unknown whether there were any", "sample was then from " + newest);
      }
    }
  }

  @Test
  void filtersAreTurnedOffIfALostEntryMayHaveRemovedThem() throws Exception {
    try (ImportCluster cluster = new ImportCluster(directory, 1, "")) {
      cluster.ran("settings", "--yes", "retention_filter=a{}:7d");
      cluster.nodes.stop(0);
      for (Path file : LiveFiles.below(cluster.nodes.dataOf(0))) {
        if (file.getFileName().toString().matches("log_.*|commit-mark")) {
          Files.delete(file);
        }
      }

      assertThat(repair(cluster)).contains("the retention filters are turned off", "a{}:7d");
      start(cluster);
      assertThat(cluster.ran("settings")).doesNotContain("a{}");
    }
  }

  /** As with a flag of the server, recover itself is not given the value. */
  @Test
  void theFirstStartAfterRecoverAppliesNothing() throws Exception {
    try (ImportCluster cluster = new ImportCluster(directory, 1, "")) {
      NodesInProcess nodes = cluster.nodes;
      cluster.ran("settings", "retention_time=100d");
      nodes.stop(0);
      Path old = Files.move(nodes.dataOf(0), directory.resolve("old"));
      Run run = Program.run("recover", "--from", "" + old, "--config", configuration(cluster));
      assertThat(run.exitCode()).as(run.err()).isZero();

      nodes.start(0, nodes.dataOf(0), NodesInProcess.ALONE + "\nstorage.retention-time = 15d");

      awaitReady(cluster);
      assertSettingsStay(cluster, "retention_time +100d");
    }
  }

  private static void post(ImportCluster cluster, String path) throws Exception {
    assertThat(cluster.nodes.post(0, "/api/v1/admin/tsdb/" + path, new byte[0]).statusCode())
        .isEqualTo(204);
  }

  private static void assertSettingsStay(ImportCluster cluster, String pattern) {
    await()
        .atMost(NodesInProcess.LIMIT)
        .during(SEVERAL_COMPARISONS)
        .untilAsserted(() -> assertThat(cluster.ran("settings")).containsPattern(pattern));
  }

  private static String configuration(ImportCluster cluster) throws Exception {
    NodesInProcess nodes = cluster.nodes;
    return nodes.configuration(0, nodes.dataOf(0), NodesInProcess.ALONE).toString();
  }

  private static String repair(ImportCluster cluster) throws Exception {
    Run run = Program.run("repair", "--config", configuration(cluster), "--accept-loss");
    assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
    return run.out();
  }

  private static void start(ImportCluster cluster) throws Exception {
    cluster.nodes.start(0);
    awaitReady(cluster);
  }

  private static void awaitReady(ImportCluster cluster) {
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> cluster.nodes.get(0, "/-/ready").statusCode() == 200);
  }
}
