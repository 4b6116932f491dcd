package io.rafttsdb.storage.api;

import io.rafttsdb.storage.model.Labels;
import java.nio.file.Path;
import java.util.List;

/**
 * What reading all of another system's block has found. Its samples are in [minMs, endMs).
 *
 * @param unreadable the series with a chunk or an index entry that can't be read
 * @param overlapping the series whose chunks overlap in time
 */
public record InspectedBlock(
    Path directory,
    long minMs,
    long endMs,
    SeriesTally unreadable,
    SeriesTally overlapping,
    List<Scrapes> examples) {

  /** The times of all floats of a series, without stale markers. */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  public record Scrapes(Labels series, long[] timesMs) {}

  /** Otherwise a node would refuse it. */
  public boolean isSound() {
    return unreadable.isEmpty() && overlapping.isEmpty();
  }
}
