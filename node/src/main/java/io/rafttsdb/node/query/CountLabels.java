package io.rafttsdb.node.query;

import io.rafttsdb.node.read.ShardOperation;
import io.rafttsdb.node.read.ShardView;
import io.rafttsdb.node.read.WireReader;
import io.rafttsdb.node.read.WireWriter;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.LabelTally;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.IOException;
import java.util.List;

/**
 * A shard's part of {@code status/cardinality}. It has every label, since only then can the asker
 * tell which values several shards share.
 */
record CountLabels(List<Matcher> matchers) implements ShardOperation<LabelTally> {

  static final String NAME = "cardinality";

  static CountLabels readRequest(WireReader in) throws IOException {
    return new CountLabels(in.matchers());
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public LabelTally run(ShardView shard, RequestBudget budget) {
    return shard.countLabels(matchers, new BudgetScope(budget));
  }

  @Override
  public void writeRequest(WireWriter out) throws IOException {
    out.matchers(matchers);
  }

  @Override
  public void writeResult(LabelTally result, WireWriter out) throws IOException {
    out.number(result.size());
    result.forEach((label, series) -> out.bytes(label).number(series));
  }

  @Override
  public LabelTally readResult(WireReader in) throws IOException {
    LabelTally tally = new LabelTally(in.budget());
    for (int left = in.count(); left > 0; left--) {
      tally.add(in.labels().canonical(), in.count());
    }
    return tally;
  }
}
