package io.rafttsdb.storage.head;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * All series by ref and by labels. Refs are handed out in order, from 1, and never again; a page of
 * refs whose series are all gone is freed. A series is <em>live</em> until a cut leaves it without
 * samples; a dropped one stays here, found by ref only, as long as an immutable head needs it.
 *
 * <p>Owned by the apply thread. By ref, readers may ask for refs below the nextRef of a published
 * state. By labels they may ask at any time: a slot is published with release after the series that
 * it names, and what it names is compared in full; a series that is just being added may not be
 * found yet, one that is just being dropped still be found.
 */
final class SeriesTable {

  /** Greatest ref that an image may have: 17 trillion, and no array to hold them fails. */
  static final long REF_MAX = 1L << 44;

  private static final int DIRECTORY_BITS = 12;
  private static final int DIRECTORY_PAGES = 1 << DIRECTORY_BITS;
  private static final int SLOTS_FIRST = 1024;
  private static final int NO_SLOT = -1;

  private static final VarHandle SLOT = MethodHandles.arrayElementVarHandle(long[].class);

  /** Directories of pages, null where no page is; replaced when it grows. */
  private volatile @Nullable SeriesPage[] @Nullable [] directories = new SeriesPage[1][];

  private volatile Slots slots = new Slots(SLOTS_FIRST);
  private long nextRef = 1;
  private int seriesCount;

  /** Open addressing with linear steps; at most half full. A ref of 0 is a free slot. */
  private static final class Slots {
    final long[] refs;
    final int[] hashes;
    int used;

    Slots(int size) {
      refs = new long[size];
      hashes = new int[size];
    }

    int first(int hash) {
      int mixed = hash * 0x9e3779b9;
      return (mixed ^ mixed >>> 15) & (refs.length - 1);
    }

    int after(int slot) {
      return (slot + 1) & (refs.length - 1);
    }

    void put(int hash, long ref) {
      int slot = first(hash);
      while (refs[slot] != SampleBatch.NO_REF) {
        slot = after(slot);
      }
      used++;
      hashes[slot] = hash;
      SLOT.setRelease(refs, slot, ref);
    }
  }

  /** The next series gets this ref. For the apply thread; readers have it from the state. */
  long nextRef() {
    return nextRef;
  }

  /** Series that are here, the dropped ones included. For the apply thread. */
  int seriesCount() {
    return seriesCount;
  }

  @Nullable MemSeries series(long ref) {
    SeriesPage page = page(ref);
    return page == null ? null : page.series(ref);
  }

  boolean isLive(long ref) {
    SeriesPage page = page(ref);
    return page != null && page.isLive(ref);
  }

  /** The page of a ref, or null where no ref of it has a series. */
  @Nullable SeriesPage page(long ref) {
    long page = ref >>> SeriesPage.BITS;
    @Nullable SeriesPage[] @Nullable [] all = directories;
    if (page >>> DIRECTORY_BITS >= all.length) {
      return null;
    }
    @Nullable SeriesPage @Nullable [] directory = all[(int) (page >>> DIRECTORY_BITS)];
    return directory == null ? null : directory[(int) page & (DIRECTORY_PAGES - 1)];
  }

  /** Does something with all series from a ref on and before another, in order of their refs. */
  void forEach(long startRef, long endRef, Consumer<MemSeries> action) {
    for (long ref = startRef; ref < endRef; ) {
      SeriesPage page = page(ref);
      long pageEnd = Math.min(endRef, (ref | (SeriesPage.SERIES - 1)) + 1);
      for (; page != null && ref < pageEnd; ref++) {
        MemSeries series = page.series(ref);
        if (series != null) {
          action.accept(series);
        }
      }
      ref = page == null ? pageAfter(ref) : pageEnd;
    }
  }

  void forEachPage(Consumer<SeriesPage> action) {
    for (long ref = 1; ref < nextRef; ref = pageAfter(ref)) {
      SeriesPage page = page(ref);
      if (page != null) {
        action.accept(page);
      }
    }
  }

  /** A ref or, where its page is not there, the first ref of the next page that is, or the end. */
  long presentFrom(long startRef, long endRef) {
    long ref = startRef;
    while (ref < endRef && page(ref) == null) {
      ref = pageAfter(ref);
    }
    return Math.min(ref, endRef);
  }

  /** First ref of the page after that of a ref; whole directories without pages are passed over. */
  private long pageAfter(long ref) {
    long page = (ref >>> SeriesPage.BITS) + 1;
    @Nullable SeriesPage[] @Nullable [] all = directories;
    int directory = (int) (page >>> DIRECTORY_BITS);
    if (directory < all.length && all[directory] == null) {
      page = (long) (directory + 1) << DIRECTORY_BITS;
    }
    return page << SeriesPage.BITS;
  }

  /** Ref of a live series by its labels, or {@link SampleBatch#NO_REF}. */
  long refOf(Labels labels) {
    Slots table = slots;
    int slot = slotOf(table, labels);
    if (slot == NO_SLOT) {
      return SampleBatch.NO_REF;
    }
    long ref = (long) SLOT.getAcquire(table.refs, slot);
    return isLive(ref) ? ref : SampleBatch.NO_REF;
  }

  /**
   * The slot of a label set, whether its series is live or dropped, or {@link #NO_SLOT}. A slot
   * stays that of its labels. A free one is never given: another series may take it at any moment.
   */
  private int slotOf(Slots table, Labels labels) {
    int hash = labels.hashCode();
    for (int slot = table.first(hash); ; slot = table.after(slot)) {
      long ref = (long) SLOT.getAcquire(table.refs, slot);
      if (ref == SampleBatch.NO_REF) {
        return NO_SLOT;
      }
      if (table.hashes[slot] == hash) {
        MemSeries found = series(ref);
        if (found != null && found.hasLabels(labels)) {
          return slot;
        }
      }
    }
  }

  /** The page for a series to come, with room made for it. For the apply thread. */
  SeriesPage pageFor(long ref) {
    int top = (int) (ref >>> SeriesPage.BITS >>> DIRECTORY_BITS);
    @Nullable SeriesPage[] @Nullable [] all = directories;
    if (top >= all.length) {
      all = Arrays.copyOf(all, Math.max(top + 1, all.length * 2));
    }
    @Nullable SeriesPage @Nullable [] directory = all[top];
    if (directory == null) {
      directory = new SeriesPage[DIRECTORY_PAGES];
      all[top] = directory;
    }
    int place = (int) (ref >>> SeriesPage.BITS) & (DIRECTORY_PAGES - 1);
    SeriesPage page = directory[place];
    if (page == null) {
      page = new SeriesPage();
      directory[place] = page;
    }
    directories = all;
    return page;
  }

  /** Adds a series whose labels no live one has, at the next ref. For the apply thread. */
  void add(MemSeries series, Labels labels) {
    nextRef++;
    put(series);
    register(series, labels);
  }

  void nextRef(long ref) {
    nextRef = ref;
  }

  /** Puts a series at its ref, without its labels. For the apply thread. */
  void put(MemSeries series) {
    series.page.put(series.ref, series);
    seriesCount++;
  }

  /** Makes a series found by its labels. For the apply thread. */
  void register(MemSeries series, Labels labels) {
    Slots table = slots;
    int slot = slotOf(table, labels);
    if (slot != NO_SLOT) {
      SLOT.setRelease(table.refs, slot, series.ref); // a dropped one came again
      return;
    }
    if (table.used >= table.refs.length / 2) {
      table = rehash(table);
    }
    table.put(labels.hashCode(), series.ref);
    slots = table;
  }

  /** A table for the live series, twice as large if they need it. */
  private Slots rehash(Slots old) {
    int live = 0;
    for (long ref : old.refs) {
      live += ref != SampleBatch.NO_REF && isLive(ref) ? 1 : 0;
    }
    Slots next = new Slots(live > old.refs.length / 4 ? old.refs.length * 2 : old.refs.length);
    for (int slot = 0; slot < old.refs.length; slot++) {
      if (old.refs[slot] != SampleBatch.NO_REF && isLive(old.refs[slot])) {
        next.put(old.hashes[slot], old.refs[slot]);
      }
    }
    return next;
  }

  /** Forgets a dropped series, and its page with the last one. For the apply thread. */
  void remove(MemSeries series) {
    series.page.remove(series.ref);
    seriesCount--;
  }

  /** Frees empty pages of refs that were handed out. For the apply thread. */
  void freeEmptyPages(long startRef, long endRef) {
    long newestPage = nextRef >>> SeriesPage.BITS;
    for (long ref = startRef; ref < endRef; ref = pageAfter(ref)) {
      SeriesPage found = page(ref);
      long page = ref >>> SeriesPage.BITS;
      if (found != null && found.isEmpty() && page < newestPage) {
        free(page, newestPage);
      }
    }
  }

  private void free(long page, long newestPage) {
    int top = (int) (page >>> DIRECTORY_BITS);
    @Nullable SeriesPage @Nullable [] directory = directories[top];
    if (directory != null) {
      directory[(int) page & (DIRECTORY_PAGES - 1)] = null;
      if (top < (int) (newestPage >>> DIRECTORY_BITS)
          && Arrays.stream(directory).allMatch(Objects::isNull)) {
        directories[top] = null;
      }
    }
  }

  /**
   * The series of 4,096 refs that follow each other, and in columns what the apply thread scans of
   * all series: a cut reads 8 bytes a series, in order, instead of an object.
   *
   * <p>Owned by the apply thread. Readers may ask for series and newest timestamps; what these mean
   * beside a published state, {@link Isolation} says.
   */
  static final class SeriesPage {

    static final int BITS = 12;
    static final int SERIES = 1 << BITS;

    private static final int MASK = SERIES - 1;

    private static final VarHandle NEWEST_MS = MethodHandles.arrayElementVarHandle(long[].class);

    private final @Nullable MemSeries[] series = new MemSeries[SERIES];
    private final long[] newestMs = new long[SERIES];

    /** A bit a series: it has no samples after the last cut. */
    private final long[] dropped = new long[SERIES / Long.SIZE];

    /** A bit a series: it has samples out of order, and no cut drops it. */
    private final long[] pinned = new long[SERIES / Long.SIZE];

    private int count;

    @Nullable MemSeries series(long ref) {
      return series[(int) ref & MASK];
    }

    long newestMs(long ref) {
      return (long) NEWEST_MS.getAcquire(newestMs, (int) ref & MASK);
    }

    /** For the apply thread. */
    void newestMs(long ref, long timestampMs) {
      NEWEST_MS.setRelease(newestMs, (int) ref & MASK, timestampMs);
    }

    /** Whether a ref may be named by an entry. Exact on the apply thread, else perhaps outdated. */
    boolean isLive(long ref) {
      int slot = (int) ref & MASK;
      return series[slot] != null && (dropped[slot >>> 6] & 1L << slot) == 0;
    }

    /** Copies the series in order of refs, and returns their count. For the apply thread. */
    int copyTo(MemSeries[] target) {
      int end = 0;
      for (MemSeries each : series) {
        if (each != null) {
          target[end++] = each;
        }
      }
      return end;
    }

    /** The same of the pinned series. For the apply thread. */
    int copyPinnedTo(MemSeries[] target) {
      int end = 0;
      for (int word = 0; word < pinned.length; word++) {
        for (long bits = pinned[word]; bits != 0; bits &= bits - 1) {
          MemSeries each = series[(word << 6) + Long.numberOfTrailingZeros(bits)];
          if (each != null) {
            target[end++] = each;
          }
        }
      }
      return end;
    }

    void put(long ref, MemSeries added) {
      series[(int) ref & MASK] = added;
      count++;
    }

    void remove(long ref) {
      series[(int) ref & MASK] = null;
      count--;
    }

    /** Whether any series has samples out of order. For the apply thread. */
    boolean hasPinned() {
      for (long word : pinned) {
        if (word != 0) {
          return true;
        }
      }
      return false;
    }

    boolean isPinned(long ref) {
      int slot = (int) ref & MASK;
      return (pinned[slot >>> 6] & 1L << slot) != 0;
    }

    void pin(long ref) {
      int slot = (int) ref & MASK;
      pinned[slot >>> 6] |= 1L << slot;
    }

    void unpin(long ref) {
      int slot = (int) ref & MASK;
      pinned[slot >>> 6] &= ~(1L << slot);
    }

    void drop(long ref) {
      int slot = (int) ref & MASK;
      dropped[slot >>> 6] |= 1L << slot;
    }

    /** Drops the series whose samples all lie before a time and came in order. */
    void dropBefore(long timestampMs) {
      for (int slot = 0; slot < SERIES; slot++) {
        if (newestMs[slot] < timestampMs && series[slot] != null) {
          dropped[slot >>> 6] |= 1L << slot & ~pinned[slot >>> 6];
        }
      }
    }

    boolean isEmpty() {
      return count == 0;
    }
  }
}
