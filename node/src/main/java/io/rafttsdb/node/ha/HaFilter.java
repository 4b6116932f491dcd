package io.rafttsdb.node.ha;

import io.rafttsdb.node.ha.RecentDuplicates.Sent;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.HaVerdict;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleBatch.Sender;
import io.rafttsdb.storage.model.Samples;
import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Drops samples of series that another sender owns before they reach the log. A second sender thus
 * costs one lookup per sample and hardly any log space. Samples that pass are checked again at
 * apply, since an entry from the owner may be in flight.
 *
 * <p>Thread-safe.
 */
public final class HaFilter {

  private static final long UP = Double.doubleToRawLongBits(1);
  private static final long DOWN = Double.doubleToRawLongBits(0);

  /** The label {@code __name__="up"} in canonical bytes. */
  private static final byte[] UP_NAME = {8, '_', '_', 'n', 'a', 'm', 'e', '_', '_', 2, 'u', 'p'};

  /**
   * Refs are valid only in one storage, which must not stay in memory after its replica is gone.
   */
  private record OfStorage(WeakReference<ShardReader> storage, RecentDuplicates duplicates) {

    boolean isObsolete() {
      ShardReader present = storage.get();
      return present == null || present.isReleased();
    }
  }

  private final List<OfStorage> recentDuplicates = new CopyOnWriteArrayList<>();
  private final HaActivity activity;

  public HaFilter(HaActivity activity) {
    this.activity = activity;
  }

  /** What is to be done with a sample. */
  public enum Step {
    /** Append it to the log. */
    APPEND,
    /** Its sender may take over: append it after those that {@link #addRecentDuplicates} adds. */
    TAKE_OVER,
    /** Drop it: another sender owns the series. */
    DROP,
    /** The owner lost the target but another sender still scrapes it: see {@link #addStandIn}. */
    USE_STAND_IN
  }

  /** The histogram is null for a float sample. */
  public record Sample(long timestampMs, long valueBits, @Nullable NativeHistogram histogram) {}

  private RecentDuplicates of(ShardReader storage) {
    RecentDuplicates known = find(storage);
    return known != null ? known : create(storage);
  }

  private @Nullable RecentDuplicates find(ShardReader storage) {
    for (OfStorage each : recentDuplicates) {
      if (each.storage.refersTo(storage)) {
        return each.duplicates;
      }
    }
    return null;
  }

  private synchronized RecentDuplicates create(ShardReader storage) {
    RecentDuplicates duplicates = find(storage);
    if (duplicates == null) {
      duplicates = new RecentDuplicates();
      recentDuplicates.removeIf(OfStorage::isObsolete);
      recentDuplicates.add(new OfStorage(new WeakReference<>(storage), duplicates));
    }
    return duplicates;
  }

  /**
   * Decides what to do with a sample of an existing series.
   *
   * @param verdict of {@link ShardReader#judge}
   * @param isRefusable whether its sender is told if it is dropped, so that it may not be stored
   *     later
   * @param histogram null for a float
   */
  public Step judge(
      ShardReader storage,
      long ref,
      HaSender sender,
      HaVerdict verdict,
      boolean isRefusable,
      long timestampMs,
      long valueBits,
      @Nullable NativeHistogram histogram,
      HaActivity.Duplicates duplicates) {
    boolean isStale = histogram == null ? valueBits == Samples.STALE : histogram.isStale();
    boolean isZero = histogram == null && valueBits == DOWN;
    return switch (verdict) {
      case TAKEN -> {
        boolean isReachedByOther =
            isStale
                ? standIn(storage, ref, sender, timestampMs) != null
                : isZero && isUpForOther(storage, ref, sender, timestampMs);
        yield isReachedByOther ? Step.USE_STAND_IN : Step.APPEND;
      }
      case TAKES_OVER -> {
        // A new owner can look late because its first sample was too close to the last one stored.
        // If it is silent indeed, the next 0 takes over and brings this one along.
        if (isStale || (isZero && isUpForOther(storage, ref, sender, timestampMs))) {
          if (!isRefusable) {
            remember(storage, ref, sender, new Sample(timestampMs, valueBits, histogram));
          }
          yield Step.DROP;
        }
        if (!isRefusable && storage.guessedIntervalMsOf(ref) != 0) {
          // Apply may drop it and make the new owner wait, until its next one corrects the guess.
          remember(storage, ref, sender, new Sample(timestampMs, valueBits, histogram));
        }
        yield Step.TAKE_OVER;
      }
      case DUPLICATE -> {
        if (!isRefusable) {
          remember(storage, ref, sender, new Sample(timestampMs, valueBits, histogram));
          if (disprovesGuess(storage, ref, timestampMs)) {
            yield Step.TAKE_OVER;
          }
        }
        activity.duplicate(sender, duplicates);
        if ((isStale || (isZero && isUp(storage, ref))) && timestampMs > storage.newestMsOf(ref)) {
          yield Step.APPEND; // apply stores it if its sender is the owner by then
        }
        yield histogram == null && valueBits == UP && isUp(storage, ref) && storage.isZero(ref)
            ? Step.APPEND
            : Step.DROP;
      }
    };
  }

  private void remember(ShardReader storage, long ref, HaSender sender, Sample sample) {
    of(storage).add(ref, sender, sample, storage.guessedIntervalMsOf(ref) != 0);
  }

  /**
   * Whether the sample that was just remembered follows its sender's previous one sooner than the
   * guessed scrape interval. Apply then corrects the interval by the two, and judges them again.
   */
  private boolean disprovesGuess(ShardReader storage, long ref, long timestampMs) {
    long guessedMs = storage.guessedIntervalMsOf(ref);
    Sent sent = guessedMs == 0 ? null : of(storage).after(ref, timestampMs - guessedMs);
    return sent != null
        && sent.samples().size() == 2
        && sent.samples().getLast().timestampMs() == timestampMs;
  }

  /** Whether the series is {@code up}, and another sender has just reached the target. */
  private boolean isUpForOther(ShardReader storage, long ref, HaSender sender, long timestampMs) {
    Sent other = isUp(storage, ref) ? standIn(storage, ref, sender, timestampMs) : null;
    return other != null && other.samples().getLast().valueBits() != DOWN;
  }

  private static boolean isUp(ShardReader storage, long ref) {
    byte[][] labels = storage.labelBytesOf(ref);
    return labels != null && Arrays.stream(labels).anyMatch(each -> Arrays.equals(each, UP_NAME));
  }

  /**
   * Another sender's recent samples of the series; null if none, or if the last one is stale. They
   * must be so recent that its next sample, which may be a marker too, follows the newest one.
   */
  private @Nullable Sent standIn(ShardReader storage, long ref, HaSender owner, long timestampMs) {
    long afterMs = timestampMs - storage.lateMsOf(ref);
    long newestMs = storage.newestMsOf(ref);
    if (timestampMs <= newestMs) {
      return null; // what another sender scrapes now says nothing about a backlog
    }
    if (newestMs > afterMs) {
      afterMs = Math.max(afterMs, newestMs - (timestampMs - newestMs) / 2);
    }
    Sent sent = of(storage).after(ref, afterMs);
    if (sent == null || sent.samples().isEmpty() || sent.sender().isSame(owner)) {
      return null;
    }
    Sample last = sent.samples().getLast();
    boolean isStale =
        last.histogram() == null ? last.valueBits() == Samples.STALE : last.histogram().isStale();
    boolean isMuchLater = last.timestampMs() - timestampMs > storage.lateMsOf(ref);
    return isStale || isMuchLater ? null : sent;
  }

  /**
   * Adds to the current row, and returns, the recently dropped samples of a sender that is taking
   * over.
   */
  public List<Sample> addRecentDuplicates(
      ShardReader storage, long ref, HaSender sender, long beforeMs, SampleBatch.Builder batch) {
    long afterMs = Math.min(storage.newestMsOf(ref), beforeMs - storage.guessedIntervalMsOf(ref));
    Sent sent = of(storage).after(ref, afterMs);
    if (sent == null || !sent.sender().equals(sender)) {
      return List.of();
    }
    List<Sample> recent =
        sent.samples().stream().filter(each -> each.timestampMs() < beforeMs).toList();
    recent.forEach(each -> add(each, batch));
    return recent;
  }

  /** Adds a row with another sender's samples of a target that the owner lost, and returns them. */
  public List<Sample> addStandIn(
      ShardReader storage, long ref, HaSender owner, long timestampMs, SampleBatch.Builder batch) {
    Sent sent = standIn(storage, ref, owner, timestampMs);
    if (sent == null) {
      return List.of();
    }
    batch.series(ref).sender(new Sender(sent.sender(), true));
    sent.samples().forEach(each -> add(each, batch));
    return sent.samples();
  }

  private static void add(Sample sample, SampleBatch.Builder batch) {
    if (sample.histogram() == null) {
      batch.sample(sample.timestampMs(), sample.valueBits());
    } else {
      batch.histogram(sample.timestampMs(), sample.histogram());
    }
  }

  /** Notes that a sender has sent something. */
  public void heard(HaSender sender) {
    activity.heard(sender);
  }
}
