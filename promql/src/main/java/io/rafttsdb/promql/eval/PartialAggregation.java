package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr.Aggregation;
import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.Annotations.Annotation;
import io.rafttsdb.promql.value.Column;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Both ends of one pushed aggregation. A shard writes its peak of held values, its sample counts,
 * its annotations and its groups; the asker merges those of all shards. Used once.
 */
final class PartialAggregation {
  private final Evaluator evaluator;
  private final Budget budget;
  private final Aggregation aggregation;
  private final Grid grid;
  private final Map<Labels, Group> groups = new HashMap<>();

  private record Group(PartialGroup partial, Kept kept) {}

  PartialAggregation(Evaluator evaluator, PushPlan.Pushed pushed) {
    this.evaluator = evaluator;
    this.budget = evaluator.budget;
    this.aggregation = pushed.aggregation();
    this.grid = pushed.grid();
  }

  /** On a shard, with an evaluator that is used for nothing else. */
  void compute(PushCodec.Writer out) {
    Aggregator aggregator = new Aggregator(evaluator, aggregation, grid);
    evaluator.vector(
        aggregation.operand(),
        grid,
        (labels, column) -> {
          aggregator.dropIgnoredHistograms(column);
          group(aggregator.grouping.key(labels)).add(column);
          evaluator.dropHistograms(column);
        });
    out.number(budget.peak());
    budget.keep((long) Double.BYTES * evaluator.plan.query.count());
    double[] samples = Arrays.stream(evaluator.samplesPerStep()).asDoubleStream().toArray();
    ColumnCodec.write(out, Column.from(0, samples), evaluator.plan.query, 0);
    writeAnnotations(out);
    out.number(groups.size());
    groups.forEach((key, group) -> {
      budget.work(key, 1);
      group.partial.write(out.bytes(key.canonical()));
    });
  }

  /** On the asker. Emits the groups in the order of their labels, as {@link Aggregator} does. */
  void merge(List<PushCodec.Reader> shards, SeriesSink sink) {
    shards.forEach(in -> budget.ensure(in.number()));
    Kept scratch = new Kept(budget);
    ColumnBuilder ofSamples = new ColumnBuilder(evaluator.plan.query, scratch);
    ColumnBuilder ofGroups = new ColumnBuilder(grid, scratch);
    // The counts of samples, and a group's third column, are in flight too.
    scratch.add((long) Double.BYTES * Math.max(evaluator.plan.query.count(), grid.count()));
    for (PushCodec.Reader in : shards) {
      Column samples = ColumnCodec.read(in, evaluator.plan.query, ofSamples);
      budget.work(samples.size());
      for (int i = 0; i < samples.size(); i++) {
        evaluator.samples.add(samples.step(i), (long) samples.value(i));
      }
      readAnnotations(in);
      for (int left = in.count(); left > 0; left--) {
        group(Labels.fromCanonical(in.bytes())).merge(in, ofGroups);
      }
    }
    emit(sink);
    scratch.dropAll();
  }

  private void emit(SeriesSink sink) {
    groups.values().forEach(group -> group.kept.release());
    TreeMap<Labels, Group> sorted = new TreeMap<>(budget.counting(Labels::compareTo));
    sorted.putAll(groups);
    groups.clear();
    while (!sorted.isEmpty()) {
      Map.Entry<Labels, Group> group = sorted.pollFirstEntry();
      group.getValue().kept.dropAll();
      sink.accept(group.getKey(), group.getValue().partial.result());
    }
  }

  private PartialGroup group(Labels key) {
    budget.work(key, 1);
    Group group = groups.get(key);
    if (group == null) {
      Kept kept = new Kept(budget);
      kept.add(Kept.ENTRY_BYTES + Kept.of(key));
      group = new Group(new PartialGroup(aggregation.op(), grid, kept), kept);
      groups.put(key, group);
    }
    return group.partial;
  }

  private void writeAnnotations(PushCodec.Writer out) {
    List<Annotation> all = new ArrayList<>(evaluator.annotations.warnings());
    all.addAll(evaluator.annotations.infos());
    out.number(all.size());
    for (Annotation each : all) {
      out.text(each.message()).number(each.span().start()).number(each.span().end());
    }
  }

  private void readAnnotations(PushCodec.Reader in) {
    for (int left = in.count(); left > 0; left--) {
      evaluator.annotations.adopt(in.text(), new Span(in.count(), in.count()));
    }
  }
}
