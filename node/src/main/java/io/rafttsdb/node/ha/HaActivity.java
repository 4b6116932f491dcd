package io.rafttsdb.node.ha;

import io.rafttsdb.storage.api.HaVerdict.Takeover;
import io.rafttsdb.storage.model.HaSender;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/** When this node last heard from each sender, and how many duplicates it sent. Thread-safe. */
public final class HaActivity {
  static final Comparator<HaSender> ORDER =
      Comparator.comparing(HaSender::cluster).thenComparing(HaSender::name);

  /** Senders beyond this number are not tracked. */
  private static final int SENDERS_MAX = 10_000;

  private final LongSupplier nanos;
  private final ConcurrentMap<HaSender, Heard> senders = new ConcurrentHashMap<>();

  private static final class Heard {
    volatile long lastNanos;
    final LongAdder duplicates = new LongAdder();
  }

  /**
   * What is known of a sender.
   *
   * @param silentMs since its last request; Long.MAX_VALUE if there was none
   */
  record Known(long silentMs, long duplicates, long ownedSeries, Map<Takeover, Long> takeovers) {

    Known and(Known other) {
      Map<Takeover, Long> sum = new TreeMap<>(takeovers);
      other.takeovers.forEach((reason, count) -> sum.merge(reason, count, Long::sum));
      return new Known(
          Math.min(silentMs, other.silentMs),
          duplicates + other.duplicates,
          ownedSeries + other.ownedSeries,
          sum);
    }
  }

  /**
   * @param nanos a monotonic clock
   */
  public HaActivity(LongSupplier nanos) {
    this.nanos = nanos;
  }

  private Heard of(HaSender sender) {
    Heard known = senders.get(sender);
    if (known != null || senders.size() >= SENDERS_MAX) {
      return known == null ? new Heard() : known;
    }
    return senders.computeIfAbsent(sender, _ -> new Heard());
  }

  void heard(HaSender sender) {
    of(sender).lastNanos = nanos.getAsLong();
  }

  /**
   * The duplicates of one attempt at a write. They count only if it succeeds, since a request may
   * be decoded several times. For one thread.
   */
  public static final class Duplicates {
    private final Map<Heard, long[]> counts = new HashMap<>();

    public void count() {
      counts.forEach((heard, count) -> heard.duplicates.add(count[0]));
    }
  }

  /** The sender must have been {@link #heard}. */
  void duplicate(HaSender sender, Duplicates to) {
    Heard heard = senders.get(sender);
    if (heard != null) {
      to.counts.computeIfAbsent(heard, _ -> new long[1])[0]++;
    }
  }

  /** A new map, sorted by cluster, then name. It tells nothing of ownership. */
  Map<HaSender, Known> present() {
    Map<HaSender, Known> present = new TreeMap<>(ORDER);
    long now = nanos.getAsLong();
    senders.forEach((sender, heard) -> {
      long silentMs = (now - heard.lastNanos) / 1_000_000;
      present.put(sender, new Known(silentMs, heard.duplicates.sum(), 0, Map.of()));
    });
    return present;
  }
}
