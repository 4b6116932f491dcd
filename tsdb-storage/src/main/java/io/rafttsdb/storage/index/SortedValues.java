package io.rafttsdb.storage.index;

import io.rafttsdb.storage.index.LabelIndex.Candidate;
import io.rafttsdb.storage.index.LabelIndex.PostingsList;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ComputedList;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;

/**
 * The values that a label had in the Head's index at one time, in order, each with its newest
 * series. That series usually shows that the value is in use, which spares a lookup the postings
 * list. Immutable.
 */
final class SortedValues {

  private final List<String> texts;

  /** {@link Long#MAX_VALUE} where a value had no series. */
  private final long[] newestRefs;

  SortedValues(Map<String, PostingsList> values, BudgetScope budget) {
    budget.charge((long) (BudgetScope.SLOT_BYTES + Long.BYTES) * values.size());
    texts = new ArrayList<>(values.keySet());
    texts.sort(budget.counting(Labels.Bytewise.ORDER));
    newestRefs = new long[texts.size()];
    for (int i = 0; i < newestRefs.length; i++) {
      budget.work(1);
      Refs all = LabelIndex.refsOf(values.get(texts.get(i)), Long.MAX_VALUE);
      newestRefs[i] = all.count() == 0 ? Long.MAX_VALUE : all.get(all.count() - 1);
    }
  }

  /** Each value with two lists below a ref: the remembered series, then all that it has now. */
  Iterator<Candidate> candidates(Map<String, PostingsList> now, long endRef) {
    return new ComputedList<>(texts.size(), i -> new Candidate(texts.get(i), lists(i, now, endRef)))
        .iterator();
  }

  private Iterator<Refs> lists(int value, Map<String, PostingsList> now, long endRef) {
    return new Iterator<>() {
      private int taken;

      @Override
      public boolean hasNext() {
        return taken < 2;
      }

      @Override
      public Refs next() {
        return switch (taken++) {
          case 0 -> new Refs(new long[] {newestRefs[value]}, 1).below(endRef);
          case 1 -> LabelIndex.refsOf(now.get(texts.get(value)), endRef);
          default -> throw new NoSuchElementException();
        };
      }
    };
  }
}
