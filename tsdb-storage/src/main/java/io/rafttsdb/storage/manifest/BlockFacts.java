package io.rafttsdb.storage.manifest;

import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;

/**
 * Checksum and counts of a built block, the same on every healthy node; certified once a majority
 * reports them. The size covers index and chunks, the checksum also meta.json.
 */
public record BlockFacts(Digest checksum, long sizeBytes, long series, long chunks, long samples) {

  /**
   * Version of the code that builds XOR blocks; raise it whenever the same input would give
   * different bytes. Entries that order a block carry it, and a node with another version stops at
   * such an entry so that replicas don't diverge.
   */
  public static final int BUILDER_VERSION = 1;

  /** The version of the builder of dense blocks. Both versions stay in use. */
  public static final int DENSE_BUILDER_VERSION = 2;

  public BlockFacts {
    List<Long> counts = List.of(sizeBytes, series, chunks, samples);
    if (Collections.min(counts) < 0) {
      throw new IllegalArgumentException("expected counts of 0 or more, got " + counts);
    }
  }

  public boolean isEmpty() {
    return samples == 0;
  }

  /** A SHA-256, comparable as a value. */
  public record Digest(long a, long b, long c, long d) {

    public static final int BYTES = 32;

    public static Digest of(byte[] bytes) {
      if (bytes.length != BYTES) {
        throw new IllegalArgumentException(
            "invalid block checksum of " + bytes.length + " bytes, expected " + BYTES);
      }
      ByteBuffer buffer = ByteBuffer.wrap(bytes);
      return new Digest(buffer.getLong(), buffer.getLong(), buffer.getLong(), buffer.getLong());
    }

    public byte[] toBytes() {
      return ByteBuffer.allocate(BYTES).putLong(a).putLong(b).putLong(c).putLong(d).array();
    }

    @Override
    public String toString() {
      return HexFormat.of().formatHex(toBytes());
    }
  }
}
