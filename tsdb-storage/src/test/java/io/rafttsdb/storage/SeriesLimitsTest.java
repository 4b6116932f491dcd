package io.rafttsdb.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.AppendResult.Judged;
import io.rafttsdb.storage.model.AppendResult.Reason;
import io.rafttsdb.storage.model.AppendResult.Refused;
import io.rafttsdb.storage.model.ClusterVersions;
import io.rafttsdb.storage.model.ImmutableHeadRange;
import io.rafttsdb.storage.model.ImmutableHeadRange.Kind;
import io.rafttsdb.storage.model.IngestSettings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Beyond a limit new series alone are refused, and the others go on. */
final class SeriesLimitsTest {

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final long T0 = 100 * RANGE_MS;

  private final Shard storage = new Shard();
  private long index;

  private void limit(String name, int value, int shards) {
    Map<String, String> texts = Map.of(name, "" + value, IngestSettings.SHARDS, "" + shards);
    assertThat(storage.configure(new Settings(RANGE_MS, 0).with(IngestSettings.OFF.with(texts))))
        .isTrue();
  }

  private Judged write(long timestampMs, String... names) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (String name : names) {
      batch
          .series(Labels.of("__name__", name.substring(0, 1), "of", name))
          .sample(timestampMs, Double.doubleToRawLongBits(1));
    }
    Judged judged = (Judged) storage.append(batch.build());
    storage.publish(++index);
    return judged;
  }

  @Test
  void ofAllSeries() {
    limit(IngestSettings.SERIES_MAX, 4, 2); // two in each shard
    assertThat(write(T0, "a1", "b1", "c1").refused())
        .containsExactly(new Refused(2, 2, Reason.SERIES_LIMIT));
    assertThat(write(T0 + 1, "a1", "b1", "c1").stored()).isEqualTo(2);
    limit(IngestSettings.SERIES_MAX, 0, 2);
    assertThat(write(T0 + 2, "c1").stored()).isEqualTo(1);
  }

  @Test
  void ofEachMetricAndSeriesThatGoMakeRoom() {
    limit(IngestSettings.SERIES_OF_METRIC_MAX, 2, 1);
    assertThat(write(T0, "a1", "a2", "a3", "b1").refused())
        .containsExactly(new Refused(2, 2, Reason.METRIC_LIMIT));
    assertThat(write(T0 + 2 * RANGE_MS, "a2").stored()).isEqualTo(1);
    storage.cut(T0 + RANGE_MS, new Ulid(1, 1)); // a1 goes
    storage.publish(++index);
    assertThat(write(T0 + 2 * RANGE_MS + 1, "a3", "a4").refused())
        .containsExactly(new Refused(1, 1, Reason.METRIC_LIMIT));
  }

  @Test
  void seriesThatGoWithTheirLateSamplesMakeRoom() {
    raise(1, ClusterVersions.DIGESTS);
    dropTwoSeriesWithTheirLateSamples();
    assertThat(write(T0 + 3 * RANGE_MS, "a3", "a4", "a5").refused())
        .containsExactly(new Refused(2, 2, Reason.METRIC_LIMIT));
  }

  @Test
  void oldEntriesKeepTheOutdatedCountsUntilTheClusterVersionIsRaised() {
    raise(1, ClusterVersions.DIGESTS - 1);
    dropTwoSeriesWithTheirLateSamples();
    assertThat(write(T0 + 3 * RANGE_MS, "a3").stored()).isZero();
    raise(ClusterVersions.DIGESTS, ClusterVersions.DIGESTS);
    assertThat(write(T0 + 3 * RANGE_MS, "a3").stored()).isOne();
  }

  private void raise(int first, int last) {
    for (int version = first; version <= last; version++) {
      assertThat(storage.raiseTo(version)).isTrue();
    }
  }

  private void dropTwoSeriesWithTheirLateSamples() {
    limit(IngestSettings.SERIES_OF_METRIC_MAX, 2, 1);
    write(T0 + 2, "a1", "a2");
    write(T0 + 1, "a1", "a2");
    write(T0 + 3 * RANGE_MS, "b1");
    storage.cut(T0 + RANGE_MS, new Ulid(1, 1));
    storage.built(new Ulid(1, 1), new BlockFacts(Digest.of(new byte[Digest.BYTES]), 1, 2, 2, 2));
    write(T0 + 3 * RANGE_MS, "c1"); // counts the series again, with the two
    storage.cutOutOfOrder(
        List.of(new ImmutableHeadRange(new Ulid(1, 2), Kind.OUT_OF_ORDER, T0, T0 + RANGE_MS)));
    storage.publish(++index);
    assertThat(storage.stats().seriesCount()).isEqualTo(2);
  }
}
