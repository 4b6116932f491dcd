package io.rafttsdb.node.read;

import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SelectedExemplars;
import io.rafttsdb.storage.model.SelectedExemplars.SeriesExemplars;
import java.io.IOException;
import java.util.List;

/** The exemplars in [minMs, maxMs] of the series that match any selector. */
public record FindExemplars(List<List<Matcher>> selectors, long minMs, long maxMs)
    implements ShardOperation<SelectedExemplars> {

  static final String NAME = "exemplars";

  static FindExemplars readRequest(WireReader in) throws IOException {
    return new FindExemplars(in.list(in::matchers), in.number(), in.number());
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public SelectedExemplars run(ShardView shard, RequestBudget budget) {
    return shard.exemplars(selectors, minMs, maxMs, new BudgetScope(budget));
  }

  @Override
  public void writeRequest(WireWriter out) throws IOException {
    out.list(selectors, out::matchers).number(minMs).number(maxMs);
  }

  @Override
  public void writeResult(SelectedExemplars result, WireWriter out) throws IOException {
    WireWriter.ItemWriter<Exemplar> exemplar =
        each -> out.labels(each.labels()).number(each.timestampMs()).bits(each.valueBits());
    out.number(result.index());
    out.list(result.series(), each -> out.labels(each.labels()).list(each.exemplars(), exemplar));
  }

  @Override
  public SelectedExemplars readResult(WireReader in) throws IOException {
    WireReader.ItemReader<Exemplar> exemplar =
        () -> new Exemplar(in.labels(), in.number(), in.bits());
    return new SelectedExemplars(
        in.number(), in.list(() -> new SeriesExemplars(in.labels(), in.list(exemplar))));
  }

  @Override
  public long index(SelectedExemplars result) {
    return result.index();
  }
}
