package io.rafttsdb.storage.index;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Matcher;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells which of some selectors match a series of an index, from its symbol numbers. Its memory
 * depends on the selectors alone. Not thread-safe.
 */
public final class SeriesSelectors {

  /** The symbol of a string that the index lacks, or of a label that the series lacks. */
  private static final int ABSENT = SymbolSearch.ABSENT;

  /** Limits on the remembered results of one matcher, and of all. */
  private static final int RESULTS_MAX = 1 << 10;

  private static final int ALL_RESULTS_MAX = 1 << 15;

  /** A check without its results, and at most one selector and one label with their entries. */
  private static final int MATCHER_BYTES = 400;

  private record Selector(int position, List<Check> checks) {}

  private final IndexReader index;
  private final Map<String, Label> labels = new HashMap<>();

  /** The labels under whose values selectors are filed, so that a series meets only its own. */
  private final List<Label> keys = new ArrayList<>();

  private final List<Selector> withoutKey = new ArrayList<>();
  private final BitSet found = new BitSet();

  public SeriesSelectors(IndexReader index, List<List<Matcher>> selectors, BudgetScope budget)
      throws IOException {
    this.index = index;
    int matchers = selectors.stream().mapToInt(List::size).sum();
    int slots = Integer.highestOneBit(Math.clamp(ALL_RESULTS_MAX / (matchers + 1), 1, RESULTS_MAX));
    budget.charge(matchers * (MATCHER_BYTES + (long) Integer.BYTES * slots));
    Map<Matcher, Integer> uses = new HashMap<>();
    selectors.forEach(selector -> selector.forEach(each -> uses.merge(each, 1, Integer::sum)));
    for (int position = 0; position < selectors.size(); position++) {
      List<Check> checks = new ArrayList<>();
      for (Matcher matcher : selectors.get(position)) {
        budget.work(1);
        checks.add(new Check(matcher, label(matcher.name()), slots));
      }
      checks.stream()
          .filter(check -> selectors.size() > 1 && check.matcher.type() == Matcher.Type.EQUAL)
          .min(Comparator.comparingInt(check -> uses.getOrDefault(check.matcher, 0)))
          .map(
              key -> key.label.byValue.computeIfAbsent(key.matcher.value(), _ -> new ArrayList<>()))
          .orElse(withoutKey)
          .add(new Selector(position, checks));
    }
    labels.values().stream().filter(label -> !label.byValue.isEmpty()).forEach(keys::add);
  }

  private Label label(String name) throws IOException {
    Label label = labels.get(name);
    if (label == null) {
      label = new Label(index.ordinalOf(name));
      labels.put(name, label);
    }
    return label;
  }

  /** The positions of the selectors that match the cursor's series; valid until the next call. */
  public BitSet matching(SeriesCursor series, BudgetScope budget) throws IOException {
    found.clear();
    test(withoutKey, series, budget);
    for (Label key : keys) {
      test(key.byValue.getOrDefault(key.text(key.valueIn(series)), List.of()), series, budget);
    }
    return found;
  }

  private void test(List<Selector> selectors, SeriesCursor series, BudgetScope budget)
      throws IOException {
    budget.work(selectors.size());
    for (Selector selector : selectors) {
      int passed = 0;
      while (passed < selector.checks.size()
          && selector.checks.get(passed).passes(series, budget)) {
        passed++;
      }
      if (passed == selector.checks.size()) {
        found.set(selector.position);
      }
    }
  }

  private final class Label {
    private final int name;
    private final Map<String, List<Selector>> byValue = new HashMap<>();
    private int lastValue = ABSENT;
    private String lastText = "";

    Label(int name) {
      this.name = name;
    }

    int valueIn(SeriesCursor series) {
      for (int i = 0; i < series.labelCount(); i++) {
        if (series.nameSymbol(i) == name) {
          return series.valueSymbol(i);
        }
      }
      return ABSENT;
    }

    String text(int value) throws IOException {
      if (value != lastValue) {
        lastText = value == ABSENT ? "" : index.symbol(value);
        lastValue = value;
      }
      return lastText;
    }
  }

  private static final class Check {
    private final Matcher matcher;
    private final Label label;

    /** A direct-mapped cache of values, counted from 1; negated for those that do not match. */
    private final int[] results;

    Check(Matcher matcher, Label label, int slots) {
      this.matcher = matcher;
      this.label = label;
      this.results = new int[slots];
    }

    boolean passes(SeriesCursor series, BudgetScope budget) throws IOException {
      int value = label.valueIn(series);
      int key = value - ABSENT + 1;
      int slot = key & (results.length - 1);
      if (Math.abs(results[slot]) != key) {
        results[slot] = budget.matches(matcher, label.text(value)) ? key : -key;
      }
      return results[slot] > 0;
    }
  }
}
