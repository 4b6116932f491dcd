package io.rafttsdb.storage.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.ScratchFile;
import io.rafttsdb.storage.index.ExternalSort.Groups;
import io.rafttsdb.storage.model.Labels;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.NoSuchElementException;

/** Picks exactly the symbols that some series use, in bounded memory. Not thread-safe. */
final class UsedSymbols implements Closeable {

  private static final int RECENT_SLOTS = 1 << 14;

  private final ScratchFile texts;
  private final WrittenSymbols candidates;
  private final ExternalSort positions;

  /** The names of its scratch files begin with {@code path}. */
  UsedSymbols(Disk disk, Path path) {
    texts = new ScratchFile(disk, path.resolveSibling(path.getFileName() + "-texts"));
    candidates = new WrittenSymbols(disk, path.resolveSibling(path.getFileName() + "-slots"));
    positions = new ExternalSort(disk, path);
  }

  /** Call it once. The result is sorted, and throws read errors as {@link UncheckedIOException}. */
  Iterator<String> among(Iterator<String> sorted, Iterator<Labels> series) throws IOException {
    try (candidates) {
      candidates.write(texts.out(), sorted);
      candidates.open(texts.written());
      mark(series);
    }
    return new Marked(positions.sorted());
  }

  private void mark(Iterator<Labels> series) throws IOException {
    long[] recent = new long[RECENT_SLOTS]; // spares the sort most repeats
    while (series.hasNext()) {
      Labels labels = series.next();
      byte[] canonical = labels.canonical();
      for (int at = 0; at < canonical.length; at = Labels.endOfString(canonical, at)) {
        long symbol = candidates.find(labels, at);
        int slot = WrittenSymbols.ordinal(symbol) % RECENT_SLOTS;
        if (recent[slot] != symbol) {
          recent[slot] = symbol;
          positions.add(WrittenSymbols.position(symbol), 0);
        }
      }
    }
  }

  @Override
  public void close() throws IOException {
    try (texts;
        positions) {
      // Closes both, even if one fails.
    }
  }

  private final class Marked implements Iterator<String> {
    private final Groups marks;
    private boolean hasNext;

    Marked(Groups marks) throws IOException {
      this.marks = marks;
      this.hasNext = marks.nextKey();
    }

    @Override
    public boolean hasNext() {
      return hasNext;
    }

    @Override
    public String next() {
      if (!hasNext) {
        throw new NoSuchElementException();
      }
      try {
        String symbol = new String(candidates.textAt(marks.key()), UTF_8);
        for (long left = marks.count(); left > 0; left--) {
          int _ = marks.nextValue();
        }
        hasNext = marks.nextKey();
        return symbol;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
