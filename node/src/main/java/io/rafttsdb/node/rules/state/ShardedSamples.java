package io.rafttsdb.node.rules.state;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.UnknownFormat;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.RecordedRows;
import io.rafttsdb.node.shard.SeriesRoutes;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Samples;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The samples of a slot, split by shard. Those of shard 0 are committed with the slot if possible.
 * The others are stored next to it as text, so that whichever node continues the group can deliver
 * them.
 */
public record ShardedSamples(Map<Integer, SampleBatch> batches) {

  static final ShardedSamples NONE = new ShardedSamples(Map.of());

  static ShardedSamples of(Map<Integer, SampleBatch.Builder> builders) {
    Map<Integer, SampleBatch> batches = new TreeMap<>();
    builders.forEach((shard, batch) -> batches.put(shard, batch.build()));
    return new ShardedSamples(batches);
  }

  /** The samples of all shards but 0. */
  ShardedSamples others() {
    Map<Integer, SampleBatch> others = new TreeMap<>(batches);
    others.remove(Placement.HOME_SHARD);
    return new ShardedSamples(others);
  }

  /** An earlier text, which may be empty, followed by one line per shard. */
  String textAfter(String earlier) {
    return Stream.concat(
            earlier.lines(),
            batches.entrySet().stream().map(each -> line(each.getKey(), each.getValue())))
        .collect(Collectors.joining("\n"));
  }

  static String line(int shard, SampleBatch samples) {
    Transaction transaction = new Transaction(List.of(), List.of(), samples);
    byte[] entry = CommandCodec.encode(new LogCommand.Commit(transaction));
    return shard + " " + Base64.getEncoder().encodeToString(entry);
  }

  /** Splits the samples of a line by today's routes, whichever shard the line names. */
  static ShardedSamples parse(String line, SeriesRoutes routes) {
    SampleBatch samples = samples(line);
    Map<Integer, SampleBatch.Builder> builders = new TreeMap<>();
    for (int row = 0; row < samples.rowCount(); row++) {
      int shard = routes.shardOf(samples.definition(row));
      RecordedRows.copy(
          samples, row, builders.computeIfAbsent(shard, _ -> new SampleBatch.Builder()));
    }
    return of(builders);
  }

  /** The series of a line whose sample, other than a stale marker, passes a test of its time. */
  public static List<Labels> liveSeries(String line, BiPredicate<Labels, Long> isWanted) {
    SampleBatch samples = samples(line);
    List<Labels> found = new ArrayList<>();
    for (int row = 0; row < samples.rowCount(); row++) {
      int only = samples.sampleStart(row);
      boolean isStale = samples.histogram(only) == null && samples.valueBits(only) == Samples.STALE;
      if (!isStale && isWanted.test(samples.definition(row), samples.timestampMs(only))) {
        found.add(samples.definition(row));
      }
    }
    return found;
  }

  private static SampleBatch samples(String line) {
    byte[] entry = Base64.getDecoder().decode(line.substring(line.indexOf(' ') + 1));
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
