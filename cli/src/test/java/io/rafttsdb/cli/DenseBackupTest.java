package io.rafttsdb.cli;

import static io.rafttsdb.storage.api.BlockEncoding.DENSE;
import static io.rafttsdb.storage.api.BlockEncoding.PROMETHEUS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.backup.BackupCopies;
import io.rafttsdb.node.backup.BackupCopies.Turn;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.node.backup.DirectoryStore;
import io.rafttsdb.node.backup.ThanosMeta;
import io.rafttsdb.node.config.BackupEncoding;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.LocalSource;
import io.rafttsdb.storage.block.Block;
import io.rafttsdb.storage.block.Tombstones;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Promtool;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Backups, conversions and restores of a cluster with three dense blocks and a Head. */
@Nightly
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class DenseBackupTest {

  private static final String ALL = "{__name__=~\"m|head\"}";
  private static final String CHUNKS = "chunks/000001";
  private static final int SERIES = 40;
  private static final int SAMPLES = 150;

  private Path directory;
  private ImportCluster cluster;

  /** Snapshots from before and after the delete of one series of the oldest block. */
  private Path before;

  private Path snapshot;
  private String samples;

  @BeforeAll
  void fill(@TempDir Path temporary) throws Exception {
    directory = temporary;
    cluster = start("");
    Random random = new Random(1);
    List<String> lines = new ArrayList<>();
    for (int hour : List.of(0, 64, 128)) {
      for (int i = 0; i < SERIES * SAMPLES; i++) {
        long ms = ImportCluster.time(hour).toEpochMilli() + i / SERIES * 15_000L;
        lines.add("m{i=\"" + (hour + i % SERIES) + "\"} " + random.nextInt(50) / 10.0 + " " + ms);
      }
    }
    cluster.ran("import", cluster.file(lines));
    cluster.ran("write", "head 1");
    before = snapshot();
    String delete = "/api/v1/admin/tsdb/delete_series?match%5B%5D=m%7Bi%3D%227%22%7D";
    assertThat(cluster.nodes.post(0, delete, new byte[0]).statusCode()).isEqualTo(204);
    snapshot = snapshot();
    samples = cluster.ran("export", ALL);
  }

  @AfterAll
  void stop() {
    cluster.close();
  }

  private Path empty() throws IOException {
    return Files.createTempDirectory(directory, "dir");
  }

  private ImportCluster start(String configuration) throws Exception {
    return new ImportCluster(empty(), 1, configuration);
  }

  private static void set(ImportCluster target, String setting) {
    await().atMost(NodesInProcess.LIMIT).untilAsserted(() -> target.ran("settings", setting));
  }

  private Path snapshot() {
    Program.Run run = cluster.run("snapshot");
    assertThat(run.err()).contains("convert DATA_DIR/backups/" + run.out().strip());
    return cluster.nodes.dataOf(0).resolve("backups").resolve(run.out().strip());
  }

  private static Path pull(ImportCluster from, Path to) {
    return Path.of(from.ran("backup", "--to=" + to).strip());
  }

  private Path copyOf(Path backup) throws IOException {
    Path copy = empty().resolve("copy");
    ImportCluster.copy(backup, copy);
    return copy;
  }

  private static List<BackupBlock> blocks(Path backup) throws IOException {
    return BackupDescription.read(backup).blocks();
  }

  /** The directory of the snapshot's block at this place, in any copy. */
  private Path block(Path copy, int place) throws IOException {
    return copy.resolve(blocks(snapshot).get(place).ulid().toString());
  }

  private boolean isLinked(Path one, Path other, int place) throws IOException {
    return Files.isSameFile(block(one, place).resolve(CHUNKS), block(other, place).resolve(CHUNKS));
  }

  private static void flipBit(Path block) throws IOException {
    byte[] bytes = Files.readAllBytes(block.resolve(CHUNKS));
    bytes[bytes.length - 6] ^= 1;
    Files.write(block.resolve(CHUNKS), bytes);
  }

  private static Map<Path, Integer> content(Path root) throws IOException {
    Map<Path, Integer> hashes = new TreeMap<>();
    try (Stream<Path> all = Files.walk(root)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        hashes.put(root.relativize(file), Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    return hashes;
  }

  private static String convert(int exitCode, Path from, Path to, BlockEncoding encoding) {
    Program.Run run =
        Program.run("convert", from.toString(), "--to=" + to, "--encoding=" + encoding);
    assertThat(run.exitCode()).as(run.out() + run.err()).isEqualTo(exitCode);
    return run.out() + run.err();
  }

  private Path converted(Path from, BlockEncoding encoding) throws IOException {
    Path to = empty().resolve("new");
    convert(ExitCode.OK, from, to, encoding);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(to))).endsWith("---");
    return to;
  }

  /** Copies as a scheduled backup does, and notes the blocks whose chunks it reads. */
  private static Path archive(Path backup, Path to, List<Ulid> read) throws IOException {
    BackupSource local = new LocalSource(backup);
    BackupSource source =
        new BackupSource() {
          @Override
          public Map<String, Long> files(Ulid block) throws IOException {
            return local.files(block);
          }

          @Override
          public InputStream open(Ulid block, String file) throws IOException {
            if (file.equals(CHUNKS)) {
              read.add(block);
            }
            return local.open(block, file);
          }
        };
    BackupCopies copies =
        new BackupCopies(
            new DirectoryStore(to),
            _ -> {},
            Duration.ofHours(1),
            InstantSource.system(),
            System::nanoTime);
    try (Turn turn = copies.claim(BackupDescription.read(backup).clusterId()).orElseThrow()) {
      return Path.of(
          turn.copy(
              Files.readAllBytes(backup.resolve("raft-tsdb.json")),
              source,
              BackupEncoding.PROMETHEUS));
    }
  }

  @Test
  void aSnapshotIsHardLinksAndHasTheNextVersion() throws Exception {
    assertThat(blocks(snapshot))
        .extracting(BackupBlock::encoding)
        .containsExactly(DENSE, DENSE, DENSE, PROMETHEUS);
    assertThat(isLinked(snapshot, cluster.directoryOf(0, ""), 1)).isTrue();
    assertThat(snapshot.resolve("raft-tsdb.json")).content().contains("\"version\" : 2");
  }

  @Test
  void aPullConvertsOnlyOnceUnlessItsCopyIsDamaged() throws Exception {
    Path to = empty();
    Path stored = Path.of(cluster.ran("backup", "--to=" + to, "--encoding=stored").strip());
    assertThat(content(block(stored, 0))).isEqualTo(content(block(snapshot, 0)));

    Path first = pull(cluster, to);
    assertThat(first.resolve("raft-tsdb.json"))
        .content()
        .contains(
            "\"version\" : 1",
            "\"sourceChecksum\" : \"" + blocks(snapshot).getFirst().facts().checksum());
    assertThat(content(first).keySet()).noneMatch(file -> file.toString().contains("convert"));
    flipBit(block(first, 2));

    Path second = pull(cluster, to);
    assertThat(isLinked(first, second, 0)).isTrue();
    assertThat(isLinked(first, second, 1)).isTrue();
    assertThat(blocks(second)).allMatch(block -> block.damageIn(second).isEmpty());
  }

  @Test
  void aBlockIsConvertedAgainAfterADelete() throws Exception {
    Path to = empty();
    Path first = archive(before, to, new ArrayList<>());
    List<Ulid> read = new ArrayList<>();
    Path second = archive(snapshot, to, read);

    assertThat(read)
        .containsExactly(blocks(before).getFirst().ulid(), blocks(snapshot).getLast().ulid());
    assertThat(blocks(first).getFirst().facts().series()).isEqualTo(SERIES);
    assertThat(blocks(second).getFirst().facts().series()).isEqualTo(SERIES - 1);
  }

  @Test
  void aDamagedSourceFailsTheBackupAndTheNextOneResumes() throws Exception {
    Path damaged = copyOf(before);
    flipBit(block(damaged, 2));
    Path to = empty();
    assertThatThrownBy(() -> archive(damaged, to, new ArrayList<>()))
        .hasMessageContaining("failed verification");
    assertThat(to.toFile().list()).allMatch(name -> name.endsWith(".left.tmp"));

    List<Ulid> read = new ArrayList<>();
    Path resumed = archive(snapshot, to, read);
    assertThat(read).doesNotContain(blocks(snapshot).get(1).ulid());
    assertThat(content(resumed)).isEqualTo(content(archive(snapshot, empty(), read)));
  }

  @Test
  void promtoolReadsWhatWasConvertedAndRefusesTheSnapshot() throws Exception {
    Promtool promtool = Promtool.version3OrSkip();
    assertThatThrownBy(() -> promtool.dump(copyOf(snapshot)))
        .hasMessageContaining("invalid chunk format version 2");
    String pulled = promtool.dump(copyOf(pull(cluster, empty())));
    assertThat(
            pulled
                .lines()
                .map(line -> Double.valueOf(line.split("} ", -1)[1].split(" ", -1)[0]))
                .toList())
        .hasSize((3 * SERIES - 1) * SAMPLES + 1)
        .isEqualTo(cluster.values(ALL).stream().map(Double::valueOf).toList());
    assertThat(promtool.dump(copyOf(converted(converted(snapshot, DENSE), PROMETHEUS))))
        .isEqualTo(pulled);
  }

  @Test
  void convertReportsDamageResumesAndReplacesNothing() throws Exception {
    Path from = copyOf(snapshot);
    Path to = empty();
    flipBit(block(from, 1));
    assertThat(convert(ExitCode.NOT_DONE, from, to, PROMETHEUS))
        .contains("it is damaged", "3 prometheus blocks");
    assertThat(cluster.failed("restore", "--from=" + to)).contains("is missing");

    flipBit(block(from, 1));
    Files.createDirectories(block(to.resolve("convert.tmp/blocks"), 1)); // as after a kill
    Map<Path, Integer> expected = content(converted(snapshot, PROMETHEUS));
    for (int i = 0; i < 2; i++) {
      convert(ExitCode.OK, from, to, PROMETHEUS);
      assertThat(content(to)).isEqualTo(expected);
    }
    assertThat(convert(ExitCode.NOT_DONE, from, to, DENSE)).contains("exists with other content");
    assertThat(convert(ExitCode.NOT_DONE, before, to, DENSE)).contains("another backup");
    assertThat(content(to)).isEqualTo(expected);
    assertThat(content(from)).isEqualTo(content(snapshot));
  }

  @Test
  void convertRefusesWrongDirectories() throws Exception {
    Path link = Files.createSymbolicLink(empty().resolve("link"), snapshot);
    for (Path to : List.of(snapshot, link.resolve("in"), directory, empty().resolve("a/b"))) {
      convert(ExitCode.USAGE, snapshot, to, DENSE);
    }
    assertThat(convert(ExitCode.NOT_DONE, empty(), empty(), DENSE)).contains("has no blocks");
    assertThat(convert(ExitCode.NOT_DONE, cluster.directoryOf(0, ""), empty(), DENSE))
        .contains("pending deletes");
    Path busy = empty();
    try (var _ = ShardFiles.convertInto(busy, DENSE)) {
      assertThat(convert(ExitCode.NOT_DONE, snapshot, busy, DENSE)).contains("another conversion");
    }
  }

  @Test
  void convertKeepsThanosLabelsAndReportsWhatItLeavesOut() throws Exception {
    Path from = converted(snapshot, PROMETHEUS);
    Files.delete(from.resolve("raft-tsdb.json"));
    Files.delete(block(from, 0).resolve("tombstones"));
    Path meta = block(from, 0).resolve("meta.json");
    Files.writeString(
        meta,
        "{\"thanos\":{\"files\":[{}],\"labels\":{\"site\":\"a\"}},"
            + Files.readString(meta).substring(1));
    Path dense = block(converted(from, DENSE), 0);
    assertThat(ThanosMeta.read(dense).labels()).isEqualTo(Map.of("site", "a"));
    assertThat(dense.resolve("meta.json")).content().doesNotContain("files");
    assertThat(content(block(converted(block(from, 0), DENSE), 0))).isEqualTo(content(dense));

    Files.writeString(Files.createDirectory(from.resolve("wal")).resolve("00000000"), "samples");
    assertThat(convert(ExitCode.NOT_DONE, from, empty(), DENSE))
        .contains("write-ahead log", "4 dense blocks");
    flipBit(block(from, 1));
    Files.delete(block(from, 2).resolve("meta.json"));
    Files.delete(block(from, 3).resolve(CHUNKS));
    assertThat(convert(ExitCode.NOT_DONE, from, empty(), DENSE)).contains("1 dense block,");
  }

  @Test
  void aMeasuredSizeIsThatOfTheConvertedBlock() throws Exception {
    Path scratch = empty();
    assertThat(ShardFiles.sizeAs(PROMETHEUS, block(snapshot, 0), scratch, _ -> {}))
        .isEqualTo(blocks(converted(snapshot, PROMETHEUS)).getFirst().facts().sizeBytes());
    assertThat(scratch).isEmptyDirectory();
  }

  /** Enough for the dense blocks, but not for the converted ones. */
  private String tightRetention() throws IOException {
    return "retention_size="
        + 2 * blocks(snapshot).stream().mapToLong(block -> block.facts().sizeBytes()).sum()
        + "B";
  }

  @Test
  void aRestoreCountsSizesInTheClustersEncoding() throws Exception {
    Path pulled = pull(cluster, empty());
    try (ImportCluster restored = start("")) {
      set(restored, tightRetention());
      assertThat(restored.ran("restore", "--from=" + pulled)).doesNotContain("block_encoding");
      assertThat(restored.ran("restore", "--from=" + pulled)).contains("4 present");
      assertThat(restored.ran("import", snapshot.toString())).contains("4 present");
      assertThat(restored.ran("export", ALL)).isEqualTo(samples);
    }
  }

  @Test
  void aRestoreKeepsTheOperatorsEncodingAndCountsSizesInIt() throws Exception {
    try (ImportCluster restored = start("storage.block-encoding = prometheus")) {
      set(restored, tightRetention());
      assertThat(restored.failed("restore", "--from=" + snapshot))
          .contains("would drop", "nothing was changed");
      assertThat(restored.failed("import", snapshot.toString())).contains("Nothing was imported");

      set(restored, "retention_size=none");
      assertThat(restored.ran("restore", "--from=" + converted(snapshot, DENSE)))
          .contains("block_encoding: kept this cluster's prometheus");
      assertThat(restored.ran("export", ALL)).isEqualTo(samples);

      Path plain = pull(restored, empty());
      assertThat(plain.resolve("raft-tsdb.json"))
          .content()
          .contains("\"version\" : 1")
          .doesNotContain("sourceChecksum", "\"encoding\"");
      String oldest = blocks(plain).getFirst().ulid().toString();
      assertThat(content(plain.resolve(oldest)))
          .isEqualTo(content(restored.directoryOf(0, oldest)));
      assertThat(restored.run("snapshot").err()).doesNotContain("convert");

      try (ImportCluster fresh = start("")) {
        set(fresh, tightRetention());
        assertThat(fresh.failed("restore", "--from=" + plain))
            .as("sizes count in the encoding that the backup brings")
            .contains("would drop", "nothing was changed");
      }
    }
  }

  @Test
  void aScheduledBackupIsConvertedAndStillRepairsADenseBlock() throws Exception {
    Path to = empty();
    try (ImportCluster other =
        start("backup { directory = \"" + to + "\", interval = 1s, keep = 1000 }")) {
      other.ran("import", block(snapshot, 1).toString());
      String ulid = other.blocks().getFirst().ulid();
      Path scheduled =
          await()
              .atMost(NodesInProcess.LIMIT)
              .until(
                  () -> ShardFiles.backups(to).copies().stream().findFirst().orElse(to),
                  backup -> Files.exists(backup.resolve(ulid)));
      assertThat(blocks(scheduled).getFirst().source()).isNotNull();

      other.damage(0, ulid);
      assertThat(other.ran("import", scheduled.toString())).contains("1 repaired");
      assertThat(other.values("m")).hasSize(SERIES * SAMPLES);
    }
  }

  @Test
  void aBlockWhoseSamplesAreAllDeletedIsLeftOut() throws Exception {
    Path from = copyOf(snapshot);
    try (Block block = Block.open(block(from, 1));
        var _ = block.acquire()) {
      List<Matcher> all = List.of(new Matcher(Matcher.Type.EQUAL, "__name__", "m"));
      block.deleteIn(
          block.directory(), new LocalDisk(), Tombstones.of(all, Long.MIN_VALUE, Long.MAX_VALUE));
    }
    for (Path result :
        List.of(converted(from, PROMETHEUS), archive(from, empty(), new ArrayList<>()))) {
      assertThat(blocks(result)).hasSize(3).allMatch(block -> block.isIn(result));
      assertThat(BackupDescription.read(result).shards().getFirst().precedence()).hasSize(3);
    }
  }
}
