package io.rafttsdb.raft.apply;

import io.rafttsdb.storage.ShardReader;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets reads wait until a replica has applied an entry. The apply thread never waits for them.
 * Thread-safe.
 */
public final class AppliedWaits {
  private final ShardReader storage;
  private final Map<CountDownLatch, Long> waits = new ConcurrentHashMap<>();

  public AppliedWaits(ShardReader storage) {
    this.storage = storage;
  }

  public void advanced() {
    long applied = storage.publishedIndex();
    waits.forEach((wait, index) -> {
      if (index <= applied) {
        wait.countDown();
      }
    });
  }

  /** False if the deadline, a System.nanoTime, comes first. */
  public boolean await(long index, long deadlineNanos) throws InterruptedException {
    CountDownLatch reached = new CountDownLatch(1);
    waits.put(reached, index);
    try {
      return storage.publishedIndex() >= index
          || reached.await(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } finally {
      waits.remove(reached);
    }
  }
}
