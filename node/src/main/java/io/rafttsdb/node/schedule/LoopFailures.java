package io.rafttsdb.node.schedule;

import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;

/** Counts the failed rounds of each of a node's loops. Thread-safe. */
public final class LoopFailures {

  private final Map<String, LongAdder> byLoop = new ConcurrentSkipListMap<>();

  LongAdder of(String loop) {
    return byLoop.computeIfAbsent(loop, _ -> new LongAdder());
  }

  public void forEach(BiConsumer<String, Long> action) {
    byLoop.forEach((loop, count) -> action.accept(loop, count.sum()));
  }
}
