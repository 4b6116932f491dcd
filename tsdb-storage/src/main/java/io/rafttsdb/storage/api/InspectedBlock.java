package io.rafttsdb.storage.api;

import java.nio.file.Path;

/**
 * What reading all of another system's block has found. Its samples are in [minMs, endMs).
 *
 * @param unreadable the series with a chunk or an index entry that can't be read
 * @param overlapping the series whose chunks overlap in time
 */
public record InspectedBlock(
    Path directory, long minMs, long endMs, SeriesTally unreadable, SeriesTally overlapping) {

  /** Otherwise a node would refuse it. */
  public boolean isSound() {
    return unreadable.isEmpty() && overlapping.isEmpty();
  }
}
