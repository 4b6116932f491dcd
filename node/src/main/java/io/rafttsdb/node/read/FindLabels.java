package io.rafttsdb.node.read;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The sorted values of a label in the selected series, or all label names if it is null. */
public record FindLabels(@Nullable String label, List<Selection> selections)
    implements ShardOperation<List<String>> {

  static final String NAME = "labels";

  static FindLabels readRequest(WireReader in) throws IOException {
    return new FindLabels(in.flag() ? in.text() : null, in.selections());
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public List<String> run(ShardView shard, RequestBudget budget) {
    BudgetScope scope = new BudgetScope(budget);
    List<Selection> exact = Selection.exact(selections);
    return label == null ? shard.labelNames(exact, scope) : shard.labelValues(label, exact, scope);
  }

  @Override
  public void writeRequest(WireWriter out) throws IOException {
    out.flag(label != null);
    if (label != null) {
      out.text(label);
    }
    out.selections(selections);
  }

  @Override
  public void writeResult(List<String> result, WireWriter out) throws IOException {
    out.list(result, out::text);
  }

  @Override
  public List<String> readResult(WireReader in) throws IOException {
    return in.list(in::text);
  }
}
