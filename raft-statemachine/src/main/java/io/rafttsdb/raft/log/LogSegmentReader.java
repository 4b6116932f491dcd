package io.rafttsdb.raft.log;

import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Locale;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.apache.ratis.thirdparty.com.google.protobuf.WireFormat;
import org.jspecify.annotations.Nullable;

/**
 * Reads a segment file record by record, as far as it is valid. The format is Ratis's
 * (SegmentedRaftLogFormat, SegmentedRaftLogOutputStream): the header {@code RaftLog1}, then for
 * each entry a varint length, the LogEntryProto, and a big-endian CRC32C over both; zeros to the
 * end of the file where space was allocated ahead.
 */
final class LogSegmentReader implements AutoCloseable {
  private static final byte[] HEADER = {'R', 'a', 'f', 't', 'L', 'o', 'g', '1'};
  private static final int CHECKSUM_BYTES = 4;
  private static final int VARINT_BYTES_MAX = 5;

  /** The first byte of every entry: protobuf's tag of the field {@code term}. */
  private static final byte TERM_TAG =
      LogEntryProto.TERM_FIELD_NUMBER << 3 | WireFormat.WIRETYPE_VARINT;

  private final SegmentFile segment;
  private final int entryBytesMax;
  private InputStream in;
  private final CRC32C crc = new CRC32C();
  private byte[] record = new byte[4096];
  private long offset;
  private long lastIndex;
  private long lastTerm;
  private boolean hasEnded;
  private @Nullable String flaw;

  /** Opens a segment; {@code entryBytesMax} is the limit that Ratis is configured with. */
  LogSegmentReader(SegmentFile segment, int entryBytesMax) throws IOException {
    this.segment = segment;
    this.entryBytesMax = entryBytesMax;
    this.in = new BufferedInputStream(Files.newInputStream(segment.path()), 1 << 20);
    this.lastIndex = segment.startIndex() - 1;
  }

  /** Index of the last valid record so far; the segment's start minus one if there is none. */
  long lastIndex() {
    return lastIndex;
  }

  /** Length of the file through that record; 0 if even the header is bad. */
  long soundBytes() {
    return offset;
  }

  /** Why {@link #next} gave no entry; null if the records just end, where the name says. */
  @Nullable String flaw() {
    boolean isShort = !segment.isOpen() && lastIndex < segment.endIndex();
    return flaw == null && isShort
        ? "the segment ends before the last index in its file name"
        : flaw;
  }

  /** Whether the last record is whole, although the segment's name may promise more. */
  boolean endsCleanly() {
    return flaw == null;
  }

  /** The next entry, whose bytes are reused by the next call; null after the last valid one. */
  @Nullable LogEntryProto next() throws IOException {
    if (hasEnded) {
      return null;
    }
    if (offset == 0) {
      if (!Arrays.equals(in.readNBytes(HEADER.length), HEADER)) {
        return end("the header is not RaftLog1");
      }
      offset = HEADER.length;
    }
    if (!segment.isOpen() && lastIndex >= segment.endIndex()) {
      return end(null);
    }
    int first = in.read();
    if (first <= 0) {
      return end(first < 0 ? null : flawAfterZero());
    }
    return readRecord(first);
  }

  /**
   * The next valid entry, as {@link #next}, even if damaged records come before it. The damage may
   * have hit a length, so the record is searched for by its checksum.
   */
  @Nullable LogEntryProto nextAfterAnyDamage() throws IOException {
    LogEntryProto entry = next();
    if (entry != null || flaw == null) {
      return entry;
    }
    byte[] bytes = Files.readAllBytes(segment.path());
    for (int start = Math.toIntExact(offset) + 1; start < bytes.length; start++) {
      long index = indexOfRecordAt(bytes, start);
      if (index > lastIndex) {
        in.close();
        in = new ByteArrayInputStream(bytes, start, bytes.length - start);
        offset = start;
        lastIndex = index - 1;
        hasEnded = false;
        flaw = null;
        entry = next();
        if (entry != null) {
          return entry;
        }
      }
    }
    return null;
  }

  /** The index in the valid record that starts here; -1 if none does. */
  private long indexOfRecordAt(byte[] bytes, int start) {
    int body = start;
    long length = 0;
    do {
      length |= (bytes[body] & 0x7fL) << (7 * (body - start));
    } while (bytes[body++] < 0 && body < bytes.length && body - start < VARINT_BYTES_MAX);
    if (length == 0
        || length > Math.min(entryBytesMax, bytes.length - body - CHECKSUM_BYTES)
        || bytes[body] != TERM_TAG) {
      return -1;
    }
    int bodyEnd = body + (int) length;
    crc.reset();
    crc.update(bytes, start, bodyEnd - start);
    if (ByteBuffer.wrap(bytes).getInt(bodyEnd) != (int) crc.getValue()) {
      return -1;
    }
    try {
      return LogEntryProto.parser().parseFrom(bytes, body, (int) length).getIndex();
    } catch (InvalidProtocolBufferException e) {
      return -1;
    }
  }

  private @Nullable LogEntryProto end(@Nullable String reason) {
    hasEnded = true;
    flaw = reason;
    return null;
  }

  private @Nullable LogEntryProto readRecord(int firstByte) throws IOException {
    int prefix = 1;
    record[0] = (byte) firstByte;
    while (record[prefix - 1] < 0) {
      int next = in.read();
      if (next < 0 || prefix == VARINT_BYTES_MAX) {
        return end("the record's length is truncated or invalid");
      }
      record[prefix++] = (byte) next;
    }
    long length = 0;
    for (int i = prefix - 1; i >= 0; i--) {
      length = length << 7 | (record[i] & 0x7f);
    }
    if (length > entryBytesMax) {
      return end(
          "the record's length is " + length + ", which exceeds the limit of " + entryBytesMax);
    }
    int bodyEnd = prefix + (int) length;
    int total = bodyEnd + CHECKSUM_BYTES;
    if (record.length < total) {
      record = Arrays.copyOf(record, Math.max(total, record.length * 2));
    }
    if (in.readNBytes(record, prefix, total - prefix) < total - prefix) {
      return end("the file ends within the record");
    }
    crc.reset();
    crc.update(record, 0, bodyEnd);
    int expected = ByteBuffer.wrap(record).getInt(bodyEnd);
    int found = (int) crc.getValue();
    if (expected != found) {
      return end(
          String.format(
              Locale.ROOT,
              "the record's checksum is %x, but the computed one is %x",
              expected,
              found));
    }
    return parse(prefix, (int) length);
  }

  /** Takes the entry of a record whose checksum is right, if it continues the log. */
  private @Nullable LogEntryProto parse(int prefix, int length) throws IOException {
    CodedInputStream body = UnsafeByteOperations.unsafeWrap(record, prefix, length).newCodedInput();
    body.enableAliasing(true); // avoids copying the payload
    LogEntryProto entry;
    try {
      entry = LogEntryProto.parseFrom(body);
    } catch (InvalidProtocolBufferException e) {
      return end("the record is not a valid log entry: " + e.getMessage());
    }
    if (entry.getIndex() != lastIndex + 1) {
      return end("the record has index " + entry.getIndex() + ", expected " + (lastIndex + 1));
    }
    if (entry.getTerm() < lastTerm) {
      return end("the record has term " + entry.getTerm() + " after term " + lastTerm);
    }
    offset += prefix + length + CHECKSUM_BYTES;
    lastIndex = entry.getIndex();
    lastTerm = entry.getTerm();
    return entry;
  }

  /** After a zero where a record would begin: everything else has to be zero too. */
  private @Nullable String flawAfterZero() throws IOException {
    long zeros = 1;
    byte[] rest = new byte[1 << 16];
    for (int read = in.read(rest); read >= 0; read = in.read(rest)) {
      for (int i = 0; i < read; i++) {
        if (rest[i] != 0) {
          return (zeros + i) + " zero bytes followed by unexpected data";
        }
      }
      zeros += read;
    }
    return null;
  }

  @Override
  public void close() throws IOException {
    in.close();
  }
}
