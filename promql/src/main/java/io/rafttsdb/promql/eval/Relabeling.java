package io.rafttsdb.promql.eval;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.ast.Expr.Binary;
import io.rafttsdb.promql.ast.Expr.Call;
import io.rafttsdb.promql.ast.Expr.MatrixSelector;
import io.rafttsdb.promql.ast.Expr.Paren;
import io.rafttsdb.promql.ast.Expr.StringLiteral;
import io.rafttsdb.promql.ast.Expr.Unary;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.eval.Budget.Kept;
import io.rafttsdb.promql.eval.Series.SeriesMerge;
import io.rafttsdb.promql.eval.Series.SeriesSink;
import io.rafttsdb.promql.function.Function;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.function.Functions.Types;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.RegexLimits;
import io.rafttsdb.storage.model.RegexTemplate;
import io.rafttsdb.storage.model.SeriesView;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Evaluates label_replace and label_join, which change label sets and leave values alone. */
final class Relabeling {

  private Relabeling() {}

  static void replace(Evaluator evaluator, Call call, Grid grid, SeriesSink sink) {
    String target = text(call, 1);
    RegexTemplate template = new RegexTemplate(text(call, 2));
    String source = text(call, 3);
    Pattern pattern;
    try {
      RegexLimits.check(text(call, 4));
      pattern = Pattern.compile("^(?s:" + text(call, 4) + ")$");
    } catch (PatternSyntaxException | IllegalArgumentException e) {
      throw new EvaluationError(
          "invalid regular expression in label_replace(): " + text(call, 4), e);
    }
    if (!isLabelName(call, 1)) {
      throw new EvaluationError("invalid destination label name in label_replace(): " + target);
    }
    each(
        evaluator,
        call,
        grid,
        sink,
        labels -> {
          Matcher match = pattern.matcher(labels.get(source));
          return match.matches()
              ? labels.toBuilder().set(target, template.expand(match, pattern)).build()
              : labels;
        });
  }

  static void join(Evaluator evaluator, Call call, Grid grid, SeriesSink sink) {
    String target = text(call, 1);
    String separator = text(call, 2);
    List<String> sources =
        call.arguments().subList(3, call.arguments().size()).stream()
            .map(Relabeling::text)
            .toList();
    for (int i = 3; i < call.arguments().size(); i++) {
      if (!isLabelName(call, i)) {
        throw new EvaluationError("invalid source label name in label_join(): " + text(call, i));
      }
    }
    if (!isLabelName(call, 1)) {
      throw new EvaluationError("invalid destination label name in label_join(): " + target);
    }
    each(
        evaluator,
        call,
        grid,
        sink,
        labels -> {
          StringJoiner joined = new StringJoiner(separator);
          for (String source : sources) {
            joined.add(labels.get(source));
          }
          return labels.toBuilder().set(target, joined.toString()).build();
        });
  }

  private static void each(
      Evaluator evaluator, Call call, Grid grid, SeriesSink sink, UnaryOperator<Labels> change) {
    boolean renames = text(call, 1).equals(Labels.METRIC_NAME);
    UnaryOperator<Labels> relabeled =
        labels -> {
          Labels changed = change.apply(labels);
          return renames && !changed.equals(labels) ? MetricNames.renamed(changed) : changed;
        };
    Expr operand = call.arguments().getFirst();
    if (stayDistinct(evaluator, operand, relabeled)) {
      evaluator.vector(
          operand, grid, (labels, column) -> sink.accept(relabeled.apply(labels), column));
      return;
    }
    SeriesMerge merge = new SeriesMerge(evaluator.budget);
    evaluator.vector(
        operand, grid, (labels, column) -> merge.accept(relabeled.apply(labels), column));
    merge.flush(sink);
  }

  private static boolean isLabelName(Call call, int argument) {
    return Expr.unwrap(call.arguments().get(argument)) instanceof StringLiteral string
        && string.unicode()
        && !string.value().isEmpty();
  }

  private static String text(Call call, int argument) {
    return text(call.arguments().get(argument));
  }

  /**
   * Whether the series are known to stay distinct before any sample is read, so that none has to be
   * buffered.
   */
  private static boolean stayDistinct(
      Evaluator evaluator, Expr operand, UnaryOperator<Labels> change) {
    OneSelector source = OneSelector.of(operand);
    if (source == null) {
      return false;
    }
    Kept kept = new Kept(evaluator.budget);
    Set<Labels> seen = new HashSet<>();
    boolean areDifferent = true;
    for (SeriesView view : evaluator.series(source.selector())) {
      Labels labels = view.labels();
      Labels changed = change.apply(source.keepsNames() ? labels : evaluator.names.without(labels));
      kept.add(Kept.ENTRY_BYTES + Kept.of(changed));
      areDifferent = areDifferent && seen.add(changed);
    }
    kept.dropAll();
    return areDifferent;
  }

  static String text(Expr expr) {
    if (Expr.unwrap(expr) instanceof StringLiteral string) {
      return string.value();
    }
    throw new IllegalStateException("no string: " + expr);
  }

  /**
   * The single selector whose series an expression maps one to one, perhaps dropping their names.
   */
  record OneSelector(VectorSelector selector, boolean keepsNames) {

    /** Null if there are several selectors or the mapping is not obvious. */
    static @Nullable OneSelector of(Expr expr) {
      return switch (expr) {
        case VectorSelector selector -> new OneSelector(selector, true);
        case MatrixSelector matrix -> new OneSelector(matrix.selector(), true);
        case Paren paren -> of(paren.inner());
        case Unary unary -> named(of(unary.operand()), !unary.minus());
        case Binary binary when Types.isScalar(binary.right()) -> of(binary, binary.left());
        case Binary binary when Types.isScalar(binary.left()) -> of(binary, binary.right());
        case Call call -> of(call);
        default -> null;
      };
    }

    private static @Nullable OneSelector of(Binary binary, Expr vector) {
      return named(of(vector), !binary.op().isArithmetic() && !binary.returnBool());
    }

    private static @Nullable OneSelector of(Call call) {
      return switch (Functions.of(call.function())) {
        case Function.OverRange range ->
            named(of(RangeCall.range(call)), range.traits() == Function.Traits.KEEPS_NAME);
        case Function.PerPoint _ when !call.arguments().isEmpty() ->
            named(of(call.arguments().getFirst()), false);
        case Function.PerPoint _, Function.Special _ -> null;
      };
    }

    private static @Nullable OneSelector named(@Nullable OneSelector source, boolean keepsNames) {
      return source == null
          ? null
          : new OneSelector(source.selector, source.keepsNames && keepsNames);
    }
  }
}
