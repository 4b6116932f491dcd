package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.bucket.Bucket;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockWriter;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.chunk.XorWriter;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.JavaCommand;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Promtool;
import io.rafttsdb.testing.ServerProcess;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups in a real S3 server, as an operator makes and uses them. */
@Slow
final class BucketBackupTest {

  private static final String ALL = "{__name__=~'block|head|late'}";

  @TempDir static Path root;
  private static S3Server s3;

  @BeforeAll
  static void start() throws IOException {
    s3 = new S3Server(root.resolve("s3"));
  }

  @AfterAll
  static void stop() {
    if (s3 != null) {
      s3.close();
    }
  }

  private static Path empty() throws IOException {
    return Files.createTempDirectory(root, "");
  }

  private static Map<String, Instant> indexes(String url) throws IOException {
    try (Bucket bucket = S3Server.bucket(s3.endpoint, url)) {
      return bucket.list("").stream()
          .filter(item -> item.key().endsWith("/index"))
          .collect(Collectors.toMap(Bucket.Item::key, Bucket.Item::modified));
    }
  }

  @Test
  void aScaledOutClusterComesBackFromItsScheduledBackups() throws Exception {
    String url = "s3://tests/scheduled";
    Path disks = empty();
    List<String> samples;
    String exemplars;
    try (ImportCluster old = new ImportCluster(disks, 4, s3.schedule(url, "10s"))) {
      old.ran("import", old.series("block", 30));
      old.writeTraced("head", 30);
      old.nodes.startScaleOut("shards=2&replicas=3");
      old.nodes.awaitScaleOut();
      old.write("late", 30);
      old.ran(
          "rules",
          "load",
          Files.writeString(
                  root.resolve("shop.yml"),
                  "groups: [{name: sums, rules: [{record: 'all:late', expr: sum(late)}]}]")
              .toString());
      samples = old.ran("export", ALL).lines().toList();
      exemplars = old.exemplars("head");
      String later = Instant.now().plusSeconds(1).toString().replaceAll("[-:]", "");
      await()
          .atMost(NodesInProcess.LIMIT.multipliedBy(2))
          .pollInterval(Duration.ofSeconds(1))
          .until(() ->
              Program.run(s3.reach("backups", "list", url))
                  .out()
                  .lines()
                  .anyMatch(line -> line.endsWith("complete") && line.compareTo(later) > 0));
      assertThat(
              old.nodes.get(0, "/api/v1/status/config").body()
                  + old.nodes.get(0, "/api/v1/status/flags").body())
          .contains(url)
          .doesNotContain(S3Server.SECRET);
    }
    DurableFiles.delete(disks);

    try (ImportCluster restored = new ImportCluster(empty(), 1, "")) {
      // A relative directory would mean another one to the nodes.
      restored.ran(s3.reach("restore", "--from", url, "--latest", "--scratch", "target"));
      assertThat(restored.ran("export", ALL).lines())
          .hasSize(91)
          .containsExactlyInAnyOrderElementsOf(samples);
      assertThat(restored.nodes.get(0, "/config/v1/rules").body())
          .contains("shop", "all:late", "sum(late)");
      assertThat(restored.exemplars("head")).contains("t29").isEqualTo(exemplars);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"prometheus", "stored"})
  void aSecondBackupUploadsOnlyNewBlocksAndPrometheusOpensItsDownload(String encoding)
      throws Exception {
    String url = "s3://tests/pulled/" + encoding;
    String[] backUp = s3.reach("backup", "--to", url, "--keep=1", "--encoding", encoding);
    try (ImportCluster cluster = new ImportCluster(empty(), 1, "")) {
      await()
          .atMost(NodesInProcess.LIMIT)
          .untilAsserted(() -> cluster.ran("settings", "block_encoding=dense"));
      cluster.ran("import", cluster.text("block", 0, 20));
      cluster.ran(backUp);
      Map<String, Instant> before = indexes(url);
      assertThat(cluster.run(backUp).err()).containsPattern("\\b0 B of new data");
      cluster.ran("import", cluster.text("late", 64, 5));
      String newest = cluster.ran(backUp).strip();
      assertThat(indexes(url)).containsAllEntriesOf(before).hasSize(before.size() + 1);

      assertThat(
              cluster
                  .nodes
                  .post(0, "/api/v1/admin/tsdb/delete_series?match[]=block", new byte[0])
                  .statusCode())
          .isEqualTo(204);
      cluster.ran(s3.reach("import", newest));
      assertThat(cluster.values(ALL)).hasSize(25);
    }
    Program.Run download =
        Program.run(s3.reach("backups", "download", url, "--latest", "--to=" + empty()));
    assertThat(Program.run("backups", "verify", download.out().strip()).out())
        .contains("is intact");
    assertThat(Promtool.version3OrSkip().dump(Path.of(download.out().strip()))).hasLineCount(25);
  }

  @Test
  void aBucketOfTenantsIsImportedLikeItsCopy() throws Exception {
    Path copy = empty();
    ForeignImportTest.block(
        copy.resolve("shop"), "'labels': {'replica': 'a'}", "up", 0, 30, 60, 120);
    ForeignImportTest.block(
        copy.resolve("shop"), "'labels': {'replica': 'b'}", "up", 1, 31, 61, 91, 121);
    Files.writeString(
        ForeignImportTest.block(copy.resolve("blog"), "", "up", 5).resolve("deletion-mark.json"),
        "{}");
    ForeignImportTest.block(copy.resolve("blog"), "", "up", 7);
    try (Bucket bucket = S3Server.bucket(s3.endpoint, "s3://tests/mimir");
        Stream<Path> files = Files.walk(copy);
        ImportCluster cluster = new ImportCluster(empty(), 1, "")) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        bucket.put(copy.relativize(file).toString(), Files.readAllBytes(file));
      }
      cluster.ran(
          s3.reach("import", "s3://tests/mimir", "--tenant-label=team", "--label=replica="));
      assertThat(cluster.values("up{team='shop'}")).containsExactly("0", "30", "60", "91", "120");
      assertThat(cluster.values("up{team='blog'}")).containsExactly("7");
    }
  }

  @Test
  void failuresSayWhatToDoAndRepeatNoSecret() {
    assertThat(Program.run(s3.reach("backups", "list", "s3://absent/x")).out())
        .contains("s3://absent/x", "Create the bucket");
    assertThat(Program.run(s3.reach("backups", "list", "s3://key:hidden@tests/x")).err())
        .contains("s3://BUCKET/PREFIX")
        .doesNotContain("hidden");
    System.setProperty("aws.secretAccessKey", "hidden");
    try {
      assertThat(Program.run(s3.reach("backups", "list", "s3://tests/x")).out())
          .contains("403", "Check the credentials")
          .doesNotContain("hidden");
    } finally {
      S3Server.PROPERTIES.forEach(System::setProperty);
    }
  }

  @Test
  @Nightly
  void aBlockOfTwoGigabytesPassesThroughSmallHeaps() throws Exception {
    String url = "s3://tests/large";
    Path disks = empty();
    try (ImportCluster cluster =
        new ImportCluster(disks, 1, "storage.block-encoding = prometheus")) {
      Path blocks = empty();
      writeLargeBlock(blocks);
      cluster.ran("import", blocks.toString());
      assertThat(cluster.blocks().getFirst().sizeBytes()).isGreaterThan(2_000_000_000L);
      DurableFiles.delete(blocks);
      cluster.nodes.stop(0);
      Path configuration =
          cluster.nodes.configuration(0, cluster.nodes.dataOf(0), NodesInProcess.ALONE);
      Files.writeString(
          configuration, "\nraft-tsdb." + s3.schedule(url, "5m"), StandardOpenOption.APPEND);
      try (ServerProcess node =
          new ServerProcess(
              "node",
              withSmallHeap("server", "--config=" + configuration),
              Path.of("target/small-heap-server.log"))) {
        node.start();
        await()
            .atMost(Duration.ofMinutes(10))
            .pollInterval(Duration.ofSeconds(2))
            .failFast(() -> !node.isRunning())
            .until(() -> Program.run(s3.reach("backups", "list", url)).out().contains("complete"));
      }
    }
    DurableFiles.delete(disks);
    ServerProcess.outputOf(
        withSmallHeap(s3.reach("backups", "download", url, "--latest", "--to=" + empty())),
        Duration.ofMinutes(30));
  }

  private static List<String> withSmallHeap(String... arguments) {
    List<String> options = new ArrayList<>(List.of("-Xmx256m", "-XX:+ExitOnOutOfMemoryError"));
    S3Server.PROPERTIES.forEach((name, value) -> options.add("-D" + name + "=" + value));
    return JavaCommand.raftTsdb(options, arguments);
  }

  private static void writeLargeBlock(Path blocks) throws IOException {
    long startMs = ImportCluster.time(0).toEpochMilli();
    SplittableRandom random = new SplittableRandom(1);
    List<Chunk> chunks = new ArrayList<>();
    for (long chunkMs = startMs; chunks.size() < 200; chunkMs += 2000) {
      XorWriter xor = new XorWriter();
      xor.begin();
      for (int i = 0; i <= 120; i++) {
        xor.append(chunkMs + 10L * i + i % 2, random.nextLong());
      }
      chunks.add(new Chunk(Encoding.XOR, chunkMs, chunkMs + 1200, xor.toBytes()));
    }
    List<String> names = IntStream.range(10_000, 18_200).mapToObj(i -> "m" + i).toList();
    Ulid ulid = new Ulid(1, 1);
    try (BlockWriter writer = new BlockWriter(new LocalDisk(), blocks, ulid)) {
      writer.symbols(Stream.concat(Stream.of(Labels.METRIC_NAME), names.stream()).iterator());
      for (String name : names) {
        writer.series(Labels.of(Labels.METRIC_NAME, name), chunks);
      }
      var _ =
          writer.finish(startMs, chunks.getLast().maxMs() + 1, BlockMeta.Compaction.ofHead(ulid));
    }
  }
}
