package io.rafttsdb.node.read;

import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.IOException;
import java.util.Map;

/** Runs another operation without the samples before a time, and tells where the shard begins. */
record ReadFrom<T>(long fromMs, ShardOperation<T> operation)
    implements ShardOperation<ReadFrom.Result<T>> {
  static final String NAME = "from";

  /** {@code oldestAskedMs} is the earliest time that the operation selected, hidden or not. */
  record Result<T>(Beginning beginning, long oldestAskedMs, T value) {}

  static ShardOperation.Decoder decoder(Map<String, ShardOperation.Decoder> operations) {
    return in -> {
      long fromMs = in.number();
      ShardOperation.Decoder decoder = operations.get(in.text());
      if (decoder == null) {
        throw new IOException(ShardReadServer.UNKNOWN_OPERATION);
      }
      return new ReadFrom<>(fromMs, decoder.read(in));
    };
  }

  @Override
  public String name() {
    return NAME;
  }

  /** Starts again if the shard takes a step meanwhile, which the result may or may not reflect. */
  @Override
  public Result<T> run(ShardView shard, RequestBudget budget) {
    while (true) {
      Beginning beginning = shard.beginning();
      HiddenPast past = new HiddenPast(fromMs);
      ScopedBudget charges = new ScopedBudget(budget);
      T value = operation.run(shard.without(past), charges);
      if (shard.beginning().steps().equals(beginning.steps())) {
        return new Result<>(beginning, past.oldestAskedMs(), value);
      }
      operation.close(value);
      charges.close();
    }
  }

  @Override
  public void writeRequest(WireWriter out) throws IOException {
    operation.writeRequest(out.number(fromMs).text(operation.name()));
  }

  @Override
  public void writeResult(Result<T> result, WireWriter out) throws IOException {
    ReadHistory.write(result.beginning, out);
    operation.writeResult(result.value, out.number(result.oldestAskedMs));
  }

  @Override
  public Result<T> readResult(WireReader in) throws IOException {
    return new Result<>(ReadHistory.beginning(in), in.number(), operation.readResult(in));
  }

  @Override
  public long index(Result<T> result) {
    return operation.index(result.value);
  }

  @Override
  public void close(Result<T> result) {
    operation.close(result.value);
  }

  @Override
  public boolean isStreamed() {
    return operation.isStreamed();
  }
}
