package io.rafttsdb.storage.head;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.index.LabelIndex;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Requests look series up by their labels while the apply thread adds others. */
final class SeriesLookupRaceTest {

  private static final int ROUNDS = 50_000;

  @Test
  void aNewSeriesNeverGetsTheRefOfAnotherThatTakesItsSlot() throws InterruptedException {
    Labels asked = Labels.of("__name__", "Aa");
    Labels added = Labels.of("__name__", "BB");
    assertThat(asked).as("so that both want the same slot").hasSameHashCodeAs(added);
    AtomicReference<SeriesTable> present = new AtomicReference<>(new SeriesTable());
    AtomicBoolean isOver = new AtomicBoolean();
    AtomicLong wrong = new AtomicLong();
    Thread request =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              while (!isOver.get()) {
                if (present.get().refOf(asked) != SampleBatch.NO_REF) {
                  wrong.incrementAndGet();
                }
              }
            });

    byte[][] labelBytes = new LabelIndex().share(added);
    for (int round = 0; round < ROUNDS; round++) {
      SeriesTable table = new SeriesTable();
      present.set(table);
      table.add(new MemSeries(table.pageFor(1), 1, labelBytes), added);
    }
    isOver.set(true);
    request.join();

    assertThat(wrong).hasValue(0);
  }
}
