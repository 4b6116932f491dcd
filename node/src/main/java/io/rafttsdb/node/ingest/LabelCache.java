package io.rafttsdb.node.ingest;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.wire.ProtoWriter;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * Maps the text that names a series in another protocol to its labels in remote write's encoding,
 * so that senders pay for parsing, sorting and encoding them once, and not in each request.
 *
 * <p>A key is that text and a <i>scope</i>: bytes that tell the protocol, and everything else that
 * the labels depend on. Both are compared in full, so no entry is ever out of date. Relabeling,
 * tenants and shards act on the transcoded message, and do not concern this cache.
 *
 * <p>Entries lie one after another in pages, and each notes which one was asked for after it.
 * Senders repeat their order, so most series are found by one comparison and without a hash.
 *
 * <p>A full cache keeps what it has, since series that come round in turn would otherwise evict
 * each other before any is used again. After many misses it starts over, to be rid of series that
 * have ended.
 *
 * <p>Thread-safe.
 */
public final class LabelCache {

  /** Limit on a scope, a text and its labels together. Longer ones are not kept. */
  public static final int ENTRY_BYTES_MAX = 8 << 10;

  /** A full cache starts over after this many misses for each of its entries. */
  static final int MISSES_PER_ENTRY = 4;

  static final int PAGE_BYTES = 64 << 10;

  /** Positions must fit into an int. */
  private static final long BYTES_MAX = 1L << 30;

  /**
   * Entries begin at least this many bytes apart, so a page needs only one successor slot for each
   * such stretch.
   */
  private static final int ENTRY_BYTES_MIN = 64;

  private static final int PAGE_SUCCESSORS = PAGE_BYTES / ENTRY_BYTES_MIN;
  private static final int PAGE_MEMORY_BYTES = PAGE_BYTES + Integer.BYTES * PAGE_SUCCESSORS;

  /** The hash table takes at most the memory limit divided by this. */
  private static final int TABLE_SHARE = 4;

  private static final int SLOTS_FIRST = 64;

  // An entry is the lengths of its scope, text and labels, and then these three.
  private static final int SCOPE_LENGTH = 0;
  private static final int TEXT_LENGTH = 2;
  private static final int LABELS_LENGTH = 4;
  private static final int HEADER_BYTES = 6;

  private static final VarHandle LENGTH =
      MethodHandles.byteArrayViewVarHandle(short[].class, ByteOrder.LITTLE_ENDIAN);

  /** No entry has this position. */
  private static final int NONE = (int) HintTable.NONE;

  /** Each protocol's scopes begin with another byte, since the same text means other labels. */
  public enum Protocol {
    TEXT_FORMAT('t'),
    LINE_PROTOCOL('l');

    private final char mark;

    Protocol(char mark) {
      this.mark = mark;
    }

    /**
     * Begins a scope. The caller must append, unambiguously, everything besides the text that the
     * labels depend on.
     */
    public ProtoWriter beginScope() {
      ProtoWriter scope = new ProtoWriter();
      scope.varint(mark);
      return scope;
    }
  }

  private final long bytesMax;
  private final AtomicReference<Generation> current;

  /** Memory is taken as entries arrive. With a limit of 0, nothing is kept. */
  public LabelCache(long bytesMax) {
    this.bytesMax = Math.min(bytesMax, BYTES_MAX);
    this.current = new AtomicReference<>(new Generation(0, this.bytesMax));
  }

  /** The memory in use. */
  public long bytes() {
    return current.get().bytes();
  }

  /** Returns a cursor for the series of one request. */
  public Cursor cursor() {
    Generation present = current.get();
    if (present.hasMissedTooOften()) {
      var _ = current.compareAndSet(present, new Generation(present.number + 1, bytesMax));
    }
    return new Cursor();
  }

  /** Looks up the series of one request in their order. For one thread. */
  public final class Cursor {

    // Only the generation's number, so that a slow request can't keep a discarded one alive.
    private long generation;
    private int last = NONE;

    private byte[] bytes = {};
    private int labelsStart;
    private int labelsEnd;

    private Cursor() {}

    /** Whether the labels of a text are known. If so, they are in {@link #bytes}. */
    public boolean find(byte[] scope, byte[] text, int start, int end) {
      Generation entries = entries();
      int expected = last == NONE ? NONE : entries.successorOf(last);
      if (isAt(entries, expected, scope, text, start, end)) {
        last = expected;
        return true;
      }
      int hinted = (int) entries.positions.get(hash(scope, text, start, end));
      if (isAt(entries, hinted, scope, text, start, end)) {
        moveTo(entries, hinted);
        return true;
      }
      return false;
    }

    /** Keeps the labels of a text that was not found, if there is room. */
    public void add(byte[] scope, byte[] text, int start, int end, byte[] labels, int length) {
      if ((long) HEADER_BYTES + scope.length + end - start + length > ENTRY_BYTES_MAX) {
        return;
      }
      Generation entries = entries();
      int added = entries.isFull ? NONE : entries.add(scope, text, start, end, labels, length);
      if (added == NONE) {
        entries.misses.increment();
      } else {
        moveTo(entries, added);
      }
    }

    /**
     * The array that holds the labels that were last found, from {@link #start} to {@link #end}.
     * Read-only.
     */
    public byte[] bytes() {
      return bytes;
    }

    public int start() {
      return labelsStart;
    }

    public int end() {
      return labelsEnd;
    }

    private Generation entries() {
      Generation entries = current.get();
      if (entries.number != generation) {
        generation = entries.number;
        last = NONE;
      }
      return entries;
    }

    private void moveTo(Generation entries, int position) {
      if (last != NONE) {
        entries.setSuccessor(last, position);
      }
      last = position;
    }

    @SuppressWarnings("ReferenceEquality") // storing the same page again costs a write barrier
    private boolean isAt(
        Generation entries, int position, byte[] scope, byte[] text, int start, int end) {
      if (position == NONE || position >= entries.usedEnd) {
        return false;
      }
      byte[] page = entries.pageOf(position).bytes;
      int at = position % PAGE_BYTES;
      int textAt = at + HEADER_BYTES + (short) LENGTH.get(page, at + SCOPE_LENGTH);
      int labelsAt = textAt + (short) LENGTH.get(page, at + TEXT_LENGTH);
      if (!Arrays.equals(page, textAt, labelsAt, text, start, end)
          || !Arrays.equals(page, at + HEADER_BYTES, textAt, scope, 0, scope.length)) {
        return false;
      }
      if (bytes != page) {
        bytes = page;
      }
      labelsStart = labelsAt;
      labelsEnd = labelsAt + (short) LENGTH.get(page, at + LABELS_LENGTH);
      return true;
    }
  }

  private static long hash(byte[] scope, byte[] text, int start, int end) {
    return (RawLabels.hash(text, start, end) + 31 * RawLabels.hash(scope, 0, scope.length)) | 1;
  }

  private static final class Page {
    final byte[] bytes = new byte[PAGE_BYTES];

    /**
     * The entry that was asked for after each entry. These are only hints, so they need no lock.
     */
    final int[] successors = new int[PAGE_SUCCESSORS];
  }

  /** The entries since the cache last started over. A position is an offset in all its pages. */
  private static final class Generation {

    final long number;
    final HintTable positions;
    final LongAdder misses = new LongAdder();
    private final @Nullable Page[] pages;

    // Written under the lock. Whoever has read usedEnd sees all entries before it.
    volatile int usedEnd;
    volatile boolean isFull;
    private int count;

    Generation(long number, long bytesMax) {
      int slotsMax = Integer.highestOneBit((int) (bytesMax / TABLE_SHARE / HintTable.SLOT_BYTES));
      long pagesBytes = bytesMax - (long) HintTable.SLOT_BYTES * slotsMax;
      this.number = number;
      this.positions = new HintTable(SLOTS_FIRST, slotsMax);
      this.pages = new Page[(int) (pagesBytes / PAGE_MEMORY_BYTES)];
    }

    long bytes() {
      return (long) PAGE_MEMORY_BYTES * Math.ceilDiv(usedEnd, PAGE_BYTES) + positions.bytes();
    }

    boolean hasMissedTooOften() {
      return isFull && misses.sum() > (long) MISSES_PER_ENTRY * count;
    }

    Page pageOf(int position) {
      return requireNonNull(pages[position / PAGE_BYTES]);
    }

    int successorOf(int position) {
      return pageOf(position).successors[position % PAGE_BYTES / ENTRY_BYTES_MIN];
    }

    void setSuccessor(int position, int successor) {
      pageOf(position).successors[position % PAGE_BYTES / ENTRY_BYTES_MIN] = successor;
    }

    /** Returns the position of the new entry, or {@link #NONE} if there is no room. */
    synchronized int add(byte[] scope, byte[] text, int start, int end, byte[] labels, int length) {
      int size = Math.max(HEADER_BYTES + scope.length + end - start + length, ENTRY_BYTES_MIN);
      int index = (usedEnd + size - 1) / PAGE_BYTES; // an entry does not span pages
      if (index >= pages.length) {
        isFull = true;
        return NONE;
      }
      int position = Math.max(NONE + 1, Math.max(usedEnd, index * PAGE_BYTES));
      if (pages[index] == null) {
        pages[index] = new Page();
      }
      byte[] page = pageOf(position).bytes;
      int at = position % PAGE_BYTES;
      int textAt = at + HEADER_BYTES + scope.length;
      LENGTH.set(page, at + SCOPE_LENGTH, (short) scope.length);
      LENGTH.set(page, at + TEXT_LENGTH, (short) (end - start));
      LENGTH.set(page, at + LABELS_LENGTH, (short) length);
      System.arraycopy(scope, 0, page, at + HEADER_BYTES, scope.length);
      System.arraycopy(text, start, page, textAt, end - start);
      System.arraycopy(labels, 0, page, textAt + end - start, length);
      count++;
      usedEnd = position + size;
      positions.put(hash(scope, text, start, end), position);
      return position;
    }
  }
}
