package io.rafttsdb.storage.index;

import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.index.IndexFormat.Section;
import io.rafttsdb.storage.index.IndexFormat.Toc;
import io.rafttsdb.storage.index.PostingsTable.Entry;
import java.io.IOException;
import java.util.Arrays;

/**
 * Checks a whole index file, in 4 MiB of heap: all checksums, that symbols, series and labels are
 * sorted and unique, the list of all series, and that the postings match the series' labels. Throws
 * on the first problem.
 *
 * <p>Series and postings state the same triples of name, value and series id in different orders.
 * Instead of sorting them, which would take a disk with room, it compares the sums of their 64-bit
 * hashes. Like the file's checksums, that finds faults but does not withstand forgery.
 */
public final class IndexVerifier {

  private static final int SYMBOL_OFFSETS_MAX = 1_000_000;

  private static final byte[] EMPTY = {};

  private final ReadableFile inOrder;
  private final ReadableFile anywhere;
  private final Toc toc;
  private final SymbolTable symbols;

  /** Labels may not use the empty string, which would be the first symbol. */
  private final int firstUsable;

  /** The hashes of the series' triples, less those of the postings. */
  private long balance;

  public interface SeriesVisitor {
    void series(SeriesCursor cursor) throws IOException;
  }

  private IndexVerifier(ReadableFile inOrder, ReadableFile anywhere) throws IOException {
    this.inOrder = inOrder;
    this.anywhere = anywhere;
    toc = Toc.read(anywhere);
    Section section = Section.check(inOrder, toc.symbols(), "the symbols");
    symbols = SymbolTable.of(anywhere, section, (int) (section.count() / SYMBOL_OFFSETS_MAX) + 1);
    symbols.checkOrder();
    firstUsable = symbols.count() > 0 && symbols.symbol(0).length == 0 ? 1 : 0;
  }

  /**
   * Returns the number of series.
   *
   * @param inOrder the file, for one pass from its start, which sets the pace
   * @param anywhere the same file, for all other reads
   * @param visitor called for each series in order, after that pass
   */
  public static long verify(ReadableFile inOrder, ReadableFile anywhere, SeriesVisitor visitor)
      throws IOException {
    return new IndexVerifier(inOrder, anywhere).check(visitor);
  }

  private long check(SeriesVisitor visitor) throws IOException {
    Section section = Section.check(anywhere, toc.postingsTable(), "the postings offset table");
    FileScanner table = new FileScanner(anywhere, section.start(), section.end());
    Entry first = new Entry();
    first.read(table);
    if (section.count() == 0 || !first.is(EMPTY, EMPTY)) {
      throw table.corrupt("an entry for all series", section.count() + " entries from " + first);
    }
    checkSeries(new PostingsList(anywhere, toc, first.postings));
    checkPostings(table, section.count() - 1);
    if (balance != 0) {
      throw corrupt(toc.postings(), "postings that match the labels of the series", "others");
    }
    PostingsList all = new PostingsList(anywhere, toc, first.postings);
    int count = all.remaining();
    SeriesCursor cursor = new SeriesCursor(anywhere, toc, symbols);
    while (all.remaining() > 0) {
      cursor.read(all.next());
      visitor.series(cursor);
    }
    return count;
  }

  private void checkSeries(PostingsList all) throws IOException {
    FileScanner in = new FileScanner(inOrder, toc.series(), toc.seriesEnd());
    int[] previous = {};
    long previousId = -1;
    while (padding(in) < in.remaining()) {
      in.skip(padding(in));
      long offset = in.position();
      long id = offset / IndexFormat.SERIES_ALIGNMENT;
      int[] labels = readSeries(in);
      if (all.remaining() == 0 || all.next() != id) {
        throw corrupt(toc.postings(), "series " + id + " in the list of all series", "it missing");
      }
      if (previousId >= 0 && Arrays.compare(labels, previous) <= 0) {
        throw corrupt(offset, "a series after " + describe(previousId), describe(id));
      }
      for (int i = 0; i < labels.length; i += 2) {
        balance += mix(hash(labels[i], labels[i + 1]) + id);
      }
      previous = labels;
      previousId = id;
    }
    if (all.remaining() > 0) {
      throw in.corrupt(all.remaining() + " more series", "their end");
    }
  }

  private static long padding(FileScanner in) {
    return -in.position() & (IndexFormat.SERIES_ALIGNMENT - 1);
  }

  /** The ordinals of the names and values, which sort as the labels do. */
  private int[] readSeries(FileScanner in) throws IOException {
    int length = in.length(SeriesCursor.ENTRY_BYTES_MAX, "a series entry");
    long end = in.position() + length;
    in.startChecksum();
    int count = 2 * in.length(length / 2, "a list of labels");
    int[] labels = new int[Math.min(count, 256)]; // the count may be damaged
    for (int i = 0; i < count; i++) {
      long ordinal = in.uvarint();
      int lowest = i % 2 == 0 && i > 0 ? labels[i - 2] + 1 : firstUsable;
      if (ordinal < lowest || ordinal >= symbols.count()) {
        throw in.corrupt(
            "a symbol number from " + lowest + " to " + (symbols.count() - 1), "" + ordinal);
      }
      if (i == labels.length) {
        labels = Arrays.copyOf(labels, Math.min(count, 2 * i));
      }
      labels[i] = (int) ordinal;
    }
    in.skip(end - in.position());
    in.checkChecksum("a series entry");
    return labels;
  }

  private String describe(long id) throws IOException {
    SeriesCursor cursor = new SeriesCursor(anywhere, toc, symbols);
    cursor.read(id);
    return cursor.labels().toString();
  }

  /** An entry out of order is not found, since the searches only go forwards. */
  private void checkPostings(FileScanner table, long count) throws IOException {
    SymbolSearch names = new SymbolSearch(symbols);
    SymbolSearch values = new SymbolSearch(symbols);
    Entry entry = new Entry();
    int name = SymbolSearch.ABSENT;
    for (long i = 0; i < count; i++) {
      long offset = table.position();
      byte[] previousName = entry.name;
      long previousList = entry.postings;
      entry.read(table);
      if (entry.postings <= previousList) {
        throw corrupt(offset, "postings after offset " + previousList, "some at " + entry.postings);
      }
      boolean isNewName = !Arrays.equals(entry.name, previousName);
      if (isNewName) {
        name = names.findNext(entry.name);
      }
      int value = isNewName ? values.find(entry.value) : values.findNext(entry.value);
      PostingsList list = new PostingsList(inOrder, toc, entry.postings);
      if (name < firstUsable || value < firstUsable || list.remaining() == 0) {
        throw corrupt(offset, "the next label that has series", "an entry of " + entry);
      }
      long label = hash(name, value);
      while (list.remaining() > 0) {
        balance -= mix(label + list.next());
      }
    }
    if (table.remaining() > 0) {
      throw table.corrupt("the end of " + count + " labels", table.remaining() + " bytes");
    }
  }

  private static long hash(int name, int value) {
    return mix(((long) name << 32) + value);
  }

  /** SplitMix64's finalizer: one to one, and each bit of the input affects all of the result. */
  private static long mix(long number) {
    long mixed = (number ^ (number >>> 30)) * 0xbf58476d1ce4e5b9L;
    mixed = (mixed ^ (mixed >>> 27)) * 0x94d049bb133111ebL;
    return mixed ^ (mixed >>> 31);
  }

  private CorruptFile corrupt(long offset, String expected, String found) {
    return new CorruptFile(anywhere.path(), offset, expected, found);
  }
}
