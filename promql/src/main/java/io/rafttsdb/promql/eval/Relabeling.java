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
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RegexCompiler.TooManyRegexes;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.regex.RegexInput;
import io.rafttsdb.storage.regex.RegexTemplate;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.UnaryOperator;

/** Evaluates label_replace and label_join, which change label sets and leave values alone. */
final class Relabeling {

  /** Longest value that may be made, in UTF-16 units; more than a stored series can have. */
  private static final int VALUE_LENGTH_MAX = 4 << 20;

  /** Memory per character of a new value: in its parts, its builder, its string and as UTF-8. */
  private static final long CHARACTER_BYTES = 16;

  /** Memory per byte of the old labels: in the source's string, and in the new labels. */
  private static final long LABEL_BYTES = 4;

  private final Evaluator evaluator;
  private final Call call;
  private final Grid grid;
  private final Kept inFlight; // what changing one series takes

  Relabeling(Evaluator evaluator, Call call, Grid grid) {
    this.evaluator = evaluator;
    this.call = call;
    this.grid = grid;
    this.inFlight = new Kept(evaluator.budget);
  }

  void replace(SeriesSink sink) {
    String target = text(1);
    String replacement = text(2);
    RegexTemplate template = new RegexTemplate(replacement);
    String source = text(3);
    Pattern pattern = compile(text(4));
    checkLabelName(1, "destination");
    int steps = pattern.programSize();
    Budget budget = evaluator.budget;
    Runnable checkDeadline = budget::check;
    each(
        sink,
        labels -> {
          charge(labels, 0);
          String value = labels.get(source);
          budget.work(labels, (value.length() + 1L) * steps + replacement.length());
          Matcher match = pattern.matcher(RegexInput.of(value, checkDeadline));
          if (!match.matches()) {
            return labels;
          }
          charge(labels, template.length(match, pattern));
          return changed(labels, target, template.expand(match, pattern));
        });
  }

  private Pattern compile(String expression) {
    try {
      return evaluator.regexes.anchored(expression);
    } catch (TooManyRegexes e) {
      throw new EvaluationError(String.valueOf(e.getMessage()), e);
    } catch (PatternSyntaxException | IllegalArgumentException e) {
      throw new EvaluationError("invalid regular expression in label_replace(): " + expression, e);
    }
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
          charge(labels, 0);
          StringJoiner joined = new StringJoiner(separator);
          for (String source : sources) {
            evaluator.budget.work(labels, 1);
            charge(labels, joined.add(labels.get(source)).length());
          }
          return changed(labels, target, joined.toString());
        });
  }

  /** Checks and charges a new value of this length before it is made. */
  private void charge(Labels labels, long length) {
    if (length > VALUE_LENGTH_MAX) {
      throw new QueryLimitExceeded(
          call.function()
              + "() would make a label value that exceeds the limit of "
              + VALUE_LENGTH_MAX
              + " characters: use fewer or shorter source labels");
    }
    inFlight.atLeast(LABEL_BYTES * labels.canonical().length + CHARACTER_BYTES * length);
  }

  private Labels changed(Labels labels, String target, String value) {
    Labels changed = labels.with(target, value);
    evaluator.budget.work(changed, 1);
    return changed;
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
      evaluator.order.passOn(call, relabeled);
      evaluator.vector(
          operand, grid, (labels, column) -> sink.accept(relabeled.apply(labels), column));
      inFlight.dropAll();
      return;
    }
    SeriesMerge merge = new SeriesMerge(evaluator.budget, grid);
    evaluator.vector(
        operand, grid, (labels, column) -> merge.accept(relabeled.apply(labels), column));
    inFlight.dropAll();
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
      if (!seen.add(changed)) {
        areDifferent = false;
        break;
      }
    }
    kept.dropAll();
    return areDifferent;
  }
}
