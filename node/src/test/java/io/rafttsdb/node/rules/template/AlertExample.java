package io.rafttsdb.node.rules.template;

import io.rafttsdb.node.rules.template.AlertValues.Queries;
import io.rafttsdb.node.rules.template.AlertValues.Sample;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** An alert of the series {@code s}, beside two series {@code up}: b is 1, a is 0. */
public final class AlertExample {

  public static final Map<String, String> EXTERNAL_LABELS = Map.of("cluster", "eu");
  public static final String EXTERNAL_URL = "https://metrics.example/p/q";

  /** When it is evaluated. */
  public static final long TIME_MS = 60_000;

  private static final Queries QUERIES =
      expr ->
          switch (expr) {
            case "up" -> List.of(up("b", 1), up("a", 0));
            case "up == 1" -> List.of(up("b", 1));
            case "nothing" -> List.of();
            default -> throw new EvaluationError("no series here for " + expr);
          };

  private AlertExample() {}

  private static Sample up(String instance, double value) {
    return new Sample(new TreeMap<>(Map.of("__name__", "up", "instance", instance)), value);
  }

  public static AlertValues of(Map<String, String> labels, double value) {
    return of(labels, value, RequestBudget.UNLIMITED);
  }

  public static AlertValues of(Map<String, String> labels, double value, RequestBudget budget) {
    return new AlertValues(
        new TreeMap<>(labels),
        new TreeMap<>(EXTERNAL_LABELS),
        EXTERNAL_URL,
        value,
        TIME_MS,
        QUERIES,
        budget);
  }
}
