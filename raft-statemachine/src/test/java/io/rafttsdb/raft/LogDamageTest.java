package io.rafttsdb.raft;

import static io.rafttsdb.raft.TestCluster.batch;
import static io.rafttsdb.raft.TestCluster.samples;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.raft.admission.GroupCommit;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DirectoryRefused.DamagedLog;
import io.rafttsdb.raft.log.DirectoryRefused.LossNotAccepted;
import io.rafttsdb.raft.offline.DamageReport;
import io.rafttsdb.raft.offline.ReplicaRepair;
import io.rafttsdb.raft.offline.ReplicaRepair.StoppedNode;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A log as a crash or a bad disk may leave it: the files of a running node are copied, damaged, and
 * a real node is started on them. Every segment holds a few entries; the entry of index FIRST_WRITE
 * + i holds sample i.
 */
@Slow
class LogDamageTest {
  private static final int LEAST_WRITES = 45;

  /** About half of what a segment holds. */
  private static final int OPEN_RECORDS = 5;

  /** After Ratis's configuration, each cluster version and the settings. */
  private static final int FIRST_WRITE = 2 + ClusterVersions.KNOWN;

  @TempDir static Path root;
  private static TestCluster cluster;
  private static Path crashed;
  private static long term;
  private static int writes;
  private static int lastIndex;
  private static int copies;

  /** A record in the open segment: its first byte and one past its last. */
  private record Place(long start, long end) {}

  @BeforeAll
  static void writeLog() throws Exception {
    cluster = new TestCluster(root.resolve("live"), 1);
    cluster.limits =
        new ReplicaLimits(
            ReplicaLimits.DEFAULT.electionMin(),
            ReplicaLimits.DEFAULT.electionMax(),
            1L << 40,
            Duration.ofDays(1),
            Duration.ofMinutes(1),
            1L << 30,
            1 << 20,
            1200,
            1,
            Duration.ofDays(1),
            GroupCommit.DEFAULT);
    cluster.startAll();
    // Where a segment ends depends on the entries before the writes, which grow with each version.
    do {
      assertThat(writes).isLessThan(2 * LEAST_WRITES);
      cluster.write(batch("a", writes, writes));
      lastIndex = FIRST_WRITE + writes++;
    } while (writes < LEAST_WRITES
        || lastIndex - firstOfOpenSegment(cluster.directory(0)) + 1 != OPEN_RECORDS);
    assertThat(cluster.replica(0).status().appliedIndex()).isEqualTo(lastIndex);
    term = cluster.replica(0).status().term();
    crashed = root.resolve("crashed");
    copy(cluster.directory(0), crashed);
    cluster.close();
  }

  @AfterAll
  static void nothingFailed() throws Exception {
    cluster.close();
    assertThat(cluster.failures).isEmpty();
  }

  @Test
  void aCleanCopyOfTheFilesStartsWithoutRepair() throws Exception {
    Path node = node(lastIndex);
    assertThat(segments(node)).hasSizeGreaterThan(2);
    assertStarts(node, writes, 0);
  }

  /** Ratis would read it as an open segment. */
  @Test
  void aStrayCopyOfASegmentIsIgnored() throws Exception {
    Path node = node(lastIndex);
    Path directory = cluster.log(0);
    Path copy = directory.resolve("log_inprogress_0.bak");
    Files.copy(openSegment(node), copy);
    Path earlier = Files.writeString(directory.resolve("not-of-the-" + copy.getFileName()), "one");

    assertStarts(node, writes, 0);

    assertThat(copy).doesNotExist();
    assertThat(earlier).hasContent("one");
    assertThat(directory.resolve(earlier.getFileName() + ".2")).isNotEmptyFile();
  }

  @Test
  void zerosInThePreallocatedTailAreNoDamage() throws Exception {
    Path node = node(lastIndex);
    try (RandomAccessFile file = open(node)) {
      file.setLength(file.length() + 100_000);
    }
    assertStarts(node, writes, 0);
  }

  @Test
  void aLastRecordHalfZeroIsCut() throws Exception {
    Path node = node(lastIndex - 2);
    Place last = places(node).getLast();
    try (RandomAccessFile file = open(node)) {
      long half = (last.start() + last.end()) / 2;
      file.seek(half);
      file.write(new byte[(int) (last.end() - half)]);
      file.setLength(file.length() + 4096);
    }
    assertStarts(node, writes - 1, 1);
  }

  @Test
  void aHoleBeforeValidRecordsIsCutWithThem() throws Exception {
    Path node = node(lastIndex - 3);
    List<Place> places = places(node);
    Place third = places.get(places.size() - 3);
    try (RandomAccessFile file = open(node)) {
      file.seek(third.start());
      file.write(new byte[(int) (third.end() - third.start())]);
    }
    assertStarts(node, writes - 3, 1);
  }

  @Test
  void randomBytesAfterTheTailAreCut() throws Exception {
    Path node = node(lastIndex);
    byte[] noise = new byte[3000];
    new SplittableRandom(7).nextBytes(noise);
    noise[0] = 5;
    try (RandomAccessFile file = open(node)) {
      file.seek(places(node).getLast().end());
      file.write(noise);
    }
    assertStarts(node, writes, 1);
  }

  @Test
  void aFileCutWithinARecordAboveTheMarkIsCutBeforeIt() throws Exception {
    Path node = node(lastIndex - 1);
    try (RandomAccessFile file = open(node)) {
      file.setLength(places(node).getLast().end() - 1);
    }
    assertStarts(node, writes - 1, 1);
  }

  @Test
  void anOpenSegmentWithoutValidRecordsIsDeleted() throws Exception {
    Path node = node(firstOfOpenSegment(crashed) - 1);
    int lost = places(node).size();
    try (RandomAccessFile file = open(node)) {
      file.seek(0);
      file.write(new byte[(int) file.length()]);
    }
    assertStarts(node, writes - lost, 1);
  }

  @Test
  void aFileCutWithinARecordBelowTheMarkIsRefused() throws Exception {
    Path node = node(lastIndex);
    Place last = places(node).getLast();
    try (RandomAccessFile file = open(node)) {
      file.setLength(last.end() - 1);
    }
    assertRefused(node, openSegment(node), last.start(), lastIndex);
  }

  @Test
  void aFileCutBetweenRecordsBelowTheMarkIsRefused() throws Exception {
    Path node = node(lastIndex);
    try (RandomAccessFile file = open(node)) {
      file.setLength(places(node).getLast().start());
    }
    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(DamagedLog.class)
        .hasMessageContaining("the log ends at index " + (lastIndex - 1));
  }

  @Test
  void aFlippedByteBelowTheMarkIsRefused() throws Exception {
    Path node = node(lastIndex);
    Place last = places(node).getLast();
    flip(openSegment(node), last.start() + 20);
    assertRefused(node, openSegment(node), last.start(), lastIndex);
  }

  @Test
  void aFlippedByteInAClosedSegmentIsRefusedWhateverTheMark() throws Exception {
    Path node = node(0);
    Path closed = segments(node).get(1);
    flip(closed, Files.size(closed) / 2);
    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(DamagedLog.class)
        .hasMessageContaining(closed.toString());
  }

  /** Ratis shortens a closed segment first, and renames it afterwards. */
  @Test
  void aSegmentThatWasBeingShortenedAboveTheMarkIsOpenedAgain() throws Exception {
    Path node = node(lastIndex + 1);
    Path open = openSegment(node);
    Files.move(open, open.resolveSibling("log_" + firstIndex(open) + "-" + (lastIndex + 5)));
    assertThatThrownBy(() -> cluster.start(0)).isInstanceOf(DamagedLog.class);
    new CommitMark(term, lastIndex).write(node);
    assertStarts(node, writes, 1);
  }

  /** The older snapshot, if there is one, could not go on from it either. */
  @Test
  void damageCoveredByTheSnapshotIsPurgedWithEarlierSegments() throws Exception {
    Path node = node(lastIndex);
    cluster.start(0).awaitReadable(TestCluster.PATIENCE);
    cluster.stop(0); // takes a snapshot
    Path closed = segments(node).get(1);
    flip(closed, Files.size(closed) / 2);
    assertThat(examine(node).isIntact()).isTrue();
    assertStarts(node, writes, 2);
  }

  @Test
  void damageInTheOpenSegmentThatTheSnapshotCoversStopsNeitherStartNorRepair() throws Exception {
    Path node = node(lastIndex);
    cluster.start(0).awaitReadable(TestCluster.PATIENCE);
    cluster.stop(0); // takes a snapshot
    flip(openSegment(node), 20);
    assertThat(examine(node).isIntact()).isTrue();
    assertStarts(node, writes, segments(node).size());
  }

  @Test
  void aRefusedStartChangesNothing() throws Exception {
    Path node = node(lastIndex);
    cluster.start(0).awaitReadable(TestCluster.PATIENCE);
    cluster.stop(0);
    Path snapshot = files(node.resolve("snapshots")).get(1);
    flip(snapshot.resolve("head"), 20);
    Files.delete(segments(node).getFirst());
    List<Path> before = files(node);

    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(DamagedLog.class)
        .hasMessageContainingAll("begins only at index", snapshot.resolve("head").toString());

    assertThat(files(node)).isEqualTo(before);
  }

  @Test
  void aTermBelowThatOfTheLogIsRaised() throws Exception {
    Path node = node(lastIndex);
    Files.writeString(log(node).resolve("raft-meta"), "term=0\nvotedFor=\n");
    assertThat(cluster.start(0).awaitReadable(TestCluster.PATIENCE)).isGreaterThan(lastIndex);
    assertThat(cluster.replica(0).status().term()).isGreaterThan(term);
    cluster.stop(0);
  }

  @Test
  void aMissingSegmentIsRefused() throws Exception {
    Path node = node(lastIndex);
    Files.delete(segments(node).get(1));
    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(DamagedLog.class)
        .hasMessageContaining("does not follow index");
  }

  @Test
  void aMissingFirstSegmentIsRefused() throws Exception {
    Path node = node(lastIndex);
    Files.delete(segments(node).getFirst());
    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(DamagedLog.class)
        .hasMessageContaining("begins only at index");
  }

  @Test
  void aMissingOpenSegmentIsRefused() throws Exception {
    Path node = node(lastIndex);
    Files.delete(openSegment(node));
    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(DamagedLog.class)
        .hasMessageContaining("the log ends at index");
  }

  @Test
  void aMissingMarkIsRefused() throws Exception {
    Path node = node(lastIndex);
    Files.delete(node.resolve("commit-mark"));
    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(DamagedLog.class)
        .hasMessageContaining("no commit mark");
  }

  @Test
  void aDamagedMarkIsRefused() throws Exception {
    Path node = node(lastIndex);
    flip(node.resolve("commit-mark"), 20);
    assertThatThrownBy(() -> cluster.start(0)).isInstanceOf(DamagedLog.class);
  }

  @Test
  void aMissingVoteFileIsRefused() throws Exception {
    Path node = node(lastIndex);
    Files.delete(log(node).resolve("raft-meta"));
    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(DamagedLog.class)
        .hasMessageContaining("term and vote");
  }

  @Test
  void aLostLogIsRefused() throws Exception {
    Path node = node(lastIndex);
    try (Stream<Path> files = Files.list(log(node))) {
      for (Path file : files.toList()) {
        Files.delete(file);
      }
    }
    assertThatThrownBy(() -> cluster.start(0)).isInstanceOf(DamagedLog.class);
  }

  // ---- repair --accept-loss

  /** The log of a cluster's only member is replaced by a snapshot; any other one is truncated. */
  enum Role {
    ONLY_MEMBER,
    OTHER
  }

  @ParameterizedTest
  @EnumSource
  void aDamagedOpenSegmentIsCutAndKeptAside(Role role) throws Exception {
    Path node = node(lastIndex);
    Place bad = places(node).get(places(node).size() - 2);
    flip(openSegment(node), bad.start() + 20);
    byte[] damaged = Files.readAllBytes(openSegment(node));
    String name = openSegment(node).getFileName().toString();
    List<Path> before = files(node);

    try (ReplicaRepair repair = examine(node, role)) {
      DamageReport shown = repair.shards().getFirst().report();
      assertThat(shown.damage().getFirst())
          .contains("index " + (lastIndex - 1) + ": the record's checksum");
      assertThat(shown.lost().getFirst().toString())
          .containsPattern(
              "samples from \\S+Z on: those "
                  + (role == Role.OTHER ? "written" : "of the entries")
                  + " after entry "
                  + (lastIndex - 2));
    }
    assertThat(openSegment(node)).hasBinaryContent(damaged);
    assertThat(files(node)).isEqualTo(before);
    assertThatThrownBy(() -> cluster.start(0)).isInstanceOf(DamagedLog.class);

    assertThat(repair(node, role).resolve(name)).hasBinaryContent(damaged);
    assertThat(examine(node).isIntact()).isTrue();
    assertStarts(node, role == Role.OTHER ? writes - 2 : writes - 1, 0);
  }

  @ParameterizedTest
  @EnumSource
  void aDamagedClosedSegmentIsTruncatedAndLaterOnesAreQuarantined(Role role) throws Exception {
    Path node = node(lastIndex);
    List<Path> segments = segments(node);
    flip(segments.get(1), Files.size(segments.get(1)) - 10);
    Path aside = repair(node, role);
    for (Path segment : segments.subList(1, segments.size())) {
      assertThat(aside.resolve(segment.getFileName())).exists();
    }
    int before = (int) firstIndex(segments.get(2)) - 1 - FIRST_WRITE;
    assertStarts(node, role == Role.OTHER ? before : writes - 1, 0);
  }

  @ParameterizedTest
  @EnumSource
  void aLogWithAMissingSegmentEndsBeforeItUnlessTheNodeIsAlone(Role role) throws Exception {
    Path node = node(lastIndex);
    Path missing = segments(node).get(2);
    int lost = (int) (firstIndex(segments(node).get(3)) - firstIndex(missing));
    Files.delete(missing);
    assertThat(repair(node, role)).hasFileName("cut-from-" + firstIndex(missing));
    int before = (int) firstIndex(missing) - FIRST_WRITE;
    assertStarts(node, role == Role.OTHER ? before : writes - lost, 0);
  }

  @ParameterizedTest
  @EnumSource
  void aLostCommitMarkIsRecreated(Role role) throws Exception {
    Path node = node(lastIndex);
    Files.delete(node.resolve("commit-mark"));
    assertThat(repair(node, role)).hasFileName("cut-from-" + (lastIndex + 1));
    assertStarts(node, writes, 0);
  }

  @Test
  void aMissingVoteFileIsRepairedOnlyOnASoleVoter() throws Exception {
    Path node = node(lastIndex);
    Files.delete(log(node).resolve("raft-meta"));
    assertThatThrownBy(() -> repair(node, Role.OTHER))
        .isInstanceOf(LossNotAccepted.class)
        .hasMessageContainingAll("term and vote", "raft-tsdb recover");
    assertThat(examine(node).lost()).isEmpty();
    Path _ = repair(node, Role.ONLY_MEMBER);
    assertStarts(node, writes, 0);
  }

  @Test
  void aTermThatIsDamagedButReadableIsRefusedAndRepairedWithoutLoss() throws Exception {
    Path node = node(lastIndex);
    Path file = log(node).resolve("raft-meta");
    Files.writeString(file, Files.readString(file).replace("term=", "term=9"));
    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(DamagedLog.class)
        .hasMessageContaining("term and vote");
    assertThat(examine(node).lost()).isEmpty();
    Path _ = repair(node, Role.ONLY_MEMBER);
    assertStarts(node, writes, 0);
  }

  @Test
  void aTornTailAndASoundLogNeedNoRepair() throws Exception {
    assertThat(examine(node(lastIndex)).isIntact()).isTrue();
    Path torn = node(lastIndex - 1);
    flip(openSegment(torn), places(torn).getLast().start() + 20);
    assertThat(examine(torn).isIntact()).isTrue();
    assertStarts(torn, writes - 1, 1);
  }

  private static ReplicaRepair examine(Path node, Role role) throws Exception {
    Member self = role == Role.ONLY_MEMBER ? cluster.members.getFirst() : null;
    return ReplicaRepair.examine(
        new StoppedNode(
            cluster.clusterId,
            new TreeMap<>(Map.of(0, node)),
            self,
            _ -> cluster.members,
            false,
            TestCluster.SETTINGS,
            (_, _) -> Map.of()),
        _ -> {});
  }

  private static DamageReport examine(Path node) throws Exception {
    try (ReplicaRepair repair = examine(node, Role.ONLY_MEMBER)) {
      return repair.shards().getFirst().report();
    }
  }

  private static Path repair(Path node, Role role) throws Exception {
    try (ReplicaRepair repair = examine(node, role)) {
      return repair.shards().getFirst().carryOut();
    }
  }

  private static List<Path> files(Path root) throws IOException {
    try (Stream<Path> all = Files.walk(root)) {
      return all.sorted().toList();
    }
  }

  // ---- starting

  /** Starts a node on the files, and finds the first samples, and writes another one. */
  private static void assertStarts(Path node, int samples, int repairs) throws Exception {
    ShardReplica replica = cluster.start(0);
    try {
      assertThat(replica.repairs()).hasSize(repairs);
      replica.awaitReadable(TestCluster.PATIENCE);
      assertThat(samples(replica)).isEqualTo(samples);
      assertThat(cluster.write(batch("a", writes + 5, 1)))
          .isEqualTo(new AppendResult.Applied(1, 0, 0, List.of()));
    } finally {
      cluster.stop(0);
    }
    cluster.start(0).awaitReadable(TestCluster.PATIENCE);
    assertThat(samples(cluster.replica(0))).isEqualTo(samples + 1);
    cluster.stop(0);
    assertThat(node).exists();
  }

  private static void assertRefused(Path node, Path file, long offset, long index)
      throws IOException {
    long size = Files.size(file);
    assertThatThrownBy(() -> cluster.start(0))
        .isInstanceOf(DamagedLog.class)
        .hasMessageContaining("%s at offset %s, index %s: ", file, offset, index)
        .hasMessageContaining("Entries up to index %s are known", lastIndex)
        .hasMessageContaining("raft-tsdb replace-node");
    assertThat(file).hasSize(size);
    assertThat(node).exists();
  }

  // ---- files

  /** A fresh copy of the crashed node's files with a mark of our choice, where node 0 lives. */
  private static Path node(long mark) throws IOException {
    Path node = cluster.directory(0);
    if (Files.exists(node)) {
      Files.move(node, root.resolve("used" + copies++));
    }
    copy(crashed, node);
    new CommitMark(term, mark).write(node);
    return node;
  }

  /** Without the commit mark that is just being written beside the old one: it may be gone soon. */
  private static void copy(Path from, Path to) throws IOException {
    Files.walkFileTree(
        from,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
              throws IOException {
            Files.createDirectories(to.resolve(from.relativize(directory)));
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            if (!isNewMark(file)) {
              Files.copy(file, to.resolve(from.relativize(file)));
            }
            return FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFileFailed(Path file, IOException problem)
              throws IOException {
            if (isNewMark(file)) {
              return FileVisitResult.CONTINUE;
            }
            throw problem;
          }
        });
  }

  private static boolean isNewMark(Path file) {
    return file.endsWith("commit-mark.tmp");
  }

  private static Path log(Path node) {
    return node.resolve("raft").resolve(cluster.clusterId.toString()).resolve("current");
  }

  /** Closed ones in order, then the open one. */
  private static List<Path> segments(Path node) throws IOException {
    try (Stream<Path> files = Files.list(log(node))) {
      return files
          .filter(file -> file.getFileName().toString().startsWith("log_"))
          .sorted(java.util.Comparator.comparingLong(LogDamageTest::firstIndex))
          .toList();
    }
  }

  private static long firstIndex(Path segment) {
    String name = segment.getFileName().toString().replace("log_inprogress_", "log_");
    return Long.parseLong(name.substring(4).split("-", 2)[0]);
  }

  private static Path openSegment(Path node) throws IOException {
    return segments(node).getLast();
  }

  private static long firstOfOpenSegment(Path node) throws IOException {
    return firstIndex(openSegment(node));
  }

  private static RandomAccessFile open(Path node) throws IOException {
    return new RandomAccessFile(openSegment(node).toFile(), "rw");
  }

  private static List<Place> places(Path node) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(openSegment(node)));
    List<Place> places = new ArrayList<>();
    bytes.position(8);
    while (bytes.hasRemaining() && bytes.get(bytes.position()) != 0) {
      int start = bytes.position();
      int length = 0;
      for (int shift = 0, b = -1; b < 0; shift += 7) {
        b = bytes.get();
        length |= (b & 0x7f) << shift;
      }
      bytes.position(bytes.position() + length + 4);
      places.add(new Place(start, bytes.position()));
    }
    assertThat(places.size()).isGreaterThan(3);
    return places;
  }

  private static void flip(Path path, long offset) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(offset);
      int old = file.read();
      file.seek(offset);
      file.write(old ^ 0x10);
    }
  }
}
