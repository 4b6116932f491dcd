package io.rafttsdb.promql.eval;

import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.value.Annotations.Annotation;
import io.rafttsdb.promql.value.Column;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** What a shard's evaluation has noted: its peak of held values, sample counts and annotations. */
final class PushReport {
  private PushReport() {}

  static void write(Evaluator evaluator, PushCodec.Writer out) {
    out.number(evaluator.budget.peak());
    evaluator.budget.keep((long) Double.BYTES * evaluator.plan.query.count());
    double[] samples = Arrays.stream(evaluator.samplesPerStep()).asDoubleStream().toArray();
    ColumnCodec.write(out, Column.from(0, samples), evaluator.plan.query, 0);
    List<Annotation> all = new ArrayList<>(evaluator.annotations.warnings());
    all.addAll(evaluator.annotations.infos());
    out.number(all.size());
    for (Annotation each : all) {
      out.text(each.message()).number(each.span().start()).number(each.span().end());
    }
  }

  /** Adds it to the asker's. */
  static void read(PushCodec.Reader in, Evaluator evaluator) {
    evaluator.budget.ensure(in.number());
    readAfterPeak(in, evaluator);
  }

  static void readAfterPeak(PushCodec.Reader in, Evaluator evaluator) {
    Grid grid = evaluator.plan.query;
    Kept scratch = new Kept(evaluator.budget);
    scratch.add((long) Double.BYTES * grid.count());
    scratch.work(grid.count());
    Column samples = ColumnCodec.read(in, grid, new ColumnBuilder(grid, scratch));
    for (int i = 0; i < samples.size(); i++) {
      evaluator.samples.add(samples.step(i), (long) samples.value(i));
    }
    scratch.dropAll();
    for (int left = in.count(); left > 0; left--) {
      evaluator.annotations.adopt(
          in.text(), evaluator.pushed.text.forUser(new Span(in.count(), in.count())));
    }
  }
}
