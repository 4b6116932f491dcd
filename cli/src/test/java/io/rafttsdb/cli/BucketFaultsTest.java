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
import io.rafttsdb.node.config.BucketAddress;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.backup.LocalSource;
import io.rafttsdb.testing.Slow;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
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
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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
    faulty.code = "";
    faulty.listing = UnaryOperator.identity();
    faulty.encryptions.clear();
  }

  private BucketStore store(URI endpoint) {
    return new BucketStore(S3Server.bucket(endpoint, url), root, new SecureRandom());
  }

  private BackupCopies copies(BackupStore store, int day) {
    return new BackupCopies(
        store,
        _ -> {},
        Duration.ofMinutes(59),
        InstantSource.fixed(Instant.parse("2020-01-0" + day + "T00:00:00Z")),
        () -> TimeUnit.HOURS.toNanos(hours.incrementAndGet()));
  }

  private static String name(int day) {
    return "2020010" + day + "T000000Z-0f3a77c1d2e4b596";
  }

  /** Takes the turn from any other writer, as if that had been silent for an hour. */
  private void backUp(URI endpoint, Path snapshot, int day, int keep) throws IOException {
    backUp(endpoint, snapshot, day, keep, null);
  }

  /** The day is what the writer's clock says. */
  private void backUp(URI endpoint, Path snapshot, int day, int keep, @Nullable Duration keepFor)
      throws IOException {
    BackupDescription made = BackupDescription.read(snapshot);
    byte[] description =
        new BackupDescription(
                name(day),
                clusterId,
                made.node(),
                made.shards(),
                made.state(),
                null,
                made.exemplars())
            .toBytes();
    try (BucketStore store = store(endpoint)) {
      BackupCopies copies = copies(store, day);
      Optional<BackupCopies.Turn> claimed = copies.claim(clusterId);
      try (BackupCopies.Turn turn =
          (claimed.isPresent() ? claimed : copies.claim(clusterId)).orElseThrow()) {
        var _ = turn.copy(description, new LocalSource(snapshot), BackupEncoding.STORED);
        copies.prune(clusterId, keep, keepFor);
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
      return Program.run(s3.reach("backups", "list", url))
          .out()
          .lines()
          .skip(1)
          .map(line -> line.split(" ", 2)[0])
          .toList();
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
      // The clock jumps ahead and back, or back and ahead.
      int day = changes % 2 == 0 ? 9 : 1;
      backUp(s3.endpoint, first, 4, 1);
      AtomicInteger left = new AtomicInteger(changes);
      faulty.fault =
          request -> left.addAndGet(request.startsWith("GET") ? 0 : -1) < 0 ? 403 : FaultyS3.PASS;
      hasDied =
          catchThrowableOfType(BucketFailure.class, () -> backUp(faulty.endpoint(), second, day, 1))
              != null;
      faulty.fault = _ -> FaultyS3.PASS;
      for (String name : intactBackups()) {
        if (changes % 5 == 0) {
          assertThat(restored(name.equals(name(4)) ? 4 : day))
              .hasSize(name.equals(name(4)) ? 40 : 3);
        }
      }
      assertThat(intactBackups())
          .isIn(List.of(name(4)), List.of(name(day), name(4)), List.of(name(day)));

      backUp(faulty.endpoint(), second, 5, 1);
      assertThat(intactBackups()).containsExactly(name(5));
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
      backUp(s3.endpoint, first, 4, 1);
      left.set(requests);
      int other = requests % 2 == 0 ? 1 : 9; // its clock is behind or ahead
      faulty.fault =
          _ -> {
            if (left.getAndDecrement() == 0) {
              backUp(s3.endpoint, first, other, 1);
            }
            return FaultyS3.PASS;
          };
      var _ =
          catchThrowableOfType(IOException.class, () -> backUp(faulty.endpoint(), second, 5, 1));
      // Overtaken before it had the turn, this writer makes the later backup.
      int otherEnded = requests;
      boolean isLater =
          left.get() >= 0
              || faulty.passed.stream()
                  .limit(otherEnded)
                  .noneMatch(each -> each.matches("PUT .*/turns/.*"));
      assertThat(intactBackups())
          .first()
          .as("after %s", faulty.passed)
          .isEqualTo(name(isLater ? 5 : other));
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
            copies(other, 1).prune(clusterId, 1, null);
            return FaultyS3.PASS;
          };
      backUp(faulty.endpoint(), first, 2, 1);
    }
    faulty.fault = _ -> FaultyS3.PASS;
    assertThat(keys()).containsAll(foreign).hasSize(foreign.size() + 5);
    assertThat(restored(2)).hasSize(40);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "<NextContinuationToken>.*</NextContinuationToken>; ''; has no token that leads on",
        "<NextContinuationToken>.*</NextContinuationToken>|<IsTruncated>true</IsTruncated>; ''; does not say whether more",
        "(?s).*; <html/>; does not say whether more",
        "<Size>\\d+</Size>; ''; lacks its key or its size",
      })
  void aListingThatMayLackObjectsFailsPruningAndImports(String found, String put, String reason)
      throws Exception {
    backUp(s3.endpoint, first, 1, 2);
    backUp(s3.endpoint, second, 2, 2);
    List<String> before = keys();
    faulty.listing = page -> page.replaceAll(found, put);
    try (BucketStore store = store(faulty.endpoint())) {
      assertThatThrownBy(() -> copies(store, 2).prune(clusterId, 1, null))
          .hasMessageContaining(reason);
    }
    assertThat(keys()).isEqualTo(before);

    try (ImportCluster cluster = new ImportCluster(Files.createTempDirectory(root, "new"), 1, "")) {
      var imported =
          cluster.run(
              "import", url + "/clusters", "--s3-endpoint=" + faulty.endpoint(), "--s3-path-style");
      assertThat(imported.out() + imported.err()).contains(reason);
      assertThat(imported.exitCode()).isNotZero();
    }
  }

  @Test
  void pruningStopsIfItDoesNotSeeThePinsOfAKeptBackup() throws Exception {
    backUp(s3.endpoint, first, 1, 2);
    backUp(s3.endpoint, second, 2, 2);
    List<String> before = keys();
    faulty.listing =
        page ->
            page.contains("tombstones/</Prefix>") ? without("tombstones/" + name(2), page) : page;
    try (BucketStore store = store(faulty.endpoint())) {
      assertThatThrownBy(() -> copies(store, 2).prune(clusterId, 1, null))
          .hasMessageContaining(name(2) + ": pruning has stopped");
    }
    assertThat(keys()).isEqualTo(before);
  }

  @Test
  void exemplarsStayAsLongAsTheirBackup() throws Exception {
    Path traced;
    try (ImportCluster cluster = new ImportCluster(Files.createTempDirectory(root, "old"), 1, "")) {
      cluster.writeTraced("head", 3);
      traced = cluster.nodes.dataOf(0).resolve("backups/" + cluster.ran("snapshot").strip());
    }
    String checksum = ExemplarFile.of(traced.resolve(ExemplarFile.NAME)).checksum().toString();
    for (int day = 1; day <= 3; day++) {
      backUp(s3.endpoint, traced, day, 2);
    }
    String pins = "clusters/" + clusterId + "/tombstones/";
    assertThat(keys())
        .filteredOn(key -> key.endsWith(checksum))
        .containsExactly(pins + name(2) + "/" + checksum, pins + name(3) + "/" + checksum);

    assertThat(throughFaults("backups", "delete", url + "/" + name(3), "--yes").exitCode())
        .isZero();
    assertThat(keys()).noneMatch(key -> key.contains(name(3)));
    assertThat(throughFaults("backups", "verify", url, "--latest").out())
        .contains(name(2) + " is intact");
  }

  @Test
  void aBackupThatAListingLeavesOutKeepsItsBlocks() throws Exception {
    backUp(s3.endpoint, first, 1, 2);
    backUp(s3.endpoint, second, 2, 2);
    faulty.listing =
        page -> page.contains("backups/</Prefix>") ? without("backups/" + name(2), page) : page;
    try (BucketStore store = store(faulty.endpoint())) {
      copies(store, 2).prune(clusterId, 2, null);
    }
    assertThat(intactBackups()).containsExactly(name(2), name(1));
  }

  private static String without(String key, String page) {
    return page.replaceAll("<Contents><Key>[^<]*" + key + ".*?</Contents>", "");
  }

  @Test
  void aServerNeedNotListTagsOrTimes() throws Exception {
    faulty.listing = page -> page.replaceAll("<(ETag|LastModified)>.*?</\\1>", "");
    backUp(faulty.endpoint(), first, 1, 1);
    backUp(faulty.endpoint(), second, 2, 1);
    assertThat(intactBackups()).containsExactly(name(2));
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
  void aLargeFileGoesInPartsEvenIfTheLastAnswerIsLost() throws Exception {
    byte[] content = new byte[17 << 20];
    new SplittableRandom(1).nextBytes(content);
    try (Bucket bucket = S3Server.bucket(faulty.endpoint(), url)) {
      assertThatThrownBy(
              () -> bucket.put("cut", new ByteArrayInputStream(content), content.length + 1L))
          .hasMessageContaining("truncated");
      assertThat(faulty.passed.getLast()).matches("DELETE .*uploadId.*");

      faulty.fault =
          request -> request.matches("POST .*uploadId.*") ? FaultyS3.FORGET_UPLOAD : FaultyS3.PASS;
      bucket.put("whole", new ByteArrayInputStream(content), content.length);
      assertThat(
              Arrays.equals(bucket.open(bucket.list("whole").getFirst()).readAllBytes(), content))
          .isTrue();

      faulty.code = "NoSuchUpload";
      faulty.fault = request -> request.matches("POST .*uploadId.*") ? 404 : FaultyS3.PASS;
      assertThatThrownBy(
              () -> bucket.put("lost", new ByteArrayInputStream(content), content.length))
          .hasMessageContaining("dropped the unfinished upload");
    }
  }

  private Program.Run throughFaults(String... command) {
    return Program.run(
        Stream.concat(
                Stream.of(command),
                Stream.of("--s3-endpoint=" + faulty.endpoint(), "--s3-path-style"))
            .toArray(String[]::new));
  }

  @Test
  void aClockThatJumpsBothWaysExpiresNothingEarly() throws Exception {
    List<String> newestFirst = new ArrayList<>();
    for (int day : List.of(3, 4, 9, 5, 1, 6)) {
      backUp(s3.endpoint, day % 2 == 0 ? first : second, day, 9, Duration.ofDays(3));
      newestFirst.addFirst(name(day));
      assertThat(intactBackups()).isEqualTo(newestFirst);
    }
    assertThat(Program.run(s3.reach("backups", "verify", url, "--latest")).out()).contains(name(6));
    backUp(s3.endpoint, first, 8, 9, Duration.ofDays(2));
    assertThat(intactBackups()).hasSize(6).doesNotContain(name(3));
  }

  @Test
  void archivedObjectsAreMissingAndNeverReused() throws Exception {
    backUp(s3.endpoint, first, 1, 9);
    String place = url.substring("s3:/".length()) + "/";
    keys().stream()
        .filter(key -> key.contains("/chunks/"))
        .forEach(key -> faulty.archived.add(place + key));
    assertThat(throughFaults("backups", "verify", url, "--latest").out())
        .contains("archived", "1 damaged block");

    backUp(faulty.endpoint(), first, 2, 9);
    assertThat(throughFaults("backups", "verify", url + "/" + name(1)).out()).contains("is intact");

    keys().forEach(key -> faulty.archived.add(place + key));
    backUp(faulty.endpoint(), first, 3, 9);
    assertThat(restored(3)).hasSize(40);
    assertThat(throughFaults("backups", "verify", url + "/" + name(1)).out())
        .contains("the object is archived");
  }

  @Test
  void anOldDescriptionThatIsRefusedStopsNeitherPruningNorTheList() throws Exception {
    backUp(s3.endpoint, first, 1, 9);
    backUp(s3.endpoint, first, 2, 9);
    faulty.fault = request -> request.endsWith(name(1) + ".json") ? 403 : FaultyS3.PASS;
    backUp(faulty.endpoint(), first, 3, 1);
    assertThat(intactBackups()).containsExactly(name(3), name(1));
    assertThat(throughFaults("backups", "list", url).out()).contains(name(3), "unreadable");

    faulty.fault = request -> request.endsWith(name(3) + ".json") ? 403 : FaultyS3.PASS;
    assertThat(throughFaults("backups", "list", url).out()).doesNotContain("complete");
  }

  @Test
  void aBucketThatForbidsDeletesGetsNoBackup() throws Exception {
    faulty.fault =
        request ->
            !request.startsWith("GET") && keys().stream().anyMatch(request::endsWith)
                ? 403
                : FaultyS3.PASS;
    for (int day : List.of(1, 2)) {
      assertThatThrownBy(() -> backUp(faulty.endpoint(), first, day, 9))
          .hasMessageContaining("retention policy");
    }
    assertThat(keys()).containsExactly("clusters/" + clusterId + "/probe");
    faulty.fault = _ -> FaultyS3.PASS;
    backUp(faulty.endpoint(), first, 3, 9);
    assertThat(faulty.passed).noneMatch(request -> request.contains("uploads"));
  }

  @ParameterizedTest
  @CsvSource({
    "400, ExpiredToken, renew the credentials",
    "301, PermanentRedirect, in the region eu-north-1",
    "400, AuthorizationHeaderMalformed, in the region eu-north-1",
    "400, KMS.DisabledException, kms:Decrypt",
    "403, AccessDenied, --s3-encryption"
  })
  void adviceGoesByTheCode(int status, String code, String advice) {
    faulty.code = code;
    faulty.fault = _ -> status;
    assertThat(throughFaults("backups", "list", url).out()).contains(advice);
  }

  @Test
  void uploadsAskForTheConfiguredEncryption() throws Exception {
    String key = "arn:aws:kms:eu-north-1:111122223333:key/tests";
    for (String encryption : List.of("AES256", key)) {
      BucketAddress.Server server =
          new BucketAddress.Server(
              faulty.endpoint(), null, true, null, BucketAddress.parseEncryption(encryption));
      try (Bucket bucket = new Bucket(BucketAddress.parse(url, server))) {
        bucket.put("small", new byte[1]);
      }
    }
    assertThat(faulty.encryptions).containsExactlyInAnyOrder("AES256 null", "aws:kms " + key);
  }

  @Test
  void aDeleteAsksAndSparesWhatOthersNeed() throws Exception {
    backUp(s3.endpoint, first, 1, 9);
    backUp(s3.endpoint, both, 2, 9);
    backUp(s3.endpoint, second, 3, 9);
    String one = url + "/" + name(1);
    assertThat(throughFaults("backups", "delete", one).out()).contains("add --yes");
    assertThat(throughFaults("backups", "delete", "--yes", one, url).out())
        .contains("Nothing was deleted");
    assertThat(intactBackups()).hasSize(3);

    assertThat(throughFaults("backups", "delete", "--yes", one).exitCode()).isZero();
    assertThat(intactBackups()).containsExactly(name(3), name(2));
    try (Bucket bucket = S3Server.bucket(s3.endpoint, url)) {
      bucket.put("backups/" + name(2) + ".json", new byte[1]);
    }
    assertThat(
            throughFaults("backups", "delete", "--yes", url + "/" + name(2), url + "/" + name(3))
                .exitCode())
        .isZero();
    assertThat(keys()).isEmpty();
  }

  @Test
  void aBucketThatIsCopiedToADiskStillHasBackups() throws Exception {
    backUp(s3.endpoint, first, 9, 9);
    backUp(s3.endpoint, both, 2, 9);
    Path copy = Files.createTempDirectory(root, "copy");
    try (Bucket bucket = S3Server.bucket(s3.endpoint, url)) {
      for (Bucket.Item item : bucket.list("")) {
        Files.createDirectories(copy.resolve(item.key()).getParent());
        Files.copy(bucket.open(item), copy.resolve(item.key()));
      }
    }
    assertIsRestored(copy.toString());
  }

  @Test
  void aDirectoryThatIsCopiedToABucketStillHasBackups() throws Exception {
    backUp(s3.endpoint, first, 9, 9);
    backUp(s3.endpoint, both, 2, 9);
    Path directory = Files.createTempDirectory(root, "directory");
    for (int day : List.of(2, 9)) { // a download does not make a backup the newest
      assertThat(
              throughFaults("backups", "download", url + "/" + name(day), "--to=" + directory)
                  .exitCode())
          .isZero();
    }
    newPlace();
    try (Bucket bucket = S3Server.bucket(s3.endpoint, url);
        Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        bucket.put(directory.relativize(file).toString(), Files.readAllBytes(file));
      }
    }
    assertIsRestored(url);
  }

  private void assertIsRestored(String place) throws Exception {
    assertThat(throughFaults("backups", "verify", place, "--latest").out())
        .contains(name(2) + " is intact");
    try (ImportCluster cluster = new ImportCluster(Files.createTempDirectory(root, "new"), 1, "")) {
      cluster.ran(s3.reach("restore", "--from", place, "--latest"));
      assertThat(cluster.values("{__name__=~'one|two'}")).hasSize(42);
      cluster.ran(s3.reach("import", place + "/" + name(9), "--label=copy=yes"));
      assertThat(cluster.values("{copy='yes'}")).hasSize(40);
    }
    assertThat(throughFaults("backups", "delete", "--yes", place + "/" + name(2)).exitCode())
        .isZero();
    assertThat(throughFaults("backups", "verify", place, "--latest").out())
        .contains(name(9) + " is intact");
  }
}
