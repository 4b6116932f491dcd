package io.rafttsdb.raft.schedule;

import io.rafttsdb.raft.fault.FatalHandler;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Counts the failed rounds of each of a node's loops, and knows which are fatal. Thread-safe. */
public final class LoopFailures {

  private final Map<String, LongAdder> byLoop;
  private final @Nullable FatalHandler fatal;

  /** For loops that try again after any failure. */
  public LoopFailures() {
    this(new ConcurrentSkipListMap<>(), null);
  }

  private LoopFailures(Map<String, LongAdder> byLoop, @Nullable FatalHandler fatal) {
    this.byLoop = byLoop;
    this.fatal = fatal;
  }

  /** The same counts, for loops that the node can't work without: an Error in one ends the node. */
  public LoopFailures vital(FatalHandler handler) {
    return new LoopFailures(byLoop, handler);
  }

  /**
   * Ends the node if the failure is fatal, and returns whether it was. A stack overflow is never
   * fatal, since a user's input can cause it.
   */
  boolean endNodeIfFatal(String loop, Throwable failure) {
    if (fatal == null || !(failure instanceof Error) || failure instanceof StackOverflowError) {
      return false;
    }
    fatal.fatal("the background loop " + loop + " died", failure);
    return true;
  }

  LongAdder of(String loop) {
    return byLoop.computeIfAbsent(loop, _ -> new LongAdder());
  }

  public void forEach(BiConsumer<String, Long> action) {
    byLoop.forEach((loop, count) -> action.accept(loop, count.sum()));
  }
}
