package io.rafttsdb.node.query;

import io.rafttsdb.node.read.ShardOperation;
import io.rafttsdb.node.read.ShardView;
import io.rafttsdb.node.read.WireReader;
import io.rafttsdb.node.read.WireWriter;
import io.rafttsdb.node.usage.TenantReport.Metric;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** All metrics in a shard's Head, with the number of their series that the user may see. */
record CountMetrics() implements ShardOperation<List<Metric>> {
  static final String NAME = "metrics";

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public List<Metric> run(ShardView shard, RequestBudget budget) {
    BudgetScope scope = new BudgetScope(budget);
    List<Metric> metrics = new ArrayList<>();
    shard.forEachMetric(
        budget,
        (name, series) -> {
          scope.work(1);
          scope.charge(BudgetScope.ENTRY_BYTES + BudgetScope.bytesOf(name));
          metrics.add(new Metric(name, series));
        });
    return metrics;
  }

  @Override
  public void writeRequest(WireWriter out) {}

  @Override
  public void writeResult(List<Metric> result, WireWriter out) throws IOException {
    out.list(result, each -> out.text(each.name()).number(each.series()));
  }

  @Override
  public List<Metric> readResult(WireReader in) throws IOException {
    return in.list(() -> new Metric(in.text(), in.number()));
  }
}
