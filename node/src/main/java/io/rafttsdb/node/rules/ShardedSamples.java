package io.rafttsdb.node.rules;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.UnknownFormat;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The samples of a slot, split by shard. Those of shard 0 are committed with the slot. The others
 * are stored next to it as text, so that whichever node continues the group can deliver them.
 */
record ShardedSamples(Map<Integer, SampleBatch> batches) {

  /** The samples of all shards but 0, one line per shard. */
  String others() {
    return batches.entrySet().stream()
        .filter(each -> each.getKey() > 0)
        .map(each -> each.getKey() + " " + text(each.getValue()))
        .collect(Collectors.joining("\n"));
  }

  private static String text(SampleBatch samples) {
    Transaction transaction = new Transaction(List.of(), List.of(), samples);
    return Base64.getEncoder()
        .encodeToString(CommandCodec.encode(new LogCommand.Commit(transaction)));
  }

  /** The inverse of {@link #others}. */
  static ShardedSamples parse(String others) {
    Map<Integer, SampleBatch> batches = new TreeMap<>();
    others
        .lines()
        .forEach(line -> {
          String[] fields = line.split(" ", 2);
          batches.put(Integer.parseInt(fields[0]), samples(Base64.getDecoder().decode(fields[1])));
        });
    return new ShardedSamples(batches);
  }

  private static SampleBatch samples(byte[] entry) {
    try {
      if (CommandCodec.decode(entry) instanceof LogCommand.Commit(Transaction transaction)
          && transaction.samples() != null) {
        return transaction.samples();
      }
      throw new IllegalStateException("the stored rule results are not a batch of samples");
    } catch (UnknownFormat e) {
      throw new IllegalStateException("decoding the stored rule results failed", e);
    }
  }
}
