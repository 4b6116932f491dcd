package io.rafttsdb.storage.index;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.storage.model.BudgetScope;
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
 * Finds the series that satisfy all matchers of a selector, in the Head's index or a block's. Not
 * thread-safe.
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

  /** It also costs about as much as testing this many values for a prefix. */
  private static final int PREFIXES_PER_SERIES = 4;

  /** Limit on the values whose match result is cached. */
  private static final int TRIED_MAX = 1 << 14;

  /** A condition with its predicates, and its slot in a sorted list. */
  private static final int CONDITION_BYTES = 104;

  private final PostingsSource<E> index;
  private final BudgetScope budget;

  /** The index charges what it allocates to the same budget. */
  IndexQuery(PostingsSource<E> index, BudgetScope budget) {
    this.index = index;
    this.budget = budget;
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

    static Condition of(Matcher matcher, BudgetScope budget) {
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
        positive =
            value -> value.startsWith(prefix) && budget.matches(matcher, value) != isNegative;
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

    /** Lower for a condition that probably leaves fewer series at a lower cost. */
    int rank() {
      if (isListed()) {
        return 0;
      }
      if (!prefix.isEmpty()) {
        return 1;
      }
      boolean acceptsAnyValue = matcher.value().isEmpty() || matcher.value().equals(".+");
      return acceptsAnyValue ? 3 : 2;
    }
  }

  /**
   * The series that satisfy all matchers; all series without matchers. Only the result stays
   * charged.
   */
  Refs select(List<Matcher> matchers) throws E {
    long beforeBytes = budget.usedBytes();
    budget.charge((long) CONDITION_BYTES * matchers.size());
    long baseBytes = budget.usedBytes();
    List<Condition> conditions = new ArrayList<>(matchers.size());
    for (Matcher matcher : matchers) {
      budget.workOn(matcher.value());
      conditions.add(Condition.of(matcher, budget));
    }
    // Naming before removing, and literals first: they leave few series for the expensive tests.
    conditions.sort(
        Comparator.comparing((Condition c) -> !c.names).thenComparingInt(Condition::rank));
    Refs found = null;
    for (Condition condition : conditions) {
      if (!condition.names && found == null) {
        found = index.all();
      }
      found = apply(condition, found);
      budget.shrinkTo(baseBytes + found.ownBytes());
    }
    Refs result = found == null ? index.all() : found;
    budget.shrinkTo(beforeBytes + result.ownBytes());
    return result;
  }

  private Refs apply(Condition condition, @Nullable Refs found) throws E {
    if (found == null) {
      return seriesWith(condition);
    }
    if (found.count() == 0) {
      return found;
    }
    long valuesMax = (condition.prefix.isEmpty() ? 1L : PREFIXES_PER_SERIES) * found.count();
    Refs series = null;
    if (condition.isListed()) {
      series = seriesWith(condition);
    } else if (valuesMax >= index.valueCount(condition.matcher.name())) {
      long countMax = LISTED_PER_SERIES * (long) found.count();
      series = index.series(condition, countMax);
    }
    if (series == null) {
      return filter(condition.matcher, found);
    }
    int capacity = condition.names ? Math.min(found.count(), series.count()) : found.count();
    budget.charge(Refs.bytesOf(capacity));
    budget.work(capacity);
    return condition.names ? found.intersect(series) : found.without(series);
  }

  private Refs seriesWith(Condition condition) throws E {
    String name = condition.matcher.name();
    Set<String> values = condition.literals;
    if (values != null) {
      List<Refs> lists = new ArrayList<>();
      for (String value : values) {
        budget.work(1);
        lists.add(index.series(name, value));
      }
      return Refs.union(lists, budget);
    }
    return requireNonNull(index.series(condition, Long.MAX_VALUE));
  }

  /** Series often share a value, which is then tried once. */
  private Refs filter(Matcher matcher, Refs found) throws E {
    budget.charge(found.count() / Byte.SIZE);
    BitSet kept = new BitSet(found.count());
    Map<String, Boolean> tried = new HashMap<>();
    for (int i = 0; i < found.count(); i++) {
      String value = index.labelsOf(found.get(i)).get(matcher.name());
      budget.workOn(value);
      Boolean matches = tried.get(value);
      if (matches == null) {
        matches = budget.matches(matcher, value);
        if (tried.size() < TRIED_MAX) {
          budget.charge(BudgetScope.ENTRY_BYTES + BudgetScope.bytesOf(value));
          tried.put(value, matches);
        }
      }
      kept.set(i, matches);
    }
    budget.charge(Refs.bytesOf(kept.cardinality()));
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
