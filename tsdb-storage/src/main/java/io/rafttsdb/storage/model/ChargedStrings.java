package io.rafttsdb.storage.model;

import io.rafttsdb.storage.model.Labels.Bytewise;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The distinct label names or values that a lookup has found, charged as they are added. */
public class ChargedStrings {

  private final Set<String> found = new HashSet<>();
  private final BudgetScope budget;

  public ChargedStrings(BudgetScope budget) {
    this.budget = budget;
  }

  public boolean contains(String text) {
    return found.contains(text);
  }

  public void add(String text) {
    budget.work(1);
    if (found.add(text)) {
      budget.charge(BudgetScope.ENTRY_BYTES + BudgetScope.bytesOf(text));
    }
  }

  /** Ends the lookup: only the returned list stays charged. Sorted bytewise. */
  public List<String> toSorted() {
    budget.charge((long) BudgetScope.SLOT_BYTES * found.size());
    List<String> sorted = new ArrayList<>(found);
    sorted.sort(budget.counting(Bytewise.ORDER));
    budget.release((long) BudgetScope.ENTRY_BYTES * found.size());
    return sorted;
  }
}
