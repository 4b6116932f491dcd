package io.rafttsdb.storage;

import io.rafttsdb.storage.api.AdmissionState;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.HaSenderStats;
import io.rafttsdb.storage.api.HaVerdict;
import io.rafttsdb.storage.api.HeadGrowth;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.HeadStats.AttachmentStats;
import io.rafttsdb.storage.api.HeadStats.LabelCounts;
import io.rafttsdb.storage.api.ImmutableHeadRange;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.LateStats;
import io.rafttsdb.storage.api.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.api.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.api.SampleChanges;
import io.rafttsdb.storage.api.Seal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.block.merge.EncodedSeries;
import io.rafttsdb.storage.block.merge.JoinedSeries;
import io.rafttsdb.storage.block.merge.ReencodedSeries;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.LabelTally;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.SelectedMetadata;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SelectedExemplars;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Read access to one shard. Neither its methods nor their results can change the shard: only log
 * entries do that.
 *
 * <p>Thread-safe. Unless a method says otherwise, it answers from the state after the last
 * published entry.
 */
public interface ShardReader {

  /** Reads selected series as one, under the given labels. On equal timestamps the first wins. */
  static SeriesView joined(Labels labels, List<SeriesView> series) {
    return new JoinedSeries(labels, series);
  }

  /**
   * Rebuilds a selected series from its {@link SeriesView#chunks}.
   *
   * @throws IllegalArgumentException if a chunk's encoding, time range or length is invalid
   */
  static SeriesView ofChunks(
      Labels labels, List<SeriesView.EncodedChunk> chunks, Selection selection) {
    return EncodedSeries.of(labels, chunks, selection);
  }

  /** The same series, whose chunks have no sample outside the selected range. */
  static SeriesView reencoded(SeriesView series) {
    return new ReencodedSeries(series);
  }

  long publishedIndex();

  /** Identifies the state after the last published entry, for {@link #changedFromMs}. */
  SampleChanges.Mark mark();

  /**
   * Returns the time before which {@link #select} gives the same samples as at the mark: {@link
   * Long#MAX_VALUE} if nothing changed, {@link Long#MIN_VALUE} if anything may have. Writes,
   * deletes and imports count from their earliest time on, cuts and merges change nothing, and all
   * other entries count as changing everything.
   */
  long changedFromMs(SampleChanges.Mark since);

  /**
   * Like {@link #changedFromMs}, except that retention counts as changing only the times that it
   * removes.
   */
  SampleChanges.Unchanged unchangedSince(SampleChanges.Mark since);

  @Nullable Settings settings();

  /**
   * The version that all members support; initially {@link
   * io.rafttsdb.storage.api.ClusterVersions#NONE}.
   */
  int clusterVersion();

  /** Present while the shard is sealed for a split; empty again once it is released. */
  Optional<Seal> seal();

  /** Whether the shard has dropped its series for good, after handing them on to its children. */
  boolean isReleased();

  /**
   * Whether the shard is sealed or released, read from one state. Calling {@link #seal} and then
   * {@link #isReleased} could miss a change in between.
   *
   * <p>If this is false <em>after</em> a read, the read saw all the shard's series, and no child
   * had accepted a write: a shard is unsealed only if its children never ran. A read that races
   * with the release sees the whole sealed state, or fails, or sees no series. In the last case
   * {@link #isReleased} is already true.
   */
  boolean isSealedOrReleased();

  /** Returns the key-values whose keys start with the prefix, sorted by key. */
  List<KeyValue> keyValues(String prefix);

  /** Samples before this time were cut off; {@link Long#MIN_VALUE} before the first cut. */
  long cutUpToMs();

  /** The immutable heads that have no block in the manifest yet, in cut order. */
  List<ImmutableHeadRange> waiting();

  Manifest manifest();

  Beginning beginning();

  /** Whether samples that were cut off are still in memory. */
  boolean hasImmutableHead();

  LabelCounts labelCounts();

  /**
   * Counts the labels of the matching series that have a sample in the Head which is not deleted.
   * It takes time in proportion to those series. The result stays charged.
   */
  LabelTally countLabels(List<Matcher> matchers, BudgetScope budget);

  AdmissionState admission();

  /** Size of the Head, without the immutable heads. */
  HeadStats stats();

  LateStats late();

  HeadGrowth growth();

  /** A low estimate of the Head's memory on this node, without the immutable heads. */
  long memoryBytes();

  AttachmentStats attachmentStats();

  /**
   * Returns the exemplars in [minMs, maxMs] of the series that match any selector. They come from
   * one published state, at least as new as the one that {@link #select} would see.
   */
  SelectedExemplars exemplars(
      List<List<Matcher>> selectors, long minMs, long maxMs, BudgetScope budget);

  @Nullable MetricMetadata metadataOf(String family);

  SelectedMetadata metadata(BudgetScope budget);

  /**
   * Returns the metadata of a tenant, without the tenant in the families' names. The empty name
   * selects the metadata that has no tenant. Null selects one entry for each family name: the one
   * without a tenant if it exists, or else that of the first tenant.
   */
  SelectedMetadata metadataOfTenant(@Nullable String tenant);

  /**
   * Returns the series of each selection, sorted by labels, all from one published state. A series
   * is included if one of its chunks overlaps the time range, so it may have no sample in that
   * range, unless the selection is {@linkplain Selection#isExact exact}. The result stays charged
   * until it is closed.
   *
   * @throws LimitExceeded on more than seriesMax series, counted once per selection
   * @throws QueryOvertaken if writes overtook the query too often; it may be retried
   */
  SelectedSeries select(List<Selection> selections, int seriesMax, RequestBudget budget);

  /**
   * Apply does not see the samples that have left the Head. This compares a batch that has just
   * been applied with those samples, and corrects its refusals. Fails as {@link #select} does.
   */
  AppendResult.Applied compareWithEarlierValues(
      SampleBatch batch, AppendResult.Applied applied, RequestBudget budget);

  /**
   * A block that this node knows to be missing, and that {@link #compareWithEarlierValues} would
   * need for this batch. Reads no file.
   */
  Optional<Ulid> missingBlockFor(SampleBatch batch);

  /**
   * The indexes of the samples that apply would store in order although an imported block may have
   * a value for their time, which they would hide. Reads no block, and usually no sample.
   */
  BitSet inOrderOverImports(SampleBatch batch, long nowMs);

  /**
   * Those of these samples for whose time another value is stored. Fails as {@link #select} does.
   */
  BitSet conflictsAmong(SampleBatch batch, BitSet samples, RequestBudget budget);

  /** Returns the label names of the selected series, sorted bytewise. They stay charged. */
  List<String> labelNames(List<Selection> selections, BudgetScope budget);

  /** Returns the values of a label in the selected series, sorted bytewise. They stay charged. */
  List<String> labelValues(String name, List<Selection> selections, BudgetScope budget);

  /**
   * Returns the ref of a label set, or {@link SampleBatch#NO_REF}. May see an unpublished entry.
   */
  long refOf(Labels labels);

  /**
   * Returns the timestamp of the newest in-order sample, or {@link Long#MIN_VALUE} for an unknown
   * ref. May see an unpublished entry.
   */
  long newestMsOf(long ref);

  /** Predicts the verdict on an HA sender's sample of an existing series; apply decides finally. */
  HaVerdict judge(long ref, HaSender haSender, long timestampMs);

  /** The HA sender whose samples of a series are being stored; null if there is none. */
  @Nullable HaSender ownerOf(long ref);

  /** How long the owner of a series may be silent before it is late; 0 if there is no owner. */
  long lateMsOf(long ref);

  /** A series' scrape interval if it is only guessed from late owners, else 0. */
  long guessedIntervalMsOf(long ref);

  /** Whether the newest sample of a series is 0. May see an unpublished entry. */
  boolean isZero(long ref);

  /** Counts owned series and takeovers per HA sender. Scans all series. */
  List<HaSenderStats> haSenderStats();

  /** Returns the labels of a series, or null if the ref is unpublished, unknown or dropped. */
  @Nullable Labels labelsOf(long ref);

  /** Returns the canonical bytes of each label, not to be modified; null for an unknown ref. */
  byte @Nullable [][] labelBytesOf(long ref);
}
