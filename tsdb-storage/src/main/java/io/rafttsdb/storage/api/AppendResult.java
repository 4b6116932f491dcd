package io.rafttsdb.storage.api;

import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The outcome of appending a {@link SampleBatch}. Depends only on the batch and the prior state.
 */
public sealed interface AppendResult {

  /**
   * Each sample was accepted or refused individually.
   *
   * @param stored newly stored samples
   * @param repeated exact repeats of samples already stored
   * @param refusedHistograms how many of the refused samples are histograms
   * @param refused the first refused samples, at most {@link #REFUSED_KEPT_MAX}
   * @param attached the outcome for exemplars and metadata
   * @param duplicateSamples the indexes of the samples that another {@link HaSender} has already
   *     written; must not be changed
   * @param unordered says nothing about the outcome, so equal results may differ in it
   */
  record Applied(
      int stored,
      int repeated,
      int refusedCount,
      int refusedHistograms,
      List<Refused> refused,
      Attached attached,
      BitSet duplicateSamples,
      Unordered unordered)
      implements AppendResult {
    public Applied {
      refused = List.copyOf(refused);
    }

    public Applied(
        int stored,
        int repeated,
        int refusedCount,
        int refusedHistograms,
        List<Refused> refused,
        Attached attached,
        BitSet duplicateSamples) {
      this(
          stored,
          repeated,
          refusedCount,
          refusedHistograms,
          refused,
          attached,
          duplicateSamples,
          Unordered.NONE);
    }

    public Applied(int stored, int repeated, int refusedCount, List<Refused> refused) {
      this(stored, repeated, refusedCount, 0, refused, Attached.NONE, new BitSet());
    }

    public int duplicates() {
      return duplicateSamples.cardinality();
    }

    /**
     * Corrects the refusals for the answer to the sender. The counts of stored and repeated samples
     * stay those of apply.
     *
     * @param added the samples that turn out to conflict with others
     * @param removed the refused samples that turn out to be repeats
     */
    public Applied withConflicts(SampleBatch batch, BitSet added, BitSet removed) {
      // The list has no gaps, so it ends where it was cut off before.
      int end =
          refusedCount == refused.size()
              ? batch.sampleCount()
              : refused.isEmpty() ? 0 : refused.getLast().sample();
      List<Refused> all = new ArrayList<>(refused);
      all.removeIf(each -> removed.get(each.sample()));
      int row = 0;
      for (int i : added.get(0, end).stream().limit(REFUSED_KEPT_MAX).toArray()) {
        while (i >= batch.sampleEnd(row)) {
          row++;
        }
        all.add(new Refused(row, i, Reason.DUPLICATE));
      }
      all.sort(Comparator.comparingInt(Refused::sample));
      BitSet duplicates = (BitSet) duplicateSamples.clone();
      duplicates.andNot(added);
      return new Applied(
          stored,
          repeated,
          refusedCount + added.cardinality() - removed.cardinality(),
          refusedHistograms + histogramsIn(batch, added) - histogramsIn(batch, removed),
          all.subList(0, Math.min(all.size(), REFUSED_KEPT_MAX)),
          attached,
          duplicates);
    }

    /**
     * Makes the result of a whole batch from this one, which is that of the batch {@link
     * SampleBatch#without} its conflicts. These count as refused, except for starts.
     */
    public Applied withLeftOut(SampleBatch whole, BitSet conflicts) {
      int[] indexes =
          IntStream.range(0, whole.sampleCount()).filter(i -> !conflicts.get(i)).toArray();
      List<Refused> moved =
          refused.stream()
              .map(each -> new Refused(each.row(), indexes[each.sample()], each.reason()))
              .toList();
      BitSet duplicates = new BitSet();
      duplicateSamples.stream().forEach(i -> duplicates.set(indexes[i]));
      BitSet sent = new BitSet();
      conflicts.stream().filter(i -> !whole.isStart(i)).forEach(sent::set);
      return new Applied(
              stored, repeated, refusedCount, refusedHistograms, moved, attached, duplicates)
          .withConflicts(whole, sent, new BitSet());
    }

    private static int histogramsIn(SampleBatch batch, BitSet samples) {
      return (int) samples.stream().filter(i -> batch.histogram(i) != null).count();
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Applied applied && outcome().equals(applied.outcome());
    }

    @Override
    public int hashCode() {
      return outcome().hashCode();
    }

    private List<Object> outcome() {
      return List.of(
          stored, repeated, refusedCount, refusedHistograms, refused, attached, duplicateSamples);
    }
  }

  /**
   * The samples that were not in order, by their indexes. Apply has compared them only with the
   * Head, although a block may have a value for their time, which outranks the Head's. Must not be
   * changed.
   *
   * @param accepted those that were stored, or taken for repeats
   * @param conflicting those that were refused because the Head has another value
   * @param raised what was compared instead of the value that was sent, where a counter has an
   *     offset
   */
  record Unordered(BitSet accepted, BitSet conflicting, Map<Integer, Value> raised) {
    public static final Unordered NONE = new Unordered(new BitSet(0), new BitSet(0), Map.of());

    /** The histogram is null for a float. */
    public record Value(long bits, @Nullable NativeHistogram histogram) {}

    public boolean isEmpty() {
      return accepted.isEmpty() && conflicting.isEmpty();
    }
  }

  /**
   * The outcome for exemplars and metadata. Refusing them does not affect samples and is not an
   * error for the sender.
   *
   * @param exemplarsStored newly stored
   * @param exemplarsRepeated equal to the newest exemplar of their series
   * @param exemplarsOutOfOrder refused: older than the newest exemplar of their series
   * @param exemplarsTooLong refused: labels of more than {@link Exemplar#LABEL_CHARACTERS_MAX}
   *     characters
   * @param exemplarsWithoutSeries refused: the Head has no such series
   * @param metadataRefused metric families refused for lack of room
   */
  record Attached(
      int exemplarsStored,
      int exemplarsRepeated,
      int exemplarsOutOfOrder,
      int exemplarsTooLong,
      int exemplarsWithoutSeries,
      int metadataRefused) {
    public static final Attached NONE = new Attached(0, 0, 0, 0, 0, 0);
  }

  /** A row named a ref that no series has (any more): nothing of the batch was applied. */
  record UnknownRef(long ref) implements AppendResult {}

  /**
   * The batch's refs stand for other labels here than on the leader that sent it, so the two have
   * diverged: nothing of the batch was applied.
   */
  record WrongLabels() implements AppendResult {}

  /** The engine has no settings yet: nothing of the batch was applied. */
  record NoSettings() implements AppendResult {}

  /**
   * The shard is sealed or released: nothing of the batch was applied. Route it again and retry.
   */
  record Sealed() implements AppendResult {}

  /** Enough to tell a sender the outcome of each sample of a large request. */
  int REFUSED_KEPT_MAX = 10_000;

  /** A refused sample: its row, and its index among the batch's samples. */
  record Refused(int row, int sample, Reason reason) {}

  /** Why a sample is refused, in Prometheus's words. */
  enum Reason {
    OUT_OF_BOUNDS("out of bounds"),
    TOO_OLD("too old sample"),
    OUT_OF_ORDER("out of order sample"),
    DUPLICATE("duplicate sample for timestamp"),
    OTHER_PROCESS("another process writes this counter (give each its own service.instance.id)"),
    SERIES_LIMIT("new series beyond the cluster's limit (max_global_series_per_user)"),
    METRIC_LIMIT("new series beyond the limit of a metric (max_global_series_per_metric)"),
    TENANT_LIMIT(
        "new series beyond the tenant's limit (max_series_per_tenant or its override; twice that with deleted series)"),
    TOO_MANY_TENANTS("new tenant beyond the cluster's limit (max_tenants)"),
    TOO_MANY_REPLICAS(
        "new HA replica beyond the limit on their names (give each server a name that lasts)");

    private final String words;

    Reason(String words) {
      this.words = words;
    }

    public String words() {
      return words;
    }
  }
}
