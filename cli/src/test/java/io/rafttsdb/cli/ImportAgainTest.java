package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.testing.Slow;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An import ends with 0 only if its samples can be read, whatever happened to them before. */
@Slow
final class ImportAgainTest {

  @TempDir Path directory;
  private ImportCluster cluster;

  @BeforeEach
  void start() throws Exception {
    cluster = new ImportCluster(directory, 1, "");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private void post(String path) throws Exception {
    assertThat(cluster.nodes.post(0, "/api/v1/admin/tsdb/" + path, new byte[0]).statusCode())
        .isEqualTo(204);
  }

  /** A copy, since a backup on the node shares its files with the blocks. */
  private String backup() throws Exception {
    String name = cluster.ran("snapshot").strip();
    Path copy = directory.resolve(name);
    ImportCluster.copy(cluster.nodes.dataOf(0).resolve("backups").resolve(name), copy);
    return copy.toString();
  }

  private static String line(String series, int hour, long value) {
    return series + " " + value + " " + ImportCluster.time(hour).toEpochMilli();
  }

  @Test
  void aValueIsCorrectedByDeletingAndImportingAgain() throws Exception {
    cluster.ran("import", cluster.file(List.of(line("meter", 0, 0), line("meter", 40, 999))));
    String corrected = cluster.file(List.of(line("meter", 0, 0), line("meter", 40, 40)));
    assertThat(cluster.failed("import", corrected))
        .contains("1 conflicting, 1 present", "1 sample left out: the cluster has other values");

    post("delete_series?match%5B%5D=meter");
    assertThat(cluster.ran("import", corrected)).contains("2 imported");
    post("clean_tombstones");
    assertThat(cluster.values("meter")).containsExactly("0", "40");
    assertThat(cluster.ran("import", corrected)).contains("2 present");
  }

  @Test
  void aBackupUndoesADeleteAndReplacesADamagedBlock() throws Exception {
    cluster.ran("import", cluster.file(List.of(line("kept", 0, 1), line("mistake", 0, 2))));
    String backup = backup();
    assertThat(cluster.ran("import", backup)).contains("1 block: 1 present");

    cluster.damage(0, cluster.blocks().getFirst().ulid());
    assertThat(cluster.ran("import", backup)).contains("1 block: 1 repaired");
    assertThat(cluster.values("mistake")).containsExactly("2");

    post("delete_series?match%5B%5D=mistake");
    post("clean_tombstones");
    assertThat(cluster.ran("import", backup)).contains("1 block: 1 imported");
    assertThat(cluster.values("mistake")).containsExactly("2");

    // The block that is damaged now is newer than the backup, and may have had more samples.
    await().atMost(NodesInProcess.LIMIT).until(() -> cluster.blocks().size() == 1);
    String merged = cluster.blocks().getFirst().ulid();
    Path blocks = cluster.directoryOf(0, merged).resolveSibling(".");
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> blocks.toFile().list((_, name) -> name.startsWith("0")).length == 1);
    cluster.damage(0, merged);
    assertThat(cluster.failed("import", backup)).contains("drop-block " + merged);
    cluster.ran("drop-block", merged, "--accept-loss");
    assertThat(cluster.values("{__name__=~\"kept|mistake\"}")).containsExactly("1", "2");
    cluster.ran("snapshot");
  }

  private HttpResponse<String> write(String... lines) throws Exception {
    byte[] body = (String.join("\n", lines) + "\n").getBytes(UTF_8);
    return cluster.nodes.post(0, "/api/v1/import/prometheus", body, "Content-Type", "text/plain");
  }

  @Test
  void aWriteIsNotAcknowledgedWhileTheBlockOfItsTimeIsDamaged() throws Exception {
    cluster.ran("import", cluster.file(List.of(line("m", 0, 1))));
    cluster.write("current", 1);
    String block = cluster.blocks().getFirst().ulid();
    String backup = backup();
    cluster.damage(0, block);

    HttpResponse<String> unchecked = write(line("m", 0, 2));
    assertThat(unchecked.statusCode()).isEqualTo(503);
    assertThat(unchecked.body()).contains(block, "import a backup", "drop-block");
    assertThat(write(line("m", 1, 3)).statusCode()).as("another time").isEqualTo(204);

    assertThat(cluster.ran("import", backup)).contains("1 repaired");
    assertThat(write(line("m", 0, 2)).statusCode()).isEqualTo(400);
    assertThat(cluster.values("m")).containsExactly("1", "3");
  }

  @Test
  void aWriteForALostBlockIsNotStoredAndDoesNotOutrankWhatRefillsIt() throws Exception {
    String file = cluster.file(List.of(line("m", 0, 1)));
    cluster.ran("import", file);
    cluster.write("current", 1);
    String block = cluster.blocks().getFirst().ulid();
    cluster.damage(0, block);
    cluster.failed("export", "m");
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> !cluster.nodes.replica(0).orElseThrow().files().missingBlocks().isEmpty());

    HttpResponse<String> answer = write(line("m", 0, 2));

    assertThat(answer.statusCode()).isEqualTo(503);
    cluster.ran("drop-block", block, "--accept-loss");
    assertThat(cluster.ran("import", file)).contains("1 imported");
    assertThat(cluster.values("m")).containsExactly("1");
    assertThat(answer.body()).contains(block, "move-leader");
  }

  @Test
  void aWriteThatFindsABlockDamagedIsAnEarlierValueOnceThatIsDropped() throws Exception {
    String file = cluster.file(List.of(line("m", 0, 1)));
    cluster.ran("import", file);
    cluster.write("current", 1);
    String block = cluster.blocks().getFirst().ulid();
    cluster.damage(0, block);
    assertThat(write(line("m", 0, 2)).statusCode()).isEqualTo(503);
    cluster.ran("drop-block", block, "--accept-loss");

    assertThat(cluster.values("m")).containsExactly("2");
    assertThat(cluster.failed("import", file)).contains("1 conflicting");

    post("delete_series?match%5B%5D=m");
    assertThat(cluster.ran("import", file)).contains("1 imported");
    assertThat(cluster.values("m")).containsExactly("1");
  }

  @Test
  void anIncompleteBackupIsReported() throws Exception {
    cluster.ran("import", cluster.file(List.of(line("m", 0, 1), line("m", 64, 2))));
    String first = cluster.blocks().getFirst().ulid();
    String backup = backup();
    String refusal = "block " + first + ", " + ImportCluster.time(0) + " to ";

    Files.delete(Path.of(backup, first, "meta.json"));
    assertThat(cluster.failed("import", backup)).contains(refusal, "1 refused", "1 present");
    Files.move(Path.of(backup, first), directory.resolve("gone"));
    assertThat(cluster.failed("import", backup)).contains(refusal, "1 refused");

    Files.writeString(Path.of(backup, "raft-tsdb.json"), "{");
    assertThat(cluster.failed("import", backup)).contains("can't be compared", "--accept-loss");
    cluster.ran("import", backup, "--accept-loss");
  }

  @Test
  void aWriteDoesNotReplaceTheNewestImportedValue() throws Exception {
    long nowMs = System.currentTimeMillis();
    cluster.ran("import", cluster.file(List.of("a 1 " + nowMs, "b 1 " + nowMs, "c 1 " + nowMs)));

    assertThat(write("a 2 " + nowMs).statusCode()).isEqualTo(400);
    for (int attempt = 0; attempt < 2; attempt++) {
      HttpResponse<String> answer =
          write("b 2 " + nowMs, "b 3 " + (nowMs + 1), "c 1 " + nowMs, "d 4 " + nowMs);
      assertThat(answer.statusCode()).isEqualTo(400);
      assertThat(answer.body()).containsOnlyOnce("duplicate sample").contains("=\"b\"");
    }
    assertThat(cluster.values("{__name__=~\"[a-d]\"}")).containsExactly("1", "1", "3", "1", "4");
  }

  @Test
  void aBackupWhoseBlocksDisagreeIsIntact() throws Exception {
    long nowMs = System.currentTimeMillis();
    var _ = cluster.nodes.write(0, "m", nowMs, 1, NodesInProcess.LIMIT);
    String file = cluster.file(List.of("m 9 " + (nowMs - 2000), "m 9 " + nowMs));
    cluster.ran("import", file, "--accept-loss");
    assertThat(cluster.values("m")).containsExactly("9", "1");
    String backup = backup();
    cluster.close();
    cluster = new ImportCluster(Files.createDirectory(directory.resolve("new")), 1, "");

    assertThat(cluster.ran("import", backup))
        .contains("1 sample left out where blocks of the backup overlap")
        .doesNotContain("delete them");
    assertThat(cluster.values("m")).containsExactly("9", "1");
  }

  /** About 8 KB for every hour. */
  private String noise(String series, int fromHour, int hours) throws Exception {
    Random random = new Random(1);
    List<String> lines = new ArrayList<>();
    long startMs = ImportCluster.time(fromHour).toEpochMilli();
    for (int i = 0; i < hours * 1000; i++) {
      lines.add(series + " " + random.nextDouble() + " " + (startMs + i * 3600L));
    }
    return cluster.file(lines);
  }

  /** Each shard has an index of its own, so the blocks grow beyond what the command foresees. */
  @Test
  void aRestoreStopsBeforeABlockThatWouldMakeRetentionDropOthers() throws Exception {
    for (int hour : List.of(0, 64)) {
      cluster.ran(
          "import",
          cluster.file(IntStream.range(0, 50).mapToObj(i -> line("meter" + i, hour, i)).toList()));
    }
    long bytes = cluster.blocks().getFirst().sizeBytes() + cluster.blocks().getLast().sizeBytes();
    String backup = backup();
    cluster.close();
    cluster =
        new ImportCluster(
            Files.createDirectory(directory.resolve("new")),
            1,
            "shards = 2, storage.retention-size = " + (bytes + 50) + "B");

    assertThat(cluster.failed("restore", "--from", backup))
        .contains("would exceed retention_size", "1 imported, 1 left out")
        .doesNotContain("drops the oldest");
    cluster.ran("settings", "retention_size=none");
    assertThat(cluster.ran("restore", "--from", backup)).contains("1 imported, 1 present");
  }

  @Test
  void oneShardMayImportMoreThanItsShareButNotMoreThanAllHaveLeft() throws Exception {
    cluster.close();
    cluster = new ImportCluster(Files.createDirectory(directory.resolve("two")), 1, "shards = 2");
    cluster.ran("settings", "retention_size=24KB");
    cluster.ran("import", noise("first", 0, 2));
    for (String metric : List.of("a", "b", "c")) {
      assertThat(cluster.failed("import", noise(metric, 0, 2))).contains("retention_size");
    }
    assertThat(cluster.values("first")).hasSize(2000);
  }

  @Test
  void nothingIsImportedThatWouldMakeRetentionDropBlocks() throws Exception {
    cluster.ran("settings", "retention_size=24KB");
    String first = noise("first", 0, 2);
    cluster.ran("import", first);
    assertThat(cluster.ran("import", backup())).as("not counted twice").contains("1 present");

    String newer = noise("newer", 64, 2);
    assertThat(cluster.failed("import", newer))
        .contains("retention_size=24KB would drop", "Nothing was imported");
    assertThat(cluster.failed("import", noise("overlapping", 0, 2)))
        .contains("would exceed its share of retention_size");
    assertThat(cluster.blocks()).hasSize(1);

    cluster.ran("import", newer, "--accept-loss");
    assertThat(cluster.values("newer")).hasSize(2000);

    String old = cluster.text("old", -1000, 1);
    assertThat(cluster.failed("import", old)).contains("1 sample left out, from before");
    cluster.ran("import", old, "--accept-loss");
  }
}
