package io.rafttsdb.node.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.cluster.identity.RollbackDetector;
import io.rafttsdb.node.usage.LastRead;
import io.rafttsdb.node.usage.MetricReads;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a node still knows of its reads after a restart, and after the cluster has changed. */
final class ReadsHistoryTest {

  private static final List<String> MEMBERS = List.of("n0-a", "n1-a");

  @TempDir private Path directory;
  private final RandomGenerator random = new SplittableRandom(1);
  private long nowMs;
  private long clockOffsetMs;

  private record Run(MetricReads reads, ReadsHistory history) {
    long sinceMs() {
      return reads.knownTo("").sinceMs();
    }
  }

  private Run open(long timeMs) {
    nowMs = timeMs;
    MetricReads reads =
        new MetricReads(() -> Instant.ofEpochMilli(nowMs), () -> "tenant", MetricReads.BYTES_MAX);
    return new Run(reads, new ReadsHistory(directory, reads, () -> clockOffsetMs));
  }

  private void recordStart() throws Exception {
    RollbackDetector starts = new RollbackDetector(directory, "n0", (_, _) -> {});
    starts.open();
    starts.start(random);
  }

  private Run start(long timeMs) throws Exception {
    Run run = open(timeMs);
    recordStart();
    run.history.observe(MEMBERS);
    return run;
  }

  private Run firstRun() throws Exception {
    Run run = start(1);
    String query = "up + {job='node', tenant='shop'}";
    run.reads.note(
        PromQl.selectors(new PromQl(QueryLimits.DEFAULT).parse(query)), null, LastRead.Reader.RULE);
    return run;
  }

  @Test
  void aLongNameOrSelectorDoesNotSpoilTheRecord() throws Exception {
    Run first = firstRun();
    String text = "\u20ac".repeat(60_000);
    String query = "{__name__='%1$s'} + {job='node', instance='%1$s'}".formatted(text);
    first.reads.note(
        PromQl.selectors(new PromQl(QueryLimits.DEFAULT).parse(query)), null, LastRead.Reader.RULE);
    first.history.close();

    Run second = start(2);
    assertThat(second.sinceMs()).isEqualTo(1);
    assertThat(second.reads.knownTo("").metrics()).containsOnlyKeys("up");
    assertThat(second.reads.unresolvedFor(""))
        .extracting(MetricReads.Unresolved::selector)
        .contains("{job=\"node\",__name__!=\"\"}");
  }

  @Test
  void aCleanRestartLosesNothing() throws Exception {
    Run first = firstRun();
    first.history.close();
    first.history.save(); // by a round that has outlasted the stop
    assertThat(start(2).reads.image()).isEqualTo(first.reads.image());
  }

  @Test
  void aFileOfVersion1Opens() throws Exception {
    MetricReads.Image expected = firstRun().reads.image();
    try (InputStream golden = Objects.requireNonNull(getClass().getResourceAsStream("reads-v1"))) {
      Files.copy(golden, directory.resolve(ReadsFile.NAME));
    }
    assertThat(ReadsFile.read(directory)).isEqualTo(new ReadsFile("", MEMBERS, expected));
  }

  @Test
  void aCrashKeepsTheSavedReadsButNotTheirCompleteness() throws Exception {
    firstRun().history.save();
    Run second = start(2);
    assertThat(second.sinceMs()).isEqualTo(2);
    assertThat(second.reads.knownTo("").metrics()).containsOnlyKeys("up");
  }

  /** That of an earlier release, or one that crashed before its first save. */
  @Test
  void aRunThatLeftTheFileAloneIsNoticed() throws Exception {
    firstRun().history.close();
    recordStart();
    assertThat(start(2).sinceMs()).isEqualTo(2);
  }

  @Test
  void aRefusedStartChangesNothing() throws Exception {
    open(0).history.close();
    assertThat(directory).isEmptyDirectory();
    firstRun().history.close();
    open(2).history.close();
    assertThat(start(3).sinceMs()).isEqualTo(1);
  }

  @Test
  void aDamagedFileCountsAsEmpty() throws Exception {
    firstRun().history.close();
    Path file = directory.resolve(ReadsFile.NAME);
    byte[] intact = Files.readAllBytes(file);
    for (int place : List.of(0, 7, intact.length / 2, intact.length - 1)) {
      byte[] flipped = intact.clone();
      flipped[place] ^= 1;
      for (byte[] damaged : List.of(flipped, Arrays.copyOf(intact, place))) {
        Files.write(file, damaged);
        assertThat(open(2).reads.image()).isEqualTo(new MetricReads.Image(2, Map.of()));
      }
    }
  }

  @Test
  void aMemberThatLeavesTakesItsReadsAlsoWhileThisNodeIsDown() throws Exception {
    firstRun().history.close();
    Run second = open(2);
    second.history.observe(List.of("n0-a", "n1-a", "n1-b"));
    assertThat(second.sinceMs()).isEqualTo(1);

    Run third = open(3);
    third.history.observe(List.of("n0-a", "n1-b"));
    assertThat(third.sinceMs()).isEqualTo(3);
  }

  @Test
  void aClockThatJumpsAheadDoesNotLengthenTheRecord() throws Exception {
    Run run = firstRun();
    nowMs += 3_600_000;
    clockOffsetMs += 3_600_000;
    run.history.observe(MEMBERS);
    assertThat(run.sinceMs()).isEqualTo(nowMs);
  }
}
