package io.rafttsdb.storage.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.file.Disk;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileBytes;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.file.ScratchFile;
import io.rafttsdb.storage.index.ExternalSort.Groups;
import io.rafttsdb.storage.model.Labels;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Locale;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Writes symbols, and finds them again by their text, in about 2 MiB of heap. Not thread-safe.
 *
 * <p>A symbol's <em>position</em> is its distance in bytes from the first, the empty string. It has
 * 32 bits, and sorts like the text. A scratch file has the hash, position and ordinal of each
 * symbol, sorted by hash and then text, so that a binary search also copes with equal hashes.
 */
final class WrittenSymbols implements Closeable {

  // A slot of the scratch file begins with the hash.
  private static final int POSITION = Integer.BYTES;
  private static final int SLOT_BYTES = 3 * Integer.BYTES;

  private static final int BUCKETS_MAX = 250_000;
  private static final int CACHE_SLOTS = 1 << 12;
  private static final int CACHED_BYTES_MAX = 256;

  /** Size of the first read, which covers most symbols. */
  private static final int AHEAD_BYTES = 64;

  private final ExternalSort byHash;
  private final ScratchFile slots;
  private final CRC32C crc = new CRC32C();
  private final ByteBuffer slot = ByteBuffer.allocate(SLOT_BYTES);
  private final byte[] ahead = new byte[AHEAD_BYTES];
  private final byte[][] cachedTexts = new byte[CACHE_SLOTS][];
  private final long[] cachedSymbols = new long[CACHE_SLOTS];
  private long start;
  private int count;

  /** The first slot of each range of hashes. */
  private int[] buckets = {};

  private @Nullable Opened opened;

  private record Opened(ReadableFile texts, ReadableFile slots) {}

  /** The names of its scratch files begin with {@code path}. */
  WrittenSymbols(Disk disk, Path path) {
    byHash = new ExternalSort(disk, path.resolveSibling(path.getFileName() + "-runs"));
    slots = new ScratchFile(disk, path);
  }

  /** Writes each with its length. The empty string comes first, and need not be given. */
  void write(DiskOutput out, Iterator<String> sorted) throws IOException {
    start = out.position();
    byte[] previous = {};
    add(out, previous);
    for (boolean isFirst = true; sorted.hasNext(); isFirst = false) {
      String symbol = sorted.next();
      byte[] bytes = symbol.getBytes(UTF_8);
      if (isFirst && bytes.length == 0) {
        continue;
      }
      if (Arrays.compareUnsigned(previous, bytes) >= 0) {
        throw new IllegalArgumentException(
            String.format(
                Locale.ROOT,
                "symbol \"%s\" after \"%s\": expected ascending order",
                symbol,
                new String(previous, UTF_8)));
      }
      add(out, bytes);
      previous = bytes;
    }
  }

  private void add(DiskOutput out, byte[] text) throws IOException {
    long position = Integer.toUnsignedLong(IndexWriter.sectionLength(out.position() - start));
    byHash.add((hash(text, 0, text.length) << 32) | position, count++);
    out.putSized(text);
  }

  int count() {
    return count;
  }

  /** Allows lookups, given the file that the symbols were written to. */
  void open(ReadableFile texts) throws IOException {
    buckets = new int[Math.min(count, BUCKETS_MAX) + 1];
    try (byHash) {
      for (Groups each = byHash.sorted(); each.nextKey(); ) {
        slots.out().putLong(each.key());
        slots.out().putInt(each.nextValue());
        buckets[bucket(each.key() >>> 32) + 1]++;
      }
    }
    for (int i = 1; i < buckets.length; i++) {
      buckets[i] += buckets[i - 1];
    }
    opened = new Opened(texts, slots.written());
  }

  private long hash(byte[] bytes, int from, int to) {
    crc.reset();
    crc.update(bytes, from, to - from);
    return crc.getValue();
  }

  private int bucket(long hash) {
    return (int) ((hash * (buckets.length - 1)) >>> 32);
  }

  /**
   * The name or value that begins at an offset of the canonical labels, for {@link #position} and
   * {@link #ordinal}.
   */
  long find(Labels labels, int offset) throws IOException {
    byte[] bytes = labels.canonical();
    int from = Labels.startOfString(bytes, offset);
    int to = Labels.endOfString(bytes, offset);
    long hash = hash(bytes, from, to);
    int place = (int) hash & (CACHE_SLOTS - 1);
    byte[] cached = cachedTexts[place];
    if (cached != null && Arrays.equals(cached, 0, cached.length, bytes, from, to)) {
      return cachedSymbols[place];
    }
    byte[] text = Arrays.copyOfRange(bytes, from, to);
    if (!loadSlot(hash, text)) {
      throw new IllegalArgumentException(
          "series " + labels + " has a name or value that is not among the symbols");
    }
    if (text.length <= CACHED_BYTES_MAX) {
      cachedTexts[place] = text;
      cachedSymbols[place] = slot.getLong(POSITION);
    }
    return slot.getLong(POSITION);
  }

  static long position(long symbol) {
    return symbol >>> 32;
  }

  static int ordinal(long symbol) {
    return (int) symbol;
  }

  private boolean loadSlot(long hash, byte[] text) throws IOException {
    int low = buckets[bucket(hash)];
    int high = buckets[bucket(hash) + 1] - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      opened().slots().read((long) middle * SLOT_BYTES, slot.array(), 0, SLOT_BYTES);
      int order = Integer.compareUnsigned(slot.getInt(0), (int) hash);
      if (order == 0) {
        order = Arrays.compareUnsigned(textAt(position(slot.getLong(POSITION))), text);
      }
      if (order == 0) {
        return true;
      }
      if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return false;
  }

  /** Needs no scratch file, so it also works after {@link #close}. */
  byte[] textAt(long position) throws IOException {
    ReadableFile texts = opened().texts();
    long offset = start + position;
    int size = (int) Math.min(AHEAD_BYTES, texts.sizeBytes() - offset);
    texts.read(offset, ahead, 0, size);
    FileBytes in = new FileBytes(texts.path(), offset, ahead, 0, size);
    int length = in.uvarint(Integer.MAX_VALUE, "a symbol");
    return length <= in.remaining()
        ? Arrays.copyOfRange(ahead, in.position(), in.position() + length)
        : texts.read(in.fileOffset(), length);
  }

  private Opened opened() {
    if (opened == null) {
      throw new IllegalStateException("symbols are looked up before they are complete");
    }
    return opened;
  }

  @Override
  public void close() throws IOException {
    try (byHash;
        slots) {
      // Closes both, even if one fails.
    }
  }
}
