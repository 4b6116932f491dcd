package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;

/**
 * A query with an exact result, and an independent way to compute it from each series' raw samples.
 * Relies on counter values ascending.
 */
record QueryModel(String query, ToDoubleFunction<List<Sample>> function) {

  static final List<QueryModel> ALL =
      List.of(
          new QueryModel("count_over_time(jepsen_counter[1d])", List::size),
          new QueryModel(
              "last_over_time(jepsen_counter[1d])", samples -> samples.getLast().value()),
          new QueryModel(
              "max by (key) (max_over_time(jepsen_counter[1d]))",
              samples -> samples.stream().mapToDouble(Sample::value).max().orElse(0)),
          new QueryModel(
              "sum by (key) (changes(jepsen_counter[1d]))", samples -> samples.size() - 1),
          new QueryModel(
              "max_over_time(jepsen_counter[1d]) - min_over_time(jepsen_counter[1d])",
              samples -> samples.getLast().value() - samples.getFirst().value()));

  /** The value of each series, by its key. */
  SortedMap<String, Double> evaluate(List<TimeSeries> all) {
    SortedMap<String, Double> values = new TreeMap<>();
    for (TimeSeries series : all) {
      if (!series.samples().isEmpty()) {
        values.put(
            series.labels().getOrDefault("key", ""), function.applyAsDouble(series.samples()));
      }
    }
    return values;
  }
}
