package io.rafttsdb.raft.log;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.CodedInputStream;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.apache.ratis.thirdparty.com.google.protobuf.UnsafeByteOperations;
import org.jspecify.annotations.Nullable;

/**
 * Reads a segment file record by record, as far as it is valid. The format is Ratis's
 * (SegmentedRaftLogFormat, SegmentedRaftLogOutputStream): the header {@code RaftLog1}, then for
 * each entry a varint length, the LogEntryProto, and a big-endian CRC32C over both; zeros to the
 * end of the file where space was allocated ahead.
 */
final class SegmentReader implements AutoCloseable {
  private static final byte[] HEADER = {'R', 'a', 'f', 't', 'L', 'o', 'g', '1'};
  private static final int CHECKSUM_BYTES = 4;
  private static final int VARINT_BYTES_MAX = 5;

  /**
   * What a segment holds.
   *
   * @param lastIndex of the last valid record; the segment's start minus one if there is none
   * @param soundBytes length of the file through that record; 0 if even the header is bad
   * @param flaw why the next record is bad, or null if the records just end
   */
  record Content(long lastIndex, long soundBytes, @Nullable String flaw) {}

  private final SegmentFile segment;
  private final int entryBytesMax;
  private final InputStream in;
  private final CRC32C crc = new CRC32C();
  private byte[] record = new byte[4096];
  private long offset;
  private long lastIndex;
  private long lastTerm;
  private @Nullable Content end;

  /** Opens a segment; {@code entryBytesMax} is the limit that Ratis is configured with. */
  SegmentReader(SegmentFile segment, int entryBytesMax) throws IOException {
    this.segment = segment;
    this.entryBytesMax = entryBytesMax;
    this.in = new BufferedInputStream(Files.newInputStream(segment.path()), 1 << 20);
    this.lastIndex = segment.startIndex() - 1;
  }

  /** Passes a segment's valid entries on in order; each may only be used during its callback. */
  static Content read(SegmentFile segment, int entryBytesMax, Consumer<LogEntryProto> entries)
      throws IOException {
    try (SegmentReader reader = new SegmentReader(segment, entryBytesMax)) {
      for (LogEntryProto entry = reader.next(); entry != null; entry = reader.next()) {
        entries.accept(entry);
      }
      return Objects.requireNonNull(reader.end);
    }
  }

  /** The next entry, whose bytes are reused by the next call; null after the last valid one. */
  @Nullable LogEntryProto next() throws IOException {
    if (end != null) {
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
    long start = offset;
    int first = in.read();
    if (first <= 0) {
      return end(first < 0 ? null : flawAfterZero());
    }
    Step step = readRecord(first);
    LogEntryProto entry = step.entry;
    String flaw = entry == null ? step.flaw : flawInOrder(entry);
    if (entry == null || flaw != null) {
      offset = start;
      return end(flaw);
    }
    lastIndex = entry.getIndex();
    lastTerm = entry.getTerm();
    return entry;
  }

  private @Nullable LogEntryProto end(@Nullable String flaw) {
    end = new Content(lastIndex, offset, flaw);
    return null;
  }

  private @Nullable String flawInOrder(LogEntryProto entry) {
    if (entry.getIndex() != lastIndex + 1) {
      return "the record has index " + entry.getIndex() + ", expected " + (lastIndex + 1);
    }
    return entry.getTerm() < lastTerm
        ? "the record has term " + entry.getTerm() + " after term " + lastTerm
        : null;
  }

  /** An entry, or why there is none. */
  private record Step(@Nullable LogEntryProto entry, @Nullable String flaw) {
    static Step bad(String flaw) {
      return new Step(null, flaw);
    }
  }

  private Step readRecord(int firstByte) throws IOException {
    int prefix = 1;
    record[0] = (byte) firstByte;
    while (record[prefix - 1] < 0) {
      int next = in.read();
      if (next < 0 || prefix == VARINT_BYTES_MAX) {
        return Step.bad("the record's length is cut or no number");
      }
      record[prefix++] = (byte) next;
    }
    long length = 0;
    for (int i = prefix - 1; i >= 0; i--) {
      length = length << 7 | (record[i] & 0x7f);
    }
    if (length > entryBytesMax) {
      return Step.bad("the record's length is " + length + ", at most " + entryBytesMax);
    }
    int bodyEnd = prefix + (int) length;
    int total = bodyEnd + CHECKSUM_BYTES;
    if (record.length < total) {
      record = Arrays.copyOf(record, Math.max(total, record.length * 2));
    }
    if (in.readNBytes(record, prefix, total - prefix) < total - prefix) {
      return Step.bad("the file ends within the record");
    }
    crc.reset();
    crc.update(record, 0, bodyEnd);
    int expected = ByteBuffer.wrap(record).getInt(bodyEnd);
    int found = (int) crc.getValue();
    if (expected != found) {
      return Step.bad(
          String.format(
              Locale.ROOT,
              "the record's checksum is %s, its bytes give %s",
              Integer.toHexString(expected),
              Integer.toHexString(found)));
    }
    offset += total;
    CodedInputStream body =
        UnsafeByteOperations.unsafeWrap(record, prefix, (int) length).newCodedInput();
    body.enableAliasing(true); // avoids copying the payload
    try {
      return new Step(LogEntryProto.parseFrom(body), null);
    } catch (InvalidProtocolBufferException e) {
      return Step.bad("the record is no log entry: " + e.getMessage());
    }
  }

  /** After a zero where a record would begin: everything else has to be zero too. */
  private @Nullable String flawAfterZero() throws IOException {
    long zeros = 1;
    byte[] rest = new byte[1 << 16];
    for (int read = in.read(rest); read >= 0; read = in.read(rest)) {
      for (int i = 0; i < read; i++) {
        if (rest[i] != 0) {
          return (zeros + i) + " zero bytes, then others";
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
