package io.rafttsdb.client;

import java.io.IOException;

/**
 * An immutable block of samples that were cut from the Head.
 *
 * @param minTimeMs inclusive
 * @param endTimeMs exclusive
 * @param level compaction level, from 1
 * @param isHere whether the node that answered has it
 * @param sizeBytes -1 until a majority has built it
 * @param samples -1 until a majority has built it
 */
public record StoredBlock(
    String ulid,
    long minTimeMs,
    long endTimeMs,
    int level,
    boolean isHere,
    long sizeBytes,
    long samples) {

  static StoredBlock of(Json json) throws IOException {
    return new StoredBlock(
        json.get("ulid").text(),
        json.get("minTimeMs").number().longValue(),
        json.get("maxTimeMs").number().longValue(),
        json.get("level").number().intValue(),
        json.get("here").truth(),
        json.get("sizeBytes").numberOr(-1),
        json.get("samples").numberOr(-1));
  }
}
