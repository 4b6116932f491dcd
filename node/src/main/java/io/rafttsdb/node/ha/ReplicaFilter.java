package io.rafttsdb.node.ha;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.Replica;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SampleBatch.Sender;
import io.rafttsdb.storage.model.Samples;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/**
 * Spares the log what it would refuse: samples of series that another replica owns. So a second
 * replica costs a look-up a sample, and hardly any log. Whatever goes on from here is judged again
 * when it is applied, since an entry of the owner may be under way.
 *
 * <p>For any number of threads.
 */
public final class ReplicaFilter {

  private static final long UP = Double.doubleToRawLongBits(1);
  private static final long DOWN = Double.doubleToRawLongBits(0);

  /** The label {@code __name__="up"} in canonical bytes. */
  private static final byte[] UP_NAME = {8, '_', '_', 'n', 'a', 'm', 'e', '_', '_', 2, 'u', 'p'};

  private final ConcurrentMap<Shard, RecentDuplicates> recentDuplicates = new ConcurrentHashMap<>();
  private final ReplicaActivity activity;

  public ReplicaFilter(ReplicaActivity activity) {
    this.activity = activity;
  }

  /** What is to be done with a sample. */
  public enum Step {
    /** It goes into the log. */
    APPEND,
    /** It goes there after those that {@link #addTurnedAway} adds. */
    TAKE_OVER,
    /** Another replica has sent it. */
    DROP,
    /** The owner has lost the target, and another replica has it: see {@link #addStandIn}. */
    USE_STAND_IN
  }

  /** A sample; a float has no histogram. */
  private record Sample(long timestampMs, long valueBits, @Nullable NativeHistogram histogram) {}

  /** What one replica sent of a series, in order. */
  private record Sent(Replica replica, List<Sample> samples) {}

  private RecentDuplicates of(Shard storage) {
    return recentDuplicates.computeIfAbsent(storage, _ -> new RecentDuplicates());
  }

  /**
   * Judges a sample of a series that is there.
   *
   * @param histogram null for a float
   */
  public Step judge(
      Shard storage,
      long ref,
      Replica replica,
      long timestampMs,
      long valueBits,
      @Nullable NativeHistogram histogram) {
    boolean isStale = histogram == null ? valueBits == Samples.STALE : histogram.isStale();
    return switch (storage.judge(ref, replica, timestampMs)) {
      case TAKEN -> {
        boolean isLost = isStale || (histogram == null && valueBits == DOWN && isUp(storage, ref));
        yield isLost && standIn(storage, ref, replica, timestampMs) != null
            ? Step.USE_STAND_IN
            : Step.APPEND;
      }
      case TAKES_OVER -> {
        if (isStale) {
          of(storage).add(ref, replica, new Sample(timestampMs, valueBits, histogram));
          yield Step.DROP; // neither has it
        }
        yield Step.TAKE_OVER;
      }
      case DUPLICATE -> {
        of(storage).add(ref, replica, new Sample(timestampMs, valueBits, histogram));
        activity.duplicate(replica);
        yield histogram == null && valueBits == UP && isUp(storage, ref) && storage.isZero(ref)
            ? Step.APPEND
            : Step.DROP;
      }
    };
  }

  private static boolean isUp(Shard storage, long ref) {
    byte[][] labels = storage.labelBytesOf(ref);
    return labels != null && Arrays.stream(labels).anyMatch(each -> Arrays.equals(each, UP_NAME));
  }

  /** What another replica has just sent of a series, if its last sample is no stale marker. */
  private @Nullable Sent standIn(Shard storage, long ref, Replica owner, long timestampMs) {
    Sent sent = of(storage).after(ref, timestampMs - storage.lateMsOf(ref));
    if (sent == null || sent.samples().isEmpty() || sent.replica().isSame(owner)) {
      return null;
    }
    Sample last = sent.samples().getLast();
    boolean isStale =
        last.histogram() == null ? last.valueBits() == Samples.STALE : last.histogram().isStale();
    return isStale ? null : sent;
  }

  /** Adds to the row begun last what was turned away of a replica that takes over now. */
  public void addRecentDuplicates(
      Shard storage, long ref, Replica replica, long beforeMs, SampleBatch.Builder batch) {
    Sent sent = of(storage).after(ref, storage.newestMsOf(ref));
    if (sent != null && sent.replica().equals(replica)) {
      for (Sample each : sent.samples()) {
        if (each.timestampMs() < beforeMs) {
          add(each, batch);
        }
      }
    }
  }

  /** Adds a row of the replica that has what the owner has lost. */
  public void addStandIn(
      Shard storage, long ref, Replica owner, long timestampMs, SampleBatch.Builder batch) {
    Sent sent = standIn(storage, ref, owner, timestampMs);
    if (sent != null) {
      batch.series(ref).sender(new Sender(sent.replica(), true));
      sent.samples().forEach(each -> add(each, batch));
    }
  }

  private static void add(Sample sample, SampleBatch.Builder batch) {
    if (sample.histogram() == null) {
      batch.sample(sample.timestampMs(), sample.valueBits());
    } else {
      batch.histogram(sample.timestampMs(), sample.histogram());
    }
  }

  /** Notes that a replica has sent something. */
  public void heard(Replica replica) {
    activity.heard(replica);
  }

  /**
   * The last two samples of each series that were duplicates: where their replica takes over, they
   * were none, and are stored with the one that shows it. Takes 42 bytes a series, of the last
   * minutes. Only this node has it: where a leader dies in the same moment as an owner, one scrape
   * of its series is missing.
   *
   * <p>For any number of threads.
   */
  private static final class RecentDuplicates {

    private static final int PAGE_BITS = 12;
    private static final int PAGE_SERIES = 1 << PAGE_BITS;

    /** A page without samples for so long goes when another one comes. */
    private static final long KEPT_MS = 10 * 60 * 1000L;

    private final ConcurrentMap<Long, Page> pages = new ConcurrentHashMap<>();

    /** The series of 4,096 refs that follow each other: two samples each, the older one first. */
    private static final class Page {
      final @Nullable Replica[] replicas = new Replica[PAGE_SERIES];
      final long[] timesMs = new long[2 * PAGE_SERIES];
      final long[] values = new long[2 * PAGE_SERIES];
      @Nullable NativeHistogram @Nullable [] histograms;
      volatile long newestMs = Long.MIN_VALUE;

      synchronized void add(int series, Replica replica, Sample sample) {
        int newer = 2 * series + 1;
        Replica before = replicas[series];
        if (before == null || !before.equals(replica)) {
          replicas[series] = replica;
          timesMs[newer] = Long.MIN_VALUE;
        } else if (sample.timestampMs <= timesMs[newer]) {
          return; // a repeat
        }
        timesMs[newer - 1] = timesMs[newer];
        values[newer - 1] = values[newer];
        timesMs[newer] = sample.timestampMs;
        values[newer] = sample.valueBits;
        newestMs = Math.max(newestMs, sample.timestampMs);
        if (histograms == null && sample.histogram != null) {
          histograms = new NativeHistogram[2 * PAGE_SERIES];
        }
        if (histograms != null) {
          histograms[newer - 1] = histograms[newer];
          histograms[newer] = sample.histogram;
        }
      }

      synchronized @Nullable Sent after(int series, long afterMs) {
        Replica replica = replicas[series];
        if (replica == null) {
          return null;
        }
        List<Sample> found = new ArrayList<>(2);
        for (int i = 2 * series; i < 2 * series + 2; i++) {
          if (timesMs[i] > afterMs) {
            found.add(new Sample(timesMs[i], values[i], histograms == null ? null : histograms[i]));
          }
        }
        return new Sent(replica, found);
      }
    }

    void add(long ref, Replica replica, Sample sample) {
      Page page = pages.get(ref >>> PAGE_BITS);
      if (page == null) {
        pages.values().removeIf(old -> old.newestMs < sample.timestampMs - KEPT_MS);
        page = pages.computeIfAbsent(ref >>> PAGE_BITS, _ -> new Page());
      }
      page.add((int) ref & PAGE_SERIES - 1, replica, sample);
    }

    /** What was turned away of a series, after a time; null where nothing ever was. */
    @Nullable Sent after(long ref, long afterMs) {
      Page page = pages.get(ref >>> PAGE_BITS);
      return page == null ? null : page.after((int) ref & PAGE_SERIES - 1, afterMs);
    }
  }
}
