package io.rafttsdb.storage.api;

import io.rafttsdb.storage.model.Matcher;
import java.util.List;

/**
 * The in-order tombstones of one state, for the leader's limit on them. The first of each series is
 * bounded by the Head; further ones, the <i>extra</i> tombstones, are not. Thread-safe.
 */
public interface HeadTombstones {
  int BYTES_EACH = 3 * Long.BYTES;

  /**
   * What a delete would do.
   *
   * @param added the most tombstones that it adds
   * @param addsExtra whether one of their series has another already
   */
  record Growth(long added, boolean addsExtra) {}

  long count();

  /** Without those that begin at a time. */
  long extra(long exceptMinMs);

  long extraOf(Matcher series, long exceptMinMs);

  Growth growthBy(List<Matcher> matchers, long minMs, long maxMs);
}
