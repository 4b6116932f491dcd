package io.rafttsdb.promql.eval;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.Subquery;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesMerge;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RegexLimits;
import io.rafttsdb.storage.model.RegexSyntax;
import io.rafttsdb.storage.model.RegexTemplate;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.UnaryOperator;

/** Evaluates label_replace and label_join, which change label sets and leave values alone. */
record Relabeling(Evaluator evaluator, Call call, Grid grid) {

  void replace(SeriesSink sink) {
    String target = text(1);
    RegexTemplate template = new RegexTemplate(text(2));
    String source = text(3);
    Pattern pattern;
    try {
      RegexLimits.check(text(4));
      pattern = RegexSyntax.compileAnchored(text(4));
    } catch (PatternSyntaxException | IllegalArgumentException e) {
      throw new EvaluationError("invalid regular expression in label_replace(): " + text(4), e);
    }
    checkLabelName(1, "destination");
    each(
        sink,
        labels -> {
          Matcher match = pattern.matcher(labels.get(source));
          return match.matches()
              ? labels.toBuilder().set(target, template.expand(match, pattern)).build()
              : labels;
        });
  }

  void join(SeriesSink sink) {
    String target = text(1);
    String separator = text(2);
    List<String> sources = new ArrayList<>();
    for (int i = 3; i < call.arguments().size(); i++) {
      checkLabelName(i, "source");
      sources.add(text(i));
    }
    checkLabelName(1, "destination");
    each(
        sink,
        labels -> {
          StringJoiner joined = new StringJoiner(separator);
          for (String source : sources) {
            joined.add(labels.get(source));
          }
          return labels.toBuilder().set(target, joined.toString()).build();
        });
  }

  private void each(SeriesSink sink, UnaryOperator<Labels> change) {
    boolean renames = text(1).equals(Labels.METRIC_NAME);
    UnaryOperator<Labels> relabeled =
        labels -> {
          Labels changed = change.apply(labels);
          return renames && !changed.equals(labels) ? MetricNames.renamed(changed) : changed;
        };
    Expr operand = call.arguments().getFirst();
    if (stayDistinct(operand, relabeled)) {
      evaluator.vector(
          operand, grid, (labels, column) -> sink.accept(relabeled.apply(labels), column));
      return;
    }
    SeriesMerge merge = new SeriesMerge(evaluator.budget);
    evaluator.vector(
        operand, grid, (labels, column) -> merge.accept(relabeled.apply(labels), column));
    merge.flush(sink);
  }

  private void checkLabelName(int argument, String role) {
    if (!Expr.string(call.arguments().get(argument)).isLabelName()) {
      throw new EvaluationError(
          "invalid " + role + " label name in " + call.function() + "(): " + text(argument));
    }
  }

  private String text(int argument) {
    return Expr.string(call.arguments().get(argument)).value();
  }

  /**
   * Whether the series are known to stay distinct before any sample is read, so that none has to be
   * buffered.
   */
  private boolean stayDistinct(Expr operand, UnaryOperator<Labels> change) {
    Expr source = operand;
    boolean keepsNames = true;
    // The selector of a subquery without steps is not planned.
    while (!(source instanceof Subquery)
        && SeriesMapping.of(source) instanceof SeriesMapping(Expr inner, boolean keeps)) {
      source = inner;
      keepsNames &= keeps;
    }
    if (!(source instanceof VectorSelector selector)) {
      return false;
    }
    Kept kept = new Kept(evaluator.budget);
    Set<Labels> seen = new HashSet<>();
    boolean areDifferent = true;
    for (SeriesView view : evaluator.series(selector)) {
      Labels labels = view.labels();
      Labels changed = change.apply(keepsNames ? labels : evaluator.names.without(labels));
      kept.add(Kept.ENTRY_BYTES + Kept.of(changed));
      areDifferent = areDifferent && seen.add(changed);
    }
    kept.dropAll();
    return areDifferent;
  }
}
