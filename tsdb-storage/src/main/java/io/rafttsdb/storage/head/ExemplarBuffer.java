package io.rafttsdb.storage.head;

import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SelectedExemplars.SeriesExemplars;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A FIFO of the newest exemplars of all series: once it is full, each new one evicts the oldest,
 * whatever its series. Exemplars outlive their series in the Head, and deletes and retention do not
 * affect them. So they are keyed by labels, not by ref, and a cut can ignore them.
 *
 * <p>The rules are Prometheus's, checked in apply, except that exemplars with equal time and value
 * are ordered by their label bytes: Prometheus compares hashes, which depend on its build.
 *
 * <p>The contents depend only on what was stored. The limits are part of the format: changing one
 * would make replicas diverge.
 *
 * <p>Owned by the apply thread; readers get an {@link ExemplarSlice}.
 */
final class ExemplarBuffer {

  /** In an image, replaces the series number for a series that has not appeared yet. */
  private static final int NEW_SERIES = 0;

  /**
   * For all shards that share it; the counterpart of Prometheus's
   * storage.exemplars.exemplars-limit.
   */
  static final int EXEMPLARS_MAX = 100_000;

  static final long BYTES_MAX = 64 << 20;

  /** Accounted memory of an exemplar without its labels: objects and an array slot. */
  private static final int EXEMPLAR_BYTES = 112;

  /** Accounted memory of a series with exemplars, without its labels. */
  private static final int SERIES_BYTES = 144;

  enum Verdict {
    STORED,
    /** Equal to the newest of its series; nothing changed. */
    REPEATED,
    /** Sorts before the newest of its series. */
    OUT_OF_ORDER,
    /** Its labels have too many characters. */
    TOO_LONG
  }

  private static final class SeriesEntry {
    final Labels labels;
    Exemplar newest;
    int count;

    SeriesEntry(Labels labels, Exemplar newest) {
      this.labels = labels;
      this.newest = newest;
    }
  }

  private final int countMax;
  private final long bytesMax;
  private final Map<Labels, SeriesEntry> series = new HashMap<>();
  private @Nullable SeriesExemplar[][] blocks = new SeriesExemplar[0][];
  private int start;
  private int end;
  private long bytes;
  private @Nullable ExemplarSlice slice = ExemplarSlice.EMPTY;

  ExemplarBuffer() {
    this(EXEMPLARS_MAX, BYTES_MAX);
  }

  ExemplarBuffer(int countMax, long bytesMax) {
    this.countMax = countMax;
    this.bytesMax = bytesMax;
  }

  /** Within the whole limit, which is all that an image has to keep to. */
  Verdict add(Labels labels, Exemplar exemplar) {
    return add(labels, exemplar, 1);
  }

  /** Storing an exemplar evicts all that exceeds the share of one among so many shards. */
  Verdict add(Labels labels, Exemplar exemplar, int shards) {
    if (exemplar.isTooLong()) {
      return Verdict.TOO_LONG;
    }
    SeriesEntry kept = series.get(labels);
    if (kept != null) {
      int order = Exemplar.ORDER.compare(exemplar, kept.newest);
      if (order <= 0) {
        return order == 0 ? Verdict.REPEATED : Verdict.OUT_OF_ORDER;
      }
      kept.newest = exemplar;
    } else {
      kept = new SeriesEntry(labels, exemplar);
      series.put(labels, kept);
      bytes += seriesBytes(labels);
    }
    kept.count++;
    put(new SeriesExemplar(kept.labels, exemplar));
    bytes += exemplarBytes(exemplar);
    while (end - start > 1 && (end - start > countMax / shards || bytes > bytesMax / shards)) {
      dropOldest();
    }
    slice = null;
    return Verdict.STORED;
  }

  private void put(SeriesExemplar exemplar) {
    if (end == blocks.length * ExemplarSlice.BLOCK) {
      blocks = Arrays.copyOf(blocks, blocks.length + 1);
      blocks[blocks.length - 1] = new SeriesExemplar[ExemplarSlice.BLOCK];
    }
    blocks[end / ExemplarSlice.BLOCK][end % ExemplarSlice.BLOCK] = exemplar;
    end++;
  }

  /** Leaves the slot filled, because readers of older states may still read it. */
  private void dropOldest() {
    SeriesExemplar oldest = blocks[0][start];
    if (oldest == null) {
      throw new IllegalStateException("no exemplar at position " + start + " of up to " + end);
    }
    bytes -= exemplarBytes(oldest.exemplar());
    SeriesEntry kept = series.get(oldest.series());
    if (kept != null && --kept.count == 0) {
      series.remove(kept.labels);
      bytes -= seriesBytes(kept.labels);
    }
    start++;
    if (start == ExemplarSlice.BLOCK) {
      blocks = Arrays.copyOfRange(blocks, 1, blocks.length);
      start = 0;
      end -= ExemplarSlice.BLOCK;
    }
  }

  private static int seriesBytes(Labels labels) {
    return SERIES_BYTES + labels.canonical().length;
  }

  private static int exemplarBytes(Exemplar exemplar) {
    return EXEMPLAR_BYTES + exemplar.labels().canonical().length;
  }

  ExemplarSlice slice() {
    ExemplarSlice present = slice;
    if (present == null) {
      present = new ExemplarSlice(blocks, start, end, bytes);
      slice = present;
    }
    return present;
  }

  /** Reads what {@link ExemplarSlice#write} wrote into this buffer, which must be empty. */
  void read(FileScanner input) throws IOException {
    List<Labels> known = new ArrayList<>();
    long timestampMs = 0;
    int count = input.length(EXEMPLARS_MAX, "exemplars");
    for (int i = 0; i < count; i++) {
      long number = input.uvarint();
      if (number < NEW_SERIES || number > known.size()) {
        throw input.corrupt(
            "one of " + known.size() + " previously listed series", Long.toUnsignedString(number));
      }
      if (number == NEW_SERIES) {
        known.add(ImageFormat.labels(input));
        number = known.size();
      }
      timestampMs += input.zigzag();
      long valueBits = input.int64();
      Exemplar exemplar = new Exemplar(ImageFormat.labels(input), timestampMs, valueBits);
      Verdict verdict = add(known.get((int) number - 1), exemplar);
      if (verdict != Verdict.STORED) {
        throw input.corrupt("exemplars that can be stored", exemplar + ": " + verdict);
      }
    }
    if (slice().count() != count) {
      throw input.corrupt("exemplars of at most " + BYTES_MAX + " bytes", "more than that");
    }
  }

  /**
   * The exemplars of one state, in insertion order. {@link ExemplarBuffer} shares the arrays but
   * writes only past the slice's end, so a published slice never changes and can be read on any
   * thread. Positions count from the start of the first array; only the last may still be filled.
   */
  @SuppressWarnings("ArrayRecordComponent") // shared, never compared
  record ExemplarSlice(@Nullable SeriesExemplar[][] blocks, int start, int end, long bytes) {

    static final int BLOCK = 1 << 10;

    /** A selected series with its list and map entry. */
    private static final int SELECTED_SERIES_BYTES = 160;

    /** A reference to a selected exemplar, in a list that grows and in its copy. */
    private static final int SELECTED_BYTES = 16;

    static final ExemplarSlice EMPTY = new ExemplarSlice(new SeriesExemplar[0][], 0, 0, 0);

    int count() {
      return end - start;
    }

    SeriesExemplar get(int i) {
      int place = start + i;
      SeriesExemplar each = blocks[place / BLOCK][place % BLOCK];
      if (i < 0 || place >= end || each == null) {
        throw new IndexOutOfBoundsException("exemplar " + i + " of " + count());
      }
      return each;
    }

    /** Writes the format of docs/format/head-image.md. */
    void write(DiskOutput output) throws IOException {
      Map<Labels, Integer> numbers = new HashMap<>();
      long timestampMs = 0;
      output.putUvarint(count());
      for (int i = 0; i < count(); i++) {
        Labels series = get(i).series();
        Exemplar exemplar = get(i).exemplar();
        Integer number = numbers.putIfAbsent(series, numbers.size() + 1);
        output.putUvarint(number == null ? NEW_SERIES : number);
        if (number == null) {
          output.putSized(series.canonical());
        }
        output.putZigzag(exemplar.timestampMs() - timestampMs);
        timestampMs = exemplar.timestampMs();
        output.putLong(exemplar.valueBits());
        output.putSized(exemplar.labels().canonical());
      }
    }

    void forEach(Consumer<SeriesExemplar> action) {
      for (int i = 0; i < count(); i++) {
        action.accept(get(i));
      }
    }

    /** Returns the exemplars of the series that match any selector, sorted by labels. */
    List<SeriesExemplars> select(
        List<List<Matcher>> selectors, long minMs, long maxMs, BudgetScope budget) {
      Map<Labels, Boolean> wanted = new HashMap<>();
      Map<Labels, List<Exemplar>> found = new HashMap<>();
      forEach(each -> {
        long timestampMs = each.exemplar().timestampMs();
        if (minMs <= timestampMs
            && timestampMs <= maxMs
            && wanted.computeIfAbsent(
                each.series(), labels -> isWanted(labels, selectors, budget))) {
          budget.charge(SELECTED_BYTES);
          found.computeIfAbsent(each.series(), _ -> new ArrayList<>()).add(each.exemplar());
        }
      });
      budget.release((long) BudgetScope.ENTRY_BYTES * wanted.size());
      return found.entrySet().stream()
          .sorted(Map.Entry.comparingByKey())
          .map(series -> new SeriesExemplars(series.getKey(), series.getValue()))
          .toList();
    }

    /** Also charges for remembering the answer, and for the series if it is wanted. */
    private static boolean isWanted(
        Labels labels, List<List<Matcher>> selectors, BudgetScope budget) {
      Predicate<Matcher> matches = each -> budget.matches(each, labels.get(each.name()));
      boolean isWanted = selectors.stream().anyMatch(each -> each.stream().allMatch(matches));
      budget.charge(BudgetScope.ENTRY_BYTES + (isWanted ? SELECTED_SERIES_BYTES : 0));
      return isWanted;
    }
  }

  /** All retained exemplars of a series share one labels object. */
  record SeriesExemplar(Labels series, Exemplar exemplar) {}
}
