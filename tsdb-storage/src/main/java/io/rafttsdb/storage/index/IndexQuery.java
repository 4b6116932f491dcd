package io.rafttsdb.storage.index;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the series that satisfy all matchers of a selector, in the Head's index or a block's.
 * Thread-safe.
 *
 * <p>A matcher that rejects the empty value <em>names</em> series: those with a value that it
 * accepts. A matcher that accepts the empty value <em>removes</em> series: those with a value that
 * it rejects. Literal values are looked up directly. Other conditions are tested against the
 * label's values or against the series found so far, whichever is cheaper. The cost of a selection
 * thus depends on what its literal values find, not on the size of the index.
 */
final class IndexQuery<E extends Exception> {

  /** Reading the labels of one series costs about as much as reading this many postings. */
  private static final int LISTED_PER_SERIES = 16;

  /** Limit on the values whose match result is cached. */
  private static final int TRIED_MAX = 1 << 14;

  private final PostingsSource<E> index;

  IndexQuery(PostingsSource<E> index) {
    this.index = index;
  }

  /**
   * A matcher, and the non-empty values of its label that name or remove a series.
   *
   * @param isWanted accepts those values
   * @param literals all of them, or null if they can't be listed
   * @param prefix all of them begin with it, which spares most of the matching
   */
  record Condition(
      Matcher matcher,
      boolean names,
      Predicate<String> isWanted,
      @Nullable Set<String> literals,
      String prefix) {

    static Condition of(Matcher matcher) {
      Matcher.Type type = matcher.type();
      boolean isNegative = type == Matcher.Type.NOT_EQUAL || type == Matcher.Type.NOT_REGEX;
      String text = matcher.value();
      Set<String> literals = matcher.literals();
      String prefix = matcher.prefix();
      Predicate<String> positive;
      if (literals != null) {
        positive = literals::contains;
      } else if (text.equals(".*")) {
        positive = value -> true;
      } else if (text.equals(".+")) {
        positive = value -> !value.isEmpty();
      } else {
        positive = value -> value.startsWith(prefix) && matcher.matches(value) != isNegative;
      }
      boolean names = !matcher.matchesEmpty();
      // Named are the values that the matcher accepts, removed those that it refuses.
      return names == isNegative
          ? new Condition(matcher, names, positive.negate(), null, "")
          : new Condition(matcher, names, positive, literals, prefix);
    }

    boolean isListed() {
      return literals != null;
    }
  }

  /** The series that satisfy all matchers; all series without matchers. */
  Refs select(List<Matcher> matchers) throws E {
    List<Condition> conditions = new ArrayList<>(matchers.stream().map(Condition::of).toList());
    // Naming before removing, and literals first: they leave few series for the expensive tests.
    conditions.sort(
        Comparator.comparing((Condition c) -> !c.names).thenComparing(c -> !c.isListed()));
    Refs found = null;
    for (Condition condition : conditions) {
      if (!condition.names && found == null) {
        found = index.all();
      }
      found = apply(condition, found);
    }
    return found == null ? index.all() : found;
  }

  private Refs apply(Condition condition, @Nullable Refs found) throws E {
    if (found == null) {
      return seriesWith(condition);
    }
    Refs series = null;
    if (condition.isListed()) {
      series = seriesWith(condition);
    } else if (found.count() >= index.valueCount(condition.matcher.name())) {
      long countMax = LISTED_PER_SERIES * (long) found.count();
      series = index.series(condition, countMax);
    }
    if (series == null) {
      return filter(condition.matcher, found);
    }
    return condition.names ? found.intersect(series) : found.without(series);
  }

  private Refs seriesWith(Condition condition) throws E {
    String name = condition.matcher.name();
    Set<String> values = condition.literals;
    if (values != null) {
      List<Refs> lists = new ArrayList<>();
      for (String value : values) {
        lists.add(index.series(name, value));
      }
      return Refs.union(lists);
    }
    return requireNonNull(index.series(condition, Long.MAX_VALUE));
  }

  /** Series often share a value, which is then tried once. */
  private Refs filter(Matcher matcher, Refs found) throws E {
    BitSet kept = new BitSet(found.count());
    Map<String, Boolean> tried = new HashMap<>();
    for (int i = 0; i < found.count(); i++) {
      String value = index.labelsOf(found.get(i)).get(matcher.name());
      Boolean matches = tried.get(value);
      if (matches == null) {
        matches = matcher.matches(value);
        if (tried.size() < TRIED_MAX) {
          tried.put(value, matches);
        }
      }
      kept.set(i, matches);
    }
    return found.filtered(kept);
  }

  /** An index as a query sees it: the Head's, up to a ref, or a block's. E is its read error. */
  interface PostingsSource<E extends Exception> {

    Refs all() throws E;

    Refs series(String name, String value) throws E;

    /** Null if there are more than {@code countMax} postings; stops reading at that point. */
    @Nullable Refs series(Condition condition, long countMax) throws E;

    int valueCount(String name);

    Labels labelsOf(long ref) throws E;
  }
}
