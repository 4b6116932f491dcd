package io.rafttsdb.client;

import io.rafttsdb.client.SampleOutcome.Unknown;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/**
 * The threads of a {@link SampleWriter}. One takes each {@link Round} from the queue and sends its
 * first lane; a pool sends the others. Every sample gets its outcome exactly once.
 */
final class WriterLanes {

  private static final long IDLE_THREAD_SECONDS = 60;

  private final WriteQueue queue;
  private final WriterOptions options;
  private final BiConsumer<Pending, SampleOutcome> settle;
  private final List<BatchSender> senders = new ArrayList<>();
  private final ThreadPoolExecutor pool;
  private final Thread thread = daemon(this::run);
  private final Semaphore finishedLanes = new Semaphore(0);
  private volatile boolean isStopped; // an application's callback may swallow the interrupt

  /**
   * @param settle receives each sample's outcome
   * @param exemplarsStored receives the number of exemplars that a request stored
   */
  WriterLanes(
      RaftTsdbClient client,
      WriterOptions options,
      WriteQueue queue,
      BiConsumer<Pending, SampleOutcome> settle,
      LongConsumer exemplarsStored) {
    this.queue = queue;
    this.options = options;
    this.settle = settle;
    int lanes = options.lanes();
    for (int i = 0; i < lanes; i++) {
      senders.add(new BatchSender(client, options.deadline(), exemplarsStored));
    }
    BlockingQueue<Runnable> waiting = new ArrayBlockingQueue<>(lanes);
    // A lane that the stopped pool rejects or returns still runs, only to settle its samples.
    this.pool =
        new ThreadPoolExecutor(
            lanes,
            lanes,
            IDLE_THREAD_SECONDS,
            TimeUnit.SECONDS,
            waiting,
            WriterLanes::daemon,
            (lane, stopped) -> lane.run());
    pool.allowCoreThreadTimeOut(true);
    thread.start();
  }

  private static Thread daemon(Runnable work) {
    Thread thread = new Thread(work, "raft-tsdb-writer");
    thread.setDaemon(true);
    return thread;
  }

  /** The time since a node last gave any lane a final response. */
  long silenceNanos() {
    return senders.stream().mapToLong(BatchSender::silenceNanos).min().orElseThrow();
  }

  /** Stops the threads; samples without an outcome become unknown. */
  void stop() throws InterruptedException {
    isStopped = true;
    thread.interrupt();
    pool.shutdownNow().forEach(Runnable::run);
    thread.join();
  }

  private void run() {
    try {
      while (!isStopped) {
        send(queue.take());
        queue.markSettled();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally { // also if an Error ends the thread: no caller may wait forever
      abandon(queue.closeAndTakeRest());
      queue.markSettled();
    }
  }

  private void send(Round round) {
    List<List<Pending>> lanes = round.lanes();
    for (int i = 1; i < lanes.size(); i++) {
      int lane = i;
      pool.execute(() -> send(lanes.get(lane), senders.get(lane)));
    }
    try {
      send(lanes.get(0), senders.get(0));
    } finally {
      finishedLanes.acquireUninterruptibly(lanes.size());
    }
  }

  private void send(List<Pending> lane, BatchSender sender) {
    int settled = 0;
    try {
      while (settled < lane.size() && !isStopped) {
        List<Pending> batch = Round.firstBatch(lane.subList(settled, lane.size()), options);
        for (SampleOutcome outcome : outcomes(batch, sender)) {
          settle.accept(lane.get(settled++), outcome);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      abandon(lane.subList(settled, lane.size()));
      finishedLanes.release();
    }
  }

  private static List<SampleOutcome> outcomes(List<Pending> batch, BatchSender sender)
      throws InterruptedException {
    try {
      return sender.send(batch);
    } catch (RuntimeException e) { // for example, the client is closed
      return Collections.nCopies(batch.size(), new Unknown("sending failed: " + e));
    }
  }

  private void abandon(List<Pending> rest) {
    Unknown closed = new Unknown("the writer was closed before the cluster answered");
    rest.forEach(pending -> settle.accept(pending, closed));
  }
}
