package io.rafttsdb.storage.index;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import io.rafttsdb.storage.file.ReadableFile.ChecksummedFile;
import io.rafttsdb.storage.index.IndexFormat.Section;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.Iterator;
import java.util.NoSuchElementException;

/** The symbols of an index file; the offset of one in {@code step} is in memory. Thread-safe. */
@SuppressWarnings("ArrayRecordComponent") // offsets relative to the first symbol, unsigned
record SymbolTable(ReadableFile file, int count, long start, long end, int step, int[] positions) {

  private static final int STEP = 8;

  private static final int WINDOW_BYTES = 256;

  static SymbolTable read(ReadableFile file, long offset) throws IOException {
    Section section = Section.check(file, offset, "the symbols");
    return of(ChecksummedFile.of(file, section.start(), section.end()), section, STEP);
  }

  static SymbolTable of(ReadableFile file, Section section, int step) throws IOException {
    long start = section.start();
    long end = section.end();
    if (section.count() > Math.min(end - start, Integer.MAX_VALUE)) {
      throw new CorruptFile(
          file.path(), start, "symbols in " + (end - start) + " bytes", "" + section.count());
    }
    int count = (int) section.count();
    int[] positions = new int[Math.ceilDiv(count, step)];
    FileScanner scanner = new FileScanner(file, start, end);
    for (int i = 0; i < count; i++) {
      if (i % step == 0) {
        positions[i / step] = (int) (scanner.position() - start);
      }
      scanner.skip(scanner.length("a symbol"));
    }
    if (scanner.remaining() > 0) {
      throw scanner.corrupt("the end of " + count + " symbols", scanner.remaining() + " bytes");
    }
    return new SymbolTable(file, count, start, end, step, positions);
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

  FileScanner at(int ordinal) throws IOException {
    long position = start + Integer.toUnsignedLong(positions[ordinal / step]);
    FileScanner scanner = new FileScanner(file, position, end, WINDOW_BYTES);
    for (int left = ordinal % step; left > 0; left--) {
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
}
