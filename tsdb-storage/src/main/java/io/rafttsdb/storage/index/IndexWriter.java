package io.rafttsdb.storage.index;

import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.MappedFile;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.index.SeriesCursor.ChunkMeta;
import io.rafttsdb.storage.index.SeriesCursor.SeriesScanner;
import io.rafttsdb.storage.index.SymbolTable.WrittenSymbols;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Uvarint;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;

/**
 * Writes an index file in Prometheus's format, version 2, without the obsolete label indices: first
 * the symbols, then the series in order, then the rest in {@link #finish}.
 *
 * <p>Needs four bytes per symbol, about twenty per distinct label and, while writing postings, at
 * most {@link #POSTINGS_IDS_MIN} ids or one per series, whichever is more. Everything else is read
 * back from the file. Not thread-safe.
 */
public final class IndexWriter implements Closeable {

  /** The least number of series ids that may be buffered at a time. */
  static final int POSTINGS_IDS_MIN = 1 << 22;

  private final Path path;
  private final DiskOutput out;
  private final Arena arena = Arena.ofShared();
  private final WrittenSymbols symbols = new WrittenSymbols();
  private final LabelPairs pairs = new LabelPairs();

  /** The body of the current series entry. */
  private ByteBuffer entry = ByteBuffer.allocate(1 << 10);

  private long seriesStart;
  private long seriesCount;
  private Labels previousLabels = Labels.EMPTY;
  private long previousRef = -1;

  public IndexWriter(Disk disk, Path path) throws IOException {
    this.path = path;
    this.out = new DiskOutput(disk.create(path));
    out.putInt(IndexFormat.MAGIC);
    out.putByte(IndexFormat.VERSION);
  }

  /** All label names and values, sorted bytewise, each once, with or without the empty string. */
  public void symbols(Iterator<String> sorted) throws IOException {
    if (seriesStart != 0) {
      throw new IllegalStateException(path + ": symbols were already written");
    }
    symbols.write(out, sorted);
    symbols.checksum(out, MappedFile.map(path, arena));
    seriesStart = out.position();
  }

  /** The next series in order of labels. Its chunks follow each other, with ascending refs. */
  public void series(Labels labels, List<ChunkMeta> chunks) throws IOException {
    checkSeries(labels, chunks);
    out.align(IndexFormat.SERIES_ALIGNMENT);
    if (out.position() >= IndexFormat.FILE_BYTES_MAX) {
      throw new IOException(path + ": the series section exceeds the limit of 64 GiB");
    }
    long bytesMax = Uvarint.BYTES_MAX * (2L + 2L * labels.count() + 3L * chunks.size());
    if (entry.capacity() < bytesMax) {
      entry = ByteBuffer.allocate(Math.toIntExact(bytesMax));
    }
    entry.clear();
    putLabels(labels);
    putChunks(chunks);
    if (entry.position() > SeriesCursor.ENTRY_BYTES_MAX) {
      throw new IOException(
          path
              + ": can't write "
              + chunks.size()
              + " chunks of the series "
              + labels
              + ": the limit of its entry is "
              + SeriesCursor.ENTRY_BYTES_MAX
              + " bytes");
    }
    out.putUvarint(entry.position());
    out.startChecksum();
    out.putBytes(entry.array(), 0, entry.position());
    out.putChecksum();
    previousLabels = labels;
    seriesCount++;
  }

  private void checkSeries(Labels labels, List<ChunkMeta> chunks) {
    if (seriesStart == 0) {
      throw new IllegalStateException(path + ": symbols must be written before series");
    }
    if (seriesCount > 0 && labels.compareTo(previousLabels) <= 0) {
      throw new IllegalArgumentException(
          "series " + labels + " after " + previousLabels + ": expected ascending order");
    }
    if (chunks.isEmpty()) {
      throw new IllegalArgumentException("series " + labels + " has no chunks");
    }
    for (int i = 1; i < chunks.size(); i++) {
      if (chunks.get(i).minMs() <= chunks.get(i - 1).maxMs()) {
        throw new IllegalArgumentException(
            String.format(
                Locale.ROOT,
                "series %s: chunk %s begins before the end of %s",
                labels,
                chunks.get(i),
                chunks.get(i - 1)));
      }
    }
  }

  private void putLabels(Labels labels) throws IOException {
    byte[] canonical = labels.canonical();
    Uvarint.put(entry, labels.count());
    for (int at = 0; at < canonical.length; ) {
      int nameEnd = Labels.endOfString(canonical, at);
      int valueEnd = Labels.endOfString(canonical, nameEnd);
      int name = ordinal(labels, Labels.startOfString(canonical, at), nameEnd);
      int value = ordinal(labels, Labels.startOfString(canonical, nameEnd), valueEnd);
      Uvarint.put(entry, name);
      Uvarint.put(entry, value);
      pairs.add(name, value);
      at = valueEnd;
    }
  }

  private int ordinal(Labels labels, int start, int end) throws IOException {
    int ordinal = symbols.ordinal(labels.canonical(), start, end);
    if (ordinal < 0) {
      throw new IllegalArgumentException(
          "series " + labels + " has a name or value that is not among the symbols");
    }
    return ordinal;
  }

  private void putChunks(List<ChunkMeta> chunks) {
    Uvarint.put(entry, chunks.size());
    long endMs = 0;
    long ref = 0;
    for (int i = 0; i < chunks.size(); i++) {
      ChunkMeta chunk = chunks.get(i);
      if (chunk.ref() <= previousRef) {
        throw new IllegalArgumentException(
            "chunk " + chunk + " after ref " + previousRef + ": expected ascending order");
      }
      Uvarint.put(entry, i == 0 ? zigzag(chunk.minMs()) : chunk.minMs() - endMs);
      Uvarint.put(entry, chunk.maxMs() - chunk.minMs());
      Uvarint.put(entry, i == 0 ? chunk.ref() : zigzag(chunk.ref() - ref));
      endMs = chunk.maxMs();
      ref = chunk.ref();
      previousRef = ref;
    }
  }

  private static long zigzag(long value) {
    return (value << 1) ^ (value >> 63);
  }

  /** Writes the postings, their offset table and the table of contents, and forces the file. */
  public void finish() throws IOException {
    if (seriesStart == 0) {
      throw new IllegalStateException(path + ": no symbols were written");
    }
    long seriesEnd = out.position();
    out.flush();
    pairs.order();
    try (Arena mapping = Arena.ofShared()) {
      ReadableFile written = MappedFile.map(path, mapping);
      out.align(IndexFormat.POSTINGS_ALIGNMENT);
      long postingsStart = out.position();
      putAllPostings(written, seriesEnd);
      pairs.postings(
          visitor -> SeriesScanner.forEachLabel(written, seriesStart, seriesEnd, visitor),
          Math.max(POSTINGS_IDS_MIN, seriesCount),
          (pair, ids, start, end) -> putPostings(ids, start, end));
      long tableStart = out.position();
      putPostingsTable(postingsStart);
      putToc(postingsStart, tableStart);
    }
    out.force();
  }

  private void putAllPostings(ReadableFile written, long seriesEnd) throws IOException {
    startPostings(seriesCount);
    SeriesScanner scanner = new SeriesScanner(written, seriesStart, seriesEnd);
    while (scanner.next()) {
      out.putInt(scanner.id());
    }
    out.putChecksum();
  }

  private void putPostings(int[] ids, int start, int end) throws IOException {
    startPostings(end - start);
    for (int i = start; i < end; i++) {
      out.putInt(ids[i]);
    }
    out.putChecksum();
  }

  private void startPostings(long count) throws IOException {
    out.putInt(sectionLength(Integer.BYTES * (count + 1)));
    out.startChecksum();
    out.putInt((int) count);
  }

  private void putPostingsTable(long postingsStart) throws IOException {
    long start = out.position();
    out.putInt(0);
    out.startChecksum();
    out.putInt(pairs.size() + 1);
    long position = postingsStart;
    putTableEntry(new byte[0], new byte[0], position);
    position += IndexFormat.POSTINGS_EXTRA_BYTES + Integer.BYTES * seriesCount;
    for (int pair = 0; pair < pairs.size(); pair++) {
      putTableEntry(symbols.symbol(pairs.name(pair)), symbols.symbol(pairs.value(pair)), position);
      position += IndexFormat.POSTINGS_EXTRA_BYTES + (long) Integer.BYTES * pairs.count(pair);
    }
    if (position != start) {
      throw new IllegalStateException(
          path + ": postings end at " + start + ", expected " + position);
    }
    long end = out.position();
    if (end > IndexFormat.FILE_BYTES_MAX) {
      throw new IOException(path + ": the index exceeds the limit of 64 GiB");
    }
    out.putChecksum();
    out.flush();
    out.overwrite(start, WrittenSymbols.bigEndian(sectionLength(end - start - Integer.BYTES)));
  }

  private void putTableEntry(byte[] name, byte[] value, long position) throws IOException {
    out.putByte(IndexFormat.POSTINGS_KEY_STRINGS);
    out.putSized(name);
    out.putSized(value);
    out.putUvarint(position);
  }

  private void putToc(long postingsStart, long tableStart) throws IOException {
    out.startChecksum();
    out.putLong(IndexFormat.HEADER_BYTES);
    out.putLong(seriesStart);
    out.putLong(0);
    out.putLong(0);
    out.putLong(postingsStart);
    out.putLong(tableStart);
    out.putChecksum();
  }

  static int sectionLength(long length) throws IOException {
    if (length > IndexFormat.SECTION_BYTES_MAX) {
      throw new IOException("index section of " + length + " bytes, expected less than 4 GiB");
    }
    return (int) length;
  }

  @Override
  public void close() throws IOException {
    if (arena.scope().isAlive()) {
      arena.close();
    }
    out.close();
  }
}
