package io.rafttsdb.node.query;

import io.rafttsdb.node.read.ShardOperation;
import io.rafttsdb.node.read.ShardView;
import io.rafttsdb.node.read.WireReader;
import io.rafttsdb.node.read.WireWriter;
import io.rafttsdb.node.usage.TenantReport;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** The series of each tenant in a shard's Head, with so many of its largest metrics. */
record CountTenants(int metrics) implements ShardOperation<List<TenantReport.Tenant>> {
  static final String NAME = "tenants";

  private static final int SHOWN_METRICS = 10;

  /** More than are shown, as the shards rank them differently. */
  private static final int ASKED_METRICS = 200;

  private static final Comparator<TenantReport.Metric> LARGEST_FIRST =
      Comparator.comparingLong((TenantReport.Metric each) -> -each.series())
          .thenComparing(TenantReport.Metric::name);

  /** Over all shards, by name; without limits and requests. */
  static Map<String, TenantReport.Tenant> of(
      ShardedStorage storage, boolean withMetrics, BudgetScope budget) {
    return storage.collect(new CountTenants(withMetrics ? ASKED_METRICS : 0), budget).stream()
        .flatMap(List::stream)
        .collect(
            Collectors.groupingBy(
                TenantReport.Tenant::name,
                Collectors.collectingAndThen(Collectors.toList(), shards -> sum(shards, budget))));
  }

  private static TenantReport.Tenant sum(List<TenantReport.Tenant> shards, BudgetScope budget) {
    Map<String, Long> byMetric =
        shards.stream()
            .flatMap(each -> each.largestMetrics().stream())
            .collect(
                Collectors.toMap(
                    TenantReport.Metric::name, TenantReport.Metric::series, Long::sum));
    return tenant(
        shards.getFirst().name(),
        shards.stream().mapToLong(TenantReport.Tenant::series).sum(),
        largest(byMetric, SHOWN_METRICS, budget));
  }

  private static TenantReport.Tenant tenant(
      String name, long series, List<TenantReport.Metric> largest) {
    return new TenantReport.Tenant(name, series, 0, largest, TenantReport.Requests.NONE);
  }

  private static List<TenantReport.Metric> largest(
      Map<String, ? extends Number> all, int limit, BudgetScope budget) {
    budget.charge(2L * BudgetScope.ENTRY_BYTES * Math.min(limit, all.size()));
    TreeSet<TenantReport.Metric> kept = new TreeSet<>(LARGEST_FIRST);
    all.forEach((name, series) -> {
      budget.work(1);
      kept.add(new TenantReport.Metric(name, series.longValue()));
      if (kept.size() > limit) {
        kept.pollLast();
      }
    });
    return List.copyOf(kept);
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public List<TenantReport.Tenant> run(ShardView shard, RequestBudget budget) {
    BudgetScope scope = new BudgetScope(budget);
    List<TenantReport.Tenant> tenants = new ArrayList<>();
    shard
        .tenants()
        .forEach((name, series) -> {
          if (!name.isEmpty()) {
            scope.charge(4L * BudgetScope.ENTRY_BYTES);
            tenants.add(
                tenant(
                    name,
                    series.count(),
                    metrics == 0 ? List.of() : largest(series.byMetric(), metrics, scope)));
          }
        });
    return tenants;
  }

  @Override
  public void writeRequest(WireWriter out) throws IOException {
    out.number(metrics);
  }

  @Override
  public void writeResult(List<TenantReport.Tenant> result, WireWriter out) throws IOException {
    out.list(
        result,
        each ->
            out.text(each.name())
                .number(each.series())
                .list(
                    each.largestMetrics(),
                    metric -> out.text(metric.name()).number(metric.series())));
  }

  @Override
  public List<TenantReport.Tenant> readResult(WireReader in) throws IOException {
    return in.list(() ->
        tenant(
            in.text(),
            in.number(),
            in.list(() -> new TenantReport.Metric(in.text(), in.number()))));
  }
}
