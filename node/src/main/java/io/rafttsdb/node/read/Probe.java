package io.rafttsdb.node.read;

import io.rafttsdb.storage.model.RequestBudget;
import java.io.IOException;

/** Reads nothing: the answer's {@link ShardMoment} is all that is wanted. */
record Probe() implements ShardOperation<Boolean> {

  static final String NAME = "probe";

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public Boolean run(ShardView shard, RequestBudget budget) {
    return true;
  }

  @Override
  public void writeRequest(WireWriter out) throws IOException {}

  @Override
  public void writeResult(Boolean result, WireWriter out) throws IOException {}

  @Override
  public Boolean readResult(WireReader in) throws IOException {
    return true;
  }
}
