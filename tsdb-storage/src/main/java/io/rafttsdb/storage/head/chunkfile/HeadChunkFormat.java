package io.rafttsdb.storage.head.chunkfile;

import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.CorruptChunk;
import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.file.DiskOutput;
import io.rafttsdb.storage.file.FileScanner;
import io.rafttsdb.storage.file.ReadableFile;
import java.io.IOException;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.function.LongPredicate;

/** Names and constants of chunks_head; docs/format/chunks-head.md describes it. */
final class HeadChunkFormat {

  /** "RTCH". */
  static final int MAGIC = 0x52544348;

  static final int VERSION = 1;
  static final int VERSION_OFFSET = 4;

  /** Magic, version, three zeros, file number, checksum; the first record follows. */
  static final int HEADER_BYTES = 16;

  /** The fields before a record's length: ref, first and last timestamp, encoding. */
  static final int RECORD_FIXED_BYTES = 3 * Long.BYTES + 1;

  /** Largest overhead of a record: fixed fields, longest length and checksum. */
  static final int RECORD_EXTRA_BYTES_MAX = RECORD_FIXED_BYTES + 5 + Integer.BYTES;

  /** A mark: a record without data. */
  static final int MARK_BYTES = RECORD_FIXED_BYTES + 1 + Integer.BYTES;

  /** Series ref of a mark; no series has it. */
  static final long MARK_REF = 0;

  /** Encoding of a mark; no chunk has it. */
  static final int MARK_ENCODING = 0;

  /** Upper bound of a file's length; it has room for the longest chunk and its marks. */
  static final long FILE_BYTES_MAX = 1 << 30;

  static final int NUMBER_MAX = Integer.MAX_VALUE - 1;
  static final String REPLACEMENT = ".tmp";

  private HeadChunkFormat() {}

  static String name(int number) {
    return String.format(Locale.ROOT, "%06d", number);
  }

  /** Parses a chunk file's name; empty for any other name. */
  static OptionalInt number(String name) {
    if (!name.matches("[0-9]{6,10}")) {
      return OptionalInt.empty();
    }
    long number = Long.parseLong(name);
    boolean canonical = number >= 1 && number <= NUMBER_MAX && name((int) number).equals(name);
    return canonical ? OptionalInt.of((int) number) : OptionalInt.empty();
  }

  /** A record of a chunk file, and the codec for records and the file header. */
  sealed interface HeadChunkRecord {

    record OfChunk(long seriesRef, Chunk chunk) implements HeadChunkRecord {}

    /** A chunk of an unwanted series, of which only the checksum was verified. */
    record Skipped() implements HeadChunkRecord {}

    /** Attests that everything before it had been forced when it was written. */
    enum Mark implements HeadChunkRecord {
      FORCED(0),
      /** The file ends after it and is never written again. */
      END(1);

      private final long kind;

      Mark(long kind) {
        this.kind = kind;
      }
    }

    static void putHeader(DiskOutput out, int number) throws IOException {
      out.startChecksum();
      out.putInt(HeadChunkFormat.MAGIC);
      out.putInt(HeadChunkFormat.VERSION << 24);
      out.putInt(number);
      out.putChecksum();
    }

    static void checkHeader(ReadableFile file, int number) throws IOException {
      FileScanner in = new FileScanner(file, 0, file.sizeBytes(), HeadChunkFormat.HEADER_BYTES);
      in.startChecksum();
      in.header(HeadChunkFormat.MAGIC, HeadChunkFormat.VERSION, "Head chunks");
      for (int i = 0; i < 3; i++) {
        if (in.uint8() != 0) {
          throw in.corrupt("three zeros after the version", "non-zero bytes");
        }
      }
      int found = in.int32();
      in.checkChecksum("a header");
      if (found != number) {
        throw new CorruptFile(
            file.path(),
            HeadChunkFormat.VERSION_OFFSET + Integer.BYTES,
            "file number " + number,
            "number " + found);
      }
    }

    static void put(DiskOutput out, long seriesRef, Chunk chunk) throws IOException {
      out.startChecksum();
      out.putLong(seriesRef);
      out.putLong(chunk.minMs());
      out.putLong(chunk.maxMs());
      out.putByte(chunk.encoding().code());
      out.putSized(chunk.data());
      out.putChecksum();
    }

    static void put(DiskOutput out, Mark mark) throws IOException {
      long place = out.position();
      out.startChecksum();
      out.putLong(HeadChunkFormat.MARK_REF);
      out.putLong(place);
      out.putLong(mark.kind);
      out.putByte(HeadChunkFormat.MARK_ENCODING);
      out.putUvarint(0);
      out.putChecksum();
    }

    /** Reads the next record; throws {@link CorruptFile} if it is missing or damaged. */
    static HeadChunkRecord read(FileScanner in) throws IOException {
      return read(in, _ -> true);
    }

    static HeadChunkRecord read(FileScanner in, LongPredicate isWanted) throws IOException {
      long start = in.position();
      in.startChecksum();
      long seriesRef = in.int64();
      if (seriesRef != HeadChunkFormat.MARK_REF && !isWanted.test(seriesRef)) {
        in.skip(2 * Long.BYTES + 1); // times and encoding
        in.skip(in.length(HeadChunkFiles.CHUNK_BYTES_MAX, "a chunk"));
        in.checkChecksum("a record");
        return new Skipped();
      }
      long minMs = in.int64();
      long maxMs = in.int64();
      int encoding = in.uint8();
      int length = in.length("a chunk");
      if (length > HeadChunkFiles.CHUNK_BYTES_MAX) {
        throw in.corrupt(
            "a chunk of at most " + HeadChunkFiles.CHUNK_BYTES_MAX + " bytes", "" + length);
      }
      byte[] data = in.bytes(length);
      in.checkChecksum("a record");
      if (seriesRef == HeadChunkFormat.MARK_REF) {
        return mark(in, start, minMs, maxMs, encoding, length);
      }
      try {
        return new OfChunk(seriesRef, new Chunk(Encoding.of(encoding), minMs, maxMs, data));
      } catch (CorruptChunk | IllegalArgumentException e) {
        throw in.corrupt("a chunk in the record at " + start, FailureText.of(e));
      }
    }

    private static Mark mark(
        FileScanner in, long start, long place, long kind, int encoding, int length)
        throws CorruptFile {
      if (place != start || encoding != HeadChunkFormat.MARK_ENCODING || length != 0) {
        throw in.corrupt("a marker with offset " + start, "offset " + place);
      }
      for (Mark mark : Mark.values()) {
        if (mark.kind == kind) {
          return mark;
        }
      }
      throw in.corrupt("a marker of kind 0 or 1", "kind " + kind);
    }
  }
}
