package io.rafttsdb.jepsen.checker;

import static io.rafttsdb.jepsen.history.History.Operation.Outcome.FAIL;
import static io.rafttsdb.jepsen.history.History.Operation.Outcome.INFO;
import static io.rafttsdb.jepsen.history.History.Operation.Outcome.OK;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.jepsen.checker.Checker.Verdict;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.Action.ReadTagged;
import io.rafttsdb.jepsen.history.Action.TaggedSample;
import io.rafttsdb.jepsen.history.Action.View;
import io.rafttsdb.jepsen.history.Action.WriteTagged;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import io.rafttsdb.jepsen.history.TaggedSeries;
import io.rafttsdb.jepsen.history.TaggedSeries.Kind;
import java.util.List;
import org.junit.jupiter.api.Test;

class TaggedChecksTest {

  private static final long TIME_MS = 1_798_290_761_849L;

  private static TaggedSample sample(Kind kind, int key) {
    return new TaggedSample(key, TIME_MS, new TaggedSeries(kind, key).valueAt(TIME_MS));
  }

  /** Keys 0 and 1 are written from second 2 to 3. */
  private static Told written(Kind kind, Outcome outcome) {
    return new Told().add(2, 3, outcome, new WriteTagged(kind, 0, 2, TIME_MS), "");
  }

  private static Told read(Told told, long start, long end, Kind kind, TaggedSample... samples) {
    return told.add(
        start, end, OK, new ReadTagged(kind, 0, View.SETTLED, List.of(samples), List.of()), "");
  }

  private static Told history(Kind kind, Outcome outcome, TaggedSample... found) {
    return read(written(kind, outcome), 4, 5, kind, found);
  }

  private static List<String> misplaced(Told told) {
    return texts(TaggedChecks.samplesAreInTheirSeries(told.history()));
  }

  private static List<String> lost(Told told) {
    return texts(TaggedChecks.acknowledgedSamplesAreKept(told.history()));
  }

  private static List<String> texts(Verdict verdict) {
    return verdict.violations().stream().map(Verdict.Violation::text).toList();
  }

  @Test
  void aValueNamesItsSeries() {
    for (Kind kind : Kind.values()) {
      TaggedSeries series = new TaggedSeries(kind, 999_999);
      assertThat(TaggedSeries.ownerOf(series.valueAt(TIME_MS))).contains(series);
    }
    assertThat(TaggedSeries.ownerOf(21.5)).isEmpty();
  }

  @Test
  void aGoodHistoryKeepsBothPromises() {
    Told told = history(Kind.LIMITED, OK, sample(Kind.LIMITED, 0), sample(Kind.LIMITED, 1));
    assertThat(TaggedChecks.samplesAreInTheirSeries(told.history()).isKept()).isTrue();
    assertThat(TaggedChecks.acknowledgedSamplesAreKept(told.history()).isKept()).isTrue();
  }

  @Test
  void aSampleUnderOtherLabelsIsNamedWithItsOwner() {
    TaggedSample shifted = new TaggedSample(1, TIME_MS, sample(Kind.LIMITED, 0).value());
    Told told = history(Kind.LIMITED, OK, shifted);
    assertThat(misplaced(told))
        .singleElement()
        .asString()
        .contains("jepsen_limited{key=\"1\"} has", "belongs to jepsen_limited{key=\"0\"}");
    assertThat(lost(told)).singleElement().asString().contains("2 samples");
  }

  @Test
  void aWriteOfUnknownOutcomeMayBeStoredWhollyInPartOrNotAtAll() {
    for (Told told :
        List.of(
            history(Kind.LIMITED, INFO), history(Kind.LIMITED, INFO, sample(Kind.LIMITED, 1)))) {
      assertThat(misplaced(told)).isEmpty();
      assertThat(lost(told)).isEmpty();
    }
  }

  @Test
  void aSampleThatWasNotSentIsFound() {
    Kind kind = Kind.IMPORTED;
    assertThat(misplaced(history(kind, FAIL, sample(kind, 0)))).hasSize(1);
    assertThat(misplaced(history(kind, OK, sample(kind, 2)))).hasSize(1);
    assertThat(misplaced(read(written(kind, OK), 0, 1, kind, sample(kind, 0)))).hasSize(1);
    Action unnamed = new ReadTagged(kind, 0, View.SETTLED, List.of(), List.of("no key"));
    assertThat(misplaced(new Told().add(0, 1, OK, unnamed, ""))).hasSize(1);
  }

  @Test
  void aReadNeedNotSeeAConcurrentWriteOrOneBeforeItsRange() {
    Kind kind = Kind.HISTOGRAM;
    assertThat(lost(read(written(kind, OK), 2, 4, kind))).isEmpty();
    Action later = new ReadTagged(kind, TIME_MS + 1, View.LINEARIZABLE, List.of(), List.of());
    assertThat(lost(written(kind, OK).add(4, 5, OK, later, ""))).isEmpty();
  }

  @Test
  void aStartTimeAddsExactlyOneZero() {
    Kind kind = Kind.STARTED;
    long startMs = TIME_MS - TaggedSeries.START_BEFORE_MS;
    TaggedSample zero = new TaggedSample(0, startMs, 0);
    Told good =
        history(kind, OK, zero, new TaggedSample(1, startMs, 0), sample(kind, 0), sample(kind, 1));
    assertThat(misplaced(good)).isEmpty();
    assertThat(lost(good)).isEmpty();
    assertThat(lost(history(kind, OK, zero, sample(kind, 0), sample(kind, 1)))).hasSize(1);
    assertThat(misplaced(history(kind, OK, new TaggedSample(0, startMs + 1, 0)))).hasSize(1);
  }

  @Test
  void whatRelabelingDropsIsNotStored() {
    assertThat(lost(history(Kind.DROPPED, OK))).isEmpty();
    assertThat(misplaced(history(Kind.DROPPED, OK, sample(Kind.DROPPED, 0)))).hasSize(1);
  }

  @Test
  void aRecordedSampleHasTheKeyOfItsInput() {
    Kind kind = Kind.RECORDED;
    double value = sample(kind, 0).value();
    TaggedSample stale = new TaggedSample(0, 6, Double.NaN);
    assertThat(misplaced(read(new Told(), 0, 1, kind, new TaggedSample(0, 5, value), stale)))
        .isEmpty();
    assertThat(misplaced(read(new Told(), 0, 1, kind, new TaggedSample(1, 5, value)))).hasSize(1);
  }

  @Test
  void aRunFailsIfAFeatureNeverTookEffect() {
    Told told =
        new Told()
            .batch(0, 1, OK, 60_000)
            .batch(1, 2, OK, 15_000)
            .add(0, 1, OK, new Action.WriteHaSender(0, List.of(0L)), "")
            .add(0, 1, OK, new Action.Delete(1), "")
            .add(0, 1, OK, new Action.ChangeSetting("retention_time", "1h"), "");
    for (Kind kind : Kind.values()) {
      told.add(2, 3, OK, new WriteTagged(kind, 0, 1, TIME_MS), "");
    }
    read(told, 4, 5, Kind.RECORDED, sample(Kind.RECORDED, 0));
    assertThat(texts(FeatureUse.everyFeatureIsUsed(told.history())))
        .containsExactly("never took effect: series limits", "never took effect: retention");

    read(told, 4, 5, Kind.EXPIRED);
    told.add(
        2,
        3,
        INFO,
        new WriteTagged(Kind.LIMITED, 1, 1, TIME_MS),
        "400 new series beyond the limit of a metric (max_global_series_per_metric)");
    assertThat(FeatureUse.everyFeatureIsUsed(told.history()).isKept()).isTrue();
  }

  @Test
  void aReportedDivergenceFailsTheRunEvenIfTheNodeHeals() {
    Action none = new Action.DivergenceReports(List.of());
    Told told = new Told().add(2, 3, OK, none, "");
    assertThat(NodeChecks.noReplicaDiverges(told.history()).isKept()).isTrue();
    told.add(0, 1, OK, new Action.DivergenceReports(List.of("raft_tsdb_state_diverged 1")), "");
    assertThat(NodeChecks.noReplicaDiverges(told.history()).isKept()).isFalse();
  }
}
