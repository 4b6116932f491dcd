package io.rafttsdb.node.rules;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.rules.file.Rule.RuleFailure;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.rules.template.AlertValues.Queries;
import io.rafttsdb.node.rules.template.AlertValues.Sample;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.promql.value.Value.Element;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code query} and {@code sortByLabel} for the templates of one rule at one slot. Each
 * alert would repeat the same queries, so their results and errors are kept. The next rule asks
 * again, since it sees what this one has recorded. Not thread-safe.
 */
final class TemplateQueries implements Queries, AutoCloseable {

  /** Above this, results that the previous alert did not use are dropped. */
  static final long KEPT_BYTES_MAX = 4 << 20;

  /** The objects of a result or a sample, without labels and characters. */
  private static final int OBJECT_BYTES = 256;

  /** A reference in a sorted copy, and in the arrays that sorting needs. */
  private static final int SORTED_BYTES = 16;

  /** Evaluates an expression; its result stays charged to the budget. */
  @FunctionalInterface
  interface Source {
    List<Element> value(String expr, RequestBudget budget) throws ApiError, RuleFailure;
  }

  /** A query failed for a reason that may be gone in a moment. Has no stack trace. */
  static final class QueryUnavailable extends RuntimeException {
    private static final long serialVersionUID = 1L;

    QueryUnavailable(String message) {
      super(message, null, false, false);
    }
  }

  private final class Result {
    final ScopedBudget memory = new ScopedBudget(budget);
    final Map<String, List<Sample>> sortedByLabel = new HashMap<>();
    List<Sample> samples = List.of();
    @Nullable RuntimeException error;
    long usedByAlert;
  }

  private final Source source;
  private final ScopedBudget budget;

  /** By expression, the least recently used first. */
  private final LinkedHashMap<String, Result> results = new LinkedHashMap<>();

  private final IdentityHashMap<List<Sample>, Result> bySamples = new IdentityHashMap<>();

  /** Sorted copies of lists that are no result, such as slices; they last for one alert. */
  private final ScopedBudget copies;

  private long alert;

  TemplateQueries(Source source, RequestBudget budget) {
    this.source = source;
    this.budget = new ScopedBudget(budget);
    this.copies = new ScopedBudget(budget);
  }

  /** Called between alerts, when no template holds a result. */
  void nextAlert() {
    copies.close();
    Iterator<Result> oldestFirst = results.values().iterator();
    while (budget.chargedBytes() > KEPT_BYTES_MAX && oldestFirst.hasNext()) {
      Result oldest = oldestFirst.next();
      if (oldest.usedByAlert == alert) {
        break;
      }
      oldestFirst.remove();
      bySamples.remove(oldest.samples);
      oldest.memory.close();
    }
    alert++;
  }

  @Override
  public List<Sample> query(String expr) {
    Result result = results.get(expr);
    if (result == null) {
      result = evaluate(expr);
    }
    results.putLast(expr, result);
    result.usedByAlert = alert;
    if (result.error != null) {
      throw result.error;
    }
    return result.samples;
  }

  /** A query that fails or is too large spoils one text, but the alert is still sent. */
  private Result evaluate(String expr) {
    Result result = new Result();
    try (ScopedBudget elements = new ScopedBudget(budget)) {
      result.samples = samples(source.value(expr, elements), result.memory);
      bySamples.put(result.samples, result);
    } catch (ApiError | RuleFailure | MemoryRefused e) {
      result.memory.close();
      budget.checkDeadline(); // a timeout is not an error of this query alone
      String message = String.valueOf(e.getMessage());
      result.error = isTemporary(e) ? new QueryUnavailable(message) : new EvaluationError(message);
    }
    result.memory.charge(OBJECT_BYTES + 2L * expr.length());
    return result;
  }

  private static boolean isTemporary(Exception failure) {
    return (failure instanceof ApiError error && error.type() == ApiError.Type.UNAVAILABLE)
        || (failure instanceof MemoryRefused refused && refused.kind() == MemoryRefused.Kind.TAKEN);
  }

  private static List<Sample> samples(List<Element> elements, RequestBudget budget) {
    long bytes = 0;
    for (Element each : elements) {
      bytes += OBJECT_BYTES + 2L * each.labels().canonical().length;
      bytes += (long) RuleGroup.PAIR_BYTES * each.labels().count();
    }
    budget.charge(bytes);
    List<Sample> samples = new ArrayList<>(elements.size());
    elements.forEach(each -> samples.add(new Sample(Alert.texts(each.labels()), each.value())));
    return samples;
  }

  @Override
  public List<Sample> sorted(List<Sample> samples, String label) {
    Result result = bySamples.get(samples);
    if (result == null) {
      return sorted(samples, label, copies);
    }
    return result.sortedByLabel.computeIfAbsent(label, _ -> sorted(samples, label, result.memory));
  }

  private List<Sample> sorted(List<Sample> samples, String label, RequestBudget memory) {
    memory.checkDeadline();
    memory.charge(OBJECT_BYTES + 2L * label.length() + (long) SORTED_BYTES * samples.size());
    return Queries.super.sorted(samples, label);
  }

  @Override
  public void close() {
    copies.close();
    budget.close();
  }
}
