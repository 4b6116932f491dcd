package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.testing.Promtool;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Backups and imports while four nodes split their shard, and then on a node that lacks a child.
 */
@Slow
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class SplitBackupTest {

  private static final int NODES = 4;
  private static final int SERIES = 12;
  private static final List<String> VALUES =
      IntStream.range(0, SERIES).mapToObj(String::valueOf).toList();

  @TempDir static Path root;

  private static ImportCluster cluster;
  private static NodesInProcess nodes;
  private static String importedBefore;

  /** Made from the seal to after the release. */
  private static final List<Path> straddling = new ArrayList<>();

  @BeforeAll
  static void split() throws Exception {
    cluster =
        new ImportCluster(
            Files.createDirectory(root.resolve("old")),
            NODES,
            "backup { interval = 20s, directory = \"" + root.resolve("scheduled-NODE") + "\" }");
    nodes = cluster.nodes;
    importedBefore = cluster.series("block", SERIES);
    cluster.ran("import", importedBefore);
    cluster.writeTraced("head", SERIES);
    cluster.ran(
        "settings", "retention_time=90d", "retention_size=10GB", "external_url=http://example.org");
    nodes.holdSplit(List.of(1, 2));
    String text = cluster.text("during", 64, 1);
    FutureTask<String> importing = new FutureTask<>(() -> cluster.ran("import", text));
    Thread.ofPlatform().start(importing);
    straddling.add(snapshot());
    assertThat(importing).as("an import into a sealed shard").isNotDone();

    nodes.startScaleOut("shards=2&replicas=3");
    await()
        .atMost(NodesInProcess.LIMIT)
        .pollInSameThread()
        .until(() -> {
          boolean isReleased = nodes.shards(0).home().storage().isReleased();
          straddling.add(snapshot());
          return isReleased;
        });
    assertThat(importing.get()).contains("1 imported");
    askNodeThatLacks(cluster, 1);
  }

  private static void askNodeThatLacks(ImportCluster of, int shard) {
    of.nodes.awaitScaleOut();
    await()
        .atMost(NodesInProcess.LIMIT.multipliedBy(2))
        .until(() ->
            IntStream.range(0, NODES)
                .mapToObj(of.nodes::shards)
                .allMatch(map ->
                    map.placement().rows().stream()
                        .allMatch(row ->
                            row.holders().size() == 3
                                && row.holders().contains(map.self().id())
                                    == map.replica(row.shard()).isPresent())));
    of.asked =
        IntStream.range(0, NODES)
            .filter(node -> of.nodes.shards(node).replica(shard).isEmpty())
            .findFirst()
            .orElseThrow();
  }

  @AfterAll
  static void close() {
    cluster.close();
  }

  private static Path snapshot() {
    return nodes.dataOf(cluster.asked).resolve("backups").resolve(cluster.ran("snapshot").strip());
  }

  /** Leaves out the one sample that was imported during the split. */
  private static void assertHasEverySampleOnce(Path backup) throws Exception {
    List<BackupBlock> blocks = BackupDescription.read(backup).blocks();
    assertThat(blocks).allSatisfy(block -> assertThat(block.damageIn(backup)).isEmpty());
    long duringMs = ImportCluster.time(64).toEpochMilli();
    assertThat(
            blocks.stream()
                .filter(block -> block.minMs() != duringMs)
                .mapToLong(block -> block.facts().samples())
                .sum())
        .as("%s", backup)
        .isEqualTo(2 * SERIES);
    assertThat(Program.run("backups", "verify", "" + backup).out()).contains("is intact");
    assertThat(backup.resolve("exemplars"))
        .content(ISO_8859_1)
        .satisfies(all -> assertThat(all.split("trace_id", -1)).hasSize(SERIES + 1));
    assertThat(backup.resolve("raft-tsdb.json"))
        .content()
        .contains("http://example.org")
        .doesNotContain("nextShard");
  }

  private static void awaitNothingStaged() {
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() -> {
          for (int node = 0; node < NODES; node++) {
            assertThat(nodes.dataOf(node).resolve("backups/staged.tmp").toFile().list())
                .isNullOrEmpty();
            assertThat(nodes.dataOf(node).resolve("uploads").toFile().list()).isNullOrEmpty();
          }
        });
  }

  @Test
  @Order(1)
  void aBackupThatStraddlesASplitHasEveryPieceOnce() throws Exception {
    Set<Integer> shapes = new HashSet<>();
    for (Path backup : straddling) {
      assertHasEverySampleOnce(backup);
      shapes.add(BackupDescription.read(backup).shards().size());
    }
    assertThat(shapes).containsExactlyInAnyOrder(1, 2);
  }

  @Test
  @Order(1)
  void aGatheredSnapshotOpensInPromtoolOnceConverted() throws Exception {
    Path backup = snapshot();
    assertHasEverySampleOnce(backup);
    awaitNothingStaged();

    Program.Run run = Program.run("convert", "" + backup, "--to=" + root.resolve("for-promtool"));
    assertThat(run.exitCode()).as("%s", run).isZero();
    assertThat(Promtool.version3OrSkip().dump(root.resolve("for-promtool")))
        .hasLineCount(2 * SERIES + 1);
  }

  @Test
  @Order(1)
  void pulledAndScheduledBackupsPassTheSharesOfOtherNodesThrough() throws Exception {
    String api = "/api/v1/admin/tsdb/snapshot";
    String name =
        data(nodes.post(cluster.asked, api + "?temporary=true", new byte[0]))
            .required("name")
            .asText();
    Path own = nodes.dataOf(cluster.asked).resolve("backups/staged.tmp/" + name);
    String file =
        BackupDescription.read(own).shards().getFirst().blocks().getFirst().ulid() + "/meta.json";
    assertThat(own.resolve(file)).doesNotExist();
    long size =
        data(nodes.get(cluster.asked, api + "?name=" + name))
            .required("files")
            .required(file)
            .asLong();
    assertThat(
            nodes.get(cluster.asked, api + "/file?offset=0&name=" + name + "&file=" + file).body())
        .hasSize((int) size)
        .contains("minTime");
    data(nodes.delete(cluster.asked, api + "?name=" + name));

    Path pulled = Files.createDirectory(root.resolve("pulled"));
    assertHasEverySampleOnce(Path.of(cluster.ran("backup", "--to", "" + pulled).strip()));

    Path scheduled = Files.createDirectory(root.resolve("scheduled-n" + cluster.asked));
    assertHasEverySampleOnce(
        await()
            .atMost(NodesInProcess.LIMIT)
            .until(ShardFiles.backups(scheduled)::copies, made -> !made.isEmpty())
            .getFirst());
    Files.move(scheduled, root.resolve("unscheduled"));
    awaitNothingStaged();
  }

  private static JsonNode data(HttpResponse<String> answer) throws IOException {
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    return JsonRecords.read(answer.body(), JsonNode.class).required("data");
  }

  @Test
  @Order(1)
  void verifyAsksTheHolders() {
    assertThat(
            cluster.ran("verify", "--timeout", "1m").lines().filter(line -> line.endsWith("same")))
        .hasSize(NODES + 2 * 3);
  }

  @Test
  @Order(1)
  void aBlockFromBeforeTheSplitIsNotImportedTwice() throws Exception {
    assertThat(cluster.ran("import", importedBefore)).contains("1 present");

    assertHasEverySampleOnce(snapshot());
    assertThat(cluster.values("during")).containsExactly("64");
  }

  @Test
  @Order(2)
  void aBlockThatARemotePieceLacksIsNotPresent() throws Exception {
    String text = cluster.series("partly", SERIES);
    assertThat(cluster.ran("import", text)).contains("1 imported");
    assertThat(cluster.ran("import", text)).contains("1 present");
    String remote =
        VALUES.stream()
            .filter(i -> new Piece(0, 2).contains(Labels.of("__name__", "partly", "i", i)))
            .findFirst()
            .orElseThrow();
    String delete =
        "/api/v1/admin/tsdb/delete_series?match%5B%5D="
            + URLEncoder.encode("partly{i=\"" + remote + "\"}", UTF_8);
    assertThat(nodes.post(cluster.asked, delete, new byte[0]).statusCode()).isEqualTo(204);

    assertThat(cluster.ran("import", text)).contains("1 imported");

    assertThat(cluster.values("partly")).containsExactlyInAnyOrderElementsOf(VALUES);
    awaitNothingStaged();
  }

  @Test
  @Order(3)
  void withAHolderDownABackupIsMadeAndRestoredThroughANodeWithoutShards() throws Exception {
    String exemplars = cluster.exemplars("head");
    nodes.stop(cluster.asked == 0 ? 1 : 0);
    Path backup = snapshot();
    IntStream.range(0, NODES).parallel().forEach(nodes::stop);

    try (ImportCluster other =
        new ImportCluster(Files.createDirectory(root.resolve("new")), NODES, "")) {
      other.nodes.startScaleOut("shards=1&replicas=3");
      askNodeThatLacks(other, 1);

      other.ran("restore", "--from", "" + backup);

      assertThat(other.values("block")).containsExactlyInAnyOrderElementsOf(VALUES);
      assertThat(other.values("head")).containsExactlyInAnyOrderElementsOf(VALUES);
      assertThat(other.exemplars("head")).contains("t11").isEqualTo(exemplars);
      assertThat(other.ran("settings")).contains("90d", "http://example.org");
    }
  }
}
