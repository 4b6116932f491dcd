package io.rafttsdb.storage.block;

import io.rafttsdb.storage.block.Intervals.Interval;
import io.rafttsdb.storage.index.SeriesCursor;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.regex.RegexSubset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Deletes that a block's files know nothing of. They stay selectors and are tested on each series
 * that is read, since one of them may match millions. Immutable.
 */
public record Tombstones(List<Rule> rules) {

  public static final Tombstones NONE = new Tombstones(List.of());

  /** What is written to a {@link TombstoneFile} for a series. Both hide the same samples. */
  public enum Extent {
    /** As in Prometheus: the ranges that touch a chunk, cut to the span of the series. */
    CLAMPED,
    WHOLE
  }

  public record Rule(List<Matcher> matchers, Intervals ranges, Extent extent) {

    /** The tombstones of a matching series. */
    List<Interval> of(SeriesCursor series) {
      if (extent == Extent.WHOLE) {
        return ranges.ranges();
      }
      List<Interval> clamped = new ArrayList<>();
      for (Interval range : ranges.ranges()) {
        if (!series.chunks(range.minMs(), range.maxMs()).isEmpty()) {
          clamped.add(
              new Interval(
                  Math.max(range.minMs(), series.chunkMinMs(0)),
                  Math.min(range.maxMs(), series.chunkMaxMs(series.chunkCount() - 1))));
        }
      }
      return clamped;
    }
  }

  public Tombstones {
    rules = List.copyOf(rules);
  }

  /** Of one delete; both ends are included. */
  public static Tombstones of(List<Matcher> matchers, long minMs, long maxMs) {
    return new Tombstones(
        List.of(new Rule(matchers, Intervals.NONE.with(minMs, maxMs), Extent.CLAMPED)));
  }

  public boolean isEmpty() {
    return rules.isEmpty();
  }

  /**
   * The same for the series of a selector, without the rules and matchers that it decides already.
   * So a query for one metric pays nothing for the deletes of another.
   */
  public Tombstones among(List<Matcher> selected, BudgetScope budget) {
    Set<Matcher> given = new HashSet<>(selected);
    Map<String, String> values = new HashMap<>();
    for (Matcher matcher : selected) {
      if (matcher.type() == Matcher.Type.EQUAL) {
        values.put(matcher.name(), matcher.value());
      }
    }
    List<Rule> left = new ArrayList<>();
    for (Rule rule : rules) {
      List<Matcher> open = new ArrayList<>();
      boolean mayMatch = true;
      for (Matcher matcher : rule.matchers) {
        String value = values.get(matcher.name());
        if (value != null) {
          mayMatch = mayMatch && budget.matches(matcher, value);
        } else if (!given.contains(matcher) || !isEvaluatedAsInQueries(matcher)) {
          open.add(matcher);
        }
      }
      if (mayMatch) {
        left.add(new Rule(open, rule.ranges, rule.extent));
      }
    }
    return new Tombstones(left);
  }

  private static boolean isEvaluatedAsInQueries(Matcher stored) {
    return stored.literals() != null || RegexSubset.contains(stored.value());
  }

  /** Whether it is plain without a look at the series that none has a sample left. */
  boolean hidesAllOf(BlockMeta block) {
    return rules.stream()
        .anyMatch(rule ->
            rule.matchers.isEmpty() && rule.ranges.covers(block.minMs(), block.endMs() - 1));
  }
}
