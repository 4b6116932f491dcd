package io.rafttsdb.storage.model;

import io.rafttsdb.storage.model.Labels.Bytewise;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The distinct label names or values that a lookup has found, charged as they are added. */
public class ChargedStrings {

  /**
   * In order of arrival. An index hands them on sorted, and then neither set nor sort is needed.
   */
  private final List<String> found = new ArrayList<>();

  /** The same strings; null as long as each one asked about came after all others. */
  private @Nullable Set<String> distinct;

  private final BudgetScope budget;

  public ChargedStrings(BudgetScope budget) {
    this.budget = budget;
  }

  public boolean contains(String text) {
    if (distinct == null) {
      if (found.isEmpty() || Bytewise.ORDER.compare(found.getLast(), text) < 0) {
        return false;
      }
      distinct = new HashSet<>(found);
    }
    return distinct.contains(text);
  }

  public void add(String text) {
    budget.work(1);
    if (!contains(text)) {
      budget.charge(BudgetScope.ENTRY_BYTES + BudgetScope.SLOT_BYTES + BudgetScope.bytesOf(text));
      found.add(text);
      if (distinct != null) {
        distinct.add(text);
      }
    }
  }

  /** Ends the lookup: only the returned list stays charged. Sorted bytewise. */
  public List<String> toSorted() {
    if (distinct != null) {
      found.sort(budget.counting(Bytewise.ORDER));
    }
    budget.release((long) BudgetScope.ENTRY_BYTES * found.size());
    return found;
  }
}
