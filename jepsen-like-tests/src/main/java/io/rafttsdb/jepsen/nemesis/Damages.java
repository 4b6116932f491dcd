package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.RaftLogFile;
import io.rafttsdb.jepsen.RaftLogFiles;
import io.rafttsdb.jepsen.environment.Machine.Means;
import io.rafttsdb.jepsen.nemesis.Fault.Group;
import io.rafttsdb.jepsen.nemesis.Fault.Remedy;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Torn writes and bit rot in the files of one node. */
final class Damages {

  private static final int KILLS_MAX = 5;
  private static final Pattern SNAPSHOT = Pattern.compile("\\d+_\\d+");

  /** A stopped node, one of its shards, and that shard's open segment. */
  private record Killed(NodeProcess node, RaftLogFiles files, RaftLogFile log) {}

  @FunctionalInterface
  private interface Suitable {
    boolean test(RaftLogFiles files, RaftLogFile log) throws IOException;
  }

  private Damages() {}

  static List<Fault> all() {
    return List.of(
        damage("torn-log", 1, Damages::tear),
        damage("hole-in-log", 1, Damages::leaveHole),
        damage("rot-in-log", 3, Damages::rotInLog),
        damage("rot-in-snapshot", 3, Damages::rotInSnapshot));
  }

  private static Fault damage(String name, int nodesMin, Fault.Injection injection) {
    return new Fault(name, Group.DAMAGE, Means.PROCESSES, nodesMin, injection);
  }

  private static RaftLogFiles anyShard(NodeProcess node, RandomGenerator random) {
    List<Integer> shards = node.shards();
    return new RaftLogFiles(node.data(), shards.get(random.nextInt(shards.size())));
  }

  /** Simulates a power loss during a write. The node must truncate the torn record itself. */
  private static Remedy tear(Scene scene, RandomGenerator random) throws IOException {
    Killed killed = killFollower(scene, random, (_, _) -> true);
    killed.log.tearNextRecord();
    return killed.node::start;
  }

  private static Remedy leaveHole(Scene scene, RandomGenerator random) throws IOException {
    Killed killed = killFollower(scene, random, (_, _) -> true);
    killed.log.leaveHoleBeforeNextRecord();
    return killed.node::start;
  }

  /** Committed entries must not be truncated: the node has to heal itself. */
  private static Remedy rotInLog(Scene scene, RandomGenerator random) throws IOException {
    scene.healings().awaitFullCopies();
    Killed killed = killFollower(scene, random, Damages::hasNeededEntry);
    long mark = killed.files.commitMark();
    killed.log.flipBit(
        killed.log.records().stream().filter(each -> each.index() <= mark).toList().getLast());
    return () -> scene.healings().startAndDemand(killed.node);
  }

  /** Whether the segment has a committed entry, and no snapshot can stand in for all. */
  private static boolean hasNeededEntry(RaftLogFiles files, RaftLogFile log) throws IOException {
    long mark = files.commitMark();
    return log.records().getFirst().index() <= mark
        && snapshots(files).stream().noneMatch(each -> index(each) >= mark);
  }

  /**
   * Kills a follower until it leaves an open segment that can take the damage. The node must start
   * from whatever else a kill leaves, too.
   */
  private static Killed killFollower(Scene scene, RandomGenerator random, Suitable suitable)
      throws IOException {
    NodeProcess node = scene.follower(random);
    for (int kills = 0; kills < KILLS_MAX; kills++) {
      node.kill();
      RaftLogFiles files = anyShard(node, random);
      Optional<RaftLogFile> log = files.openSegmentWithWholeRecords();
      if (log.isPresent() && suitable.test(files, log.get())) {
        return new Killed(node, files, log.get());
      }
      node.start();
      node.awaitReady();
      scene.demandProgress(List.of(node));
    }
    throw new AssertionError(node.name() + " never had an open segment that could be damaged");
  }

  /**
   * The node recovers from the previous snapshot and the log. A node that has just installed a
   * snapshot has no previous one, or no log between the two: it has to heal itself.
   */
  private static Remedy rotInSnapshot(Scene scene, RandomGenerator random) throws IOException {
    scene.healings().awaitFullCopies();
    NodeProcess node = scene.follower(random);
    node.kill();
    RaftLogFiles files = anyShard(node, random);
    List<Path> snapshots = snapshots(files);
    if (!snapshots.isEmpty()) {
      flip(snapshots.getLast().resolve("head"), random);
    }
    if (!snapshots.isEmpty() && !logReachesPrevious(files, snapshots)) {
      return () -> scene.healings().startAndDemand(node);
    }
    node.start();
    return () -> {};
  }

  private static boolean logReachesPrevious(RaftLogFiles log, List<Path> snapshots)
      throws IOException {
    long previous = snapshots.size() == 1 ? 0 : index(snapshots.get(snapshots.size() - 2));
    return !log.segments().isEmpty() && log.firstIndex() <= previous + 1;
  }

  /** A node's snapshots, oldest first. */
  private static List<Path> snapshots(RaftLogFiles files) throws IOException {
    Path directory = files.data().resolve("shard-" + files.shard()).resolve("snapshots");
    try (Stream<Path> entries = Files.exists(directory) ? Files.list(directory) : Stream.empty()) {
      return entries
          .filter(snapshot -> SNAPSHOT.matcher(name(snapshot)).matches())
          .sorted(Comparator.comparingLong(Damages::index))
          .toList();
    }
  }

  private static String name(Path path) {
    return String.valueOf(path.getFileName());
  }

  private static long index(Path snapshot) {
    return Long.parseLong(name(snapshot).substring(name(snapshot).indexOf('_') + 1));
  }

  private static void flip(Path path, RandomGenerator random) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      long place = random.nextLong(file.length());
      file.seek(place);
      int before = file.read();
      file.seek(place);
      file.write(before ^ 1 << random.nextInt(8));
    }
  }
}
