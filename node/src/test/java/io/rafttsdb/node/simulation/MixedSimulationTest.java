package io.rafttsdb.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.Scope;
import io.rafttsdb.testing.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.slf4j.LoggerFactory;

/**
 * Each seed mixes a random subset of all replicated {@link Feature features}, and changes the
 * settings on the way. Requests take a leader's write path. A replica that restarts from snapshots
 * must stay equal to one that never stops ({@link TwinShard}), and both must keep what was
 * acknowledged under its own labels ({@link Ledger}). Then the shards are split ({@link ScaleOut}),
 * and the children must go on as an {@link UnsplitShard} does.
 */
@Integration
class MixedSimulationTest {

  /** So many seeds from 0 on reach everything that {@link Coverage} asks for. */
  private static final int SEEDS_FOR_EVERYTHING = 12;

  private static final int STEPS = 180;

  /** This seed splits a shard whose immutable head has a chunk that begins with deleted samples. */
  private static final long DELETE_IN_IMMUTABLE_HEAD = 868_937_153;

  /** In this one, a step of the retention passes an HA pair's deliveries that only blocks have. */
  private static final long RETAINED_DELIVERIES = 4_192_144;

  /** Here a series is deleted, cut off and written again before its block is built. */
  private static final long SUCCESSOR_OF_DELETED_SERIES = 70_141;

  /** Here a step of a child's retention drops a series that an earlier delete has emptied. */
  private static final long SERIES_DROPPED_BY_RETENTION = 91_991_412;

  private static final Logger LOG = (Logger) LoggerFactory.getLogger("io.rafttsdb");

  /** Every cut, block and snapshot is logged, and every malformed entry as an error. */
  @BeforeAll
  static void silenceTheLog() {
    LOG.setLevel(Level.OFF);
  }

  @AfterAll
  static void restoreTheLog() {
    LOG.setLevel(null);
  }

  @TestFactory
  Stream<DynamicTest> replicasAgreeAndKeepWhatWasAcknowledged() {
    Coverage coverage = new Coverage();
    int count = Scope.FULL.isIncluded() ? SEEDS_FOR_EVERYTHING : 2;
    Stream<DynamicTest> seeds =
        LongStream.concat(
                Seeds.takeOrFillTheTime(count),
                LongStream.of(
                    DELETE_IN_IMMUTABLE_HEAD,
                    RETAINED_DELIVERIES,
                    SUCCESSOR_OF_DELETED_SERIES,
                    SERIES_DROPPED_BY_RETENTION))
            .mapToObj(
                seed -> dynamicTest(Seeds.NAME_PREFIX + seed, () -> run(seed, STEPS, coverage)));
    if (Seeds.first() != 0 || Seeds.take(count).count() < SEEDS_FOR_EVERYTHING) {
      return seeds;
    }
    return Stream.concat(
        seeds, Stream.of(dynamicTest("everything is drawn", () -> assertComplete(coverage))));
  }

  private static void assertComplete(Coverage coverage) {
    System.out.println("the seeds reached " + coverage);
    assertThat(coverage.missing())
        .as("no seed draws these; add them to the simulation, as Feature describes")
        .isEmpty();
  }

  @Test
  void casesThatWereNeverGeneratedAreReported() {
    assertThat(new Coverage().missing())
        .contains(
            "command Commit", "request section 10", "setting rangeFactor", "setting seriesMax")
        .doesNotContain("request section 31");
  }

  @Test
  void aSeedGivesTheSameHistoryAgain() throws IOException {
    assertThat(run(Seeds.first(), STEPS / 4, new Coverage()))
        .isEqualTo(run(Seeds.first(), STEPS / 4, new Coverage()));
  }

  private static List<String> run(long seed, int steps, Coverage coverage) throws IOException {
    Chance chance = Chance.of(seed);
    Path directory = temporaryDirectory();
    boolean isQuick = !Scope.FULL.isIncluded();
    int crashStride = !isQuick && seed % 4 == 1 ? 1 : 40;
    int stepsAfter = isQuick && seed == 0 ? 0 : steps / 3;
    try (Simulation simulation = new Simulation(chance, directory, coverage, crashStride)) {
      // Some shards are split while they are young, or still empty.
      return simulation.run(seed % 7 == 6 ? (int) (seed / 7 % 10 * 4) : steps, stepsAfter);
    } catch (Exception | AssertionError e) {
      throw new AssertionError("seed %d fails with %s".formatted(seed, chance.features()), e);
    } finally {
      new LocalDisk().delete(directory);
    }
  }

  /** In memory if possible, since every block and snapshot is forced to disk. */
  private static Path temporaryDirectory() throws IOException {
    Path memory = Path.of("/dev/shm");
    return Files.isWritable(memory)
        ? Files.createTempDirectory(memory, "raft-tsdb-mixed")
        : Files.createTempDirectory("raft-tsdb-mixed");
  }
}
