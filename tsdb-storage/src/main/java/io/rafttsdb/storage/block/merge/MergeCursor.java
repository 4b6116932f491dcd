package io.rafttsdb.storage.block.merge;

import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.SampleCursor;
import io.rafttsdb.storage.model.SampleCursor.FloatRun;
import io.rafttsdb.storage.model.SampleKind;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Merges several cursors in time order, one sample per timestamp. On equal timestamps the first
 * cursor wins.
 *
 * <p>Lazy: a cursor is not read before its start time is reached, and a seek reads only the cursors
 * that may have the target sample.
 */
public final class MergeCursor implements SampleCursor {

  /** A fresh cursor, and a lower bound of its timestamps. */
  public record Source(SampleCursor cursor, long fromMs) {}

  private static final class Part implements Comparable<Part> {
    final SampleCursor cursor;
    final int rank;

    /** Timestamp of the current sample or, if not on one, a lower bound of the next. */
    long timestampMs;

    boolean isOnSample;

    /** Orders by time, then unpositioned cursors first as they may have that time, then by rank. */
    @Override
    public int compareTo(Part other) {
      if (timestampMs != other.timestampMs) {
        return timestampMs < other.timestampMs ? -1 : 1;
      }
      return isOnSample == other.isOnSample ? rank - other.rank : isOnSample ? 1 : -1;
    }

    Part(Source source, int rank) {
      this.cursor = source.cursor;
      this.rank = rank;
      this.timestampMs = source.fromMs;
    }

    boolean next() {
      return arrive(cursor.next());
    }

    /** Seeks to the lower bound. Returns false at the end. */
    boolean settle() {
      return arrive(cursor.seek(timestampMs));
    }

    private boolean arrive(boolean isThere) {
      if (isThere) {
        timestampMs = cursor.timestampMs();
        isOnSample = true;
      }
      return isThere;
    }
  }

  /** The cursors that may have more samples, except the current one. */
  private final PriorityQueue<Part> others;

  /** Null before the first sample and at the end. */
  private @Nullable Part present;

  /**
   * Whether the previous sample came from the same cursor. If not, a histogram's counter reset hint
   * refers to a different predecessor.
   */
  private boolean isConsecutive;

  private boolean isAtEnd;

  /** Merges the sources; on equal timestamps the first wins. */
  public static SampleCursor of(List<Source> sources) {
    return sources.size() == 1 ? sources.getFirst().cursor : new MergeCursor(sources);
  }

  private MergeCursor(List<Source> sources) {
    others = new PriorityQueue<>(Math.max(1, sources.size()));
    for (int rank = 0; rank < sources.size(); rank++) {
      others.add(new Part(sources.get(rank), rank));
    }
  }

  @Override
  public boolean next() {
    if (isAtEnd) {
      return false;
    }
    Part left = present;
    if (left != null) {
      long leftMs = left.timestampMs;
      if (!left.next()) {
        present = null;
      }
      skipDuplicates(leftMs);
    }
    boolean isThere = settle();
    isConsecutive = left != null && left == present;
    return isThere;
  }

  @Override
  public boolean seek(long timestampMs) {
    if (isAtEnd) {
      return false;
    }
    if (present != null && present.timestampMs >= timestampMs) {
      return true;
    }
    while (!others.isEmpty() && others.peek().timestampMs < timestampMs) {
      Part behind = others.poll();
      behind.timestampMs = timestampMs;
      behind.isOnSample = false;
      others.add(behind);
    }
    if (present != null && !present.arrive(present.cursor.seek(timestampMs))) {
      present = null;
    }
    isConsecutive = false;
    return settle();
  }

  /** Reads in bulk from the current cursor while no other can have an earlier sample. */
  @Override
  public boolean addTo(FloatRun run, long maxMs) {
    while (!run.isFull() && timestampMs() <= maxMs && kind() == SampleKind.FLOAT) {
      Part part = present();
      Part other = others.peek();
      if (other != null && other.timestampMs <= part.timestampMs) {
        run.add(part.timestampMs, part.cursor.valueBits());
        if (!next()) {
          return false;
        }
        continue;
      }
      long alone = other == null ? Long.MAX_VALUE : other.timestampMs - 1;
      if (!part.arrive(part.cursor.addTo(run, Math.min(maxMs, alone)))) {
        present = null;
      }
      boolean isThere = settle();
      isConsecutive = part == present;
      if (!isThere) {
        return false;
      }
    }
    return true;
  }

  private void skipDuplicates(long timestampMs) {
    while (!others.isEmpty() && others.peek().timestampMs == timestampMs) {
      Part same = others.poll();
      if (same.next()) {
        others.add(same);
      }
    }
  }

  /** Picks the cursor with the next sample; the current one stays unless another comes first. */
  private boolean settle() {
    while (true) {
      Part first = others.peek();
      Part stayed = present;
      if (stayed != null) {
        if (first == null || stayed.compareTo(first) < 0) {
          return true;
        }
        others.add(stayed);
        present = null;
      }
      first = others.poll();
      if (first == null) {
        isAtEnd = true;
        return false;
      }
      if (first.isOnSample) {
        present = first;
        return true;
      }
      if (first.settle()) {
        others.add(first);
      }
    }
  }

  private Part present() {
    if (present == null) {
      throw new IllegalStateException(isAtEnd ? "at the end" : "before the first sample");
    }
    return present;
  }

  @Override
  public long timestampMs() {
    return present().timestampMs;
  }

  @Override
  public long valueBits() {
    return present().cursor.valueBits();
  }

  @Override
  public SampleKind kind() {
    return present().cursor.kind();
  }

  @Override
  public NativeHistogram histogram() {
    NativeHistogram histogram = present().cursor.histogram();
    return isConsecutive ? histogram : histogram.withUnknownReset();
  }
}
