package io.rafttsdb.storage.model;

import java.util.List;

/**
 * What a selector asks of a storage: the series that satisfy all matchers and have a sample in
 * [minMs, maxMs], both ends included, milliseconds since 1970.
 *
 * @param limit how many of the first series, label names or values the caller needs. A node of an
 *     earlier release returns all
 * @param isExact whether a series must be left out if its chunks span the range without a sample in
 *     it. A caller that reads the samples finds that out itself, and would decode them twice
 */
public record Selection(
    List<Matcher> matchers, long minMs, long maxMs, int limit, boolean isExact) {

  public static final int UNLIMITED = Integer.MAX_VALUE;

  public Selection {
    matchers = List.copyOf(matchers);
    if (minMs > maxMs) {
      throw new IllegalArgumentException("empty time range [" + minMs + ", " + maxMs + "]");
    }
    if (limit < 1) {
      throw new IllegalArgumentException("expected a positive limit, got " + limit);
    }
  }

  public Selection(List<Matcher> matchers, long minMs, long maxMs, int limit) {
    this(matchers, minMs, maxMs, limit, false);
  }

  public Selection(List<Matcher> matchers, long minMs, long maxMs) {
    this(matchers, minMs, maxMs, UNLIMITED);
  }

  public Selection withMatchers(List<Matcher> others) {
    return new Selection(others, minMs, maxMs, limit, isExact);
  }

  public Selection withRange(long otherMinMs, long otherMaxMs) {
    return new Selection(matchers, otherMinMs, otherMaxMs, limit, isExact);
  }

  public static List<Selection> limited(List<Selection> selections, int limit) {
    return selections.stream()
        .map(each -> new Selection(each.matchers, each.minMs, each.maxMs, limit, each.isExact))
        .toList();
  }

  public static List<Selection> exact(List<Selection> selections) {
    return selections.stream()
        .map(each -> new Selection(each.matchers, each.minMs, each.maxMs, each.limit, true))
        .toList();
  }

  /** Whether a chunk with these first and last times must be decoded to tell if it is selected. */
  public boolean needsSamplesOf(long firstMs, long lastMs) {
    return isExact && firstMs < minMs && maxMs < lastMs;
  }

  /** The limit that is enough for all of them. */
  public static int limitOf(List<Selection> selections) {
    return selections.stream().mapToInt(Selection::limit).max().orElse(UNLIMITED);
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
