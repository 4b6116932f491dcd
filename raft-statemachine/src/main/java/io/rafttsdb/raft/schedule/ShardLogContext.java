package io.rafttsdb.raft.schedule;

import org.slf4j.MDC;

/** Names a shard in the log lines of a thread, also in those of the storage and of Ratis. */
public final class ShardLogContext {

  /** The key in the logging context. */
  public static final String KEY = "shard";

  private ShardLogContext() {}

  /** For a thread that works for this shard alone. */
  public static void adoptThread(int shard) {
    MDC.put(KEY, Integer.toString(shard));
  }

  /** For a thread that goes on to other work. */
  public static MDC.MDCCloseable during(int shard) {
    return MDC.putCloseable(KEY, Integer.toString(shard));
  }
}
