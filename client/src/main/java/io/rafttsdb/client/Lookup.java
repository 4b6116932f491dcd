package io.rafttsdb.client;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Selects the series for a label lookup or a deletion.
 *
 * @param selectors such as {@code up{job="node"}}; a series must match at least one. Empty: all
 *     series
 * @param start only series with a sample at this time or later
 * @param end only series with a sample at this time or earlier
 * @param limit the most results to return; 0 for no limit
 */
public record Lookup(
    List<String> selectors, Optional<Instant> start, Optional<Instant> end, int limit) {

  /** All series. */
  public static final Lookup ALL = new Lookup(List.of(), Optional.empty(), Optional.empty(), 0);

  public Lookup {
    selectors = List.copyOf(selectors);
    if (limit < 0) {
      throw new IllegalArgumentException("limit " + limit + ", expected 0 or more");
    }
  }

  /** The series that match one of these selectors. */
  public static Lookup of(String... selectors) {
    return new Lookup(List.of(selectors), Optional.empty(), Optional.empty(), 0);
  }

  Parameters parameters() {
    Parameters parameters = new Parameters();
    selectors.forEach(selector -> parameters.add("match[]", selector));
    start.ifPresent(time -> parameters.add("start", time));
    end.ifPresent(time -> parameters.add("end", time));
    return limit == 0 ? parameters : parameters.add("limit", Integer.toString(limit));
  }
}
