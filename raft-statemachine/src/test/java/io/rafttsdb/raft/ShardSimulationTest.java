package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.SeededTest;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.AnnotatedElementContext;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.io.TempDirFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/**
 * A whole shard in one thread under seeded chance: entries, delays, kills, power losses, snapshots,
 * purges, installs, damaged files, changes of leader, and every step of the work behind. After each
 * event the {@link SimulationChecks} hold; at the end all nodes have the same blocks, byte for
 * byte.
 */
@Integration
class ShardSimulationTest {

  private static final int EVENTS = 300;

  /** So many have each kind of event; the rarest comes once in ten. */
  private static final int SEEDS_FOR_EVERYTHING = 200;

  /** Of the full suite. They must find every injected bug. */
  private static final int SEEDS = 24;

  private static final Logger LOG = (Logger) LoggerFactory.getLogger("io.rafttsdb");

  private static final Map<String, Integer> TALLY = new TreeMap<>();

  /** Files that nobody needs after the test: in memory where that can be had. */
  static final class InMemory implements TempDirFactory {
    @Override
    public Path createTempDirectory(AnnotatedElementContext element, ExtensionContext context)
        throws IOException {
      Path memory = Path.of("/dev/shm");
      return Files.isWritable(memory)
          ? Files.createTempDirectory(memory, "raft-tsdb-simulation")
          : Files.createTempDirectory("raft-tsdb-simulation");
    }
  }

  @SeededTest(
      value = SEEDS,
      quick = 2,
      regressions = {83240601, 83240603})
  void invariantsHoldAfterEachEvent(long seed, @TempDir(factory = InMemory.class) Path directory)
      throws Exception {
    run(seed, directory, Mutant.NONE, TALLY);
    TALLY.merge("seeds", 1, Integer::sum);
  }

  /** The injected faults would fill the log with errors. */
  @BeforeAll
  static void silence() {
    LOG.setLevel(Level.OFF);
  }

  /** What the seeds have reached; the hazards of docs/ratis.md are among it. */
  @AfterAll
  static void everythingHappened() {
    LOG.setLevel(null);
    System.out.println("simulated: " + TALLY);
    if (TALLY.getOrDefault("seeds", 0) >= SEEDS_FOR_EVERYTHING) {
      assertThat(TALLY)
          .containsKeys(
              "Compact",
              "CutHead",
              "CutOutOfOrder",
              "BlockBuilt",
              "block damaged",
              "block fetched",
              "block swept",
              "chunks flushed",
              "cut off",
              "dense merge",
              "exemplars and metadata",
              "installed",
              "killed",
              "power lost after a build",
              "killed while starting",
              "killed while working",
              "late command",
              "leader changed",
              "log purged",
              "meanwhile",
              "power lost",
              "snapshot",
              "snapshot damaged",
              "started from a snapshot",
              "wiped");
    }
  }

  /** The checks can fail: each mistake is found within some seeds. */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  @Slow
  void anInjectedBugIsDetected(Mutant mutant, @TempDir(factory = InMemory.class) Path directory)
      throws Exception {
    for (long seed = 0; seed < SEEDS; seed++) {
      try {
        run(seed, directory.resolve("seed" + seed), mutant, new TreeMap<>());
      } catch (AssertionError e) {
        assertThat(e.getCause())
            .isInstanceOf(AssertionError.class)
            .message()
            .containsPattern(invariantBrokenBy(mutant));
        System.out.println(mutant + " is found by seed " + seed);
        return;
      }
    }
    fail("%s is not found by any of %d seeds", mutant, SEEDS);
  }

  /** How the checks describe it. Any other failure is one of the simulation, and no detection. */
  private static String invariantBrokenBy(Mutant mutant) {
    return switch (mutant) {
      case PURGES_TOO_EARLY -> "snapshots? of node.*, whose log";
      case FORGETS_BEFORE_FSYNC -> "new block of node. after a power loss";
      case APPLY_READS_BLOCKS, LEADER_APPLIES_ANYHOW -> "makes of entry|state of node";
      case DROPS_SOURCES_EARLY, FORGETS_WHAT_OTHERS_HAVE -> "node. at \\d+ refuses|answer of node";
      case NONE -> throw new IllegalArgumentException("it breaks none");
    };
  }

  @Test
  @Slow
  void aSeedGivesTheSameHistoryAgain(@TempDir(factory = InMemory.class) Path directory)
      throws Exception {
    Map<String, Integer> first = new TreeMap<>();
    Map<String, Integer> again = new TreeMap<>();
    SimulatedHistory.Digest state = run(5, directory.resolve("first"), Mutant.NONE, first);
    assertThat(run(5, directory.resolve("again"), Mutant.NONE, again)).isEqualTo(state);
    assertThat(again).isEqualTo(first);
  }

  /** Runs a seed to its end; the last state. */
  static SimulatedHistory.Digest run(
      long seed, Path directory, Mutant mutant, Map<String, Integer> tally) throws Exception {
    try (SimulatedShard shard = new SimulatedShard(directory, seed, mutant, tally)) {
      for (int i = 0; i < EVENTS; i++) {
        shard.event();
      }
      shard.settle();
      Map<Ulid, String> checksums = shard.leader().checksums();
      for (SimulatedNode node : shard.nodes()) {
        assertThat(node.checksums()).isEqualTo(checksums);
      }
      return shard.history().entry(shard.history().lastIndex()).state();
    } catch (Exception | AssertionError e) {
      throw new AssertionError("seed " + seed + " fails", e);
    }
  }
}
