package io.rafttsdb.jepsen;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads and corrupts a segment of a stopped node's Raft log, relying only on the file format: an
 * eight-byte header, records of {@code uvarint length, entry, crc32c of both}, then zeros up to the
 * preallocated size. An entry is a protobuf message with the term in field 1 and the index in field
 * 2.
 */
public final class RaftLogFile {

  /** A complete record: its offset and length in bytes, and the log index of its entry. */
  public record LogRecord(int offset, int length, long index) {
    public int end() {
      return offset + length;
    }
  }

  private static final byte[] HEADER = {'R', 'a', 'f', 't', 'L', 'o', 'g', '1'};
  private static final int CHECKSUM_BYTES = 4;
  private static final int ENTRY_INDEX = 2 << 3 | WireFormat.WIRETYPE_VARINT;

  private final Path path;
  private final byte[] bytes;
  private final List<LogRecord> records = new ArrayList<>();
  private final boolean isWhole;

  private RaftLogFile(Path path, byte[] bytes) throws IOException {
    this.path = path;
    this.bytes = bytes;
    this.isWhole = Arrays.equals(Arrays.copyOf(bytes, HEADER.length), HEADER) && readRecords();
  }

  /** The open segment in a node's data directory. */
  public static RaftLogFile open(Path data) throws IOException {
    RaftLogFiles files = new RaftLogFiles(data);
    return files.readChecked(files.openSegment());
  }

  static RaftLogFile read(Path segment) throws IOException {
    return new RaftLogFile(segment, Files.readAllBytes(segment));
  }

  public Path path() {
    return path;
  }

  /** The raw bytes of a record. */
  public byte[] bytes(LogRecord record) {
    return Arrays.copyOfRange(bytes, record.offset(), record.end());
  }

  /** False if the header or a record is incomplete, as a kill may leave it, or damaged. */
  public boolean isWhole() {
    return isWhole;
  }

  /** The records before the first flaw, in file order. */
  public List<LogRecord> records() {
    return records;
  }

  /**
   * Simulates a torn write: appends a record whose second half is still zero. It follows the last
   * complete record, so it cannot have been committed.
   */
  public void tearNextRecord() throws IOException {
    LogRecord model = records.getLast();
    write(
        model.end(),
        Arrays.copyOfRange(bytes, model.offset(), model.offset() + model.length() / 2));
  }

  /**
   * Simulates two appended records of which only the second reached the disk: zeros, then valid
   * bytes.
   */
  public void leaveHoleBeforeNextRecord() throws IOException {
    LogRecord model = records.getLast();
    write(model.end() + model.length(), Arrays.copyOfRange(bytes, model.offset(), model.end()));
  }

  /** Changes one bit in the middle of a record. */
  public void flipBit(LogRecord record) throws IOException {
    int offset = record.offset() + record.length() / 2;
    write(offset, new byte[] {(byte) (bytes[offset] ^ 0x10)});
  }

  private void write(int offset, byte[] replacement) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.seek(offset);
      file.write(replacement);
    }
  }

  /** False if it stopped at a flaw. */
  private boolean readRecords() throws IOException {
    int offset = HEADER.length;
    while (offset < bytes.length && bytes[offset] != 0) {
      LogRecord record = read(offset);
      if (record == null) {
        return false;
      }
      records.add(record);
      offset = record.end();
    }
    return true;
  }

  private @Nullable LogRecord read(int offset) throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(bytes, offset, bytes.length - offset);
    int entryLength = in.readRawVarint32();
    int checked = in.getTotalBytesRead() + entryLength;
    if (offset + checked + CHECKSUM_BYTES > bytes.length) {
      return null;
    }
    CRC32C checksum = new CRC32C();
    checksum.update(bytes, offset, checked);
    int found = ByteBuffer.wrap(bytes).getInt(offset + checked);
    if (found != (int) checksum.getValue()) {
      return null;
    }
    int limit = in.pushLimit(entryLength);
    long index = -1;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == ENTRY_INDEX) {
        index = in.readUInt64();
      } else {
        in.skipField(tag);
      }
    }
    in.popLimit(limit);
    return new LogRecord(offset, checked + CHECKSUM_BYTES, index);
  }
}
