package io.rafttsdb.storage.head;

import io.rafttsdb.storage.api.HaVerdict;
import io.rafttsdb.storage.compat.ApplyRules;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Tracks which HA sender writes a series: its owner. Samples from the others are duplicates until
 * the owner is half a scrape interval late; then the next sender takes over, for that series only.
 * See docs/ha-pairs.md. Immutable.
 *
 * @param owner the owner's id in {@link HaSenders}
 * @param intervalMs estimated interval between the owner's samples
 * @param isMeasured whether the next interval updates the estimate; false after another sender's
 *     sample, a stale marker or a start sample
 * @param doubt why the estimate may be wrong
 * @param startMs all samples after this time are the owner's
 * @param holes gaps before the newest sample, oldest first. Only for the entries before {@link
 *     ApplyRules#tracksDeliveries}, which have no {@code deliveries}
 */
record Ownership(
    int owner,
    int intervalMs,
    boolean isMeasured,
    Doubt doubt,
    long startMs,
    List<Hole> holes,
    Deliveries deliveries) {

  /** Beyond this many, a series' oldest hole is forgotten. */
  static final int HOLES_MAX = 4;

  /** The most that one takeover multiplies the estimate by: 1 s becomes 1 h in four steps. */
  private static final int LATE_GROWTH_MAX = 8;

  /**
   * One odd distance between samples is an accident, such as a late scrape or a failed server. A
   * second one of the same kind shows that the interval has changed.
   */
  enum Doubt {
    NONE,
    /** An owner was late, and no two samples of one owner have been measured since. */
    TOO_SHORT,
    /** The estimate is from an earlier time, or the last distance was under half of it. */
    TOO_LONG,
    /**
     * The estimate is only assumed, or grew because owners were late in a row, as they also are in
     * outages. So two consecutive samples of any sender that are closer together replace it.
     */
    GUESSED
  }

  /**
   * A gap without samples. A sender that was disconnected for longer may fill it later.
   *
   * @param startMs all samples in the gap after this time are the filling sender's
   * @param frontMs newest sample in the gap, or the one before the gap
   * @param endMs the first sample after the gap
   * @param owner the filling sender, or {@link HaSenders#NOBODY}
   */
  record Hole(long startMs, long frontMs, long endMs, int owner) {}

  Ownership {
    holes = List.copyOf(holes);
  }

  /** The given interval applies until it can be measured from two samples. */
  static Ownership begun(int owner, int intervalMs, Doubt doubt) {
    return new Ownership(
        owner, intervalMs, false, doubt, Long.MIN_VALUE, List.of(), Deliveries.NONE);
  }

  /** For a series that has been in the Head before. */
  static Ownership resumed(int owner, int sender, Deliveries past) {
    Deliveries.Run last = past.runs().getLast();
    long startMs =
        last.sender() == sender
            ? Long.MIN_VALUE
            : last.toMs() + Deliveries.scrapeMs(last.intervalMs());
    return new Ownership(owner, last.intervalMs(), false, Doubt.TOO_LONG, startMs, List.of(), past);
  }

  @SuppressWarnings("ReferenceEquality") // the same object if nothing changed
  Ownership with(Deliveries changed) {
    return changed == deliveries && holes.isEmpty()
        ? this
        : new Ownership(owner, intervalMs, isMeasured, doubt, startMs, List.of(), changed);
  }

  /** Begins a run for a newest sample that has no sender. */
  Ownership withSampleOfNobody(long timestampMs, long newestMs) {
    Deliveries more = deliveries.withNewest(Deliveries.SEVERAL, timestampMs, newestMs, intervalMs);
    return new Ownership(owner, intervalMs, false, doubt, startMs, List.of(), more);
  }

  /** The owner no longer has to start after samples that are deleted. */
  Ownership afterDelete(Deliveries left) {
    long fromMs = left.isEmpty() ? startMs : Math.min(startMs, left.newestMs() + scrapeMs());
    return new Ownership(owner, intervalMs, isMeasured, doubt, fromMs, List.of(), left);
  }

  /**
   * Replaces the holes by the deliveries between them. A gap that was filled, and the time before
   * holes that may have been forgotten, count as unknown.
   *
   * @param sender the owner, as {@link Deliveries#idOf} gives it
   */
  Ownership withDeliveriesBetweenHoles(int sender, long oldestMs, long newestMs) {
    List<Deliveries.Run> runs = new ArrayList<>();
    long fromMs = holes.size() == HOLES_MAX ? Math.max(oldestMs, holes.getFirst().endMs) : oldestMs;
    for (Hole hole : holes) {
      addRuns(runs, sender, fromMs, Math.min(hole.startMs, newestMs - 1));
      fromMs = Math.max(fromMs, hole.endMs);
    }
    addRuns(runs, sender, Math.min(fromMs, newestMs), newestMs);
    Deliveries found = new Deliveries(runs);
    return new Ownership(owner, intervalMs, false, doubt, startMs, List.of(), found);
  }

  private void addRuns(List<Deliveries.Run> runs, int sender, long fromMs, long toMs) {
    if (fromMs <= Math.min(toMs, startMs)) {
      runs.add(new Deliveries.Run(fromMs, Math.min(toMs, startMs), Deliveries.SEVERAL, 0));
    }
    if (fromMs <= toMs && toMs > startMs) {
      runs.add(new Deliveries.Run(Math.max(fromMs, startMs + 1), toMs, sender, 0));
    }
  }

  private long scrapeMs() {
    return Deliveries.scrapeMs(intervalMs);
  }

  /** The owner is late after one and a half scrape intervals. */
  long lateMs() {
    return intervalMs + intervalMs / 2L;
  }

  /**
   * Decides what happens to a sender's sample.
   *
   * @param isSender tests whether an id is the sender's
   * @param sender as {@link Deliveries#idOf} gives it
   * @param isPreferred whether the sender takes over even if the owner is not late
   * @param oldestMs timestamp before which the series has a hole
   */
  HaVerdict judge(
      IntPredicate isSender,
      int sender,
      boolean isPreferred,
      long newestMs,
      LongSupplier oldestMs,
      long timestampMs,
      ApplyRules rules) {
    boolean isOwn = isSender.test(owner);
    if (timestampMs > newestMs) {
      if (isOwn) {
        return taken(timestampMs > startMs);
      }
      return isPreferred || timestampMs - newestMs > lateMs()
          ? HaVerdict.TAKES_OVER
          : HaVerdict.DUPLICATE;
    }
    if (rules.tracksDeliveries()) {
      return taken(!deliveries.isDuplicate(sender, timestampMs, newestMs, intervalMs));
    }
    if (rules.marksFilledGaps()
        && isOwn
        && timestampMs < newestMs
        && isFilledByOther(isSender, timestampMs)) {
      return HaVerdict.DUPLICATE;
    }
    if (isOwn && startMs == Long.MIN_VALUE) {
      return HaVerdict.TAKEN; // no other sender ever wrote the series
    }
    Hole hole = holeOf(timestampMs, oldestMs);
    if (hole == null) {
      return taken(isOwn && timestampMs > startMs);
    }
    if (isOwn && startMs <= hole.startMs) {
      return HaVerdict.TAKEN; // it wrote on both sides of the gap
    }
    if (hole.endMs - timestampMs < scrapeMs()) {
      return HaVerdict.DUPLICATE;
    }
    if (isSender.test(hole.owner)) {
      // A retry brings again what was dropped for being too close to the sample before the gap.
      return taken(
          !rules.findsAnyScrapeInterval()
              || (rules.marksFilledGaps() && timestampMs > hole.frontMs)
              || hole.startMs == Long.MIN_VALUE
              || timestampMs - hole.startMs > scrapeMs());
    }
    long distanceMs = hole.owner == HaSenders.NOBODY ? scrapeMs() : lateMs();
    return taken(hole.frontMs == Long.MIN_VALUE || timestampMs - hole.frontMs > distanceMs);
  }

  private static HaVerdict taken(boolean isTaken) {
    return isTaken ? HaVerdict.TAKEN : HaVerdict.DUPLICATE;
  }

  /** Returns the hole that contains a time, or null. The time before all samples is a hole too. */
  private @Nullable Hole holeOf(long timestampMs, LongSupplier oldestMs) {
    for (Hole hole : holes) {
      if (timestampMs > hole.startMs && timestampMs < hole.endMs) {
        return hole;
      }
    }
    if (startMs != Long.MIN_VALUE) {
      return null;
    }
    long endMs = oldestMs.getAsLong();
    return timestampMs < endMs
        ? new Hole(Long.MIN_VALUE, Long.MIN_VALUE, endMs, HaSenders.NOBODY)
        : null;
  }

  /** Hands over to a sender, from its first sample of a later scrape than the newest stored one. */
  Ownership takenOver(int sender, long newestMs) {
    return new Ownership(
        sender, intervalMs, false, doubt, newestMs + scrapeMs(), holes, deliveries);
  }

  /** Hands over to a sender from its next sample, however close that is. */
  Ownership takenOverAtOnce(int sender, long newestMs) {
    return new Ownership(sender, intervalMs, false, doubt, newestMs, holes, deliveries);
  }

  /**
   * Returns the ownership after a takeover because the owner was late. If the estimate is much too
   * short, each sender finds the other late at every scrape, and no owner ever stores the two
   * samples that would correct it. So the estimate grows from the second such takeover on.
   *
   * @param silentMs from the newest sample to the one that takes over
   * @param isAfterMarker whether the newest sample is a stale marker
   */
  Ownership afterLate(long silentMs, boolean isAfterMarker) {
    if (doubt != Doubt.TOO_SHORT && doubt != Doubt.GUESSED) {
      return new Ownership(
          owner, intervalMs, isMeasured, Doubt.TOO_SHORT, startMs, holes, deliveries);
    }
    if (isAfterMarker) {
      return this;
    }
    int interval = rounded(Math.min(silentMs, (long) LATE_GROWTH_MAX * intervalMs));
    return new Ownership(owner, interval, isMeasured, Doubt.GUESSED, startMs, holes, deliveries);
  }

  /** The estimate if it is {@link Doubt#GUESSED}, else 0. */
  int guessedIntervalMs() {
    return doubt == Doubt.GUESSED ? intervalMs : 0;
  }

  /**
   * Lowers a guessed estimate to the distance between two consecutive samples of a sender. It stays
   * a guess, since that sender may have missed scrapes too.
   */
  Ownership corrected(long distanceMs) {
    return new Ownership(owner, rounded(distanceMs), isMeasured, doubt, startMs, holes, deliveries);
  }

  /** Lets a new owner begin after this time, unless it may already begin sooner. */
  Ownership startingBy(long latestMs) {
    return new Ownership(
        owner, intervalMs, isMeasured, doubt, Math.min(startMs, latestMs), holes, deliveries);
  }

  /**
   * Returns the ownership after the owner stored a new newest sample. The estimate at most doubles,
   * since one long distance is a missed scrape. It at most halves at first, since one short
   * distance follows a late scrape.
   *
   * @param beforeMs the previous newest timestamp, or {@link MemSeries#NO_SAMPLE}
   * @param isRegular whether the sample is neither a stale marker nor a start sample
   */
  Ownership stored(long beforeMs, long timestampMs, boolean isRegular) {
    if (!isMeasured || !isRegular || beforeMs == MemSeries.NO_SAMPLE) {
      // The silence after a stale marker says nothing about the interval.
      Doubt left = !isRegular && doubt == Doubt.TOO_SHORT ? Doubt.NONE : doubt;
      return advanced(beforeMs, timestampMs, isRegular, intervalMs, left);
    }
    long distanceMs = timestampMs - beforeMs;
    if (distanceMs < intervalMs / 2 && doubt != Doubt.TOO_LONG && doubt != Doubt.GUESSED) {
      return advanced(beforeMs, timestampMs, true, intervalMs / 2, Doubt.TOO_LONG);
    }
    int interval = rounded(Math.min(distanceMs, 2L * intervalMs));
    // An even longer distance may be one more outage, so it does not confirm a guess.
    Doubt left = doubt == Doubt.GUESSED && interval > intervalMs ? doubt : Doubt.NONE;
    return advanced(beforeMs, timestampMs, true, interval, left);
  }

  /**
   * {@link #stored} as release 0.1.0 has it: the estimate shrinks at once, and is never doubted.
   */
  Ownership storedLegacy(long beforeMs, long timestampMs, boolean isRegular) {
    long distanceMs = distanceMs(beforeMs, timestampMs);
    int interval =
        isMeasured && isRegular ? rounded(Math.min(distanceMs, 2L * intervalMs)) : intervalMs;
    return advanced(beforeMs, timestampMs, isRegular, interval, Doubt.NONE);
  }

  private Ownership advanced(
      long beforeMs, long timestampMs, boolean isRegular, int interval, Doubt left) {
    long distanceMs = distanceMs(beforeMs, timestampMs);
    // The silence that an estimate was guessed from may turn out to be an outage.
    boolean isHole =
        distanceMs >= 2L * Math.max(interval, intervalMs)
            || (doubt == Doubt.GUESSED && !isMeasured && distanceMs > 0);
    if (interval == intervalMs && isRegular == isMeasured && left == doubt && !isHole) {
      return this;
    }
    List<Hole> present = holes;
    if (isHole) {
      present = with(new Hole(beforeMs, beforeMs, timestampMs, HaSenders.NOBODY), holes);
    }
    return new Ownership(owner, interval, isRegular, left, startMs, present, deliveries);
  }

  private static long distanceMs(long beforeMs, long timestampMs) {
    return beforeMs == MemSeries.NO_SAMPLE ? 0 : timestampMs - beforeMs;
  }

  /** Rounds to a 64th to absorb jitter, so that this object can be reused from sample to sample. */
  private static int rounded(long intervalMs) {
    int ms = (int) Math.min(intervalMs, Integer.MAX_VALUE);
    return Math.max(1, ms - ms % Math.max(1, ms >>> 6));
  }

  private static List<Hole> with(Hole added, List<Hole> holes) {
    List<Hole> all = new ArrayList<>(holes);
    all.add(added);
    all.sort(Comparator.comparingLong(Hole::endMs));
    return all.size() > HOLES_MAX ? all.subList(1, all.size()) : all;
  }

  /** Whether another sender has filled a gap with the scrape of this time. */
  private boolean isFilledByOther(IntPredicate isSender, long timestampMs) {
    for (Hole hole : holes) {
      if (isOfOther(isSender, hole)
          && timestampMs > hole.startMs - scrapeMs()
          && timestampMs < hole.frontMs + scrapeMs()) {
        return true;
      }
    }
    return false;
  }

  private static boolean isOfOther(IntPredicate isSender, Hole hole) {
    return hole.owner != HaSenders.NOBODY
        && !isSender.test(hole.owner)
        && hole.startMs != Long.MIN_VALUE;
  }

  /**
   * Returns the ownership before a sample is stored in a gap. A hole is divided where another
   * sender leaves room for a scrape, or the owner continues, so that {@link #isFilledByOther} stays
   * exact.
   */
  Ownership beforeFilling(IntPredicate isSender, long timestampMs) {
    Hole hole = holeOf(timestampMs, () -> Long.MIN_VALUE);
    if (hole == null
        || hole.startMs == Long.MIN_VALUE
        || timestampMs <= hole.frontMs
        || (isSender.test(owner)
            ? !isOfOther(isSender, hole)
            : timestampMs - hole.frontMs < 2 * scrapeMs())) {
      return this;
    }
    List<Hole> others = new ArrayList<>(holes);
    others.remove(hole);
    others.add(new Hole(hole.startMs, hole.frontMs, timestampMs, hole.owner));
    Hole rest = new Hole(timestampMs - 1, timestampMs - 1, hole.endMs, HaSenders.NOBODY);
    return new Ownership(
        owner, intervalMs, isMeasured, doubt, startMs, with(rest, others), deliveries);
  }

  /** Returns the ownership after a sample older than the newest was accepted. */
  Ownership storedOutOfOrder(
      IntPredicate isSender, int sender, LongSupplier oldestMs, long timestampMs) {
    Hole hole = holeOf(timestampMs, oldestMs);
    if (hole == null) {
      return this;
    }
    boolean isBeginning = hole.startMs == Long.MIN_VALUE;
    if (isBeginning && isSender.test(owner)) {
      return this; // still the only writer
    }
    List<Hole> others = new ArrayList<>(holes);
    others.remove(hole);
    long holeStartMs = isSender.test(hole.owner) ? hole.startMs : hole.frontMs;
    Hole filled = new Hole(holeStartMs, Math.max(hole.frontMs, timestampMs), hole.endMs, sender);
    return new Ownership(
        owner,
        intervalMs,
        isMeasured,
        doubt,
        startMs == Long.MIN_VALUE && isBeginning ? hole.endMs - 1 : startMs,
        with(filled, others),
        deliveries);
  }

  /**
   * The ownership after a cut, without the holes that end at or before it.
   *
   * @param newestMs the newest sample in order, which the cut may take
   */
  Ownership after(long cutUpToMs, long newestMs) {
    if (!deliveries.isEmpty()) {
      Deliveries ended = newestMs < cutUpToMs ? deliveries.upTo(newestMs) : deliveries;
      return with(ended.joinedBefore(cutUpToMs, intervalMs));
    }
    if (holes.isEmpty() || holes.getFirst().endMs > cutUpToMs) {
      return this;
    }
    List<Hole> left = holes.stream().filter(hole -> hole.endMs > cutUpToMs).toList();
    return new Ownership(owner, intervalMs, isMeasured, doubt, startMs, left, deliveries);
  }
}
