package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.RateLimiter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * A backup's import ends with 0 only if the cluster then serves what the backup's cluster did. The
 * tests share one node, and each has its own series.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Slow
final class ImportBackupTest {

  private static final String ADMIN = "/api/v1/admin/tsdb/";
  private static final Settings SETTINGS = new Settings(64 * ImportCluster.HOUR_MS, 0);

  private Path directory;
  private ImportCluster cluster;
  private long names;

  @BeforeAll
  void start(@TempDir Path temporary) throws Exception {
    directory = temporary;
    cluster = new ImportCluster(directory, 1, "");
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  /** Of two blocks, the one that was added first wins. */
  private final class Backup {

    final Path path = Files.createTempDirectory(directory, "backup");
    final List<BackupBlock> blocks = new ArrayList<>();

    Backup() throws IOException {}

    /** Samples are given as "series hour value", oldest first. */
    Path add(String... samples) throws Exception {
      return add(new Ulid(1, ++names), samples);
    }

    Path add(Ulid name, String... samples) throws Exception {
      SampleBatch.Builder batch = new SampleBatch.Builder();
      for (String sample : samples) {
        String[] words = sample.split(" ", -1);
        batch
            .series(Labels.of("__name__", words[0]))
            .sample(timeMs(words[1]), Double.doubleToLongBits(Double.parseDouble(words[2])));
      }
      RateLimiter free = new RateLimiter(Long.MAX_VALUE, System::nanoTime);
      try (Shard shard = new Shard()) {
        shard.configure(SETTINGS);
        var _ = shard.append(batch.build());
        shard.publish(shard.publishedIndex() + 1);
        try (ShardSnapshot snapshot = shard.snapshot()) {
          blocks.addAll(snapshot.writeBackup(1, path, Optional.of(name), free, free).blocks());
        }
      }
      long upToMs = blocks.stream().mapToLong(BackupBlock::endMs).max().orElseThrow();
      List<Ulid> precedence = blocks.stream().map(BackupBlock::ulid).toList();
      ShardBackup all = new ShardBackup(1, 1, SETTINGS, upToMs, upToMs - 1, blocks, precedence);
      Files.write(
          path.resolve("raft-tsdb.json"),
          new BackupDescription("name", "old", "a", List.of(all), null).toBytes());
      return path.resolve(name.toString());
    }

    @Override
    public String toString() {
      return path.toString();
    }
  }

  private static long timeMs(String hour) {
    return ImportCluster.time(Integer.parseInt(hour)).toEpochMilli();
  }

  private void importSample(String series, String hour, int value) throws IOException {
    cluster.ran("import", cluster.file(List.of(series + " " + value + " " + timeMs(hour))));
  }

  private HttpResponse<String> post(String path) throws Exception {
    return cluster.nodes.post(0, ADMIN + path, new byte[0]);
  }

  @Test
  @Order(1) // it needs a new cluster
  void aRestoreExcusesOnlyTheSamplesThatLostInTheBackup() throws Exception {
    Backup backup = new Backup();
    Path winner = backup.add("restored 1 1");
    Path loser = backup.add("restored 0 10", "restored 1 11", "restored 2 12");

    Path aside = Files.move(winner, directory.resolve("aside"));
    assertThat(cluster.failed("restore", "--from", backup.toString()))
        .contains(loser.getFileName() + " overlaps block " + winner.getFileName());
    Files.move(aside, winner);
    cluster.ran("restore", "--from", backup.toString());
    assertThat(cluster.values("restored")).containsExactly("10", "1", "12");

    post("delete_series?match%5B%5D=restored&start=" + ImportCluster.time(2));
    importSample("restored", "2", 999);
    assertThat(cluster.failed("restore", "--from", backup.toString()))
        .contains("1 sample left out, since the cluster has other values");
  }

  @Test
  void anImportExcusesOnlyTheSamplesThatLostInTheBackup() throws Exception {
    Backup backup = new Backup();
    backup.add("meter 1 1", "unrelated 2 1", "meter 3 13");
    backup.add("meter 1 2");
    backup.add("meter 0 10", "meter 1 11", "meter 3 13");
    importSample("meter", "0", 999);

    assertThat(cluster.failed("import", backup.toString()))
        .contains(
            "1 sample left out: the cluster has other values",
            "2 samples left out where blocks of the backup overlap");
  }

  @Test
  void aWrongValueIsReportedThoughAnOutrankedBlockHasIt() throws Exception {
    Backup backup = new Backup();
    backup.add("masked 1 1");
    backup.add("masked 0 10", "masked 1 11");
    importSample("masked", "0", 999);
    importSample("masked", "1", 11);

    assertThat(cluster.failed("import", backup.toString())).contains("cluster has other values");
  }

  @Test
  void blocksWaitForThoseThatWinOverThem() throws Exception {
    Backup backup = new Backup();
    Path winner = backup.add("held 1 1");
    Path loser = backup.add("held 1 2", "held 2 2");
    backup.add("held 2 3");
    Path agreeing = backup.add("held 0 4", "held 1 1");
    backup.add("held 9 5");

    assertThat(cluster.failed("import", loser.toString())).contains("1 held back", "whole backup");
    Path aside = Files.move(winner.resolve("tombstones"), directory.resolve("tombstones"));
    assertThat(cluster.failed("import", backup.toString()))
        .contains("3 held back, 1 imported, 1 refused", "--accept-loss");
    assertThat(cluster.values("held")).containsExactly("5");

    Files.move(aside, winner.resolve("tombstones"));
    cluster.ran("import", agreeing.toString());
    cluster.ran("import", backup.toString());
    assertThat(cluster.values("held")).containsExactly("4", "1", "2", "5");
  }

  /** Imports under a retention that begins at about this hour; something is always too old. */
  private String importKeepingFrom(int hour, Object path) {
    long hours = (System.currentTimeMillis() - timeMs("" + hour)) / ImportCluster.HOUR_MS;
    cluster.ran("settings", "--yes", "retention_time=" + hours + "h");
    return cluster.failed("import", path.toString());
  }

  private Path withRangeInMeta(Path block, int fromHour, int endHour) throws IOException {
    Files.delete(block.resolveSibling("raft-tsdb.json"));
    Path meta = block.resolve("meta.json");
    Files.writeString(
        meta,
        Files.readString(meta)
            .replaceFirst("\"minTime\": \\d+", "\"minTime\": " + timeMs("" + fromHour))
            .replaceFirst("\"maxTime\": \\d+", "\"maxTime\": " + timeMs("" + endHour)));
    return block;
  }

  @Test
  void theRetentionIsCheckedAgainstTheRealRangeOfABlock() throws Exception {
    Path early = withRangeInMeta(new Backup().add("early -31 1", "early -2 2"), -3, -1);
    assertThat(importKeepingFrom(-4, early)).contains("would drop samples");

    Path late = withRangeInMeta(new Backup().add("late -31 1", "late -2 2"), -31, -30);
    assertThat(importKeepingFrom(-4, late)).contains("1 imported");
    assertThat(cluster.values("late")).contains("2");
  }

  @Test
  void aWinnerThatIsOlderThanTheRetentionHoldsNothingBack() throws Exception {
    Backup backup = new Backup();
    backup.add("expired -30 1");
    backup.add("expired -30 2", "expired -10 3");

    assertThat(importKeepingFrom(-20, backup)).contains("1 block: 1 imported", "1 block left out");
    assertThat(cluster.values("expired")).contains("3");
  }

  @Test
  void theBlocksOfABackupCanBeImportedOneByOne() throws Exception {
    Backup backup = new Backup();
    Path winner = backup.add("single 101 1");
    Path loser = backup.add("single 101 2", "single 102 3");

    cluster.ran("import", winner.toString());
    assertThat(cluster.ran("import", loser.toString()))
        .contains("1 sample left out where blocks of the backup overlap");
    assertThat(cluster.values("single")).containsExactly("1", "3");
  }

  @Test
  void anOutrankedBlockIsImportedAloneOnRequest() throws Exception {
    Backup backup = new Backup();
    backup.add("alone 1 1");
    cluster.ran("import", backup.add("alone 1 2").toString(), "--accept-loss");
    assertThat(cluster.values("alone")).containsExactly("2");
  }

  @Test
  void oneBlockOfABackupIsVerifiedAndSoIsADryRun() throws Exception {
    Backup backup = new Backup();
    Path block = backup.add("verified 0 1");
    Files.delete(block.resolve("tombstones"));

    assertThat(cluster.failed("import", block.toString())).contains("it is damaged");
    assertThat(cluster.failed("import", backup.toString(), "--dry-run")).contains("it is damaged");
    assertThat(post("import?dir=" + block).body()).contains("is damaged");
    assertThat(post("import?dir=" + backup).body()).contains("is damaged");
    assertThat(cluster.values("verified")).isEmpty();
  }

  @Test
  void aBlockThatTheBackupDoesNotNameIsSkipped() throws Exception {
    Backup backup = new Backup();
    backup.add("named 0 1");
    Path stray = new Backup().add("named 0 999", "stray 0 5");
    stray = Files.move(stray, backup.path.resolve(stray.getFileName()));

    assertThat(post("import?dir=" + backup).body()).contains("is not part of the backup");
    assertThat(cluster.failed("import", backup.toString()))
        .contains(stray.getFileName() + ": skipped", "1 imported, 1 skipped");
    cluster.ran("import", backup.toString(), "--accept-loss");
    assertThat(cluster.values("{__name__=~\"named|stray\"}")).containsExactly("1");

    assertThat(cluster.failed("import", stray.toString())).contains("1 block: 1 imported");
    assertThat(cluster.values("stray")).containsExactly("5");
  }

  @Test
  void aBlockWithoutMetaJsonIsSkippedInAnyDirectory() throws Exception {
    Backup copy = new Backup();
    copy.add("copied 0 1");
    Path incomplete = copy.add("copied 5 2");
    Files.delete(copy.path.resolve("raft-tsdb.json"));
    Files.delete(incomplete.resolve("meta.json"));

    assertThat(cluster.failed("import", copy.toString()))
        .contains(incomplete.getFileName() + ": skipped: it has no meta.json", "1 imported");
    cluster.ran("import", copy.toString(), "--accept-loss");
    assertThat(cluster.values("copied")).containsExactly("1");
  }

  @Test
  void aTextWithTwoValuesForOneTimeIsNotImportedInFull() throws Exception {
    String time = " " + timeMs("0");
    cluster.ran("import", cluster.file(List.of("same 1" + time, "same 1" + time)));

    String text = cluster.file(List.of("twice 1" + time, "twice 2" + time));
    assertThat(cluster.failed("import", text))
        .contains("1 sample left out: the text has an earlier");
    cluster.ran("import", text, "--accept-loss");
    assertThat(cluster.values("twice")).containsExactly("1");
  }

  @Test
  void theNodeImportsABackupInItsOrder() throws Exception {
    Backup backup = new Backup();
    backup.add(new Ulid(3, 2), "ordered 0 1");
    backup.add(new Ulid(3, 1), "ordered 0 2");

    assertThat(post("import?dir=" + backup).statusCode()).isEqualTo(200);
    assertThat(cluster.values("ordered")).containsExactly("1");
  }

  @Test
  void whatIsLeftOfAnotherBackupsUploadIsNotUsed() throws Exception {
    Ulid name = new Ulid(2, 1);
    Path earlier = new Backup().add(name, "kept 0 1", "secret 0 2");
    Path later = new Backup().add(name, "kept 0 1");
    for (String file : List.of("chunks/000001", "index", "meta.json", "tombstones")) {
      String upload = ADMIN + "upload?offset=0&block=" + name + "&file=" + file;
      byte[] bytes = Files.readAllBytes(earlier.resolve(file));
      assertThat(cluster.nodes.post(0, upload, bytes).statusCode()).isEqualTo(200);
    }

    cluster.ran("import", later.toString());

    assertThat(cluster.values("{__name__=~\"kept|secret\"}")).containsExactly("1");
  }
}
