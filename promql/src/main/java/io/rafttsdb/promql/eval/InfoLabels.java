package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesMerge;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.promql.value.HistogramTable;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates info: adds the labels of info series, such as target_info, with the same job and
 * instance. At each step the newest info series of each metric wins.
 */
final class InfoLabels {

  /** The info metric used if the call names none. */
  static final String DEFAULT_METRIC = "target_info";

  /** The info metrics used if the call has only negative name matchers. */
  static final String ANY_METRIC = ".+_info";

  /** An added label is held as a string, in a builder and in the new label set. */
  private static final long LABEL_COPIES = 3;

  private static final List<String> IDENTIFYING = List.of("instance", "job");

  private final Evaluator evaluator;
  private final Call call;
  private final Grid grid;
  private final VectorSelector selector;
  private final List<Matcher> nameMatchers = new ArrayList<>();
  private final Map<String, List<Matcher>> dataMatchers = new LinkedHashMap<>();
  private final Kept ofInfos;

  InfoLabels(Evaluator evaluator, Call call, Grid grid) {
    this.evaluator = evaluator;
    this.call = call;
    this.grid = grid;
    this.selector = evaluator.plan.infoSelector(call);
    this.ofInfos = new Kept(evaluator.budget);
    // If the call has matchers but none on the name, no input series counts as an info series.
    boolean isNamed =
        call.arguments().size() == 1
            || ((VectorSelector) call.arguments().get(1))
                .matchers().stream().anyMatch(each -> each.name().equals(Labels.METRIC_NAME));
    for (Matcher matcher : selector.matchers()) {
      if (matcher.name().equals(Labels.METRIC_NAME)) {
        if (isNamed) {
          nameMatchers.add(matcher);
        }
      } else {
        dataMatchers.computeIfAbsent(matcher.name(), _ -> new ArrayList<>()).add(matcher);
      }
    }
  }

  void evaluate(SeriesSink sink) {
    List<Series> base = Series.collect(evaluator, call.arguments().getFirst(), grid);
    List<Series> plain = new ArrayList<>();
    SeriesMerge merge = new SeriesMerge(evaluator.budget, grid);
    for (Series series : base) {
      evaluator.budget.work(series.labels, nameMatchers.size());
      if (isInfo(series.labels)) {
        merge.accept(series.labels, series.column);
      } else {
        plain.add(series);
      }
    }
    Map<String, Set<String>> ids = identifiers(plain);
    boolean none = ids.values().stream().allMatch(Set::isEmpty);
    boolean dropsBare =
        !dataMatchers.values().stream().flatMap(List::stream).allMatch(Matcher::matchesEmpty);
    Map<Labels, List<InfoSeries>> infos = none ? Map.of() : infos(ids, Series.presence(base, grid));
    for (Series series : plain) {
      List<InfoSeries> candidates = infos.getOrDefault(identity(series.labels), List.of());
      enrich(series, candidates, dropsBare, merge);
    }
    plain.clear();
    Series.drop(evaluator.budget, base);
    ofInfos.dropAll();
    merge.flush(sink);
  }

  /** The times of the info series' samples, which must be floats. */
  static void times(Evaluator evaluator, VectorSelector selector, Grid grid, SeriesSink sink) {
    if (!evaluator.pushed.emit(evaluator, PushedColumns.Kind.INFO_TIMES, selector, grid, sink)) {
      InstantSelector instants = new InstantSelector(evaluator, selector, grid);
      instants.values(InfoLabels::refuseHistograms);
      instants.timestamps(sink);
    }
  }

  private boolean isInfo(Labels labels) {
    return !nameMatchers.isEmpty()
        && nameMatchers.stream()
            .allMatch(matcher -> matcher.matches(labels.metricName(), evaluator.budget.request()));
  }

  private static Labels identity(Labels labels) {
    return labels.keep(Set.copyOf(IDENTIFYING));
  }

  private Map<String, Set<String>> identifiers(List<Series> base) {
    Map<String, Set<String>> ids = new HashMap<>();
    for (String label : IDENTIFYING) {
      Set<String> values = ids.computeIfAbsent(label, _ -> new HashSet<>());
      for (Series series : base) {
        evaluator.budget.work(series.labels, 1);
        String value = series.labels.get(label);
        if (values.add(value)) {
          ofInfos.add(Kept.ENTRY_BYTES + value.length());
        }
      }
      values.remove("");
    }
    return ids;
  }

  /** The info series of one metric and identity: at each step, the labels of the newest. */
  private final class InfoSeries {
    final String metric;
    final List<Labels> all = new ArrayList<>(1);
    final StepTable newest = new StepTable(2, grid, ofInfos); // its time, and its place in all

    InfoSeries(String metric) {
      this.metric = metric;
    }

    void add(Labels other, Column times, boolean[] steps) {
      ofInfos.add(Kept.of(other));
      double[] rows = newest.reserve(times);
      for (int i = 0; i < times.size(); i++) {
        if (!steps[times.step(i)] || !times.has(i)) {
          continue;
        }
        int row = newest.row(times.step(i));
        if (times.value(i) == rows[row]) {
          throw new EvaluationError("found duplicate series for info metric " + metric);
        }
        if (Column.isAbsent(rows[row]) || times.value(i) > rows[row]) {
          rows[row] = times.value(i);
          rows[row + 1] = all.size();
        }
      }
      all.add(other);
    }

    @Nullable Labels at(int step) {
      return Column.isAbsent(newest.at(step))
          ? null
          : all.get((int) newest.cells()[newest.row(step) + 1]);
    }
  }

  private Map<Labels, List<InfoSeries>> infos(Map<String, Set<String>> ids, boolean[] steps) {
    Map<Labels, Map<String, InfoSeries>> infos = new HashMap<>();
    times(
        evaluator,
        selector,
        grid,
        (labels, times) -> {
          boolean wanted =
              ids.entrySet().stream()
                  .allMatch(id ->
                      id.getValue().isEmpty() || id.getValue().contains(labels.get(id.getKey())));
          if (wanted) {
            infos
                .computeIfAbsent(identity(labels), _ -> new LinkedHashMap<>())
                .computeIfAbsent(
                    labels.metricName(),
                    name -> {
                      ofInfos.add(3L * Kept.ENTRY_BYTES + Kept.of(labels));
                      return new InfoSeries(name);
                    })
                .add(labels, times, steps);
          }
        });
    Map<Labels, List<InfoSeries>> lists = new HashMap<>();
    infos.forEach((id, byName) -> lists.put(id, List.copyOf(byName.values())));
    return lists;
  }

  private static void refuseHistograms(Labels labels, Column column) {
    for (double cell : column.cells()) {
      if (HistogramTable.isHistogram(cell)) {
        throw new EvaluationError("this should be an info metric, with float samples: " + labels);
      }
    }
  }

  private void enrich(Series series, List<InfoSeries> infos, boolean dropsBare, SeriesSink sink) {
    Kept kept = new Kept(evaluator.budget);
    Map<List<Labels>, ColumnBuilder> byInfos = new LinkedHashMap<>();
    for (int i = 0; i < series.column.size(); i++) {
      if (series.column.has(i)) {
        List<Labels> found = new ArrayList<>();
        for (InfoSeries info : infos) {
          Labels labels = info.at(series.column.step(i));
          if (labels != null) {
            found.add(labels);
          }
        }
        kept.work(infos.size());
        ColumnBuilder column = byInfos.get(found);
        if (column == null) {
          kept.add((long) Long.BYTES * found.size());
          column = kept.newColumn(grid);
          byInfos.put(found, column);
        }
        column.add(series.column.step(i), series.column.value(i));
      }
    }
    evaluator.budget.work(series.column.size());
    Kept ofLabels = new Kept(evaluator.budget);
    byInfos.forEach((found, column) -> {
      Map<String, String> added = added(series.labels, found, ofLabels);
      if (!found.isEmpty() || !dropsBare) {
        Labels.Builder builder = series.labels.toBuilder();
        added.forEach(builder::set);
        sink.accept(builder.build(), column.build());
      }
      ofLabels.dropAll();
    });
    kept.dropAll();
  }

  private Map<String, String> added(Labels base, List<Labels> infos, Kept kept) {
    Map<String, String> added = new HashMap<>();
    for (Labels info : infos) {
      info.forEach((name, value) -> {
        evaluator.budget.work(base, 1);
        boolean wanted = dataMatchers.isEmpty() || dataMatchers.containsKey(name);
        if (wanted && !name.equals(Labels.METRIC_NAME) && !base.has(name)) {
          kept.add(2 * Kept.ENTRY_BYTES + LABEL_COPIES * (name.length() + value.length()));
          String before = added.put(name, value);
          if (before != null && !before.equals(value)) {
            throw new EvaluationError("conflicting label: " + name);
          }
        }
      });
    }
    return added;
  }
}
