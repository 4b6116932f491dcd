package io.rafttsdb.storage.index;

import io.rafttsdb.storage.model.BudgetScope;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A set of series refs: the first {@code count} of an array, strictly ascending. The array may be
 * longer and may be shared with the index, so it must not be modified.
 */
public final class Refs {

  public static final Refs NONE = new Refs(new long[0], 0);

  /** The largest distance from the base that a 4-byte ref can express. */
  static final long SMALL_MAX = 0xffff_ffffL;

  /** Sets whose sizes differ by more than this factor are intersected by search, not by merging. */
  private static final int SEARCH_RATIO = 16;

  /** The object, its array's header, and a reference to it. */
  private static final int OBJECT_BYTES = 56;

  private static final long[] NO_LARGE = {};

  private final long base;

  /** Refs minus the base, unsigned; null if {@link #large} holds the refs. */
  private final int @Nullable [] small;

  private final long[] large;
  private final int count;

  /** The refs are strictly ascending up to the count, and not copied. */
  Refs(long[] refs, int count) {
    this.base = 0;
    this.small = null;
    this.large = refs;
    this.count = count;
  }

  /** Takes refs minus the base, unsigned; likewise ascending and not copied. */
  Refs(long base, int[] small, int count) {
    this.base = base;
    this.small = small;
    this.large = NO_LARGE;
    this.count = count;
  }

  public int count() {
    return count;
  }

  /** Memory of a set with room for this many refs. */
  public static long bytesOf(long capacity) {
    return OBJECT_BYTES + Long.BYTES * capacity;
  }

  /** Its memory, without the 4-byte refs that it shares with the Head's index. */
  public long ownBytes() {
    return bytesOf(large.length);
  }

  public long get(int i) {
    return small == null ? large[i] : base + Integer.toUnsignedLong(small[i]);
  }

  public Refs filtered(BitSet kept) {
    long[] result = new long[kept.cardinality()];
    int n = 0;
    for (int i = kept.nextSetBit(0); i >= 0; i = kept.nextSetBit(i + 1)) {
      result[n++] = get(i);
    }
    return new Refs(result, n);
  }

  /** Takes ownership of a sorted array and removes duplicates in place. */
  public static Refs ofSorted(long[] sorted) {
    int n = 0;
    for (long ref : sorted) {
      if (n == 0 || ref != sorted[n - 1]) {
        sorted[n++] = ref;
      }
    }
    return new Refs(sorted, n);
  }

  Refs below(long endRef) {
    if (count == 0 || get(count - 1) < endRef) {
      return this;
    }
    int end = firstAtOrAfter(endRef, 0);
    return small == null ? new Refs(large, end) : new Refs(base, small, end);
  }

  public Refs intersect(Refs other) {
    Refs few = count <= other.count ? this : other;
    Refs many = few == this ? other : this;
    long[] both = new long[few.count];
    int n = 0;
    int at = 0;
    boolean search = many.count / SEARCH_RATIO > few.count;
    for (int i = 0; i < few.count; i++) {
      long ref = few.get(i);
      at = search ? many.firstAtOrAfter(ref, at) : many.stepTo(ref, at);
      if (at == many.count) {
        break;
      }
      if (many.get(at) == ref) {
        both[n++] = ref;
      }
    }
    return new Refs(both, n);
  }

  Refs without(Refs unwanted) {
    if (unwanted.count == 0) {
      return this;
    }
    long[] rest = new long[count];
    int n = 0;
    int at = 0;
    for (int i = 0; i < count; i++) {
      long ref = get(i);
      at = unwanted.stepTo(ref, at);
      if (at == unwanted.count || unwanted.get(at) != ref) {
        rest[n++] = ref;
      }
    }
    return new Refs(rest, n);
  }

  public static Refs union(List<Refs> sets, BudgetScope budget) {
    if (sets.size() == 1) {
      return sets.getFirst();
    }
    int total = 0;
    long min = Long.MAX_VALUE;
    long max = 0;
    for (Refs set : sets) {
      total = Math.addExact(total, set.count);
      if (set.count > 0) {
        min = Math.min(min, set.get(0));
        max = Math.max(max, set.get(set.count - 1));
      }
    }
    budget.charge(2 * bytesOf(total)); // with the bitmap, or the array in which a sort merges runs
    budget.work(total);
    if (total > 0 && (max - min) / Long.SIZE < total) {
      return denseUnion(sets, total, min, max);
    }
    long[] all = new long[total];
    int end = 0;
    for (Refs set : sets) {
      for (int i = 0; i < set.count; i++) {
        all[end++] = set.get(i);
      }
    }
    Arrays.sort(all);
    return ofSorted(all);
  }

  /** Takes linear time, by a bitmap of [min, max]. */
  private static Refs denseUnion(List<Refs> sets, int total, long min, long max) {
    long[] words = new long[(int) ((max - min) / Long.SIZE) + 1];
    for (Refs set : sets) {
      for (int i = 0; i < set.count; i++) {
        long bit = set.get(i) - min;
        words[(int) (bit / Long.SIZE)] |= 1L << bit;
      }
    }
    long[] all = new long[total];
    int n = 0;
    for (int i = 0; i < words.length; i++) {
      for (long word = words[i]; word != 0; word &= word - 1) {
        all[n++] = min + (long) i * Long.SIZE + Long.numberOfTrailingZeros(word);
      }
    }
    return new Refs(all, n);
  }

  private int stepTo(long ref, int from) {
    int at = from;
    while (at < count && get(at) < ref) {
      at++;
    }
    return at;
  }

  /** The index of the first ref at or after {@code ref}, by galloping search. */
  private int firstAtOrAfter(long ref, int from) {
    int low = from;
    int step = 1;
    while (low + step < count && get(low + step) < ref) {
      low += step;
      step <<= 1;
    }
    int high = Math.min(low + step, count);
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (get(middle) < ref) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
