package io.rafttsdb.node.rules.state;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.node.rules.state.Recorded.Result;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;

/**
 * What the samples of a slot take in its log entry. Samples that don't fit are written in entries
 * of their own. The log has the last word: see {@link SlotStore#commit}.
 *
 * @param firstBytes encoded samples of the first shard
 * @param otherBytes those of the other shards, before {@link ShardedSamples} turns them into text
 */
public record EntrySize(long firstBytes, long otherBytes) {

  static final EntrySize EMPTY = new EntrySize(0, 0);

  /** How many copies of an entry's content exist at a time while it is encoded. */
  public static final int COPIES = 5;

  /** Room for the keys, conditions and headers of a slot's entry. */
  static final int KEYS_BYTES = 8 << 10;

  /** The row's code, the length of its labels, and a float; equal timestamps cost nothing. */
  private static final long ROW_BYTES = 11;

  static long rowBytes(Labels labels, Result result) {
    if (result.histogram() == null) {
      return ROW_BYTES + labels.canonical().length;
    }
    SampleBatch.Builder row = new SampleBatch.Builder();
    row.series(labels);
    row.histogram(0, result.histogram());
    return CommandCodec.encodeRequest(row.build()).length;
  }

  EntrySize plus(int shard, long rowBytes) {
    return shard == 0
        ? new EntrySize(firstBytes + rowBytes, otherBytes)
        : new EntrySize(firstBytes, otherBytes + rowBytes);
  }

  /** Whether these samples can be committed together with so many bytes of other state. */
  boolean fits(long stateBytes) {
    return othersLength() <= KeyValue.VALUE_LENGTH_MAX
        && stateBytes + firstBytes + othersLength() <= ShardReplica.COMMAND_BYTES_MAX;
  }

  private long othersLength() {
    return otherBytes * 4 / 3; // Base64
  }
}
