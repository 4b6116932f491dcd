package io.rafttsdb.storage.index;

import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.FileBytes;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import java.io.IOException;
import java.util.stream.LongStream;

/** Constants of Prometheus's index file, version 2; docs/format/block.md describes it. */
final class IndexFormat {

  static final int MAGIC = 0xbaaad700;

  static final int VERSION = 2;
  static final int VERSION_OFFSET = 4;

  /** Magic and version; the symbols follow. */
  static final int HEADER_BYTES = 5;

  /** Six offsets and their checksum, at the end of the file. */
  static final int TOC_BYTES = 6 * Long.BYTES + Integer.BYTES;

  /** A series begins at a multiple of this; its id is its offset divided by this. */
  static final int SERIES_ALIGNMENT = 16;

  /** Ids of series have 32 bits. */
  static final long FILE_BYTES_MAX = SERIES_ALIGNMENT * (1L << 32);

  static final int POSTINGS_ALIGNMENT = 4;

  /** Strings per entry of the postings offset table: name and value. */
  static final int POSTINGS_KEY_STRINGS = 2;

  /** Length, count and checksum of a postings list. */
  static final int POSTINGS_EXTRA_BYTES = 3 * Integer.BYTES;

  /** The longest section that a four-byte length allows. */
  static final long SECTION_BYTES_MAX = (1L << 32) - 1;

  private IndexFormat() {}

  /** The table of contents: offsets of the sections. Zero padding may precede the first series. */
  record Toc(
      long symbols,
      long series,
      long seriesEnd,
      long postings,
      long postingsEnd,
      long postingsTable) {

    static Toc read(ReadableFile file) throws IOException {
      checkHeader(file);
      long start = file.sizeBytes() - IndexFormat.TOC_BYTES;
      byte[] bytes = file.read(start, IndexFormat.TOC_BYTES);
      FileBytes.checkChecksum(
          file.path(), start, bytes, 0, bytes.length - Integer.BYTES, "the table of contents");
      FileBytes in = new FileBytes(file.path(), start, bytes, 0, bytes.length);
      long symbols = in.int64();
      long series = in.int64();
      long labelIndices = in.int64();
      long labelTable = in.int64();
      long postings = in.int64();
      long postingsTable = in.int64();
      long[] all = {symbols, series, labelIndices, labelTable, postings, postingsTable, start};
      for (long position : all) {
        if (position < 0 || position > start) {
          throw new CorruptFile(
              file.path(), start, "section offsets below " + start, "" + position);
        }
      }
      if (symbols < IndexFormat.HEADER_BYTES
          || series <= symbols
          || postings < series
          || postingsTable <= postings) {
        throw new CorruptFile(
            file.path(),
            start,
            "symbols, series, postings and their table in this order",
            "offsets " + symbols + ", " + series + ", " + postings + ", " + postingsTable);
      }
      return new Toc(
          symbols, series, next(series, all), postings, next(postings, all), postingsTable);
    }

    private static void checkHeader(ReadableFile file) throws IOException {
      if (file.sizeBytes() < IndexFormat.HEADER_BYTES + IndexFormat.TOC_BYTES) {
        throw new CorruptFile(
            file.path(),
            0,
            "an index of at least " + (IndexFormat.HEADER_BYTES + IndexFormat.TOC_BYTES) + " bytes",
            file.sizeBytes() + " bytes");
      }
      new FileScanner(file, 0, IndexFormat.HEADER_BYTES)
          .header(IndexFormat.MAGIC, IndexFormat.VERSION, "an index");
    }

    private static long next(long position, long[] all) {
      return LongStream.of(all).filter(other -> other > position).min().orElse(Long.MAX_VALUE);
    }
  }

  /** A section: length, count, the content in [start, end), checksum. */
  record Section(long count, long start, long end) {

    /** Reads the section at an offset once to verify its checksum before its content is trusted. */
    static Section check(ReadableFile file, long offset, String what) throws IOException {
      FileScanner scanner = new FileScanner(file, offset, file.sizeBytes());
      long length = scanner.uint32();
      if (length < Integer.BYTES || length > scanner.remaining() - Integer.BYTES) {
        throw scanner.corrupt(
            what + " of 4 to " + (scanner.remaining() - Integer.BYTES) + " bytes", "" + length);
      }
      long end = scanner.position() + length;
      scanner.startChecksum();
      long count = scanner.uint32();
      long start = scanner.position();
      scanner.skip(end - start);
      scanner.checkChecksum(what);
      return new Section(count, start, end);
    }
  }
}
