package io.rafttsdb.node.read;

import io.rafttsdb.storage.model.RequestBudget;
import java.io.IOException;

/**
 * What a read asks of each shard. It runs on a node that has the shard, possibly more than once; if
 * that is another node, request and result are serialized. Implementations are immutable.
 */
public interface ShardOperation<T> {

  /** Reads what {@link #writeRequest} wrote. */
  @FunctionalInterface
  interface Decoder {
    ShardOperation<?> read(WireReader in) throws IOException;
  }

  /** Selects the {@link Decoder} on the other node. */
  String name();

  /** What it leaves charged is released when the {@link ShardAnswer} is closed. */
  T run(ShardView shard, RequestBudget budget);

  void writeRequest(WireWriter out) throws IOException;

  void writeResult(T result, WireWriter out) throws IOException;

  T readResult(WireReader in) throws IOException;

  /** The log index of the state that a result comes from, or -1 if the result does not tell. */
  default long index(T result) {
    return -1;
  }

  /** Releases what a result holds other than memory. */
  default void close(T result) {}

  /**
   * Whether the result of {@link #readResult} keeps reading from the connection. It must then call
   * {@link WireReader#end} before it reports that it is complete.
   */
  default boolean isStreamed() {
    return false;
  }
}
