package io.rafttsdb.storage.head;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.storage.api.AdmissionState;
import io.rafttsdb.storage.api.AppendResult.Reason;
import io.rafttsdb.storage.api.IngestSettings;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.compat.ApplyRules;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.model.Labels;
import java.util.BitSet;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks new series against this shard's share of the cluster's series limits. Existing series are
 * never rejected. {@link UncountedSeries} do not count, and one that gets another sample is checked
 * like a new one.
 *
 * <p>The {@link SeriesCounts} are a cache that no snapshot holds, so they must always equal what a
 * restarted node would count. Every new series passes through here. Their sum therefore differs
 * from the number of counted series exactly when some were dropped, by whatever command, and they
 * are then counted again.
 *
 * <p>Owned by the apply thread.
 */
final class SeriesLimits {

  /**
   * A tenant's series, including the deleted ones, may number at most this many times its limit.
   * Otherwise it could fill the Head by deleting series and writing new ones.
   */
  private static final int HELD_FACTOR = 2;

  private final SeriesTable table;
  private final UncountedSeries uncounted;
  private final Supplier<ApplyRules> rules;
  private final Supplier<Optional<Piece>> piece;
  private @Nullable SeriesCounts cached;
  private long counted;

  // For other threads to show; apply decides nothing by them.
  volatile long shownDeleted;
  volatile long shownLargest;
  volatile Map<String, AdmissionState.TenantSeries> shownTenants = Map.of();
  private boolean isLargestOutdated = true;

  SeriesLimits(
      SeriesTable table,
      ImmutableHeads immutableHeads,
      Supplier<ApplyRules> rules,
      Supplier<Optional<Piece>> piece) {
    this.piece = piece;
    this.uncounted = new UncountedSeries(table, immutableHeads, rules);
    this.table = table;
    this.rules = rules;
  }

  /** Call before each request. */
  void prepare(IngestSettings settings, long live) {
    boolean hasLimit =
        settings.seriesMax() > 0 || settings.seriesOfMetricMax() > 0 || settings.tenants().isOn();
    boolean isActive = hasLimit && rules.get().discountsDeletedSeries();
    if (isActive && uncounted.refresh() && uncounted.count() > 0) {
      cached = null;
      isLargestOutdated = true;
    }
    shownDeleted = uncounted.count();
    if (isLargestOutdated && settings.seriesOfMetricMax() > 0) {
      isLargestOutdated = false;
      shownLargest =
          (settings.tenants().isOn() ? counts(settings, live - uncounted.count()) : count(settings))
              .ofLargestMetric();
    }
  }

  /** Whether a series does not count, so that its next sample must pass {@link #readmit}. */
  boolean isUncounted(MemSeries series) {
    return uncounted.contains(series);
  }

  /** As {@link #refusal}, for a series that does not count. */
  @Nullable Reason readmit(
      MemSeries series, boolean isInOrder, IngestSettings settings, long live) {
    boolean isLate = uncounted.isLate(series);
    if (isLate && !isInOrder) {
      return null;
    }
    Reason refusal = refusal(series.labels(), settings, live, isLate ? Kind.NEW : Kind.DELETED);
    if (refusal == null) {
      uncounted.remove(series);
    }
    return refusal;
  }

  /**
   * Returns why a new series is rejected; otherwise counts it, unless it is late, and returns null.
   *
   * @param live the number of live series, uncounted ones included
   */
  @Nullable Reason refusal(Labels labels, boolean isInOrder, IngestSettings settings, long live) {
    boolean isLate = !isInOrder && rules.get().discountsLateSeries();
    return refusal(labels, settings, live, isLate ? Kind.LATE : Kind.NEW);
  }

  /** Call for a series that was created for a sample out of order. */
  void addedLate(MemSeries series) {
    if (rules.get().discountsLateSeries()) {
      uncounted.addLate(series);
    }
  }

  private enum Kind {
    NEW,
    /** It is in the Head already, and counts again from now on. */
    DELETED,
    /** It is refused if a limit is reached, but does not count. */
    LATE
  }

  private @Nullable Reason refusal(Labels labels, IngestSettings settings, long live, Kind kind) {
    boolean isNew = kind != Kind.DELETED;
    long present = live - uncounted.count();
    if (reaches(present, settings.seriesMax(), settings)) {
      return Reason.SERIES_LIMIT;
    }
    TenantSettings tenants = settings.tenants();
    if (settings.seriesOfMetricMax() == 0 && !tenants.isOn()) {
      return null;
    }
    SeriesCounts counts = counts(settings, present);
    String tenant = tenants.isOn() ? labels.get(tenants.label()) : "";
    String metric = labels.metricName();
    if (!tenant.isEmpty()) {
      long ofTenant = counts.ofTenant(tenant);
      if (ofTenant == 0 && counts.tenantCount() >= tenants.tenantsMax()) {
        return Reason.TOO_MANY_TENANTS;
      }
      if (reaches(
          isNew ? Math.max(ofTenant, counts.heldBy(tenant) / HELD_FACTOR) : ofTenant,
          tenants.seriesMaxOf(tenant),
          settings)) {
        return Reason.TENANT_LIMIT;
      }
    }
    int known = counts.ofMetric(tenant, metric);
    if (reaches(known, settings.seriesOfMetricMax(), settings)) {
      return Reason.METRIC_LIMIT;
    }
    if (kind == Kind.LATE) {
      return null;
    }
    counts.add(tenant, metric);
    if (isNew) {
      counts.hold(tenant);
    }
    counted++;
    if (known >= shownLargest) {
      shownLargest = known + 1L;
    }
    return null;
  }

  /**
   * Whether this shard has reached its share of a limit. A shard that comes from a split derives
   * that share from its piece, since the settings only know the number of shards at bootstrap.
   */
  private boolean reaches(long series, long limit, IngestSettings settings) {
    return limit > 0
        && series
            >= shareOf(limit, piece.get().map(Piece::count).orElse(settings.shards()), rules.get());
  }

  /**
   * The share of a limit for one of so many shards. The hash spreads series unevenly, so it has a
   * margin of about four standard deviations.
   */
  static long shareOf(long limit, int shards, ApplyRules rules) {
    long even = Math.ceilDiv(limit, shards);
    return rules.addsMarginToLimits()
        ? even + Math.min(limit - even, (long) Math.ceil(4 * Math.sqrt((double) even)))
        : even;
  }

  /**
   * Call when a state is published, so that the tenants' counts are shown without waiting for a
   * write.
   */
  void showTenants(@Nullable Settings settings, long live) {
    if (settings != null && settings.ingest().tenants().isOn()) {
      prepare(settings.ingest(), live);
      shownTenants = counts(settings.ingest(), live - uncounted.count()).view();
    } else {
      shownTenants = Map.of();
    }
  }

  private SeriesCounts counts(IngestSettings settings, long present) {
    SeriesCounts counts = cached;
    if (counts == null || isOutdated(present)) {
      counts = count(settings);
      cached = counts;
      counted = present;
    }
    return counts;
  }

  private boolean isOutdated(long present) {
    return counted != present && rules.get().recountsDroppedSeries();
  }

  private SeriesCounts count(IngestSettings settings) {
    return SeriesCounts.of(table, settings.tenants().label(), uncounted);
  }

  /** Discards the counts, after a cut of the Head or a change of the limits. */
  void changed() {
    cached = null;
    isLargestOutdated = true;
    uncounted.invalidate();
  }

  /**
   * Call after a delete in these series. With tenants, only these series are counted again, since a
   * full count would delay the writes of all tenants.
   */
  void deletedFrom(Refs refs, TenantSettings tenants) {
    if (refs.count() == 0) {
      return;
    }
    SeriesCounts counts = cached;
    if (counts == null || !tenants.isOn()) {
      samplesRemoved();
      return;
    }
    BitSet wasCounted = new BitSet();
    for (int i = 0; i < refs.count(); i++) {
      wasCounted.set(
          i,
          table.isLive(refs.get(i))
              && !uncounted.contains(requireNonNull(table.series(refs.get(i)))));
    }
    uncounted.invalidate();
    boolean _ = uncounted.refresh();
    wasCounted.stream()
        .mapToObj(i -> requireNonNull(table.series(refs.get(i))))
        .filter(uncounted::contains)
        .map(MemSeries::labels)
        .forEach(labels -> {
          counts.remove(labels.get(tenants.label()), labels.metricName());
          counted--;
        });
    isLargestOutdated = true;
  }

  boolean isAllDeleted(MemSeries series) {
    return uncounted.isAllDeleted(series);
  }

  /**
   * Call after {@link #deletedFrom}, before a series that it has left without samples is dropped.
   */
  void dropped(MemSeries series, TenantSettings tenants) {
    SeriesCounts counts = cached;
    isLargestOutdated = true;
    if (!uncounted.contains(series)) {
      cached = null;
      return;
    }
    uncounted.remove(series);
    if (counts != null && !uncounted.isLate(series)) {
      counts.release(series.labels().get(tenants.label()));
    }
  }

  /**
   * Call after a delete or a cut of out-of-order samples. Either may leave a series with only
   * deleted samples.
   */
  void samplesRemoved() {
    if (uncounted.count() > 0) {
      cached = null;
      isLargestOutdated = true;
    }
    uncounted.invalidate();
  }
}
