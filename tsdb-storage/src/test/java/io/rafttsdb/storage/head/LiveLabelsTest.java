package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.head.Isolation.NotesSince;
import io.rafttsdb.storage.index.LabelIndex.Candidate;
import io.rafttsdb.storage.index.Refs;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.ChargedStrings;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Selection;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** How much a lookup of many label values does, and that writes let it finish. */
class LiveLabelsTest {

  private static final int VALUES = 3000;
  private static final int SERIES_OF_EACH = 100;

  private final Head head = new Head();

  /** Counts how often it is asked for a label. */
  private static final class Found extends ChargedStrings {
    private int questions;

    Found() {
      super(Selection.UNLIMITED, BudgetScope.unlimited());
    }

    @Override
    public boolean needs(String label) {
      questions++;
      return super.needs(label);
    }
  }

  @Test
  void eachLabelIsLookedAtAFewTimes() {
    List<Candidate> candidates = new ArrayList<>();
    for (int i = 0; i < VALUES; i++) {
      long startRef = 1 + (long) i * SERIES_OF_EACH;
      long[] refs = LongStream.range(startRef, startRef + SERIES_OF_EACH).toArray();
      candidates.add(new Candidate("pod-" + i, List.of(Refs.ofSorted(refs)).iterator()));
    }
    HeadState state = head.published();
    LiveLabels live =
        new LiveLabels(
            head.contents.table,
            state,
            new NotesSince(head.contents.ring, state.ringPosition(), BudgetScope.unlimited()),
            new Selection(List.of(), 0, 1),
            null,
            BudgetScope.unlimited());
    Found found = new Found();

    assertThat(live.addTo(found, candidates.iterator())).isTrue();

    assertThat(found.toSorted()).isEmpty();
    assertThat(found.questions).isLessThan(10 * VALUES);
  }

  @Test
  void aLookupFinishesWhileSamplesAndNewValuesArrive() {
    Head busy = new Head(256, ChunkStore.MEMORY);
    busy.configure(new Settings(1_000_000, 0));
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int i = 0; i < VALUES * 4; i++) {
      batch.series(Labels.of("pod", "old-" + i)).sample(1, 0);
    }
    busy.append(batch.build());
    busy.publish(1);

    ChargedStrings found =
        new HeadQuerier(busy)
            .labelValues(
                "pod",
                List.of(new Selection(List.of(), 0, 1)),
                new BudgetScope(new SteadyWrites(busy)));

    assertThat(found.toSorted()).hasSize(VALUES * 4).isSorted();
  }

  /** Applies a small entry at each check of the deadline, so in step with the lookup's work. */
  private record SteadyWrites(Head head) implements RequestBudget {
    @Override
    public void charge(long bytes) {}

    @Override
    public void release(long bytes) {}

    @Override
    public void checkDeadline() {
      long entry = head.published().index() + 1;
      SampleBatch.Builder batch = new SampleBatch.Builder();
      batch.series(Labels.of("pod", "new-" + entry)).sample(entry, 0);
      for (int i = 0; i < 4; i++) {
        batch.series(Labels.of("pod", "old-" + i)).sample(entry, 0);
      }
      head.append(batch.build());
      head.publish(entry);
    }
  }
}
