package io.rafttsdb.storage.head;

import static java.lang.invoke.ConstantBootstraps.fieldVarHandle;
import static java.lang.invoke.MethodHandles.lookup;

import io.rafttsdb.storage.api.QueryFailure.UnreadableChunks;
import io.rafttsdb.storage.block.Intervals;
import io.rafttsdb.storage.head.HeadSeriesView.CapturedChunk;
import io.rafttsdb.storage.head.HeadSeriesView.OutOfOrderSamples;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Snapshot isolation for queries: a ring of undo records ("notes") with which a reader rolls back
 * changes that are too new. A query thus sees the state after exactly one log entry while later
 * ones are applied.
 *
 * <p>Before a batch row first changes a series, the apply thread notes the series' ref, sample
 * count, newest timestamp and out-of-order samples here. At the end of an entry it publishes a
 * {@link HeadState} with the ring's position, by one volatile write. A reader
 *
 * <ol>
 *   <li>reads the published state S,
 *   <li>reads newest timestamp, count, newest chunk and out-of-order samples of the selected
 *       series, each with acquire,
 *   <li>then reads the ring's position and the notes from S's position up to it ({@link
 *       NotesSince}), and for each series that has one takes the first: it holds the values of S.
 *       The reader may alternate between 2 and 3; a note once seen stays valid.
 * </ol>
 *
 * <p>Why this yields S under the Java memory model: what the apply thread wrote up to S happened
 * before S's publication, so step 2 reads that or something newer. If it read something newer of a
 * series, that value was written with release after the note of that change was published with
 * release, in the apply thread's program order; so the note's publication happens before the read
 * of the position in step 3, and the note is among those read. As counts only grow and notes are
 * kept in order, the first note after S has the values of S. If a series has no note, the values
 * read belong to S. A newest chunk read in step 2 may be too new as well, but the chunks of S are
 * reached from it, and its array, read with acquire, has every sample that S had. A series whose
 * ref is at least S's nextRef is not in S, and needs no note.
 *
 * <p>The ring wraps around. The apply thread writes the slot of note p with release after it
 * published position p. A reader that read part of note p instead of note p - capacity therefore
 * finds a position of at least p when it rereads the position. So notes are trusted only while the
 * position is less than capacity beyond the first one wanted.
 */
final class Isolation {

  private static final VarHandle SLOT = MethodHandles.arrayElementVarHandle(long[].class);
  private static final VarHandle SAMPLES = MethodHandles.arrayElementVarHandle(OutOfOrder[].class);
  private static final VarHandle POSITION =
      fieldVarHandle(lookup(), "position", VarHandle.class, Isolation.class, long.class);

  /** Longs per note: ref, previous sample count, previous newest timestamp. */
  private static final int NOTE_WORDS = 3;

  /**
   * The ring is allocated in pages, as it fills. Many Heads are only loaded to be checked, and one
   * large array would make G1 start a marking cycle for each.
   */
  private static final int PAGE_NOTES = 1 << 12;

  /** A page is published by the position of its first note, and is never replaced. */
  private final @Nullable Page[] pages;

  private final int capacity;
  private long position;

  private static final class Page {
    final long[] words;
    final @Nullable OutOfOrder[] outOfOrder;

    Page(int notes) {
      this.words = new long[notes * NOTE_WORDS];
      this.outOfOrder = new OutOfOrder[notes];
    }
  }

  /** The capacity is in notes and must be a power of two. */
  Isolation(int capacity) {
    if (Integer.bitCount(capacity) != 1) {
      throw new IllegalArgumentException(
          "invalid ring buffer capacity " + capacity + ", expected a power of two");
    }
    this.capacity = capacity;
    this.pages = new Page[Math.ceilDiv(capacity, PAGE_NOTES)];
  }

  /** Records a series' state before a change. Apply thread only. */
  void note(long ref, long total, long newestMs, @Nullable OutOfOrder samples) {
    Page page = pages[pageOf(position)];
    if (page == null) {
      page = new Page(Math.min(capacity, PAGE_NOTES));
      pages[pageOf(position)] = page;
    }
    long[] words = page.words;
    int place = placeOf(position);
    int slot = place * NOTE_WORDS;
    SAMPLES.setRelease(page.outOfOrder, place, samples);
    SLOT.setRelease(words, slot, ref);
    SLOT.setRelease(words, slot + 1, total);
    SLOT.setRelease(words, slot + 2, newestMs);
    POSITION.setRelease(this, position + 1);
  }

  long position() {
    return (long) POSITION.getAcquire(this);
  }

  /** Whether this note and later ones were still intact when read before this call. */
  boolean holds(long note) {
    return position() - note < capacity;
  }

  private int pageOf(long note) {
    return ((int) note & (capacity - 1)) / PAGE_NOTES;
  }

  /** Within its page. */
  private int placeOf(long note) {
    return (int) note & (capacity - 1) & (PAGE_NOTES - 1);
  }

  /**
   * The first note of each series since a published state. Notes are copied from the {@link
   * Isolation} ring incrementally, so the ring only has to last from one copy to the next. Owned by
   * one reader thread.
   */
  static final class NotesSince {

    private static final int SLOTS_FIRST = 64;

    /** Memory of a slot: three longs and a reference. */
    private static final long SLOT_BYTES = 28;

    private final Isolation ring;
    private final BudgetScope budget;
    private long position;

    /** Open addressing; a ref of 0 is a free slot. */
    private long[] refs = new long[SLOTS_FIRST];

    private long[] totals = new long[SLOTS_FIRST];
    private long[] newestMs = new long[SLOTS_FIRST];
    private @Nullable OutOfOrder[] outOfOrder = new OutOfOrder[SLOTS_FIRST];
    private int count;

    NotesSince(Isolation ring, long position, BudgetScope budget) {
      this.ring = ring;
      this.budget = budget;
      this.position = position;
    }

    /** Copies new notes. Returns false if some were overwritten; this object is then invalid. */
    boolean collect() {
      long end = ring.position();
      long start = position;
      if (!ring.holds(start)) {
        return false;
      }
      for (long note = start; note < end; note++) {
        Page page = Objects.requireNonNull(ring.pages[ring.pageOf(note)]);
        int place = ring.placeOf(note);
        int slot = place * NOTE_WORDS; // may be overwritten: checked below
        put(
            (long) SLOT.getAcquire(page.words, slot),
            (long) SLOT.getAcquire(page.words, slot + 1),
            (long) SLOT.getAcquire(page.words, slot + 2),
            (OutOfOrder) SAMPLES.getAcquire(page.outOfOrder, place));
      }
      position = end;
      return ring.holds(start);
    }

    boolean isEmpty() {
      return count == 0;
    }

    /** The place of a series' note, or -1. */
    int find(long ref) {
      int slot = slotOf(ref);
      return refs[slot] == ref ? slot : -1;
    }

    long total(int place) {
      return totals[place];
    }

    long newestMs(int place) {
      return newestMs[place];
    }

    @Nullable OutOfOrder outOfOrder(int place) {
      return outOfOrder[place];
    }

    private void put(long ref, long total, long newest, @Nullable OutOfOrder samples) {
      int slot = slotOf(ref);
      if (refs[slot] != 0) {
        return;
      }
      refs[slot] = ref;
      totals[slot] = total;
      newestMs[slot] = newest;
      outOfOrder[slot] = samples;
      count++;
      if (count > refs.length / 2) {
        grow();
      }
    }

    private void grow() {
      long[] oldRefs = refs;
      long[] oldTotals = totals;
      long[] oldNewestMs = newestMs;
      @Nullable OutOfOrder[] oldOutOfOrder = outOfOrder;
      int size = oldRefs.length * 2;
      budget.charge(SLOT_BYTES * size);
      refs = new long[size];
      totals = Arrays.copyOf(refs, size);
      newestMs = Arrays.copyOf(refs, size);
      outOfOrder = new OutOfOrder[size];
      count = 0;
      for (int slot = 0; slot < oldRefs.length; slot++) {
        if (oldRefs[slot] != 0) {
          put(oldRefs[slot], oldTotals[slot], oldNewestMs[slot], oldOutOfOrder[slot]);
        }
      }
      budget.release(oldRefs.length == SLOTS_FIRST ? 0 : SLOT_BYTES * oldRefs.length);
    }

    /** The slot of a ref, or the free one that it would get. */
    private int slotOf(long ref) {
      long mixed = ref * 0x9e3779b97f4a7c15L;
      int slot = (int) (mixed >>> 32) & refs.length - 1;
      while (refs[slot] != 0 && refs[slot] != ref) {
        slot = slot + 1 & refs.length - 1;
      }
      return slot;
    }
  }

  /**
   * The counts and chunks of a set of series as of one published state; {@link Isolation} explains
   * the protocol. Owned by one reader thread.
   */
  static final class SeriesCounts {

    /** Series read between two checks of the ring. */
    static final int PORTION_SERIES = 1024;

    /** Memory per series: two longs and three references. */
    private static final long SERIES_BYTES = 28;

    /** This object with its empty arrays and list. */
    private static final long OWN_BYTES = 208;

    private final IntToLongFunction refs;
    private final BudgetScope budget;
    private final @Nullable MemSeries[] series;
    private final @Nullable HeadChunk[] newest;
    private final @Nullable OutOfOrder[] outOfOrder;
    private final long[] totals;
    private final long[] newestMs;

    /** Scratch list, reused because there are many series and most have few chunks. */
    private final List<CapturedChunk> found = new ArrayList<>();

    SeriesCounts(Refs refs, BudgetScope budget) {
      this(refs.count(), refs::get, budget);
    }

    /** The refs may be in any order, and may repeat. */
    SeriesCounts(int count, IntToLongFunction refs, BudgetScope budget) {
      budget.charge(OWN_BYTES + SERIES_BYTES * count);
      this.budget = budget;
      this.refs = refs;
      this.series = new MemSeries[count];
      this.newest = new HeadChunk[count];
      this.outOfOrder = new OutOfOrder[count];
      this.totals = new long[count];
      this.newestMs = new long[count];
    }

    /**
     * Reads all series as of the notes' state. Returns false if notes were overwritten too soon.
     */
    boolean read(SeriesTable table, NotesSince notes) {
      for (int i = 0; i < series.length; ) {
        int end = Math.min(series.length, i + PORTION_SERIES);
        budget.work(end - i);
        for (; i < end; i++) {
          MemSeries found = table.series(refs.applyAsLong(i));
          series[i] = found;
          if (found != null) {
            newestMs[i] = found.newestMs();
            totals[i] = found.total();
            newest[i] = found.newest();
            outOfOrder[i] = found.outOfOrder();
          }
        }
        if (!notes.collect()) {
          return false;
        }
      }
      rollBack(notes);
      return true;
    }

    /** Undoes the changes made after the state. */
    private void rollBack(NotesSince notes) {
      if (notes.isEmpty()) {
        return;
      }
      for (int i = 0; i < series.length; i++) {
        int note = notes.find(refs.applyAsLong(i));
        if (note >= 0) {
          totals[i] = notes.total(note);
          newestMs[i] = notes.newestMs(note);
          outOfOrder[i] = notes.outOfOrder(note);
        }
      }
    }

    int count() {
      return series.length;
    }

    /** Returns a series' data that overlaps the selected range, or null if it has none. */
    @Nullable HeadSeriesView view(int i, Selection selection, HeadState state, ChunkLease lease) {
      budget.work(1);
      MemSeries each = series[i];
      if (each == null) {
        return null;
      }
      Intervals deleted = hidden(i, state);
      List<CapturedChunk> inOrder = inOrder(i, deleted, selection, state, lease);
      List<OutOfOrderSamples> others =
          state.outOfOrderOf(
              refs.applyAsLong(i), outOfOrder[i], selection.minMs(), selection.maxMs());
      return inOrder.isEmpty() && others.isEmpty()
          ? null
          : new HeadSeriesView(
              each.labelBytes(),
              inOrder,
              inOrder.isEmpty() ? Intervals.NONE : deleted,
              others,
              selection,
              state.rangeMs());
    }

    /**
     * Returns a series' labels, or null unless it has a sample that is neither cut off nor deleted.
     * No two such series have the same labels, whichever immutable heads this node still holds.
     */
    byte @Nullable [][] labelsIfInHead(int i, HeadState state, ChunkLease lease) {
      MemSeries each = series[i];
      if (each == null) {
        return null;
      }
      OutOfOrder others = outOfOrder[i];
      Selection uncut = new Selection(List.of(), state.cutUpToMs(), Long.MAX_VALUE);
      boolean hasSample =
          !inOrder(i, hidden(i, state), uncut, state, lease).isEmpty()
              || (others != null && others.reaches(Long.MIN_VALUE, Long.MAX_VALUE));
      return hasSample ? each.labelBytes() : null;
    }

    /** The in-order samples that are deleted or replaced. */
    private Intervals hidden(int i, HeadState state) {
      OutOfOrder others = outOfOrder[i];
      if (others == null || others.replacedBytes() == 0) {
        return state.deletes().of(refs.applyAsLong(i));
      }
      budget.charge(others.replacedBytes());
      budget.work(others.sampleCount());
      return state.hidden(refs.applyAsLong(i), others);
    }

    /** Returns the in-order chunks that deletes have not emptied in the range, oldest first. */
    private List<CapturedChunk> inOrder(
        int i, Intervals deleted, Selection selection, HeadState state, ChunkLease lease) {
      long total = totals[i];
      long end = total;
      for (HeadChunk chunk = newest[i]; chunk != null; chunk = chunk.previous()) {
        if (chunk.samplesBefore() >= total) {
          continue; // begun after the captured state
        }
        long lastMs = end == total ? newestMs[i] : chunk.closedMaxMs();
        if (lastMs < selection.minMs()) {
          break;
        }
        if (chunk.minMs <= selection.maxMs() && state.holds(chunk.minMs)) {
          int count = (int) (end - chunk.samplesBefore());
          CapturedChunk captured =
              new CapturedChunk(refs.applyAsLong(i), chunk, count, lastMs, lease);
          if ((deleted.isEmpty() && !selection.needsSamplesOf(chunk.minMs, lastMs))
              || !hasNoSample(captured, deleted, selection)) {
            found.add(captured);
          }
        }
        end = chunk.samplesBefore();
      }
      List<CapturedChunk> chunks =
          found.size() == 1 ? List.of(found.getFirst()) : List.copyOf(found.reversed());
      found.clear();
      return chunks;
    }

    private static boolean hasNoSample(
        CapturedChunk chunk, Intervals deleted, Selection selection) {
      try {
        return deleted.leaveNothingOf(chunk, selection);
      } catch (IOException e) {
        throw new UnreadableChunks(String.valueOf(e.getMessage()), e);
      }
    }
  }
}
