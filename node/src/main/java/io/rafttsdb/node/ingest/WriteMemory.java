package io.rafttsdb.node.ingest;

import io.rafttsdb.node.admission.HeapPlan;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * The memory of all writes in progress, apart from their bodies, and the labels that are kept for
 * later ones. Thread-safe.
 *
 * <p>There are three pools, because a request that holds a message waits for memory to decode it
 * into, and with that for memory to compare its late samples with blocks. It waits only for a pool
 * of which it holds nothing, and always in this order, so requests can't deadlock.
 */
final class WriteMemory implements MetricSource {

  /** Comparisons get one in so many bytes of the memory for slices. */
  private static final int COMPARISON_DIVISOR = 8;

  private final Pool messages;
  private final Pool slices;
  private final Pool comparisons;
  private final LabelCache labelCache;
  private final LongAdder refused = new LongAdder();

  WriteMemory(HeapPlan heap) {
    long messageBytes = heap.writeMessageBytes();
    long messageBytesMax = messageBytes + messageBytes / 2;
    this.messages = new Pool(messageBytes, messageBytesMax, messageBytesMax);
    long comparisonBytes = heap.writeSliceBytes() / COMPARISON_DIVISOR;
    long sliceBytes = heap.writeSliceBytes() - comparisonBytes;
    // The decoder limits the size of a slice, so one may exceed a small pool while it is alone.
    this.slices = new Pool(sliceBytes, sliceBytes, Long.MAX_VALUE);
    this.comparisons = new Pool(comparisonBytes, comparisonBytes, Long.MAX_VALUE);
    this.labelCache = new LabelCache(heap.labelCacheBytesMax());
  }

  LabelCache labelCache() {
    return labelCache;
  }

  /** For transcoding, relabeling and splitting a request. The deadline is by System.nanoTime. */
  WriteBudget forMessages(long deadlineNanos) {
    return new WriteBudget(messages, deadlineNanos);
  }

  /** For one decoded slice of a request, until its log entry is applied. */
  WriteBudget forSlice(long deadlineNanos) {
    return new WriteBudget(slices, deadlineNanos);
  }

  /** For comparing the samples of a slice with the values in blocks. */
  WriteBudget forComparison(long deadlineNanos) {
    return new WriteBudget(comparisons, deadlineNanos);
  }

  void countRefusal() {
    refused.increment();
  }

  @Override
  public void collect(MetricSink sink) {
    sink.gauge(
        "raft_tsdb_write_message_bytes",
        "Memory reserved for converting, splitting and decoding writes.",
        messages.taken + slices.taken + comparisons.taken);
    sink.gauge(
        "raft_tsdb_write_message_bytes_max",
        "Limit on the memory for converting, splitting and decoding writes.",
        messages.bytesMax + slices.bytesMax + comparisons.bytesMax);
    sink.gauge(
        "raft_tsdb_label_cache_bytes",
        "Memory for the labels of series that arrive in other protocols than remote write.",
        labelCache.bytes());
    sink.counter(
        "raft_tsdb_write_budget_exceeded_total",
        "Writes refused because they ran out of memory or time before reaching the log.",
        refused.sum());
  }

  /** Bytes that requests first wait for in turn, and may then add to without waiting. */
  static final class Pool {

    /** Waiting requests are admitted up to this; the rest is for those that turn out larger. */
    final long admittedBytesMax;

    final long bytesMax;

    /** The limit of a request while no other holds anything. */
    final long aloneBytesMax;

    /** Held by the first waiting request, so that only one is woken when memory is freed. */
    private final ReentrantLock turn = new ReentrantLock(true);

    private final ReentrantLock lock = new ReentrantLock();
    private final Condition freed = lock.newCondition();
    private volatile long taken; // written under the lock

    Pool(long admittedBytesMax, long bytesMax, long aloneBytesMax) {
      this.admittedBytesMax = admittedBytesMax;
      this.bytesMax = bytesMax;
      this.aloneBytesMax = aloneBytesMax;
    }

    /** Waits for at most {@link #admittedBytesMax}; false if the deadline passes first. */
    boolean await(long bytes, long deadlineNanos) throws InterruptedException {
      if (!turn.isLocked() && tryTake(bytes, admittedBytesMax)) {
        return true;
      }
      if (!turn.tryLock(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS)) {
        return false;
      }
      lock.lock();
      try {
        while (!tryTake(bytes, admittedBytesMax)) {
          if (freed.awaitNanos(deadlineNanos - System.nanoTime()) <= 0) {
            return false;
          }
        }
        return true;
      } finally {
        lock.unlock();
        turn.unlock();
      }
    }

    /** Adds to what a request holds, if that is possible at once. */
    boolean tryAdd(long held, long more) {
      lock.lock();
      try {
        return tryTake(more, taken == held ? aloneBytesMax : bytesMax);
      } finally {
        lock.unlock();
      }
    }

    private boolean tryTake(long bytes, long limit) {
      lock.lock();
      try {
        long after = taken + bytes;
        if (after <= limit) {
          taken = after;
        }
        return after <= limit;
      } finally {
        lock.unlock();
      }
    }

    void giveBack(long bytes) {
      lock.lock();
      try {
        long after = taken - bytes;
        taken = after;
        freed.signal();
      } finally {
        lock.unlock();
      }
    }
  }
}
