package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.backup.BackupCopies;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.node.backup.BackupStore;
import io.rafttsdb.node.backup.BucketStore;
import io.rafttsdb.node.bucket.Bucket;
import io.rafttsdb.node.bucket.BucketFailure;
import io.rafttsdb.node.config.BackupEncoding;
import io.rafttsdb.storage.BackupBlock;
import io.rafttsdb.storage.BackupTurn;
import io.rafttsdb.storage.BackupTurn.BackupSource;
import io.rafttsdb.testing.Slow;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writers of a bucket that die, or are overtaken by another, before each of their requests. */
@Slow
final class BucketFaultsTest {

  @TempDir static Path root;

  private static S3Server s3;
  private static FaultyS3 faulty;

  /**
   * Snapshots: of one block, of that block after a delete and with another, and of only the other.
   */
  private static Path first;

  private static Path both;
  private static Path second;
  private static String clusterId;

  private final AtomicLong hours = new AtomicLong();
  private String url = "";

  @BeforeAll
  static void start() throws Exception {
    s3 = new S3Server(root.resolve("s3"));
    faulty = new FaultyS3(s3.endpoint);
    try (ImportCluster cluster =
        new ImportCluster(Files.createDirectory(root.resolve("old")), 1, "")) {
      cluster.ran("import", cluster.series("one", 40));
      first = cluster.nodes.dataOf(0).resolve("backups/" + cluster.ran("snapshot").strip());
      cluster.ran("import", cluster.text("two", 64, 3));
      assertThat(
              cluster
                  .nodes
                  .post(0, "/api/v1/admin/tsdb/delete_series?match[]=one%7Bi='7'%7D", new byte[0])
                  .statusCode())
          .isEqualTo(204);
      both = cluster.nodes.dataOf(0).resolve("backups/" + cluster.ran("snapshot").strip());
    }
    BackupDescription all = BackupDescription.read(both);
    clusterId = all.clusterId();
    second = root.resolve("second");
    ImportCluster.copy(both, second);
    Files.write(
        second.resolve("raft-tsdb.json"),
        all.withBlocks(List.of(all.blocks().getLast())).toBytes());
  }

  @AfterAll
  static void stop() {
    if (s3 != null) {
      s3.close();
      faulty.close();
    }
  }

  @BeforeEach
  void newPlace() {
    url = "s3://tests/" + UUID.randomUUID();
    faulty.fault = _ -> FaultyS3.PASS;
    faulty.passed.clear();
  }

  private BucketStore store(URI endpoint) {
    return new BucketStore(S3Server.bucket(endpoint, url), root, new SecureRandom());
  }

  private BackupCopies copies(BackupStore store) {
    return new BackupCopies(
        store,
        _ -> {},
        Duration.ofMinutes(59),
        InstantSource.system(),
        () -> TimeUnit.HOURS.toNanos(hours.incrementAndGet()));
  }

  private static String name(int day) {
    return "2020010" + day + "T000000Z-0f3a77c1d2e4b596";
  }

  /** Takes the turn from any other writer, as if that had been silent for an hour. */
  private void backUp(URI endpoint, Path snapshot, int day, int keep) throws IOException {
    BackupDescription made = BackupDescription.read(snapshot);
    byte[] description =
        new BackupDescription(name(day), clusterId, made.node(), made.shards(), made.state())
            .toBytes();
    try (BucketStore store = store(endpoint)) {
      BackupCopies copies = copies(store);
      Optional<BackupCopies.Turn> claimed = copies.claim(clusterId);
      try (BackupCopies.Turn turn =
          (claimed.isPresent() ? claimed : copies.claim(clusterId)).orElseThrow()) {
        var _ = turn.copy(description, new BackupTurn.LocalSource(snapshot), BackupEncoding.STORED);
        copies.prune(clusterId, keep, null);
      }
    }
  }

  private List<String> intactBackups() throws IOException {
    try (BucketStore store = store(s3.endpoint)) {
      for (String name : store.names()) {
        BackupDescription backup = store.description(name);
        BackupSource source = store.source(name, backup);
        for (BackupBlock block : backup.blocks()) {
          assertThat(block.damageIn(source)).as("%s after %s", name, faulty.passed).isEmpty();
        }
      }
      return store.names();
    }
  }

  private List<String> keys() throws IOException {
    try (Bucket bucket = S3Server.bucket(s3.endpoint, url)) {
      return bucket.list("").stream().map(Bucket.Item::key).toList();
    }
  }

  private List<String> restored(int day) throws Exception {
    try (ImportCluster cluster = new ImportCluster(Files.createTempDirectory(root, "new"), 1, "")) {
      cluster.ran(
          "restore",
          "--from",
          url + "/" + name(day),
          "--s3-endpoint=" + faulty.endpoint(),
          "--s3-path-style");
      return cluster.values("{__name__=~'one|two'}");
    }
  }

  @Test
  void aWriterDiesAtEachChangeOfAnUploadAndOfPruning() throws Exception {
    boolean hasDied = true;
    int changes = 0;
    for (; hasDied; changes++) {
      newPlace();
      backUp(s3.endpoint, first, 1, 1);
      AtomicInteger left = new AtomicInteger(changes);
      faulty.fault =
          request -> left.addAndGet(request.startsWith("GET") ? 0 : -1) < 0 ? 403 : FaultyS3.PASS;
      hasDied =
          catchThrowableOfType(BucketFailure.class, () -> backUp(faulty.endpoint(), second, 2, 1))
              != null;
      faulty.fault = _ -> FaultyS3.PASS;
      for (String name : intactBackups()) {
        if (changes % 5 == 0) {
          assertThat(restored(name.equals(name(1)) ? 1 : 2)).hasSize(name.equals(name(1)) ? 40 : 3);
        }
      }
      assertThat(intactBackups()).isNotEmpty();

      backUp(faulty.endpoint(), second, 3, 1);
      assertThat(intactBackups()).containsExactly(name(3));
      assertThat(keys()).as("a description, and one block with its tombstones").hasSize(5);
      assertThat(faulty.passed)
          .filteredOn(each -> each.matches("PUT .*/(index|000001)"))
          .as("each is uploaded once")
          .hasSize(2);
    }
    assertThat(changes).isGreaterThan(12);
  }

  /**
   * The other writer needs the very block that this one prunes, and prunes the one that it uploads.
   */
  @Test
  void aWriterIsOvertakenBeforeEachRequest() throws Exception {
    AtomicInteger left = new AtomicInteger(-1);
    for (int requests = 0; left.get() < 0; requests++) {
      newPlace();
      backUp(s3.endpoint, first, 1, 1);
      left.set(requests);
      faulty.fault =
          _ -> {
            if (left.getAndDecrement() == 0) {
              backUp(s3.endpoint, first, 3, 1);
            }
            return FaultyS3.PASS;
          };
      var _ =
          catchThrowableOfType(IOException.class, () -> backUp(faulty.endpoint(), second, 2, 1));
      assertThat(intactBackups()).contains(name(left.get() < 0 ? 3 : 2));
    }
  }

  @Test
  void pruningSparesARunningBackupAndWhatIsNotOurs() throws Exception {
    backUp(s3.endpoint, second, 1, 1);
    List<String> foreign = new ArrayList<>(List.of("notes.txt", "backups/notes.json"));
    for (String key : keys()) {
      foreign.add(key + ".bak");
      foreign.add(key.replace(clusterId, "another").replace("backups/2020", "backups/2019"));
    }
    try (BucketStore other = store(s3.endpoint)) {
      for (String key : foreign) {
        other.bucket().put(key, new byte[1]);
      }
      faulty.fault =
          _ -> {
            copies(other).prune(clusterId, 1, null);
            return FaultyS3.PASS;
          };
      backUp(faulty.endpoint(), first, 2, 1);
    }
    faulty.fault = _ -> FaultyS3.PASS;
    assertThat(keys()).containsAll(foreign).hasSize(foreign.size() + 5);
    assertThat(restored(2)).hasSize(40);
  }

  @Test
  void errorsOfTheServerAreRetriedAndEachBackupKeepsItsOwnDeletes() throws Exception {
    AtomicInteger count = new AtomicInteger();
    faulty.fault =
        _ -> count.incrementAndGet() % 3 != 0 ? FaultyS3.PASS : count.get() % 2 == 0 ? 500 : 503;
    backUp(faulty.endpoint(), first, 1, 2);
    backUp(faulty.endpoint(), both, 2, 2);
    assertThat(restored(1)).hasSize(40).contains("7");
    assertThat(restored(2)).hasSize(42).doesNotContain("7");
    assertThat(faulty.passed).anyMatch(request -> request.contains("continuation-token"));
  }

  @Test
  void verificationFindsAFlippedBitInAnyObject() throws Exception {
    backUp(s3.endpoint, both, 1, 1);
    try (Bucket bucket = S3Server.bucket(s3.endpoint, url)) {
      for (Bucket.Item item : bucket.list("")) {
        byte[] intact = bucket.open(item).readAllBytes();
        byte[] damaged = intact.clone();
        damaged[Math.min(20, damaged.length - 1)] ^= 1;
        bucket.put(item.key(), damaged);
        assertThat(Program.run(s3.reach("backups", "verify", url, "--latest")).exitCode())
            .as(item.key())
            .isEqualTo(ExitCode.NOT_DONE);
        assertThat(
                Program.run(
                        s3.reach(
                            "backups",
                            "download",
                            url,
                            "--latest",
                            "--to=" + Files.createTempDirectory(root, "")))
                    .exitCode())
            .as(item.key())
            .isEqualTo(ExitCode.NOT_DONE);
        bucket.put(item.key(), intact);
      }
    }
    assertThat(Program.run(s3.reach("backups", "verify", url, "--latest")).out())
        .contains("is intact: 2 blocks");
  }

  @Test
  void theBackupAfterAMarkRepairsTheOneBefore() throws Exception {
    backUp(s3.endpoint, first, 1, 2);
    try (Bucket bucket = S3Server.bucket(s3.endpoint, url)) {
      Bucket.Item index =
          bucket.list("").stream()
              .filter(item -> item.key().endsWith("/index"))
              .findFirst()
              .orElseThrow();
      bucket.put(index.key(), new byte[(int) index.sizeBytes()]);
    }
    assertThat(Program.run(s3.reach("backups", "verify", url, "--latest", "--mark-damaged")).out())
        .contains("is damaged");
    backUp(s3.endpoint, first, 2, 2);
    assertThat(intactBackups()).hasSize(2);
  }

  @Test
  void aLargeFileGoesInPartsAndPruningAbortsABrokenUpload() throws Exception {
    byte[] content = new byte[17 << 20];
    new SplittableRandom(1).nextBytes(content);
    String key =
        "clusters/" + clusterId + "/blocks/" + "a".repeat(64) + "-" + "b".repeat(16) + "/index";
    try (Bucket bucket = S3Server.bucket(s3.endpoint, url)) {
      assertThatThrownBy(
              () -> bucket.put(key, new ByteArrayInputStream(content), content.length + 1L))
          .hasMessageContaining("truncated");
      assertThat(bucket.openUploads("")).isEmpty();
      faulty.fault = request -> request.contains("uploadId") ? 403 : FaultyS3.PASS;
      try (Bucket dying = S3Server.bucket(faulty.endpoint(), url)) {
        assertThatThrownBy(() -> dying.put(key, new ByteArrayInputStream(content), content.length))
            .isInstanceOf(BucketFailure.class);
      }
      bucket.put("whole", new ByteArrayInputStream(content), content.length);
      assertThat(
              Arrays.equals(bucket.open(bucket.list("whole").getFirst()).readAllBytes(), content))
          .isTrue();
      assertThat(bucket.openUploads("")).hasSize(1);
      backUp(s3.endpoint, first, 1, 1);
      assertThat(bucket.openUploads("")).isEmpty();
    }
  }
}
