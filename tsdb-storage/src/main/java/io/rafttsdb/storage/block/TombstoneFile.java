package io.rafttsdb.storage.block;

import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.file.ChannelFile;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileBytes;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.MappedFile;
import io.rafttsdb.storage.file.ObjectSort;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.file.Scratch;
import io.rafttsdb.storage.file.ScratchFile;
import io.rafttsdb.storage.file.Spool;
import io.rafttsdb.storage.model.ComputedList;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A block's file of deleted intervals, read on demand. Only blocks of backups and of other systems
 * have any. Prometheus writes them in no order, so its files are sorted into a temporary one at the
 * first lookup. Thread-safe while the file and the scratch space are open.
 */
public final class TombstoneFile {

  /** Magic and version. */
  static final int HEADER_BYTES = 5;

  /** The size of a file without entries. */
  public static final int EMPTY_BYTES = HEADER_BYTES + Integer.BYTES;

  static final TombstoneFile NONE = new TombstoneFile(null, 0);

  private static final int MAGIC = 0x0130ba30;
  private static final int VERSION = 1;

  /** A lookup reads one page. Pages grow with the file, so that their list stays within 2 MiB. */
  private static final int PAGES_MAX = 1 << 15;

  private static final int PAGE_BYTES_MIN = 256;

  record Entry(long id, long minMs, long maxMs) {

    private static final int HEAP_BYTES = 40;

    private static Entry read(FileScanner in) throws IOException {
      Entry entry = new Entry(in.uvarint(), in.zigzag(), in.zigzag());
      if (entry.id < 0 || entry.minMs > entry.maxMs) {
        throw in.corrupt(
            "a valid deleted range",
            "[" + entry.minMs + ", " + entry.maxMs + "] of series " + entry.id);
      }
      return entry;
    }

    private static void write(DiskOutput out, Entry entry) throws IOException {
      out.putUvarint(entry.id);
      out.putZigzag(entry.minMs);
      out.putZigzag(entry.maxMs);
    }

    private static int compare(Entry a, Entry b) {
      return a.id == b.id ? Long.compare(a.minMs, b.minMs) : Long.compare(a.id, b.id);
    }
  }

  private record Stored(ReadableFile file, boolean isSorted, Scratch scratch) {}

  /** All entries of the series from {@code firstId} to {@code lastId}. */
  private record Page(
      ReadableFile file, long firstId, long lastId, long start, int length, int checksum) {}

  private final @Nullable Stored stored;
  private final long count;
  private @Nullable List<Page> pages;
  private long seriesCount;

  private TombstoneFile(@Nullable Stored stored, long count) {
    this.stored = stored;
    this.count = count;
  }

  /** Does not map an empty file, since a process has only so many mappings. */
  static TombstoneFile open(Path path, Arena arena, Scratch scratch) throws IOException {
    try (ChannelFile file = ChannelFile.open(path, _ -> {})) {
      return read(file.sizeBytes() > EMPTY_BYTES ? MappedFile.map(path, arena) : file, scratch);
    }
  }

  /** Checks a whole file, and returns the count of its intervals. */
  public static long check(Path path, LongConsumer beforeRead) throws IOException {
    try (ChannelFile file = ChannelFile.open(path, beforeRead);
        Scratch scratch = Scratch.ofSystem()) {
      return read(file, scratch).count;
    }
  }

  /** Checks the whole file. */
  private static TombstoneFile read(ReadableFile file, Scratch scratch) throws IOException {
    long count = 0;
    long lastId = 0;
    boolean isSorted = true;
    for (FileScanner in = entries(file); hasEntry(in); count++) {
      long id = Entry.read(in).id;
      isSorted &= lastId <= id;
      lastId = id;
    }
    return count == 0 ? NONE : new TombstoneFile(new Stored(file, isSorted, scratch), count);
  }

  private static FileScanner entries(ReadableFile file) throws IOException {
    FileScanner in = new FileScanner(file, 0, file.sizeBytes());
    if (in.remaining() < EMPTY_BYTES) {
      throw in.corrupt("tombstones of 9 bytes or more", in.remaining() + " bytes");
    }
    in.header(MAGIC, VERSION, "tombstones");
    in.startChecksum();
    return in;
  }

  /** Verifies the checksum when it returns false. */
  private static boolean hasEntry(FileScanner in) throws IOException {
    if (in.remaining() > Integer.BYTES) {
      return true;
    }
    in.checkChecksum("the tombstones");
    return false;
  }

  public boolean isEmpty() {
    return count == 0;
  }

  /** Of the intervals. */
  public long count() {
    return count;
  }

  synchronized long seriesCount() throws IOException {
    return pages().isEmpty() ? 0 : seriesCount;
  }

  private synchronized List<Page> pages() throws IOException {
    if (stored == null) {
      return List.of();
    }
    if (pages == null) {
      pages = divide(stored.isSorted ? stored.file : sorted(stored.scratch));
    }
    return pages;
  }

  private ReadableFile sorted(Scratch scratch) throws IOException {
    try (Writer writer = new Writer(scratch)) {
      writer.addAll(this);
      ScratchFile copy = scratch.create();
      long _ = writer.writeTo(copy.out());
      return copy.written();
    }
  }

  private List<Page> divide(ReadableFile file) throws IOException {
    long pageBytes = Math.max(PAGE_BYTES_MIN, file.sizeBytes() / PAGES_MAX);
    List<Page> all = new ArrayList<>();
    long start = HEADER_BYTES;
    long firstId = 0;
    long lastId = -1;
    seriesCount = 0;
    for (FileScanner in = entries(file); hasEntry(in); ) {
      long position = in.position();
      long id = Entry.read(in).id;
      if (id != lastId) {
        if (position - start >= pageBytes) {
          all.add(page(file, firstId, id - 1, start, position));
          start = position;
          firstId = id;
        }
        seriesCount++;
        lastId = id;
      }
    }
    all.add(page(file, firstId, Long.MAX_VALUE, start, file.sizeBytes() - Integer.BYTES));
    return all;
  }

  private static Page page(ReadableFile file, long firstId, long lastId, long start, long end)
      throws IOException {
    int length = Math.toIntExact(end - start);
    return new Page(file, firstId, lastId, start, length, checksum(file.read(start, length)));
  }

  private static int checksum(byte[] bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes);
    return (int) crc.getValue();
  }

  Cursor cursor() {
    return new Cursor();
  }

  /** Looks up series in any order, fastest in ascending order. Not thread-safe. */
  final class Cursor {
    private @Nullable FileBytes rest;

    /** The ids that the rest of the page can answer for. */
    private long fromId;

    private long lastId;

    /** Of the entry whose times come next. */
    private long nextId;

    Intervals of(long id) throws IOException {
      if (isEmpty()) {
        return Intervals.NONE;
      }
      FileBytes in = rest;
      if (in == null || id < fromId || id > lastId) {
        in = load(pageOf(id));
        rest = in;
      }
      fromId = id + 1;
      List<Interval> ranges = new ArrayList<>();
      while (in.remaining() > 0 && nextId <= id) {
        long minMs = in.zigzag();
        long maxMs = in.zigzag();
        if (nextId == id) {
          ranges.add(new Interval(minMs, maxMs));
        }
        if (in.remaining() > 0) {
          nextId = in.uvarint();
        }
      }
      return ranges.isEmpty() ? Intervals.NONE : Intervals.of(ranges);
    }

    private Page pageOf(long id) throws IOException {
      List<Page> all = pages();
      int place =
          Collections.binarySearch(new ComputedList<>(all.size(), i -> all.get(i).firstId), id);
      return all.get(place >= 0 ? place : -place - 2);
    }

    private FileBytes load(Page page) throws IOException {
      byte[] bytes = page.file.read(page.start, page.length);
      FileBytes in = new FileBytes(page.file.path(), page.start, bytes, 0, bytes.length);
      if (checksum(bytes) != page.checksum) {
        throw in.corrupt("the tombstones that it had when it was opened", "others");
      }
      lastId = page.lastId;
      nextId = in.uvarint();
      return in;
    }
  }

  /** Checks only the header and the checksum, of a file that is not on this machine. */
  public static void check(InputStream file) throws IOException {
    boolean hasHeader =
        Arrays.equals(file.readNBytes(HEADER_BYTES), Arrays.copyOf(empty(), HEADER_BYTES));
    InputStream rest = new BufferedInputStream(file);
    CRC32C body = new CRC32C();
    int lastFour = 0;
    long count = 0;
    for (int next = rest.read(); next >= 0; next = rest.read()) {
      if (count++ >= Integer.BYTES) {
        body.update(lastFour >>> 24);
      }
      lastFour = lastFour << Byte.SIZE | next;
    }
    if (!hasHeader || count < Integer.BYTES || lastFour != (int) body.getValue()) {
      throw new CorruptFile(
          Path.of(Block.TOMBSTONES), 0, "a header and a matching checksum", "other bytes");
    }
  }

  /** Creates a file without entries, and forces it. */
  public static void writeEmpty(Disk disk, Path path) throws IOException {
    disk.write(path, empty());
  }

  public static byte[] empty() {
    return ByteBuffer.allocate(EMPTY_BYTES).putInt(MAGIC).put((byte) VERSION).array();
  }

  /** Takes entries in any order, and writes them sorted, with those joined that touch. */
  static final class Writer implements AutoCloseable {
    private final ObjectSort<Entry> sort;
    private boolean isEmpty = true;

    Writer(Scratch scratch) throws IOException {
      sort =
          new ObjectSort<>(scratch, new Spool.Codec<>(Entry::write, Entry::read), Entry::compare);
    }

    void add(Entry entry) throws IOException {
      sort.add(entry, Entry.HEAP_BYTES);
      isEmpty = false;
    }

    void addAll(TombstoneFile from) throws IOException {
      if (from.stored != null) {
        for (FileScanner in = entries(from.stored.file); hasEntry(in); ) {
          add(Entry.read(in));
        }
      }
    }

    boolean isEmpty() {
      return isEmpty;
    }

    /** Forces the file but leaves it open, and returns the count of its entries. */
    long writeTo(DiskOutput out) throws IOException {
      out.putInt(MAGIC);
      out.putByte(VERSION);
      out.startChecksum();
      long written;
      try {
        written = isEmpty ? 0 : writeJoined(sort.sorted(), out);
      } catch (UncheckedIOException e) {
        throw e.getCause();
      }
      out.putChecksum();
      out.force();
      return written;
    }

    private static long writeJoined(Iterator<Entry> sorted, DiskOutput out) throws IOException {
      long written = 1;
      Entry last = sorted.next();
      while (sorted.hasNext()) {
        Entry next = sorted.next();
        if (next.id == last.id && (next.minMs <= last.maxMs || next.minMs - 1 == last.maxMs)) {
          last = new Entry(last.id, last.minMs, Math.max(last.maxMs, next.maxMs));
        } else {
          Entry.write(out, last);
          written++;
          last = next;
        }
      }
      Entry.write(out, last);
      return written;
    }

    @Override
    public void close() {
      sort.close();
    }
  }

  @Override
  public String toString() {
    return count + " deleted ranges";
  }
}
