package io.rafttsdb.node.query;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.read.Consistency;
import io.rafttsdb.node.read.Demand;
import io.rafttsdb.node.usage.TenantReport;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.parse.ParseError;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/** What the report on unread metrics needs of the index. None of it counts as a read. */
public final class MetricLookups {

  /** Selects every metric. */
  public static final String ALL = "{" + Labels.METRIC_NAME + "!=\"\"}";

  private static final long FIRST_BYTES = 64 << 10;

  /** A metric's entry in the sum, and its row and text in a report, without its name. */
  private static final long METRIC_BYTES = 512;

  /** The name in the text of a report, while that is built and encoded. */
  private static final int NAME_COPIES = 3;

  private final PromQl engine;
  private final Reads reads;

  MetricLookups(PromQl engine, Reads reads) {
    this.engine = engine;
    this.reads = reads;
  }

  /** Answers with the Head's series of each metric that the user may see. Needs no majority. */
  public HttpReply seriesByMetric(
      HttpRequest request, Function<Map<String, Long>, HttpReply> format)
      throws ApiError, InterruptedException {
    Demand demand = new Demand(Consistency.STALE, null, "", request.userLabel());
    return reads.withBudget(
        request,
        budget -> {
          ShardedStorage storage = reads.view(demand, budget.deadline().left()).storage();
          Map<String, Long> sums = new HashMap<>();
          for (var shard : storage.collect(new CountMetrics(), new BudgetScope(budget))) {
            for (TenantReport.Metric each : shard) {
              if (!sums.containsKey(each.name())) {
                budget.charge(METRIC_BYTES + NAME_COPIES * BudgetScope.bytesOf(each.name()));
              }
              sums.merge(each.name(), each.series(), Long::sum);
            }
          }
          return format.apply(sums);
        });
  }

  /**
   * Passes on the sorted names of the metrics that a selector matches at any time. It needs a
   * majority, since a replica that lags could lack a metric that has been read.
   *
   * @param label of the series to look at, as {@code NAME=VALUE}; empty for all
   */
  public void names(String selector, String label, Deadline deadline, Consumer<List<String>> to)
      throws ApiError, InterruptedException {
    UserLabel only = label.isEmpty() ? null : UserLabel.parse(label);
    try (PooledBudget budget =
        new PooledBudget(reads.memory().takeFor("", FIRST_BYTES, deadline.left()), deadline)) {
      Selection ever = new Selection(matchers(selector, budget), Long.MIN_VALUE, Long.MAX_VALUE);
      to.accept(
          reads
              .view(new Demand(Consistency.LINEARIZABLE, null, "", only), deadline.left())
              .storage()
              .labelValues(Labels.METRIC_NAME, List.of(ever), new BudgetScope(budget)));
    } catch (RuntimeException e) {
      throw ApiError.of(e);
    }
  }

  /** Remote read takes matchers that PromQL has no text for. They count as reading everything. */
  private List<Matcher> matchers(String selector, RequestBudget budget) {
    try {
      return ReadParameters.selector(engine, selector, budget);
    } catch (ParseError e) {
      return List.of();
    }
  }
}
