package io.rafttsdb.storage.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.file.ReadableFile.ChecksummedFile;
import io.rafttsdb.storage.index.IndexFormat.Section;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.Locale;
import java.util.NoSuchElementException;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** The symbols of an index file; the offset of every eighth is kept in memory. Thread-safe. */
@SuppressWarnings("ArrayRecordComponent") // offsets relative to the first symbol, unsigned
record SymbolTable(ReadableFile file, int count, long start, long end, int[] positions) {

  private static final int STEP = 8;

  private static final int WINDOW_BYTES = 256;

  static SymbolTable read(ReadableFile file, long offset) throws IOException {
    Section section = Section.check(file, offset, "the symbols");
    long start = section.start();
    long end = section.end();
    if (section.count() > (end - start)) {
      throw new CorruptFile(
          file.path(), offset, "symbols in " + (end - start) + " bytes", "" + section.count());
    }
    int count = (int) section.count();
    int[] positions = new int[(count + STEP - 1) / STEP];
    ChecksummedFile checksummed = ChecksummedFile.of(file, start, end);
    FileScanner scanner = new FileScanner(checksummed, start, end);
    for (int i = 0; i < count; i++) {
      if (i % STEP == 0) {
        positions[i / STEP] = (int) (scanner.position() - start);
      }
      scanner.skip(scanner.length("a symbol"));
    }
    if (scanner.remaining() > 0) {
      throw scanner.corrupt("the end of " + count + " symbols", scanner.remaining() + " bytes");
    }
    return new SymbolTable(checksummed, count, start, end, positions);
  }

  /** Checks that they are sorted bytewise, each once. */
  void checkOrder() throws IOException {
    FileScanner scanner = new FileScanner(file, start, end);
    byte[] previous = {};
    for (int i = 0; i < count; i++) {
      long position = scanner.position();
      byte[] symbol = scanner.bytes(scanner.length("a symbol"));
      if (i > 0 && Arrays.compareUnsigned(previous, symbol) >= 0) {
        throw new CorruptFile(
            file.path(),
            position,
            "a symbol after \"" + new String(previous, UTF_8) + "\"",
            "\"" + new String(symbol, UTF_8) + "\"");
      }
      previous = symbol;
    }
  }

  byte[] symbol(int ordinal) throws IOException {
    FileScanner scanner = at(ordinal);
    return scanner.bytes(scanner.length("a symbol"));
  }

  /** A symbol with its length prefix, as stored in the file. */
  byte[] entry(int ordinal) throws IOException {
    FileScanner scanner = at(ordinal);
    long position = scanner.position();
    int length = scanner.length("a symbol");
    int prefix = (int) (scanner.position() - position);
    byte[] entry = new byte[prefix + length];
    scanner.bytes(entry, prefix, length);
    for (int i = 0, rest = length; i < prefix; i++, rest >>>= 7) {
      entry[i] = (byte) (i + 1 < prefix ? rest | 0x80 : rest);
    }
    return entry;
  }

  private FileScanner at(int ordinal) throws IOException {
    long position = start + Integer.toUnsignedLong(positions[ordinal / STEP]);
    FileScanner scanner = new FileScanner(file, position, end, WINDOW_BYTES);
    for (int i = 0; i < ordinal % STEP; i++) {
      scanner.skip(scanner.length("a symbol"));
    }
    return scanner;
  }

  /** All symbols in order. Read errors are thrown as {@link UncheckedIOException}. */
  Iterator<String> iterator() throws IOException {
    FileScanner scanner = new FileScanner(file, start, end);
    return new Iterator<>() {
      @Override
      public boolean hasNext() {
        return scanner.remaining() > 0;
      }

      @Override
      public String next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        try {
          return new String(scanner.bytes(scanner.length("a symbol")), UTF_8);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
    };
  }

  /**
   * The symbols of an index that is being written: their offsets in the file are kept in memory,
   * four bytes each, the strings themselves are looked up in the file. Not thread-safe.
   */
  static final class WrittenSymbols {

    private static final int CACHE_SLOTS = 1 << 12;

    private static final int UVARINT_BYTES_MAX = 5;

    /** Offsets relative to the symbols' section, as unsigned numbers. */
    private int[] positions = new int[1 << 8];

    private int count;
    private final byte[][] cachedStrings = new byte[CACHE_SLOTS][];
    private final int[] cachedOrdinals = new int[CACHE_SLOTS];
    private byte[] scratch = new byte[1 << 8];
    private @Nullable ReadableFile file;

    /** The section begins with a length, a count and the empty string, which need not be given. */
    void write(DiskOutput out, Iterator<String> sorted) throws IOException {
      long start = out.position();
      out.putInt(0);
      out.putInt(0);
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
      long end = out.position();
      out.putInt(0);
      out.flush();
      out.overwrite(start, bigEndian(IndexWriter.sectionLength(end - start - Integer.BYTES)));
      out.overwrite(start + Integer.BYTES, bigEndian(count));
    }

    private void add(DiskOutput out, byte[] symbol) throws IOException {
      if (count == positions.length) {
        positions = Arrays.copyOf(positions, Math.addExact(count, count >> 1));
      }
      positions[count++] = IndexWriter.sectionLength(out.position() - IndexFormat.HEADER_BYTES);
      out.putSized(symbol);
    }

    /** Writes the checksum of the section; symbols can be looked up from now on. */
    void checksum(DiskOutput out, ReadableFile written) throws IOException {
      long start = IndexFormat.HEADER_BYTES + Integer.BYTES;
      long end = written.sizeBytes() - Integer.BYTES;
      FileScanner scanner = new FileScanner(written, start, end);
      CRC32C crc = new CRC32C();
      byte[] part = new byte[FileScanner.WINDOW_BYTES];
      while (scanner.remaining() > 0) {
        int length = (int) Math.min(part.length, scanner.remaining());
        scanner.bytes(part, 0, length);
        crc.update(part, 0, length);
      }
      out.overwrite(end, bigEndian((int) crc.getValue()));
      file = written;
    }

    static byte[] bigEndian(int number) {
      return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    /** The ordinal of a symbol, or -1 if it is absent. */
    int ordinal(byte[] bytes, int start, int end) throws IOException {
      int hash = 0;
      for (int i = start; i < end; i++) {
        hash = hash * 31 + bytes[i];
      }
      int slot = (hash ^ hash >>> 12) & CACHE_SLOTS - 1;
      byte[] cached = cachedStrings[slot];
      if (cached != null && Arrays.equals(cached, 0, cached.length, bytes, start, end)) {
        return cachedOrdinals[slot];
      }
      int ordinal = search(bytes, start, end);
      if (ordinal >= 0) {
        cachedStrings[slot] = Arrays.copyOfRange(bytes, start, end);
        cachedOrdinals[slot] = ordinal;
      }
      return ordinal;
    }

    private int search(byte[] bytes, int start, int end) throws IOException {
      int low = 0;
      int high = count - 1;
      while (low <= high) {
        int middle = (low + high) >>> 1;
        int length = load(middle);
        int order = Arrays.compareUnsigned(scratch, 0, length, bytes, start, end);
        if (order == 0) {
          return middle;
        }
        if (order < 0) {
          low = middle + 1;
        } else {
          high = middle - 1;
        }
      }
      return -1;
    }

    byte[] symbol(int ordinal) throws IOException {
      int length = load(ordinal); // may replace the scratch array
      return Arrays.copyOf(scratch, length);
    }

    /** Copies a symbol to the start of the scratch array, and returns its length. */
    private int load(int ordinal) throws IOException {
      ReadableFile written = file;
      if (written == null) {
        throw new IllegalStateException("symbols are looked up before they are complete");
      }
      long position = IndexFormat.HEADER_BYTES + Integer.toUnsignedLong(positions[ordinal]);
      long nextPosition =
          ordinal + 1 < count
              ? IndexFormat.HEADER_BYTES + Integer.toUnsignedLong(positions[ordinal + 1])
              : written.sizeBytes() - Integer.BYTES;
      int size = (int) (nextPosition - position);
      if (size + UVARINT_BYTES_MAX > scratch.length) {
        scratch = new byte[size * 2];
      }
      written.read(position, scratch, 0, size);
      int prefix = 1;
      while (scratch[prefix - 1] < 0) {
        prefix++;
      }
      System.arraycopy(scratch, prefix, scratch, 0, size - prefix);
      return size - prefix;
    }
  }
}
