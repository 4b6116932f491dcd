package io.rafttsdb.jepsen.history;

import java.util.Locale;
import java.util.Optional;

/**
 * A series whose values name it, so that a sample stored under other labels is recognized. In
 * decimal, a value is the kind's number, six digits of the key, and the time's last seven digits.
 */
public record TaggedSeries(Kind kind, int key) {

  /** How long before its sample a {@link Kind#STARTED} series started. */
  public static final long START_BEFORE_MS = 1_000;

  private static final long KEYS = 1_000_000;
  private static final long TIMES = 10_000_000;

  /** Each kind is one metric, and meets one feature. */
  public enum Kind {
    /** Comes, gets a late sample and ends. There are more than the limit per metric allows. */
    LIMITED,
    /** Gets samples that only the out-of-order window lets in. */
    OUT_OF_ORDER,
    /** Has native histograms, with the value as their sum. */
    HISTOGRAM,
    /** Has an exemplar with each sample. Reads return the exemplars. */
    EXEMPLAR,
    /** Has one sample with a start time, which adds a zero. */
    STARTED,
    /** Gets its key from a relabeling rule. */
    RELABELED,
    /** Is dropped by a relabeling rule. */
    DROPPED,
    /** Is imported in blocks. */
    IMPORTED,
    /** Is imported in blocks that are older than the retention. */
    EXPIRED,
    /** Is recorded by a rule from the {@link #EXEMPLAR} series with the same key. */
    RECORDED,
    /** May be deleted. */
    DELETED,
    /** Comes in small requests from many senders. */
    SMALL,
    /** Lives for seconds, like a pod, and returns after it has left the Head. */
    CHURNING;

    public String metric() {
      return "jepsen_" + name().toLowerCase(Locale.ROOT);
    }

    /** Whether an acknowledged sample has to stay. */
    public boolean isKept() {
      return this != DROPPED && this != EXPIRED && this != DELETED;
    }
  }

  public TaggedSeries {
    if (key < 0 || key >= KEYS) {
      throw new IllegalArgumentException("key " + key + " is not between 0 and " + (KEYS - 1));
    }
  }

  @SuppressWarnings("EnumOrdinal") // values are read only by the run that wrote them
  public double valueAt(long timeMs) {
    return (double) (((kind.ordinal() + 1) * KEYS + key) * TIMES + timeMs % TIMES);
  }

  /** The series that a value names, if any. */
  public static Optional<TaggedSeries> ownerOf(double value) {
    long tag = (long) value / TIMES;
    long number = tag / KEYS;
    return number < 1 || number > Kind.values().length
        ? Optional.empty()
        : Optional.of(new TaggedSeries(Kind.values()[(int) number - 1], (int) (tag % KEYS)));
  }

  @Override
  public String toString() {
    return kind.metric() + "{key=\"" + key + "\"}";
  }
}
