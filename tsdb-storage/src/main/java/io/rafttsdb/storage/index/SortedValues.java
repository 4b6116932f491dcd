package io.rafttsdb.storage.index;

import io.rafttsdb.storage.index.LabelIndex.PostingsList;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;

/**
 * The values that a label had in the Head's index at one time, in order, each with its newest
 * series. That series usually shows that the value is in use, which spares a lookup the postings
 * list. Thread-safe.
 */
public final class SortedValues {

  private final Map<String, PostingsList> values;
  private final List<String> texts;

  /** {@link Long#MAX_VALUE} where a value had no series. */
  private final long[] newestRefs;

  SortedValues(Map<String, PostingsList> values, BudgetScope budget) {
    budget.charge((long) (BudgetScope.SLOT_BYTES + Long.BYTES) * values.size());
    this.values = values;
    texts = new ArrayList<>(values.keySet());
    texts.sort(budget.counting(Labels.Bytewise.ORDER));
    newestRefs = new long[texts.size()];
    for (int i = 0; i < newestRefs.length; i++) {
      budget.work(1);
      Refs all = LabelIndex.refsOf(values.get(texts.get(i)), Long.MAX_VALUE);
      newestRefs[i] = all.count() == 0 ? Long.MAX_VALUE : all.get(all.count() - 1);
    }
  }

  public int count() {
    return newestRefs.length;
  }

  public String text(int value) {
    return texts.get(value);
  }

  /** A series with the value, possibly removed by now or not published yet; else above all refs. */
  public long newestRef(int value) {
    return newestRefs[value];
  }

  /** Two lists of a value's series below a ref: the remembered one, then all that it has now. */
  public Iterator<Refs> lists(int value, long endRef) {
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
          case 1 -> LabelIndex.refsOf(values.get(texts.get(value)), endRef);
          default -> throw new NoSuchElementException();
        };
      }
    };
  }
}
