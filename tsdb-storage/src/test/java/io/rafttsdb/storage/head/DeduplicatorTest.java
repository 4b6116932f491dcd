package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.AppendResult.Applied;
import io.rafttsdb.storage.api.AppendResult.Reason;
import io.rafttsdb.storage.api.AppendResult.Refused;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.compat.OldVersions;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleBatch.Sender;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** HA pairs across cuts and restarts. Every entry goes to the Head and to its restored copies. */
final class DeduplicatorTest {

  private static final long HOUR = 3_600_000;
  private static final long T0 = 472_000 * HOUR;
  private static final long SCRAPE = 15_000;
  private static final int LEGACY = OldVersions.DIGESTS - 1;

  @TempDir private Path directory;
  private final Replicas replicas = new Replicas();

  private void begin(int clusterVersion) {
    replicas.raiseClusterVersion(clusterVersion);
    replicas.apply(head ->
        head.configure(
            new Settings(2 * HOUR, 12 * HOUR).with(Settings.REPLICA_LABEL, "__replica__")));
  }

  /** Returns how many samples were stored: 0 or 1. */
  private int write(String replica, String name, long timestampMs, double value) {
    return write(new Sender(new HaSender("c", replica), false), name, timestampMs, value);
  }

  private int write(Sender sender, String name, long timestampMs, double value) {
    SampleBatch batch =
        new SampleBatch.Builder()
            .series(Labels.of("__name__", name))
            .sender(sender)
            .sample(timestampMs, Double.doubleToRawLongBits(value))
            .build();
    return replicas.apply(head -> (Applied) head.append(batch)).stored();
  }

  /** The owner's request had timed out, and arrives after a later one. */
  @ParameterizedTest
  @CsvSource({"13, 16", "14, 7", "17, 7"})
  void anOwnersLateSamplesFillOnlyWhatTheOtherHasLeftOfAGap(int clusterVersion, int expected)
      throws IOException {
    begin(clusterVersion);
    for (int scrape : new int[] {0, 1, 2, 3, 20, 21, 22}) {
      assertThat(write("a", "m", T0 + scrape * SCRAPE, 1)).isEqualTo(1);
    }
    for (int scrape = 8; scrape < 16; scrape++) {
      assertThat(write("b", "m", T0 + scrape * SCRAPE + 7_000, 1)).isEqualTo(1);
    }
    replicas.addRestoredCopy(directory);

    int stored = 0;
    for (int attempt = 0; attempt < 2; attempt++) {
      for (int scrape = 4; scrape < 20; scrape++) {
        stored += write("a", "m", T0 + scrape * SCRAPE, 1);
      }
    }

    assertThat(stored).as("all, or scrapes 4 to 7 and 17 to 19").isEqualTo(expected);
  }

  /** A limit that docs/ha-pairs.md states: 1.8 times the assumed interval counts as no gap. */
  @ParameterizedTest
  @CsvSource({"60000, 7, 0", "60000, 8, 3", "15000, 7, 3"})
  void aGapAfterTheFirstSampleIsJudgedByTheAssumedInterval(long assumedMs, int next, int filled) {
    replicas.raiseClusterVersion(ClusterVersions.KNOWN);
    replicas.apply(head ->
        head.configure(
            new Settings(2 * HOUR, 12 * HOUR)
                .with(Settings.REPLICA_LABEL, "__replica__")
                .with(Settings.FAILOVER_TIMEOUT, assumedMs)));
    assertThat(scrapes("c", "a", 0, 0, next, next + 1, next + 2)).isEqualTo(4);

    assertThat(scrapes("c", "b", 500, 2, 3, 4)).isEqualTo(filled);
  }

  /** Two late owners in a row make the interval a guess, also in earlier versions. */
  @ParameterizedTest
  @CsvSource({"16, 0", "17, 1"})
  void aNewOwnerWaitsForAGuessedIntervalOnlyUntilItIsCorrected(int version, int stored)
      throws IOException {
    begin(version);
    write("a", "m", T0 - 600_000, 1);
    write("b", "m", T0 - 400_000, 1);
    assertThat(write("a", "m", T0, 1)).isEqualTo(1);
    assertThat(write(new Sender(new HaSender("c", "b"), true), "m", T0 + 4_000, 1)).isZero();
    replicas.addRestoredCopy(directory);
    SampleBatch both =
        new SampleBatch.Builder()
            .series(Labels.of("__name__", "m"))
            .sender(new Sender(new HaSender("c", "b"), false))
            .sample(T0 + 4_000, 0)
            .sample(T0 + 4_000 + SCRAPE, 0)
            .build();

    assertThat(replicas.apply(head -> (Applied) head.append(both)).stored()).isEqualTo(stored);
  }

  /** The first sample after a gap doubles the estimate of the interval, until the next one. */
  @ParameterizedTest
  @ValueSource(ints = {OldVersions.HA_FILLED_GAPS, ClusterVersions.KNOWN})
  void aBacklogRightAfterTheGapLeavesNoScrapeOut(int version) {
    begin(version);
    assertThat(scrapes("c", "a", 0, 0, 1, 2, 3, 20)).isEqualTo(5);
    assertThat(scrapes("c", "b", 7_000, 8, 9, 10, 11)).isEqualTo(4);
    assertThat(scrapes("c", "a", 0, 21, 22)).isEqualTo(2);

    assertThat(scrapes("c", "a", 0, 4, 5, 6, 7)).isEqualTo(4);
    assertThat(scrapes("c", "a", 0, 8, 9, 10, 11)).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {OldVersions.HA_FILLED_GAPS, ClusterVersions.KNOWN})
  void anOwnersLateSampleIsKeptWhereTheOtherHasMissedOneScrape(int version) {
    begin(version);
    assertThat(scrapes("c", "a", 0, 0, 1, 2, 3, 20, 21, 22)).isEqualTo(7);
    assertThat(scrapes("c", "b", 500, 4, 5, 7, 8)).isEqualTo(4);

    assertThat(scrapes("c", "a", 0, 4, 5, 7, 8)).isZero();
    assertThat(scrapes("c", "a", 0, 6)).isEqualTo(1);
  }

  /** It gets a second id when the label of clusters, or of tenants, is changed. */
  @ParameterizedTest
  @ValueSource(ints = {OldVersions.HA_FILLED_GAPS, ClusterVersions.KNOWN})
  void anOwnerWithANewIdIsNotAnotherReplica(int version) {
    begin(version);
    assertThat(scrapes("c", "a", 0, 0, 1, 2, 3, 20, 21, 22)).isEqualTo(7);

    assertThat(scrapes("renamed", "a", 0, 19, 4, 5, 18)).isEqualTo(4);
  }

  /** Returns how many of them were stored. */
  private int scrapes(String cluster, String replica, long offsetMs, int... scrapes) {
    Sender sender = new Sender(new HaSender(cluster, replica), false);
    return IntStream.of(scrapes)
        .map(scrape -> write(sender, "m", T0 + scrape * SCRAPE + offsetMs, 1))
        .sum();
  }

  /** Holes can't tell that scrapes 8 to 13 are missing, so the other does not fill them. */
  @Test
  void aFilledGapCostsTheOwnerNoLateSampleElsewhere() {
    begin(OldVersions.HA_FILLED_GAPS);
    for (int scrape : new int[] {1, 2, 3, 5, 6, 7, 30, 31, 32, 14, 15, 16}) {
      assertThat(write("a", "m", T0 + scrape * SCRAPE, 1)).isEqualTo(1);
    }
    for (int scrape = 8; scrape < 29; scrape++) {
      write("b", "m", T0 + scrape * SCRAPE + 10_000, 1);
    }

    for (int scrape : new int[] {0, 4, 8, 9, 10, 11, 12, 13}) {
      assertThat(write("a", "m", T0 + scrape * SCRAPE, 1)).as("scrape %d", scrape).isEqualTo(1);
    }
    assertThat(write("a", "m", T0 + 20 * SCRAPE, 1)).isZero();
  }

  /** Leaves a series of replica "a" with nothing but an out-of-order sample in the Head. */
  private void cutOffAllInOrder(String name, double value) {
    for (int scrape : new int[] {1, 2, 3, 0}) {
      assertThat(write("a", name, T0 + scrape * SCRAPE, value)).isEqualTo(1);
    }
    write("a", "other", T0 + 5 * HOUR, 1);
    Ulid part = new Ulid(1, 1);
    CutResult cut = replicas.apply(head -> head.cut(T0 + 2 * HOUR, part));
    assertThat(cut).isInstanceOf(CutResult.Done.class);
    replicas.apply(head -> {
      head.forget(part);
      return head.built(part);
    });
  }

  @ParameterizedTest
  @ValueSource(ints = {LEGACY, OldVersions.DIGESTS})
  void aRestoredHeadTakesOverASeriesThatWasCutOff(int versionAtTheCut) throws IOException {
    begin(versionAtTheCut);
    cutOffAllInOrder("m", 1);
    replicas.addRestoredCopy(directory);
    replicas.raiseClusterVersion(OldVersions.DIGESTS);
    for (int scrape = 0; scrape < 5; scrape++) {
      assertThat(write("b", "m", T0 + 5 * HOUR + scrape * SCRAPE, 1)).isEqualTo(1);
      assertThat(write("a", "m", T0 + 5 * HOUR + scrape * SCRAPE + 7_000, 1)).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b"})
  void aRestoredHeadDecidesTheSameBelowTheCut(String replica) throws IOException {
    begin(OldVersions.DIGESTS);
    cutOffAllInOrder("m", 1);
    replicas.addRestoredCopy(directory);
    write(replica, "m", T0 + 2 * SCRAPE + 1, 1);
    assertThat(write(replica, "m", T0 + HOUR, 1)).isEqualTo(1);
  }

  /** The idle writer of a restored series holds 0, which is no sample. */
  @ParameterizedTest
  @ValueSource(doubles = {0, 1})
  void aValueOfUpThatWasCutOffCausesNoTakeover(double value) throws IOException {
    begin(OldVersions.DIGESTS);
    cutOffAllInOrder("up", value);
    replicas.addRestoredCopy(directory);
    assertThat(write("b", "up", T0 + 7_000, 1)).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {OldVersions.DIGESTS, ClusterVersions.KNOWN})
  void aSeriesThatBeginsInTheOutOfOrderWindowIsDeduplicatedAndTakenOver(int version) {
    begin(version);
    write("a", "other", T0 + 8 * HOUR, 1);
    for (int scrape = 0; scrape < 5; scrape++) {
      assertThat(write("a", "m", T0 + scrape * SCRAPE, 1)).isEqualTo(1);
    }
    for (int scrape = 0; scrape < 10; scrape++) {
      assertThat(write("b", "m", T0 + scrape * SCRAPE + 10_000, 1)).isEqualTo(scrape < 5 ? 0 : 1);
    }
    assertThat(write("a", "m", T0 + 8 * HOUR, 1)).isEqualTo(1);
  }

  /** Nodes of release 0.1.0 apply these entries too, so their wrong decisions must be repeated. */
  @Test
  void earlierClusterVersionsDecideAsTheyDidUntilTheRaise() {
    begin(LEGACY);
    write("a", "other", T0 + 8 * HOUR, 1);
    write("a", "old", T0, 1);
    assertThat(write("b", "old", T0 + 8 * HOUR, 1)).isZero();
    assertThat(storedOfSlowScrapes(0)).isEqualTo(20);

    replicas.raiseClusterVersion(OldVersions.DIGESTS);
    assertThat(write("b", "old", T0 + 8 * HOUR + SCRAPE, 1)).isEqualTo(1);
    assertThat(storedOfSlowScrapes(10)).isBetween(10, 11);
    assertThat(storedOfSlowScrapes(20)).isEqualTo(10);
  }

  @ParameterizedTest
  @ValueSource(ints = {LEGACY, OldVersions.DIGESTS})
  void aNewOwnerReportsALostTargetAtOnceExceptInEarlierVersions(int version) {
    begin(version);
    for (String name : List.of("m", "up")) {
      write("a", name, T0, 1);
      write(new Sender(new HaSender("c", "b"), true), name, T0 + 7_000, 1);
    }
    int expected = version == LEGACY ? 0 : 1;
    assertThat(write("b", "m", T0 + 21_000, 0)).isZero();
    assertThat(write("a", "up", T0 + 21_000, 0)).isZero();
    assertThat(write("b", "up", T0 + 22_000, 0)).isEqualTo(expected);
    assertThat(write("b", "m", T0 + 22_000, Double.longBitsToDouble(Samples.STALE)))
        .isEqualTo(expected);
  }

  /** Both replicas scrape ten times, every five minutes. */
  private int storedOfSlowScrapes(int first) {
    int stored = 0;
    for (int scrape = first; scrape < first + 10; scrape++) {
      long timestampMs = T0 + 8 * HOUR + scrape * 300_000L;
      stored += write("a", "slow", timestampMs, 1) + write("b", "slow", timestampMs + 100_000, 1);
    }
    return stored;
  }

  @ParameterizedTest
  @ValueSource(ints = {OldVersions.DIGESTS, ClusterVersions.KNOWN})
  void anImageKeepsTheUncertaintyOfAnIntervalEstimate(int version) throws IOException {
    begin(version);
    write("a", "fast", T0, 1);
    write("a", "slow", T0, 1);
    write("b", "slow", T0 + 100_000, 1);
    replicas.addRestoredCopy(directory);
    assertThat(write("a", "fast", T0 + 1_000, 1)).isEqualTo(1);
    assertThat(write("b", "fast", T0 + 3_000, 1)).isEqualTo(1);
    assertThat(write("a", "slow", T0 + 300_000, 1)).isEqualTo(1);
    assertThat(write("b", "slow", T0 + 400_000, 1)).isZero();
  }

  @ParameterizedTest
  @ValueSource(ints = {OldVersions.DIGESTS, ClusterVersions.KNOWN})
  void anImageKeepsThatAnEstimateIsOnlyGuessed(int version) throws IOException {
    begin(version);
    write("a", "m", T0, 1);
    write("b", "m", T0 + 200_000, 1);
    write("a", "m", T0 + 400_000, 1);
    replicas.addRestoredCopy(directory);
    SampleBatch backlog =
        new SampleBatch.Builder()
            .series(Labels.of("__name__", "m"))
            .sender(new Sender(new HaSender("c", "b"), false))
            .sample(T0 + 200_000 + SCRAPE, 0)
            .sample(T0 + 200_000 + 2 * SCRAPE, 0)
            .build();
    assertThat(replicas.apply(head -> (Applied) head.append(backlog)).stored()).isEqualTo(2);
  }

  private void useUpTheIds(int version) {
    begin(version);
    write("a", "m", T0, 1);
    for (int id = 2; id <= HaSenders.ID_MAX; id++) {
      assertThat(replicas.first().contents.senders.enter("", new HaSender("c", "r" + id)))
          .isEqualTo(id);
    }
  }

  @Test
  void aSenderWithoutAFreeIdIsStoredInEarlierVersions() {
    useUpTheIds(OldVersions.DIGESTS);
    assertThat(write("b", "m", T0 + HOUR, 1)).isEqualTo(1);
    assertThat(write("b", "m", T0 + HOUR + SCRAPE, 1)).isEqualTo(1);
  }

  @Test
  void aSenderWithoutAFreeIdIsRefusedUntilACutFreesOne() {
    useUpTheIds(ClusterVersions.KNOWN);
    for (String name : List.of("m", "new")) {
      assertThat(refusalsOf("b", Labels.of("__name__", name), T0 + 5 * HOUR))
          .containsExactly(Reason.TOO_MANY_REPLICAS);
      assertThat(write("a", name, T0 + 5 * HOUR, 1)).isEqualTo(1);
    }
    assertThat(scrapes("renamed", "a", 5 * HOUR, 1)).as("an owner needs no new id").isEqualTo(1);

    assertThat(replicas.<CutResult>apply(head -> head.cut(T0 + 2 * HOUR, new Ulid(1, 1))))
        .isInstanceOf(CutResult.Done.class);
    assertThat(write("b", "m", T0 + 6 * HOUR, 1)).isEqualTo(1);
  }

  @Test
  void onlyTheTenantThatHasUsedUpItsIdsIsRefused() throws IOException {
    begin(ClusterVersions.KNOWN);
    replicas.apply(head ->
        head.configure(
            new Settings(2 * HOUR, 12 * HOUR)
                .with(Settings.REPLICA_LABEL, "__replica__")
                .with(Settings.TENANT_LABEL, "tenant")));
    for (int i = 0; i < HaSenders.TENANT_IDS_MAX; i++) {
      assertThat(refusalsOf("r" + i, Labels.of("__name__", "m" + i, "tenant", "y"), T0)).isEmpty();
    }
    replicas.addRestoredCopy(directory);

    assertThat(refusalsOf("b", Labels.of("__name__", "m", "tenant", "y"), T0))
        .containsExactly(Reason.TOO_MANY_REPLICAS);
    assertThat(refusalsOf("r0", Labels.of("__name__", "m", "tenant", "y"), T0)).isEmpty();
    assertThat(storedOfPair("x", T0)).isEqualTo(1);
  }

  private List<Reason> refusalsOf(String replica, Labels series, long timestampMs) {
    SampleBatch batch =
        new SampleBatch.Builder()
            .series(series)
            .sender(new Sender(new HaSender("c", replica), false))
            .sample(timestampMs, 1)
            .build();
    return replicas.apply(head -> (Applied) head.append(batch)).refused().stream()
        .map(Refused::reason)
        .toList();
  }

  @Test
  void aTenantCannotUseUpTheIdsOfOthers() throws IOException {
    replicas.raiseClusterVersion(OldVersions.TENANTS);
    replicas.apply(head ->
        head.configure(
            new Settings(2 * HOUR, 12 * HOUR)
                .with(Settings.REPLICA_LABEL, "__replica__")
                .with(Settings.TENANT_LABEL, "tenant")));
    SampleBatch.Builder flood = new SampleBatch.Builder();
    for (int i = 0; i < HaSenders.ID_MAX; i++) {
      flood
          .series(Labels.of("__name__", "m" + i, "tenant", "y"))
          .sender(new Sender(new HaSender("c", "r" + i), false))
          .sample(T0, 1);
    }
    assertThat(replicas.apply(head -> (Applied) head.append(flood.build())).stored())
        .isEqualTo(HaSenders.ID_MAX);
    replicas.addRestoredCopy(directory);

    assertThat(storedOfPair("x", T0)).isEqualTo(1);
    assertThat(storedOfPair("y", T0)).as("beyond its share, nothing is dropped").isEqualTo(2);

    assertThat(storedOfPair("x", T0 + 5 * HOUR)).isEqualTo(1);
    assertThat(replicas.<CutResult>apply(head -> head.cut(T0 + 2 * HOUR, new Ulid(1, 1))))
        .isInstanceOf(CutResult.Done.class);
    assertThat(storedOfPair("y", T0 + 5 * HOUR)).as("the cut has freed its ids").isEqualTo(1);
  }

  private int storedOfPair(String tenant, long timestampMs) {
    SampleBatch.Builder pair = new SampleBatch.Builder();
    for (int i = 0; i < 2; i++) {
      pair.series(Labels.of("__name__", "m", "tenant", tenant))
          .sender(new Sender(new HaSender("c", "pair" + i), false))
          .sample(timestampMs + i, 1);
    }
    SampleBatch batch = pair.build();
    return replicas.apply(head -> (Applied) head.append(batch)).stored();
  }
}
