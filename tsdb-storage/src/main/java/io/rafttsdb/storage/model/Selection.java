package io.rafttsdb.storage.model;

import java.util.List;

/**
 * What a selector asks of a storage: the series that satisfy all matchers and have a sample in
 * [minMs, maxMs], both ends included, milliseconds since 1970.
 */
public record Selection(List<Matcher> matchers, long minMs, long maxMs) {
  public Selection {
    matchers = List.copyOf(matchers);
    if (minMs > maxMs) {
      throw new IllegalArgumentException("empty time range [" + minMs + ", " + maxMs + "]");
    }
  }

  /**
   * What a query sees: the state after exactly one log entry, the same for all its selections. Its
   * series may be read until it is closed, on any thread; it keeps the files of blocks mapped.
   *
   * @param series one list per selection, in the selections' order, each sorted by labels
   * @param release releases the resources behind the series; called once for each {@link #close}
   */
  public record SelectedSeries(long index, List<List<SeriesView>> series, Runnable release)
      implements AutoCloseable {
    @Override
    public void close() {
      release.run();
    }
  }
}
