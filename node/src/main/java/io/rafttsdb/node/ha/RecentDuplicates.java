package io.rafttsdb.node.ha;

import io.rafttsdb.node.ha.HaFilter.Sample;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.NativeHistogram;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/**
 * The last two dropped samples of each series. If their sender takes over, they turn out not to
 * have been duplicates, and are stored with the sample that triggers the takeover. Takes 42 bytes
 * per series seen in the last two hours, and twice that in a page where a new owner has waited. Not
 * replicated: if the leader and an owner die at the same moment, one scrape of the owner's series
 * is missing.
 *
 * <p>Thread-safe.
 */
final class RecentDuplicates {

  private static final int PAGE_BITS = 12;
  private static final int PAGE_SERIES = 1 << PAGE_BITS;

  /**
   * A page that has been idle this long is evicted when a new page is created. It covers a takeover
   * at a scrape interval of an hour.
   */
  private static final long KEPT_MS = 2 * 60 * 60 * 1000L;

  private final ConcurrentMap<Long, Page> pages = new ConcurrentHashMap<>();

  /** What one sender sent of a series, in order. */
  record Sent(HaSender sender, List<Sample> samples) {}

  /** The series of 4,096 consecutive refs: two samples each, the older one first. */
  private static final class Page {
    final @Nullable HaSender[] senders = new HaSender[PAGE_SERIES];
    final long[] timesMs = new long[2 * PAGE_SERIES];
    final long[] values = new long[2 * PAGE_SERIES];
    @Nullable NativeHistogram @Nullable [] histograms;

    /** The samples of the sender before, for series whose interval is a guess. */
    @Nullable Page displaced;

    volatile long newestMs = Long.MIN_VALUE;

    /**
     * Only two samples of one sender correct a guess, so while a new owner waits, it and the old
     * one must not erase each other's. This doubles the page's memory.
     */
    synchronized void addBesideOther(int series, HaSender sender, Sample sample) {
      Sent other = after(series, Long.MIN_VALUE);
      if (other != null && !other.sender().equals(sender)) {
        Page aside = Objects.requireNonNullElseGet(displaced, Page::new);
        displaced = aside;
        Sent own = aside.after(series, Long.MIN_VALUE);
        other.samples().forEach(each -> aside.add(series, other.sender(), each));
        if (own != null && own.sender().equals(sender)) {
          own.samples().forEach(each -> add(series, sender, each));
        }
      }
      add(series, sender, sample);
    }

    synchronized void add(int series, HaSender sender, Sample sample) {
      int newer = 2 * series + 1;
      HaSender before = senders[series];
      if (before == null || !before.equals(sender)) {
        senders[series] = sender;
        timesMs[newer] = Long.MIN_VALUE;
      } else if (sample.timestampMs() <= timesMs[newer]) {
        return; // a repeat
      }
      timesMs[newer - 1] = timesMs[newer];
      values[newer - 1] = values[newer];
      timesMs[newer] = sample.timestampMs();
      values[newer] = sample.valueBits();
      newestMs = Math.max(newestMs, sample.timestampMs());
      if (histograms == null && sample.histogram() != null) {
        histograms = new NativeHistogram[2 * PAGE_SERIES];
      }
      if (histograms != null) {
        histograms[newer - 1] = histograms[newer];
        histograms[newer] = sample.histogram();
      }
    }

    synchronized @Nullable Sent after(int series, long afterMs) {
      HaSender sender = senders[series];
      if (sender == null) {
        return null;
      }
      List<Sample> found = new ArrayList<>(2);
      for (int i = 2 * series; i < 2 * series + 2; i++) {
        if (timesMs[i] > afterMs) {
          found.add(new Sample(timesMs[i], values[i], histograms == null ? null : histograms[i]));
        }
      }
      return new Sent(sender, found);
    }
  }

  void add(long ref, HaSender sender, Sample sample, boolean isIntervalGuessed) {
    Page page = pages.get(ref >>> PAGE_BITS);
    if (page == null) {
      pages.values().removeIf(old -> old.newestMs < sample.timestampMs() - KEPT_MS);
      page = pages.computeIfAbsent(ref >>> PAGE_BITS, _ -> new Page());
    }
    int series = (int) ref & PAGE_SERIES - 1;
    if (isIntervalGuessed) {
      page.addBesideOther(series, sender, sample);
    } else {
      page.add(series, sender, sample);
    }
  }

  /** The dropped samples of a series after a time; null if none was ever recorded. */
  @Nullable Sent after(long ref, long afterMs) {
    Page page = pages.get(ref >>> PAGE_BITS);
    return page == null ? null : page.after((int) ref & PAGE_SERIES - 1, afterMs);
  }
}
