package io.rafttsdb.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.client.Pending.RefusalText;
import io.rafttsdb.client.SampleOutcome.Acknowledged;
import io.rafttsdb.client.SampleOutcome.Refused;
import io.rafttsdb.client.SampleOutcome.Unknown;
import java.net.http.HttpResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

/**
 * Sends the samples of a subset of the series, one request at a time. A sample is settled, that is,
 * given its outcome, by the response. If that doesn't identify the refused samples, each half of
 * the request is resent, which is safe because writes are idempotent.
 */
final class WriterLane {

  /** Approximate limit on a request before compression; a node accepts 16 MiB. */
  private static final int REQUEST_BYTES_MAX = 2 << 20;

  private static final String EXEMPLARS_HEADER = "X-Raft-Tsdb-Exemplars-Written";
  private static final int BAD_REQUEST = 400;
  private static final int TOO_LARGE = 413;

  private final RaftTsdbClient client;
  private final WriterOptions options;
  private final BiConsumer<Pending, SampleOutcome> settle;
  private final LongConsumer exemplarsStored;
  private final RemoteWriteRequest.Builder request =
      new RemoteWriteRequest.Builder(); // lane thread only
  private final Queue<Pending> queue = new ArrayDeque<>(); // guarded by this
  private final Thread thread;
  private int settledOfBatch; // length of the settled prefix; lane thread only
  private boolean isClosed; // guarded by this
  private long taken; // guarded by this
  private long settled; // guarded by this
  private long flushTarget; // this many samples skip the linger; guarded by this

  /**
   * @param settle receives each sample's outcome
   * @param exemplarsStored receives the number of exemplars that a request stored
   */
  WriterLane(
      RaftTsdbClient client,
      WriterOptions options,
      int number,
      BiConsumer<Pending, SampleOutcome> settle,
      LongConsumer exemplarsStored) {
    this.client = client;
    this.options = options;
    this.settle = settle;
    this.exemplarsStored = exemplarsStored;
    this.thread = new Thread(this::run, "raft-tsdb-writer-" + number);
    thread.setDaemon(true);
    thread.start();
  }

  /** Queues a sample that room was reserved for. False if the lane is closed. */
  synchronized boolean add(Pending pending) {
    if (isClosed) {
      return false;
    }
    queue.add(pending);
    taken++;
    if (queue.size() == 1 || queue.size() == options.batchSamplesMax()) {
      notifyAll();
    }
    return true;
  }

  synchronized void endIntake() {
    isClosed = true;
  }

  /** Sends the queued samples without lingering. Returns the target for {@link #awaitSettled}. */
  synchronized long requestFlush() {
    flushTarget = taken;
    notifyAll();
    return taken;
  }

  synchronized void awaitSettled(long target) throws InterruptedException {
    while (settled < target) {
      wait();
    }
  }

  /** Stops the thread; unsettled samples become unknown. */
  void stop() throws InterruptedException {
    thread.interrupt();
    thread.join();
  }

  private void run() {
    List<Pending> batch = new ArrayList<>();
    try {
      while (true) {
        collect(batch);
        try {
          send(batch, false);
        } catch (RuntimeException e) { // for example, the client is closed
          settleRest(batch, new Unknown("sending failed: " + e));
        }
        settled(batch.size());
        batch.clear();
        settledOfBatch = 0;
      }
    } catch (InterruptedException e) {
      // stopped
    } finally { // also if an Error kills the thread: no caller may wait forever
      endIntake();
      takeRest(batch);
      settleRest(batch, new Unknown("the writer was closed"));
      settled(batch.size());
    }
  }

  /** Waits for a sample, then for a full batch, the end of the linger or a flush. */
  private synchronized void collect(List<Pending> batch) throws InterruptedException {
    while (queue.isEmpty()) {
      wait();
    }
    long end = System.nanoTime() + options.linger().toNanos();
    for (long left = options.linger().toNanos();
        left > 0 && queue.size() < options.batchSamplesMax() && taken - queue.size() >= flushTarget;
        left = end - System.nanoTime()) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    for (int bytes = 0;
        !queue.isEmpty() && batch.size() < options.batchSamplesMax() && bytes < REQUEST_BYTES_MAX;
        bytes += batch.get(batch.size() - 1).sizeBytes()) {
      batch.add(queue.remove());
    }
  }

  private synchronized void takeRest(List<Pending> batch) {
    batch.addAll(queue);
    queue.clear();
  }

  private synchronized void settled(int count) {
    settled += count;
    notifyAll();
  }

  /** {@code inDoubt}: an earlier attempt may have stored these samples. */
  private void send(List<Pending> batch, boolean inDoubt) throws InterruptedException {
    request.clear();
    batch.forEach(each -> each.addTo(request));
    NodeCalls.Ended<byte[]> ended = client.send(request.toBody(), options.deadline());
    HttpResponse<byte[]> response = ended.response();
    boolean doubt = inDoubt || ended.doubt();
    if (response == null) {
      settleAll(batch, new Unknown(ended.lastError()));
      return;
    }
    exemplarsStored.accept(response.headers().firstValueAsLong(EXEMPLARS_HEADER).orElse(0));
    int status = response.statusCode();
    String text = new String(response.body(), UTF_8).strip();
    if (status / 100 == 2) {
      settleAll(batch, new Acknowledged());
    } else if (status == BAD_REQUEST && settleByReasons(batch, RefusalText.parse(text), doubt)) {
      return;
    } else if (batch.size() > 1 && (status == BAD_REQUEST || status == TOO_LARGE)) {
      int half = batch.size() / 2;
      send(batch.subList(0, half), doubt);
      send(batch.subList(half, batch.size()), doubt);
    } else {
      settleAll(batch, refusal(text.isEmpty() ? "HTTP status " + status : text, doubt));
    }
  }

  /** Settles the batch if the response lists every refused sample, or shows that all were. */
  private boolean settleByReasons(List<Pending> batch, RefusalText text, boolean doubt) {
    String common = text.reasonOfAll(batch.size());
    if (!common.isEmpty() && !(doubt && RaftTsdbClient.mayBeRepeat(common))) {
      settleAll(batch, new Refused(common));
      return true;
    }
    if (!text.isComplete()) {
      return false;
    }
    List<String> names = batch.stream().map(Pending::refusalName).toList();
    for (String name : text.reasons().keySet()) {
      if (Collections.frequency(names, name) != 1) {
        return false; // ambiguous, as with two samples of one timestamp
      }
    }
    for (int i = 0; i < names.size(); i++) {
      String reason = text.reasons().get(names.get(i));
      settle(batch.get(i), reason == null ? new Acknowledged() : refusal(reason, doubt));
    }
    return true;
  }

  private static SampleOutcome refusal(String reason, boolean doubt) {
    return doubt && RaftTsdbClient.mayBeRepeat(reason)
        ? new Unknown(reason + " (after an attempt that was not answered)")
        : new Refused(reason);
  }

  private void settleAll(List<Pending> batch, SampleOutcome outcome) {
    batch.forEach(pending -> settle(pending, outcome));
  }

  /** Settles what an error left unsettled. A batch is always settled in order. */
  private void settleRest(List<Pending> batch, SampleOutcome outcome) {
    settleAll(batch.subList(settledOfBatch, batch.size()), outcome);
  }

  private void settle(Pending pending, SampleOutcome outcome) {
    settledOfBatch++;
    settle.accept(pending, outcome);
  }
}
