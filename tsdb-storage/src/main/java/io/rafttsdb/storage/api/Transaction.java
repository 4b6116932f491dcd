package io.rafttsdb.storage.api;

import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Texts;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Key-value changes and samples that are applied atomically. The conditions name the revisions that
 * the caller has read, so that one of two conflicting transactions is refused.
 *
 * @param samples rows that name their series by labels
 */
public record Transaction(
    List<Condition> conditions, List<Change> changes, @Nullable SampleBatch samples) {

  public Transaction {
    conditions = List.copyOf(conditions);
    changes = List.copyOf(changes);
    for (int row = 0; samples != null && row < samples.rowCount(); row++) {
      if (samples.ref(row) != SampleBatch.NO_REF) {
        throw new IllegalArgumentException("row " + row + " of the transaction has no labels");
      }
    }
  }

  /**
   * Holds if the key's value has this revision.
   *
   * @param revision {@link KeyValue#ABSENT}: there is no value
   */
  public record Condition(String key, long revision) {
    public Condition {
      Texts.checkEncodable(key, "a key");
    }
  }

  /** A new value of a key; null deletes the key. */
  public record Change(String key, @Nullable String value) {
    public Change {
      Texts.checkEncodable(key, "a key");
      Texts.checkEncodable(value == null ? "" : value, "a value");
    }
  }

  /** The outcome of a transaction; the same on every replica. */
  public sealed interface Outcome {

    /**
     * The whole transaction was applied.
     *
     * @param revision of the values that it wrote
     * @param samples the result of appending the samples; null if there were none
     */
    record Taken(long revision, @Nullable AppendResult samples) implements Outcome {}

    /** A key's revision does not match its condition. */
    record Overtaken(String key) implements Outcome {}

    /** It exceeds a limit, or the cluster version is too old. */
    record Refused(String reason) implements Outcome {}

    /**
     * Its conditions hold, but it has samples and the shard is sealed or released: nothing was
     * applied.
     */
    record Sealed() implements Outcome {}
  }
}
