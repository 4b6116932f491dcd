package io.rafttsdb.storage.index;

import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.MappedFile;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.file.ScratchFile;
import io.rafttsdb.storage.index.ExternalSort.Groups;
import io.rafttsdb.storage.index.SeriesCursor.ChunkMeta;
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
import java.util.zip.CRC32C;

/**
 * Writes an index file in Prometheus's format, version 2, without the obsolete label indices: first
 * the symbols, then the series in order, then the rest in {@link #finish}.
 *
 * <p>Needs about 10 MiB of heap at most, and the entry of one series. What grows with the index is
 * in scratch files beside it, which {@link #close} deletes. Not thread-safe.
 */
public final class IndexWriter implements Closeable {

  /** The key of the empty name and value, whose list has all series. */
  private static final long ALL = 0;

  private final Disk disk;
  private final Path path;
  private final DiskOutput out;
  private final Arena arena = Arena.ofShared();
  private final WrittenSymbols symbols;

  /** Series ids by label. A key has the positions of the name and the value among the symbols. */
  private final ExternalSort postings;

  /** The body of the current series entry. */
  private ByteBuffer entry = ByteBuffer.allocate(1 << 10);

  private long seriesStart;
  private long seriesCount;
  private Labels previousLabels = Labels.EMPTY;
  private long previousRef = -1;

  public IndexWriter(Disk disk, Path path) throws IOException {
    this.disk = disk;
    this.path = path;
    this.symbols = new WrittenSymbols(disk, path.resolveSibling("scratch-symbols"));
    this.postings = new ExternalSort(disk, path.resolveSibling("scratch-postings"));
    this.out = new DiskOutput(disk.create(path));
    out.putInt(IndexFormat.MAGIC);
    out.putByte(IndexFormat.VERSION);
  }

  /** All label names and values, sorted bytewise, each once, with or without the empty string. */
  public void symbols(Iterator<String> sorted) throws IOException {
    if (seriesStart != 0) {
      throw new IllegalStateException(path + ": symbols were already written");
    }
    out.putInt(0); // the length, the count and the checksum are filled in below
    long start = out.position();
    out.putInt(0);
    symbols.write(out, sorted);
    long end = out.position();
    out.putInt(0);
    out.flush();
    overwrite(start - Integer.BYTES, sectionLength(end - start));
    overwrite(start, symbols.count());
    ReadableFile written = MappedFile.map(path, arena);
    overwrite(end, checksum(written, start, end));
    symbols.open(written);
    seriesStart = out.position();
  }

  /** As {@link #symbols(Iterator)}, but writes only those that these series use. */
  public void symbols(Iterator<String> sorted, Iterator<Labels> series) throws IOException {
    try (UsedSymbols used = new UsedSymbols(disk, path.resolveSibling("scratch-used"))) {
      symbols(used.among(sorted, series));
    }
  }

  private static int checksum(ReadableFile file, long start, long end) throws IOException {
    CRC32C crc = new CRC32C();
    for (long at = start; at < end; at += FileScanner.WINDOW_BYTES) {
      crc.update(file.read(at, (int) Math.min(FileScanner.WINDOW_BYTES, end - at)));
    }
    return (int) crc.getValue();
  }

  private void overwrite(long position, int number) throws IOException {
    out.overwrite(position, ByteBuffer.allocate(Integer.BYTES).putInt(number).array());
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
    putLabels(labels, (int) (out.position() / IndexFormat.SERIES_ALIGNMENT));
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

  private void putLabels(Labels labels, int id) throws IOException {
    byte[] canonical = labels.canonical();
    Uvarint.put(entry, labels.count());
    postings.add(ALL, id);
    for (int at = 0; at < canonical.length; at = labels.endOfLabel(at)) {
      long name = symbols.find(labels, at);
      long value = symbols.find(labels, Labels.endOfString(canonical, at));
      Uvarint.put(entry, WrittenSymbols.ordinal(name));
      Uvarint.put(entry, WrittenSymbols.ordinal(value));
      postings.add((WrittenSymbols.position(name) << 32) | WrittenSymbols.position(value), id);
    }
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
    if (seriesCount == 0) {
      throw new IllegalStateException(path + ": no series were written");
    }
    symbols.close(); // each scratch file goes as early as it can, to leave room for the index
    out.align(IndexFormat.POSTINGS_ALIGNMENT);
    long postingsStart = out.position();
    try (ScratchFile lists = new ScratchFile(disk, path.resolveSibling("scratch-lists"))) {
      int listCount = putPostings(lists.out());
      postings.close();
      long tableStart = out.position();
      putPostingsTable(lists.written(), listCount, postingsStart);
      putToc(postingsStart, tableStart);
    }
    out.force();
  }

  /** Notes each list's key and length for the table, and returns the number of lists. */
  private int putPostings(DiskOutput lists) throws IOException {
    Groups labels = postings.sorted();
    int listCount = 0;
    for (long key = 0; labels.nextKey(); key = labels.key()) {
      out.putInt(sectionLength(Integer.BYTES * (labels.count() + 1)));
      out.startChecksum();
      out.putInt((int) labels.count());
      for (long left = labels.count(); left > 0; left--) {
        out.putInt(labels.nextValue());
      }
      out.putChecksum();
      lists.putUvarint(labels.key() - key);
      lists.putUvarint(labels.count());
      listCount++;
    }
    return listCount;
  }

  private void putPostingsTable(ReadableFile lists, int listCount, long postingsStart)
      throws IOException {
    long start = out.position();
    out.putInt(0);
    out.startChecksum();
    out.putInt(listCount);
    long position = postingsStart;
    FileScanner in = new FileScanner(lists, 0, lists.sizeBytes());
    long key = 0;
    while (in.remaining() > 0) {
      key += in.uvarint();
      putTableEntry(symbols.textAt(key >>> 32), symbols.textAt(key & 0xffffffffL), position);
      position += IndexFormat.POSTINGS_EXTRA_BYTES + Integer.BYTES * in.uvarint();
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
    overwrite(start, sectionLength(end - start - Integer.BYTES));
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
    try (out;
        symbols;
        postings) {
      if (arena.scope().isAlive()) {
        arena.close();
      }
    }
  }
}
