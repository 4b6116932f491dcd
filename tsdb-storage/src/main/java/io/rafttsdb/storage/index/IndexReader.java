package io.rafttsdb.storage.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.file.ChannelFile.ReadAhead;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.file.ReadableFile.ReadInterrupted;
import io.rafttsdb.storage.index.IndexFormat.Toc;
import io.rafttsdb.storage.index.IndexQuery.Condition;
import io.rafttsdb.storage.index.IndexQuery.PostingsSource;
import io.rafttsdb.storage.index.SeriesCursor.SeriesScanner;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads an index file in Prometheus's format, version 2. Keeps the label names and the offsets of
 * every eighth symbol and every 32nd label in memory; the rest is read on demand. Thread-safe while
 * the file is open.
 */
public final class IndexReader {

  /** Small, because each list gets a window, and a label with many values has short lists. */
  private static final int POSTINGS_WINDOW_BYTES = 512;

  private final ReadableFile file;
  private final Toc toc;
  private final SymbolTable symbols;
  private final PostingsTable table;

  private IndexReader(ReadableFile file) throws IOException {
    this.file = file;
    toc = Toc.read(file);
    symbols = SymbolTable.read(file, toc.symbols());
    table = PostingsTable.read(file, toc.postingsTable());
  }

  /** Checks all but series and postings, which are checked when they are read. */
  public static IndexReader open(ReadableFile file) throws IOException {
    return new IndexReader(file);
  }

  public long sizeBytes() {
    return file.sizeBytes();
  }

  /** All symbols, sorted. Read errors are thrown as {@link UncheckedIOException}. */
  public Iterator<String> symbols() throws IOException {
    return symbols.iterator();
  }

  public String symbol(int ordinal) throws IOException {
    return new String(symbols.symbol(ordinal), UTF_8);
  }

  public SeriesCursor cursor() {
    return new SeriesCursor(file, toc, symbols, SeriesCursor.CACHE_SLOTS);
  }

  /** The ids of all series, ascending, which is the order of their labels. */
  public Refs all() throws IOException {
    return postings("", "", BudgetScope.unlimited());
  }

  public Refs select(List<Matcher> matchers, BudgetScope budget) throws IOException {
    return new IndexQuery<>(new Source(budget), budget).select(matchers);
  }

  public int symbolCount() {
    return symbols.count();
  }

  /** In order. */
  public void labelNames(Consumer<String> to) {
    table.ranges().keySet().stream().filter(name -> !name.isEmpty()).forEach(to);
  }

  /** In order. */
  public void labelValues(String name, Consumer<String> to) throws IOException {
    if (!name.isEmpty()) {
      table.forEach(
          name,
          "",
          (value, postings) -> {
            to.accept(new String(value, UTF_8));
            return true;
          });
    }
  }

  /** In order, the values that have a series which passes the test. Stops at the first of each. */
  public void labelValues(String name, SeriesTest test, BudgetScope budget, Consumer<String> to)
      throws IOException {
    if (name.isEmpty()) {
      return;
    }
    table.forEach(
        name,
        "",
        (value, position) -> {
          Refs series = postings(file, position, budget);
          for (int i = 0; i < series.count(); i++) {
            if (test.accepts(series.get(i))) {
              to.accept(new String(value, UTF_8));
              break;
            }
          }
          budget.release(series.ownBytes());
          return true;
        });
  }

  public interface SeriesTest {
    boolean accepts(long id) throws IOException;
  }

  public interface SeriesVisitor {
    void series(SeriesCursor cursor) throws IOException;
  }

  /**
   * Checks the whole file: that symbols are sorted and unique, every series entry, their order, the
   * list of all series, and that the postings match the series' labels exactly. Throws on the first
   * problem. Needs about twenty bytes per distinct label, eight per series, and what {@link
   * IndexWriter} needs for postings.
   *
   * @param visitor called for each series, in order
   * @return the number of series
   */
  public long verify(SeriesVisitor visitor) throws IOException {
    return new Verifier().verify(visitor);
  }

  private Refs postings(String name, String value, BudgetScope budget) throws IOException {
    long position = table.postings(name, value);
    return position == PostingsTable.NONE ? Refs.NONE : postings(file, position, budget);
  }

  /**
   * The stored count of the postings list at an offset, unverified; {@link #postings} checks it.
   */
  private long count(long position) throws IOException {
    FileScanner in = new FileScanner(file, position, toc.postingsEnd(), 2 * Integer.BYTES);
    in.uint32();
    return in.uint32();
  }

  private Refs postings(ReadableFile from, long position, BudgetScope budget) throws IOException {
    if (position < toc.postings() || position >= toc.postingsEnd()) {
      throw new CorruptFile(
          file.path(),
          toc.postingsTable(),
          "postings between " + toc.postings() + " and " + toc.postingsEnd(),
          "position " + position);
    }
    FileScanner in = new FileScanner(from, position, toc.postingsEnd(), POSTINGS_WINDOW_BYTES);
    long length = in.uint32();
    in.startChecksum();
    long count = in.uint32();
    long sizeBytes = Integer.BYTES * (count + 1);
    if (length != sizeBytes || sizeBytes > in.remaining() || count > Integer.MAX_VALUE - 8) {
      throw in.corrupt(
          length + " bytes of postings, " + in.remaining() + " being left", count + " postings");
    }
    budget.charge(Refs.bytesOf(count));
    budget.work(count);
    long[] ids = new long[(int) count];
    long previous = -1;
    for (int i = 0; i < ids.length; i++) {
      ids[i] = in.uint32();
      if (ids[i] <= previous) {
        throw in.corrupt("ascending series ids", ids[i] + " after " + previous);
      }
      previous = ids[i];
    }
    in.checkChecksum("postings");
    return new Refs(ids, ids.length);
  }

  /** This index as a query sees it. For one query. */
  private final class Source implements PostingsSource<IOException> {
    private final SeriesCursor cursor = cursor();
    private final BudgetScope budget;

    Source(BudgetScope budget) {
      this.budget = budget;
    }

    @Override
    public Refs all() throws IOException {
      return postings("", "", budget);
    }

    @Override
    public Refs series(String name, String value) throws IOException {
      return postings(name, value, budget);
    }

    @Override
    public @Nullable Refs series(Condition condition, long countMax) throws IOException {
      List<Refs> matching = new ArrayList<>();
      long[] left = {countMax};
      table.forEach(
          condition.matcher().name(),
          condition.prefix(),
          (value, position) -> {
            String text = new String(value, UTF_8);
            budget.workOn(text);
            if (condition.isWanted().test(text)) {
              left[0] -= countMax == Long.MAX_VALUE ? 0 : count(position);
              if (left[0] >= 0) {
                matching.add(postings(file, position, budget));
              }
            }
            return left[0] >= 0;
          });

      return left[0] < 0 ? null : Refs.union(matching, budget);
    }

    @Override
    public int valueCount(String name) {
      return table.valueCount(name);
    }

    @Override
    public Labels labelsOf(long ref) throws IOException {
      ReadInterrupted.check();
      cursor.read(ref);
      return cursor.labels();
    }
  }

  /** The state of one {@link IndexReader#verify} pass. */
  private final class Verifier {

    private static final byte[] EMPTY = {};

    private final LabelPairs pairs = new LabelPairs();
    private final ReadableFile lists = new ReadAhead(file);
    private final PostingsTable.Walk entries;

    Verifier() throws IOException {
      entries = table.new Walk();
    }

    private long verify(SeriesVisitor visitor) throws IOException {
      symbols.checkOrder();

      Refs all = postingsOf(EMPTY, EMPTY);
      int seriesCount = checkSeries(all, visitor);
      pairs.order();
      pairs.postings(
          labels -> SeriesScanner.forEachLabel(file, toc.series(), toc.seriesEnd(), labels),
          Math.max(IndexWriter.POSTINGS_IDS_MIN, seriesCount),
          this::checkPostings);
      if (entries.next()) {
        throw corrupt(entries.position, "the end of the labels", "an entry of " + entries.entry);
      }
      return seriesCount;
    }

    /** The postings of the next table entry, which must be for the given label. */
    private Refs postingsOf(byte[] name, byte[] value) throws IOException {
      boolean isThere = entries.next();
      if (!isThere || !entries.entry.is(name, value)) {
        throw corrupt(
            entries.position,
            "an entry of " + PostingsTable.text(name, value),
            isThere ? entries.entry.toString() : "the end");
      }
      return postings(lists, entries.entry.postings, BudgetScope.unlimited());
    }

    private CorruptFile corrupt(long offset, String expected, String found) {
      return new CorruptFile(file.path(), offset, expected, found);
    }

    private int checkSeries(Refs all, SeriesVisitor visitor) throws IOException {
      SeriesScanner scanner = new SeriesScanner(file, toc.series(), toc.seriesEnd());
      SeriesCursor cursor =
          new SeriesCursor(new ReadAhead(file), toc, symbols, SeriesCursor.SCAN_CACHE_SLOTS);
      Labels previous = null;
      int count = 0;
      while (scanner.next()) {
        long id = Integer.toUnsignedLong(scanner.id());
        if (count == all.count() || all.get(count) != id) {
          throw corrupt(
              toc.postings(),
              "series " + id + " in the list of all series at position " + count,
              count == all.count() ? "its end" : "series " + all.get(count));
        }
        cursor.read(id);
        Labels labels = cursor.labels();
        if (previous != null && labels.compareTo(previous) <= 0) {
          throw corrupt(
              id * IndexFormat.SERIES_ALIGNMENT, "a series after " + previous, labels.toString());
        }
        previous = labels;
        for (int i = 0; i < cursor.labelCount(); i++) {
          pairs.add(cursor.nameSymbol(i), cursor.valueSymbol(i));
        }
        visitor.series(cursor);
        count++;
      }
      if (count != all.count()) {
        throw corrupt(toc.seriesEnd(), all.count() + " series", count + " series");
      }
      return count;
    }

    private void checkPostings(int pair, int[] ids, int start, int end) throws IOException {
      Refs found = postingsOf(symbols.symbol(pairs.name(pair)), symbols.symbol(pairs.value(pair)));
      boolean isEqual = found.count() == end - start;
      for (int i = 0; isEqual && i < found.count(); i++) {
        isEqual = found.get(i) == Integer.toUnsignedLong(ids[start + i]);
      }
      if (!isEqual) {
        throw corrupt(
            entries.entry.postings,
            "the " + (end - start) + " series with " + entries.entry,
            found.count() + " series that do not match");
      }
    }
  }
}
