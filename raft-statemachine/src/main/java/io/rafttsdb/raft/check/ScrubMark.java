package io.rafttsdb.raft.check;

import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * What the scrub keeps over a restart (docs/format/scrub.md).
 *
 * @param sinceMs when the last full round ended or, without one, when the first began
 * @param place the last block of the round so far; empty between rounds
 */
record ScrubMark(long sinceMs, boolean hasFullRound, Optional<Ulid> place) {

  static final String FILE_NAME = "scrub";

  private static final int MAGIC = 0x52545343; // RTSC
  private static final int VERSION = 1;
  private static final int HAS_FULL_ROUND = 1;
  private static final int HAS_PLACE = 2;
  private static final int CHECKSUM_OFFSET = 36;
  private static final int LENGTH = 40;

  static ScrubMark read(Path directory) throws IOException {
    Path file = directory.resolve(FILE_NAME);
    if (Files.size(file) != LENGTH) {
      throw new IOException(file + " does not have " + LENGTH + " bytes");
    }
    byte[] content = Files.readAllBytes(file);
    ByteBuffer bytes = ByteBuffer.wrap(content);
    if (bytes.getInt() != MAGIC
        || bytes.getInt() != VERSION
        || bytes.getInt(CHECKSUM_OFFSET) != checksum(content)) {
      throw new IOException(file + " is damaged or from another version");
    }
    int flags = bytes.getInt();
    long sinceMs = bytes.getLong();
    Ulid place = new Ulid(bytes.getLong(), bytes.getLong());
    return new ScrubMark(
        sinceMs,
        (flags & HAS_FULL_ROUND) != 0,
        (flags & HAS_PLACE) != 0 ? Optional.of(place) : Optional.empty());
  }

  void write(Path directory) throws IOException {
    byte[] content = new byte[LENGTH];
    ByteBuffer bytes = ByteBuffer.wrap(content);
    int flags = (hasFullRound ? HAS_FULL_ROUND : 0) | (place.isPresent() ? HAS_PLACE : 0);
    bytes.putInt(MAGIC).putInt(VERSION).putInt(flags).putLong(sinceMs);
    place.ifPresent(ulid -> bytes.putLong(ulid.high()).putLong(ulid.low()));
    bytes.putInt(CHECKSUM_OFFSET, checksum(content));
    DurableFiles.replace(
        directory.resolve(FILE_NAME), directory.resolve(FILE_NAME + ".tmp"), content);
  }

  private static int checksum(byte[] content) {
    CRC32C crc = new CRC32C();
    crc.update(content, 0, CHECKSUM_OFFSET);
    return (int) crc.getValue();
  }
}
