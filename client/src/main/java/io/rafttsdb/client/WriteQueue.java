package io.rafttsdb.client;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;

/**
 * What a {@link SampleWriter} has accepted, in the order of writing. One thread takes it out, a
 * {@link Round} at a time. Thread-safe.
 */
final class WriteQueue {

  private final WriterOptions options;

  // Guarded by this.
  private final Queue<Pending> queue = new ArrayDeque<>();
  private boolean isClosed;
  private long added;
  private long settled;
  private long flushTarget; // this many samples skip the linger

  WriteQueue(WriterOptions options) {
    this.options = options;
  }

  /** Queues a sample that room was reserved for. False if the queue is closed. */
  synchronized boolean add(Pending pending) {
    if (isClosed) {
      return false;
    }
    queue.add(pending);
    added++;
    if (queue.size() == 1 || queue.size() == Round.batchSamplesMax(options)) {
      notifyAll();
    }
    return true;
  }

  /** Waits for a sample, then for a full batch, the end of the linger or a flush. */
  synchronized Round take() throws InterruptedException {
    while (queue.isEmpty()) {
      wait();
    }
    long left = Durations.nanos(options.linger());
    long end = System.nanoTime() + left;
    while (left > 0 && queue.size() < Round.batchSamplesMax(options) && !isFlushing()) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
      left = end - System.nanoTime();
    }
    return Round.takeFrom(queue, options);
  }

  private boolean isFlushing() {
    return added - queue.size() < flushTarget;
  }

  /** Notes that everything that was taken has an outcome. */
  synchronized void markSettled() {
    settled = added - queue.size();
    notifyAll();
  }

  /** Lets the queued samples go without lingering. Returns the target for {@link #awaitSettled}. */
  synchronized long requestFlush() {
    flushTarget = added;
    notifyAll();
    return added;
  }

  /** False if the time ran out first. */
  synchronized boolean awaitSettled(long target, long timeoutNanos) throws InterruptedException {
    long start = System.nanoTime();
    for (long left = timeoutNanos;
        settled < target && left > 0;
        left = timeoutNanos - (System.nanoTime() - start)) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    return settled >= target;
  }

  synchronized void close() {
    isClosed = true;
  }

  synchronized List<Pending> closeAndTakeRest() {
    close();
    List<Pending> rest = new ArrayList<>(queue);
    queue.clear();
    return rest;
  }
}
