package io.rafttsdb.storage.head;

import static io.rafttsdb.storage.head.MemSeries.NO_SAMPLE;

import io.rafttsdb.storage.api.HaVerdict;
import io.rafttsdb.storage.api.HaVerdict.Takeover;
import io.rafttsdb.storage.api.IngestSettings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.compat.ApplyRules;
import io.rafttsdb.storage.head.Ownership.Doubt;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleBatch.Sender;
import io.rafttsdb.storage.model.Samples;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Applies the rules of {@link Ownership} to the series of a Head. It alone reads a series' samples
 * for them, and it reads only what an image holds, so that a restored node decides like the others.
 *
 * <p>For the entries of release 0.1.0 it also reads samples that were cut off, as that release did
 * ({@link ApplyRules#findsAnyScrapeInterval}).
 *
 * <p>For one request. {@link #judge} is thread-safe; the rest is for the apply thread.
 */
final class Deduplicator {

  /** Value of {@code up} after a failed scrape. */
  private static final long DOWN = Double.doubleToRawLongBits(0);

  private final HaSenders senders;
  private final IngestSettings settings;
  private final long cutUpToMs;
  private final boolean isLegacy;
  private final ApplyRules rules;

  // A row may have many samples, and finding a tenant takes the labels apart.
  private long lastRef = SampleBatch.NO_REF;
  private String lastTenant = "";

  Deduplicator(HaSenders senders, IngestSettings settings, long cutUpToMs, ApplyRules rules) {
    this.senders = senders;
    this.settings = settings;
    this.cutUpToMs = cutUpToMs;
    this.isLegacy = !rules.findsAnyScrapeInterval();
    this.rules = rules;
  }

  /** The newest in-order sample that apply may see, or {@link MemSeries#NO_SAMPLE}. */
  private long newestInOrderMs(MemSeries series) {
    return isLegacy ? series.newestMs() : series.newestUncutMs(cutUpToMs);
  }

  /** The newest sample, in the Head or known as delivered, or {@link MemSeries#NO_SAMPLE}. */
  private long newestMs(MemSeries series) {
    long inOrderMs = newestInOrderMs(series);
    long inHeadMs = Math.max(inOrderMs, newestOutOfOrderMs(series));
    Ownership present = inOrderMs == NO_SAMPLE ? series.ownership() : null;
    return present == null ? inHeadMs : Math.max(inHeadMs, present.deliveries().newestMs());
  }

  private long newestOutOfOrderMs(MemSeries series) {
    OutOfOrder others = isLegacy ? null : series.outOfOrder();
    return others == null ? NO_SAMPLE : others.newestMs();
  }

  /** After a delete in a live series. */
  void forget(MemSeries series, long minMs, long maxMs) {
    Ownership present = series.ownership();
    if (present != null) {
      long inHeadMs = Math.max(newestInOrderMs(series), newestOutOfOrderMs(series));
      series.setOwnership(
          present.afterDelete(
              present.deliveries().without(minMs, maxMs, inHeadMs, present.intervalMs())));
    }
  }

  /** The oldest in-order sample; for a series that has none, the oldest of the others. */
  private long oldestMs(MemSeries series) {
    long inOrderMs = series.oldestMs(cutUpToMs);
    OutOfOrder others = isLegacy ? null : series.outOfOrder();
    return inOrderMs == Long.MAX_VALUE && others != null ? others.oldestMs() : inOrderMs;
  }

  /** Decides what happens to a sender's sample of an existing series. */
  HaVerdict judge(MemSeries series, HaSender sender, long timestampMs) {
    // Read first, or another thread might take a sample after a gap for part of the run before it.
    long newestMs = newestMs(series);
    Ownership present = series.ownership();
    if (present == null) {
      return HaVerdict.TAKEN;
    }
    if (newestMs == NO_SAMPLE && !isLegacy) {
      return HaVerdict.TAKEN; // the series was dropped just now, so nothing is a duplicate
    }
    return present.judge(
        id -> senders.isSame(id, sender),
        Deliveries.idOf(sender),
        settings.prefers(sender, timestampMs),
        newestMs,
        () -> oldestMs(series),
        timestampMs,
        rules);
  }

  /** Whether another sender delivered the scrape before the series left the Head. */
  static boolean isDuplicate(Deliveries past, HaSender sender, long timestampMs) {
    return !past.isEmpty()
        && past.isDuplicate(
            Deliveries.idOf(sender), timestampMs, NO_SAMPLE, past.runs().getLast().intervalMs());
  }

  /** Gives a series the deliveries that its holes imply, at the entry from which they count. */
  void beginDeliveries(MemSeries series) {
    Ownership present = series.ownership();
    if (present != null && series.page.isLive(series.ref)) {
      long newestMs = newestMs(series);
      // Of the samples that are out of order, only the newest is sure to have been seen here.
      long oldestMs = Math.min(series.oldestMs(cutUpToMs), newestMs);
      int owner = Deliveries.idOf(senders.senderOf(present.owner()));
      series.setOwnership(present.withDeliveriesBetweenHoles(owner, oldestMs, newestMs));
    }
  }

  /**
   * Whether a sample is the owner's report that it lost the target: a stale marker, or {@code up}
   * as 0. That is stored however soon after a takeover it comes, since the previous owner's report
   * may have been dropped in favor of this sender.
   *
   * @param histogram null for a float
   */
  boolean isOwnersLoss(
      MemSeries series,
      HaSender sender,
      long timestampMs,
      long valueBits,
      @Nullable NativeHistogram histogram) {
    if (isLegacy || isOwnedByOther(series, sender) || timestampMs <= newestMs(series)) {
      return false;
    }
    return histogram == null
        ? valueBits == Samples.STALE || (valueBits == DOWN && isUp(series))
        : histogram.isStale();
  }

  /**
   * Whether a sender must be refused, because it would need an id for a series and none is free.
   */
  boolean lacksId(@Nullable MemSeries series, Supplier<Labels> labels, HaSender sender) {
    if (!rules.refusesSurplusSenders()
        || !senders.isCrowded()
        || (series != null && series.ownership() != null && !isOwnedByOther(series, sender))) {
      return false;
    }
    TenantSettings tenants = settings.tenants();
    return !senders.admits(tenants.isOn() ? tenants.tenantOf(labels.get()) : "", sender);
  }

  /** Whether a series is owned by another sender. */
  boolean isOwnedByOther(MemSeries series, HaSender sender) {
    Ownership present = series.ownership();
    return present != null && !senders.isSame(present.owner(), sender);
  }

  /**
   * Makes the sender the owner of a series if its newest sample justifies that, and returns whether
   * it did.
   *
   * @param isOne whether that sample is the float 1
   */
  boolean takeOver(MemSeries series, Sender sender, long timestampMs, boolean isOne) {
    Ownership present = series.ownership();
    if (present == null || senders.isSame(present.owner(), sender.haSender())) {
      return false;
    }
    long newestMs = newestMs(series);
    Takeover reason;
    if (judge(series, sender.haSender(), timestampMs) == HaVerdict.TAKES_OVER) {
      reason = timestampMs - newestMs > present.lateMs() ? Takeover.LATE : Takeover.PREFERRED;
    } else if (sender.standsIn() && timestampMs > newestMs - present.lateMs()) {
      reason = Takeover.STALE;
    } else if (timestampMs > newestMs && isOne && isDown(series)) {
      reason = Takeover.DOWN;
    } else {
      return false;
    }
    int id = enter(series, sender.haSender());
    if (id == HaSenders.NOBODY && !isLegacy) {
      series.setOwnership(null); // no free id: store its samples as if they had no sender
      return true;
    }
    Ownership changed =
        reason == Takeover.DOWN
            ? present.takenOverAtOnce(id, newestMs)
            : present.takenOver(id, newestMs);
    series.setOwnership(
        reason == Takeover.LATE && !isLegacy
            ? changed.afterLate(timestampMs - newestMs, endsWithMarker(series))
            : changed);
    senders.takenOver(id, reason);
    return true;
  }

  /**
   * Lowers a guessed interval to a distance between a sender's samples, and with it the time that a
   * new owner still has to wait.
   *
   * @param firstMs the first of those samples. It does not end the wait: if it was scraped late,
   *     the distance is too short to show that it is the same scrape as the newest one stored
   */
  void correctGuess(MemSeries series, Ownership present, long distanceMs, long firstMs) {
    Ownership corrected = present.corrected(distanceMs);
    if (rules.guessesFirstInterval()) {
      long nextScrapeMs = newestMs(series) + Deliveries.scrapeMs(corrected.intervalMs());
      corrected = corrected.startingBy(Math.max(nextScrapeMs, firstMs));
    }
    series.setOwnership(corrected);
  }

  /** Whether the series is {@code up}, and says that the last scrape failed. */
  private boolean isDown(MemSeries series) {
    return endsWith(series, DOWN) && isUp(series);
  }

  private boolean endsWith(MemSeries series, long valueBits) {
    return (isLegacy || newestInOrderMs(series) != NO_SAMPLE) && series.endsWith(valueBits, null);
  }

  private boolean endsWithMarker(MemSeries series) {
    return newestInOrderMs(series) != NO_SAMPLE && series.endsWithMarker();
  }

  /**
   * Whether a sample is a stale marker. Release 0.1.0 takes a histogram's for a regular sample.
   *
   * @param histogram null for a float
   */
  boolean isMarker(long valueBits, @Nullable NativeHistogram histogram) {
    return histogram == null ? valueBits == Samples.STALE : !isLegacy && histogram.isStale();
  }

  private static boolean isUp(MemSeries series) {
    return series.labels().metricName().equals("up");
  }

  /**
   * Updates the series' ownership before a sample of the sender is stored.
   *
   * @param past what was delivered before the series last left the Head
   * @param isRegular whether the sample is neither a stale marker nor a start sample
   */
  void own(
      MemSeries series,
      HaSender sender,
      Deliveries past,
      long timestampMs,
      boolean isInOrder,
      boolean isRegular) {
    Ownership present = series.ownership();
    if (present == null) {
      int id = enter(series, sender);
      if (id == HaSenders.NOBODY) {
        return; // no free id: store it as if it had no sender
      }
      int assumedMs = (int) settings.failoverTimeoutMs();
      present =
          past.isEmpty()
              ? Ownership.begun(id, assumedMs, firstDoubt())
              : Ownership.resumed(id, Deliveries.idOf(sender), past);
      if (rules.tracksDeliveries() && newestMs(series) > past.newestMs()) {
        present = present.withSampleOfNobody(newestMs(series), past.newestMs());
      }
    }
    long newestMs = Math.max(newestMs(series), past.newestMs());
    if (rules.tracksDeliveries()) {
      series.setOwnership(delivered(present, sender, newestMs, timestampMs, isInOrder, isRegular));
    } else if (timestampMs <= newestMs) {
      if (rules.marksFilledGaps()) {
        present = present.beforeFilling(id -> senders.isSame(id, sender), timestampMs);
      }
      series.setOwnership(
          present.storedOutOfOrder(
              id -> senders.isSame(id, sender),
              enter(series, sender),
              () -> oldestMs(series),
              timestampMs));
    } else if (isLegacy) {
      series.setOwnership(present.storedLegacy(newestMs, timestampMs, isRegular));
    } else {
      series.setOwnership(present.stored(newestMs, timestampMs, isRegular));
    }
  }

  private Doubt firstDoubt() {
    if (rules.guessesFirstInterval()) {
      return Doubt.GUESSED;
    }
    return isLegacy ? Doubt.NONE : Doubt.TOO_LONG;
  }

  /** Call before a sample without a sender is stored, which must not stretch a sender's run. */
  void storedWithoutSender(MemSeries series, long timestampMs, boolean isInOrder) {
    Ownership present = series.ownership();
    long newestMs = newestMs(series);
    if (present != null
        && rules.tracksDeliveries()
        && timestampMs > newestMs
        && !(isInOrder && Deliveries.isGapless(timestampMs - newestMs, present.intervalMs()))) {
      series.setOwnership(present.withSampleOfNobody(timestampMs, newestMs));
    }
  }

  private static Ownership delivered(
      Ownership present,
      HaSender sender,
      long newestMs,
      long timestampMs,
      boolean isInOrder,
      boolean isRegular) {
    Deliveries known = present.deliveries();
    int intervalMs = present.intervalMs();
    if (timestampMs <= newestMs) {
      return present.with(
          known.withEarlier(Deliveries.idOf(sender), timestampMs, newestMs, intervalMs));
    }
    boolean continuesRun =
        isInOrder
            && present.isMeasured()
            && Deliveries.isGapless(timestampMs - newestMs, intervalMs);
    return present
        .stored(newestMs, timestampMs, isRegular)
        .with(
            continuesRun
                ? known
                : known.withNewest(Deliveries.idOf(sender), timestampMs, newestMs, intervalMs));
  }

  private int enter(MemSeries series, HaSender sender) {
    TenantSettings tenants = settings.tenants();
    if (tenants.isOn() && series.ref != lastRef) {
      lastRef = series.ref;
      lastTenant = tenants.tenantOf(series.labels());
    }
    return senders.enter(lastTenant, sender);
  }
}
