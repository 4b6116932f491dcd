package io.rafttsdb.node.simulation;

import io.rafttsdb.node.simulation.Request.Sample;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleKind;
import io.rafttsdb.storage.model.Samples;
import io.rafttsdb.storage.model.SelectedExemplars.SeriesExemplars;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.Selection.SelectedSeries;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.storage.model.SeriesView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What senders know about one shard, without a model of its storage. A read must return only what
 * was sent under the same labels, and everything that was acknowledged or read before, unless a
 * delete or the retention has removed it since. Only the zero of a start time may change. A copy
 * that takes over a counter stores what it has counted since.
 */
final class Ledger {

  /** Where a sample belongs. */
  record Place(Labels labels, long timestampMs) {}

  /** A float, or the sum and the count of a histogram. Stale markers of all kinds are equal. */
  record Value(SampleKind kind, long bits, long countBits) {

    static Value of(long bits, @Nullable NativeHistogram histogram) {
      return histogram == null || histogram.isStale()
          ? new Value(SampleKind.FLOAT, histogram == null ? bits : Samples.STALE, 0)
          : new Value(histogram.kind(), histogram.sumBits(), histogram.countBits());
    }

    Value since(Value base) {
      double since = Double.longBitsToDouble(bits) - Double.longBitsToDouble(base.bits);
      return new Value(kind, Double.doubleToRawLongBits(since), countBits - base.countBits);
    }

    boolean isZero() {
      return bits == 0 && countBits == 0;
    }

    @Override
    public String toString() {
      return kind + " " + (bits == Samples.STALE ? "stale" : (long) Double.longBitsToDouble(bits));
    }
  }

  private final Map<Place, Set<Value>> sent = new HashMap<>();
  private final Map<Labels, Set<Exemplar>> exemplars = new HashMap<>();
  private final Set<Place> acknowledged = new HashSet<>();
  private final Map<Place, Value> read = new HashMap<>();

  /** Before cluster version 17, a repeat of a deleted sample may stay deleted. */
  private final Set<Place> deleted = new HashSet<>();

  /** Where start times may have made zeros. No sender sends a zero of these series. */
  private final Set<Place> starts = new HashSet<>();

  /** The values that were sent since a series first had the mark of a process. */
  private final Map<Labels, Set<Value>> bases = new HashMap<>();

  /** The zero of a process that overlapped another follows that one's last sample. */
  private final Set<Place> followers = new HashSet<>();

  private boolean hasSeenReplacedZero;
  private boolean hasSeenTakeover;
  private boolean hasStoredAnew;

  /** Takes over what is known about the series of one child of a shard. */
  void inherit(Ledger parent, Piece piece) {
    sent.putAll(parent.sent);
    read.putAll(parent.read);
    acknowledged.addAll(parent.acknowledged);
    deleted.addAll(parent.deleted);
    starts.addAll(parent.starts);
    for (Set<Place> places : List.of(sent.keySet(), read.keySet(), acknowledged, deleted, starts)) {
      places.removeIf(place -> !piece.contains(place.labels));
    }
    parent.bases.forEach((labels, values) -> bases.put(labels, new HashSet<>(values)));
    followers.addAll(parent.followers);
    hasSeenTakeover = parent.hasSeenTakeover;
    exemplars.putAll(parent.exemplars);
    exemplars.keySet().removeIf(labels -> !piece.contains(labels));
    hasSeenReplacedZero = parent.hasSeenReplacedZero;
    hasStoredAnew = parent.hasStoredAnew;
  }

  boolean hasSeenReplacedZero() {
    return hasSeenReplacedZero;
  }

  boolean hasSeenTakeover() {
    return hasSeenTakeover;
  }

  /** The sample, with the labels that it is to be stored under, may be stored from now on. */
  void sent(Sample sample) {
    NativeHistogram histogram = sample.histogram();
    allow(sample.labels(), sample.timestampMs(), Value.of(sample.valueBits(), histogram));
    if (sample.startMs() > 0 || bases.containsKey(sample.labels())) {
      bases
          .computeIfAbsent(sample.labels(), _ -> new HashSet<>())
          .add(Value.of(sample.valueBits(), histogram));
    }
    if (sample.startMs() > 0) {
      starts.add(new Place(sample.labels(), sample.startMs()));
      allow(
          sample.labels(),
          sample.startMs(),
          Value.of(0, histogram == null ? null : histogram.empty()));
    }
    if (sample.hasExemplar()) {
      Exemplar exemplar = new Exemplar(Request.TRACE, sample.timestampMs(), sample.valueBits());
      sent(new SeriesExemplar(sample.labels(), exemplar));
    }
  }

  void sent(SeriesExemplar each) {
    exemplars.computeIfAbsent(each.series(), _ -> new HashSet<>()).add(each.exemplar());
  }

  private void allow(Labels labels, long timestampMs, Value value) {
    followers.add(new Place(labels, timestampMs + 1));
    sent.computeIfAbsent(new Place(labels, timestampMs), _ -> new HashSet<>()).add(value);
  }

  void acknowledged(Place place) {
    if (!deleted.contains(place)) {
      acknowledged.add(place);
    }
  }

  /** It must be there, even if a sample of that place was deleted before. */
  void acknowledgedAnew(Place place) {
    hasStoredAnew |= deleted.remove(place);
    acknowledged.add(place);
  }

  boolean hasStoredAnew() {
    return hasStoredAnew;
  }

  /** What the last {@link #check} has read of these places must be gone. */
  void deleted(Predicate<Place> isDeleted) {
    for (Place place : read.keySet().stream().filter(isDeleted).toList()) {
      sent.remove(place);
      acknowledged.remove(place);
      read.remove(place);
      deleted.add(place);
    }
  }

  /** A block of [minMs, endMs) was dropped; other blocks and the Head may overlap it. */
  void expired(long minMs, long endMs) {
    Predicate<Place> isInside = place -> place.timestampMs >= minMs && place.timestampMs < endMs;
    acknowledged.removeIf(isInside);
    read.keySet().removeIf(isInside);
  }

  /** Reads everything and checks it; returns the samples. */
  Map<Place, Value> check(Shard shard) {
    Map<Place, Value> found = samples(shard);
    found.forEach((place, value) -> {
      if (value.isZero() && followers.contains(place) && bases.containsKey(place.labels)) {
        starts.add(place);
      } else if (!sent.getOrDefault(place, Set.of()).contains(value)) {
        if (!isCountedSinceTakeover(place, value)) {
          throw new AssertionError(place + " has " + value + ", which was not sent or was deleted");
        }
        hasSeenTakeover = true;
      }
    });
    for (Place place : acknowledged) {
      if (!found.containsKey(place)) {
        throw new AssertionError(place + " was acknowledged and is lost");
      }
    }
    read.forEach((place, value) -> {
      Value now = found.get(place);
      if (value.isZero() && starts.contains(place) && now != null && !now.isZero()) {
        hasSeenReplacedZero = true;
      } else if (!value.equals(now)) {
        throw new AssertionError(place + " had " + value + " and now has " + now);
      }
    });
    read.putAll(found);
    for (SeriesExemplars each :
        shard.exemplars(List.of(List.of()), Long.MIN_VALUE, Long.MAX_VALUE).series()) {
      if (!exemplars.getOrDefault(each.labels(), Set.of()).containsAll(each.exemplars())) {
        throw new AssertionError("not all of these exemplars were sent: " + each);
      }
    }
    return found;
  }

  private boolean isCountedSinceTakeover(Place place, Value value) {
    Set<Value> marked = bases.getOrDefault(place.labels, Set.of());
    return sent.getOrDefault(place, Set.of()).stream()
        .anyMatch(each -> marked.contains(each) && marked.contains(each.since(value)));
  }

  static Map<Place, Value> samples(Shard shard) {
    Map<Place, Value> found = new HashMap<>();
    Selection all = new Selection(List.of(), Long.MIN_VALUE, Long.MAX_VALUE);
    try (SelectedSeries selected = shard.select(List.of(all), Integer.MAX_VALUE)) {
      for (SeriesView series : selected.series().getFirst()) {
        Labels labels = series.labels();
        for (SampleCursor cursor = series.samples(); cursor.next(); ) {
          Place place = new Place(labels, cursor.timestampMs());
          Value value =
              cursor.kind() == SampleKind.FLOAT
                  ? Value.of(cursor.valueBits(), null)
                  : Value.of(0, cursor.histogram());
          if (found.put(place, value) != null) {
            throw new AssertionError(place + " has two samples");
          }
        }
      }
    }
    return found;
  }
}
