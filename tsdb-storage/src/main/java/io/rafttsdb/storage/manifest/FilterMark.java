package io.rafttsdb.storage.manifest;

import io.rafttsdb.storage.model.Matcher;
import java.util.List;

/**
 * How far a retention filter has been carried out in a shard: no part shows a matching sample
 * before {@code upToMs}. It belongs to the selector, so it survives a change of the age.
 */
public record FilterMark(List<Matcher> matchers, long upToMs) {

  /** The time of a filter that has no mark yet. */
  public static final long NONE = Long.MIN_VALUE;

  public FilterMark {
    matchers = List.copyOf(matchers);
  }
}
