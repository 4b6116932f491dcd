package io.rafttsdb.storage.head.chunkfile;

import io.rafttsdb.storage.chunk.Encoding;
import io.rafttsdb.storage.model.Uvarint;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** What a Head knows of a chunk's record before it reads it, and so how much there is to read. */
public record ExpectedRecord(
    long seriesRef, long minMs, long maxMs, Encoding encoding, int dataBytes) {

  /** The offset of the chunk's data in the record. */
  public int dataStart() {
    int lengthBits = Integer.SIZE - Integer.numberOfLeadingZeros(dataBytes | 1);
    return HeadChunkFormat.RECORD_FIXED_BYTES + Math.ceilDiv(lengthBits, 7);
  }

  public int sizeBytes() {
    return dataStart() + dataBytes + Integer.BYTES;
  }

  /** Whether an array begins with such a record, and its checksum is right. */
  boolean isAtStartOf(byte[] bytes) {
    int end = dataStart() + dataBytes;
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, end);
    ByteBuffer in = ByteBuffer.wrap(bytes);
    return in.getInt(end) == (int) crc.getValue()
        && in.getLong() == seriesRef
        && in.getLong() == minMs
        && in.getLong() == maxMs
        && in.get() == encoding.code()
        && Uvarint.take(in) == dataBytes;
  }
}
