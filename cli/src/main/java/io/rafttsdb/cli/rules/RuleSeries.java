package io.rafttsdb.cli.rules;

import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.ast.Expr;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.promql.parse.ParseError;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Which series a recording rule may read and record, as its text tells. In doubt, it may. */
final class RuleSeries {

  private final Rule rule;
  private final String tenantLabel;
  private final Map<String, String> fixed;
  private final @Nullable Expr expr;
  private final List<List<Matcher>> selectors;

  RuleSeries(RuleGroup group, Rule rule, String tenantLabel) {
    this.rule = rule;
    this.tenantLabel = tenantLabel;
    this.fixed = new HashMap<>(Map.of(Labels.METRIC_NAME, rule.name()));
    fixed.putAll(group.labels());
    fixed.putAll(rule.labels());
    this.expr = parsed(rule);
    this.selectors = expr == null ? List.of() : PromQl.selectors(expr);
  }

  private static @Nullable Expr parsed(Rule rule) {
    try {
      return new PromQl(QueryLimits.DEFAULT, EnumSet.allOf(Feature.class)).parse(rule.expr());
    } catch (ParseError _) {
      return null; // its evaluations report that
    }
  }

  Rule rule() {
    return rule;
  }

  boolean mayRead(RuleSeries other) {
    return selectors.stream().anyMatch(matchers -> matchers.stream().allMatch(other::mayRecord));
  }

  /** Whether both may record the same series. */
  boolean mayShare(RuleSeries other) {
    return mayRecordLabelsOf(other) && other.mayRecordLabelsOf(this);
  }

  private boolean mayRecordLabelsOf(RuleSeries other) {
    return other.fixed.entrySet().stream()
        .allMatch(
            label -> mayRecord(new Matcher(Matcher.Type.EQUAL, label.getKey(), label.getValue())));
  }

  private boolean mayRecord(Matcher wanted) {
    if (wanted.name().equals(tenantLabel)) {
      return true; // the cluster sets it for a tenant's rule
    }
    String value = fixed.get(wanted.name());
    if (value != null) {
      return wanted.matches(value);
    }
    // The engine adds and drops reserved labels by itself.
    return expr == null || wanted.name().startsWith("__") || mayYield(expr, wanted);
  }

  private static boolean mayYield(Expr expr, Matcher wanted) {
    return switch (expr) {
      case Expr.VectorSelector selector ->
          selector.matchers().stream().noneMatch(each -> exclude(each, wanted));
      // An argument such as that of label_replace names a label that gets any value.
      case Expr.StringLiteral text -> text.value().equals(wanted.name());
      case Expr.Call call when call.function().equals("info") -> true;
      case Expr.Aggregation aggregation when drops(aggregation, wanted.name()) ->
          wanted.matches("");
      default ->
          wanted.matches("") || expr.children().stream().anyMatch(child -> mayYield(child, wanted));
    };
  }

  private static boolean drops(Expr.Aggregation aggregation, String label) {
    boolean isUngrouped = aggregation.without() == aggregation.grouping().contains(label);
    return switch (aggregation.op()) {
      case TOPK, BOTTOMK, LIMITK, LIMIT_RATIO -> false;
      case COUNT_VALUES ->
          isUngrouped && !Expr.string(aggregation.children().getLast()).value().equals(label);
      default -> isUngrouped;
    };
  }

  private static boolean exclude(Matcher one, Matcher other) {
    return one.name().equals(other.name())
        && ((one.type() == Matcher.Type.EQUAL && !other.matches(one.value()))
            || (other.type() == Matcher.Type.EQUAL && !one.matches(other.value())));
  }
}
