package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesMerge;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.BiConsumer;

/**
 * Emits what {@link Evaluator#withoutNames} does for several steps, but holds only one series. So a
 * sum of rates over several metrics needs memory for its groups, and not for all rates. For that it
 * has the stored series read in the order of the result, where those that merge are adjacent.
 */
record AdjacentMerge(Evaluator evaluator, Grid grid) {

  private record Unnamed(Labels labels, SeriesView stored) {}

  /** The producer emits a column for some of the series that it is given, in their order. */
  void withoutNames(
      List<SeriesView> series, SeriesSink sink, BiConsumer<List<SeriesView>, SeriesSink> producer) {
    Kept kept = new Kept(evaluator.budget);
    SeriesMerge merge = new SeriesMerge(evaluator.budget, grid);
    producer.accept(
        sorted(series, kept),
        (stored, column) -> {
          Labels labels = evaluator.names.without(stored);
          if (!merge.has(labels)) {
            merge.flush(sink);
          }
          merge.accept(labels, column);
        });
    kept.dropAll();
    merge.flush(sink);
  }

  private List<SeriesView> sorted(List<SeriesView> series, Kept kept) {
    List<Unnamed> all = new ArrayList<>();
    for (SeriesView each : series) {
      Labels labels = evaluator.names.without(each.labels());
      evaluator.budget.work(labels, 1);
      kept.add(Kept.ENTRY_BYTES + Kept.of(labels));
      all.add(new Unnamed(labels, each));
    }
    all.sort(evaluator.budget.counting(Comparator.comparing(Unnamed::labels)));
    return all.stream().map(Unnamed::stored).toList();
  }
}
