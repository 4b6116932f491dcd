package io.rafttsdb.node.query;

import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.node.query.Cardinality.Count;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.LabelTally;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Labels.Bytewise;
import io.rafttsdb.storage.model.Matcher;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The exact counts of one metric's series, labels and values in the Heads of all shards. */
final class MetricCardinality {

  /** A {@link Label} with its empty queue, its entry in the map and its slots in lists. */
  private static final int LABEL_BYTES = 256;

  private static final Comparator<Label> MOST_VALUES_FIRST =
      Comparator.comparingLong((Label each) -> -each.values)
          .thenComparing(each -> each.name, Bytewise.ORDER);

  private static final class Label {
    final String name;
    final LargestCounts largest;
    long values;
    long series;

    Label(String name, LargestCounts largest) {
      this.name = name;
      this.largest = largest;
    }
  }

  private final long series;
  private final List<Label> labels;

  private MetricCardinality(long series, List<Label> labels) {
    this.series = series;
    this.labels = labels;
  }

  /** Keeps the {@code limit} values of each label that have the most series. They stay charged. */
  static MetricCardinality of(
      String metric, ShardedStorage storage, int limit, BudgetScope budget) {
    Matcher named = new Matcher(Matcher.Type.EQUAL, Labels.METRIC_NAME, metric);
    Map<String, Label> byName = new HashMap<>();
    try (BudgetScope tallies = budget.nested()) {
      sum(storage.collect(new CountLabels(List.of(named)), tallies), tallies)
          .forEach((label, series) -> count(label, series, byName, limit, budget));
    }
    Label name = byName.remove(Labels.METRIC_NAME);
    return new MetricCardinality(
        name == null ? 0 : name.series,
        byName.values().stream().sorted(budget.counting(MOST_VALUES_FIRST)).toList());
  }

  private static LabelTally sum(List<LabelTally> shards, BudgetScope budget) {
    if (shards.size() == 1) {
      return shards.getFirst();
    }
    LabelTally all = new LabelTally(budget);
    shards.forEach(shard -> shard.forEach(all::add));
    return all;
  }

  private static void count(
      byte[] bytes, int series, Map<String, Label> byName, int limit, BudgetScope budget) {
    budget.work(1);
    Label label =
        byName.computeIfAbsent(
            Labels.stringAt(bytes, 0),
            name -> {
              budget.charge(LABEL_BYTES + BudgetScope.bytesOf(name));
              return new Label(name, new LargestCounts(limit, budget));
            });
    label.values++;
    label.series += series;
    if (label.largest.mayTake(series)) {
      label.largest.add(new Count(Labels.stringAt(bytes, Labels.endOfString(bytes, 0)), series));
    }
  }

  void write(JsonOutput json) throws IOException {
    json.open().field("series", series);
    json.key("labels").array(labels, label -> write(json, label));
    json.close();
  }

  private static void write(JsonOutput json, Label label) throws IOException {
    json.open().field("name", label.name);
    json.field("values", label.values).field("series", label.series);
    json.key("largest")
        .array(
            label.largest.sorted(),
            each -> json.open().field("value", each.name()).field("series", each.value()).close());
    json.close();
  }
}
