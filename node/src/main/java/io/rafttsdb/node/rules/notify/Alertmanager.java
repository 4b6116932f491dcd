package io.rafttsdb.node.rules.notify;

import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.rules.notify.AlertmanagerClient.Answer;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.storage.api.FailureText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Alertmanager and its send queue, which holds only the newest state of each alert. A batch
 * stays in the queue while it is sent, so a failure has nothing to put back over a newer state.
 * Each has its own thread, so that one that hangs delays no other. Thread-safe.
 */
public final class Alertmanager implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Alertmanager.class);

  public static final String PATH = "/api/v2/alerts";

  /**
   * A queue may take one part in this many of the heap; beyond it the oldest alerts are dropped.
   * The queues of several Alertmanagers share their alerts.
   */
  private static final int QUEUE_HEAP_SHARE = 8;

  private static final int ALERTS_PER_REQUEST = 256;

  /** A request takes no more alerts once it has about so many bytes. */
  private static final int REQUEST_LENGTH = 1 << 20;

  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);
  private static final Duration WARNING_PAUSE = Duration.ofMinutes(1);
  private static final int SUCCESS_CLASS = 2; // HTTP 2xx

  /** Some alerts are invalid, and the others are stored. */
  private static final int BAD_REQUEST = 400;

  private final URI address;
  private final InstantSource clock;
  private final long queueBytesMax;
  private final AlertmanagerClient client;
  private final Thread thread;

  // Guarded by this.
  private final SequencedMap<Place, Place> waiting = new LinkedHashMap<>();
  private long waitingBytes;
  private boolean isClosed;

  private final Warning invalid = new Warning();
  private final Warning failed = new Warning();
  private final Warning full = new Warning();

  private final LongAdder sent = new LongAdder();

  /** Null until something has been sent. */
  private volatile @Nullable Boolean works;

  private final LongAdder errors = new LongAdder();
  private final LongAdder dropped = new LongAdder();

  Alertmanager(URI address, AlertmanagerAccess access, InstantSource clock) {
    this(address, access, clock, Runtime.getRuntime().maxMemory());
  }

  Alertmanager(URI address, AlertmanagerAccess access, InstantSource clock, long heapBytes) {
    this.address = URI.create(address + PATH);
    this.client = new AlertmanagerClient(this.address, access);
    this.clock = clock;
    this.queueBytesMax = heapBytes / QUEUE_HEAP_SHARE;
    this.thread = Thread.ofPlatform().name("alertmanager").daemon().unstarted(this::run);
    thread.start();
  }

  synchronized void enqueue(List<Notification> notifications) {
    int lost = 0;
    for (Notification each : notifications) {
      // A newer state keeps the older one's place, or resends could keep the last waiting for ever.
      Place place = new Place(each);
      Place taken = waiting.putIfAbsent(place, place);
      waitingBytes += each.memoryBytes();
      if (taken != null) {
        waitingBytes -= taken.newest.memoryBytes();
        taken.newest = each;
      }
      for (; waitingBytes > queueBytesMax; lost++) {
        waitingBytes -= waiting.pollFirstEntry().getValue().newest.memoryBytes();
      }
    }
    if (lost > 0) {
      dropped.add(lost);
      full.log(
          "has a full alert queue of "
              + (queueBytesMax >> 20)
              + " MiB, and the oldest "
              + lost
              + " alerts were dropped; the queue grows with the heap (-Xmx)");
    }
    notifyAll();
  }

  private void run() {
    try {
      for (List<Notification> next = batch(); !next.isEmpty(); next = batch()) {
        if (send(next)) {
          remove(next);
        } else {
          postpone(next);
          Pause.of(RETRY_PAUSE);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closed
    }
  }

  /** Waits for the next batch; empty once closed. */
  private synchronized List<Notification> batch() throws InterruptedException {
    while (!isClosed) {
      List<Notification> batch = first();
      if (!batch.isEmpty()) {
        return batch;
      }
      wait();
    }
    return List.of();
  }

  /** Drops expired alerts on its way: sending one would resolve it, though it may still fire. */
  private synchronized List<Notification> first() {
    List<Notification> batch = new ArrayList<>();
    long nowMs = clock.millis();
    long length = 0;
    Iterator<Place> all = waiting.values().iterator();
    while (all.hasNext() && batch.size() < ALERTS_PER_REQUEST && length < REQUEST_LENGTH) {
      Notification each = all.next().newest;
      if (each.validMs() <= nowMs) {
        all.remove();
        waitingBytes -= each.memoryBytes();
        dropped.increment();
      } else {
        batch.add(each);
        length += each.length();
      }
    }
    return batch;
  }

  private synchronized void remove(List<Notification> batch) {
    for (Notification each : batch) {
      if (takeUnlessReplaced(each) != null) {
        waitingBytes -= each.memoryBytes();
      }
    }
  }

  /** Lets the others go first, in case the failure is due to this batch. */
  private synchronized void postpone(List<Notification> batch) {
    for (Notification each : batch) {
      Place place = takeUnlessReplaced(each);
      if (place != null) {
        waiting.put(place, place);
      }
    }
  }

  private synchronized @Nullable Place takeUnlessReplaced(Notification state) {
    Place place = waiting.get(new Place(state));
    return place != null && place.newest.equals(state) ? waiting.remove(place) : null;
  }

  /** Returns false if the batch must be sent again. */
  private boolean send(List<Notification> batch) throws InterruptedException {
    int size = batch.size();
    try {
      Answer answer = client.post(json(batch));
      if (answer.status() / 100 == SUCCESS_CLASS) {
        sent.add(size);
        works = true;
        return true;
      }
      errors.add(size);
      works = false;
      String reason = " alerts with status " + answer.status() + ": " + answer.text();
      if (answer.status() == BAD_REQUEST) {
        invalid.log("rejected some or all of " + size + reason);
        return true;
      }
      failed.log("rejected " + size + reason);
    } catch (IOException | RuntimeException e) { // no failure may end the thread
      errors.add(size);
      works = false;
      failed.log("failed to receive " + size + " alerts; retrying: " + FailureText.of(e));
    }
    return false;
  }

  private static byte[] json(List<Notification> batch) {
    ByteArrayOutputStream json = new ByteArrayOutputStream();
    for (Notification each : batch) {
      json.write(json.size() == 0 ? '[' : ',');
      each.writeTo(json);
    }
    json.write(']');
    return json.toByteArray();
  }

  void collect(MetricSink sink) {
    Boolean worked = works;
    if (worked != null) {
      sink.gauge(
          "raft_tsdb_alertmanager_up",
          "Whether the Alertmanager took the last alerts sent to it.",
          worked ? 1 : 0);
    }
    sink.counter(
        "prometheus_notifications_sent_total", "Alerts sent to the Alertmanager.", sent.sum());
    sink.counter(
        "prometheus_notifications_errors_total",
        "Alerts in failed attempts to send to the Alertmanager.",
        errors.sum());
    sink.counter(
        "prometheus_notifications_dropped_total",
        "Alerts dropped because the queue was full or sending took too long.",
        dropped.sum());
    sink.gauge(
        "prometheus_notifications_queue_length",
        "Alerts queued for the Alertmanager.",
        queueLength());
  }

  synchronized int queueLength() {
    return waiting.size();
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    notifyAll();
    thread.interrupt();
  }

  /**
   * An alert's place in the queue, equal for all its states. A map keeps its first key, so the
   * labels themselves as a key would stay in memory beside those of the newest state.
   */
  private static final class Place {
    private Notification newest;

    Place(Notification newest) {
      this.newest = newest;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Place place && Arrays.equals(newest.labels(), place.newest.labels());
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(newest.labels());
    }
  }

  /** One kind of trouble, logged at most once per {@link #WARNING_PAUSE}. */
  private final class Warning {
    private long loggedMs = Long.MIN_VALUE / 2;
    private long omitted;

    synchronized void log(String text) {
      long nowMs = clock.millis();
      if (Math.abs(nowMs - loggedMs) < WARNING_PAUSE.toMillis()) {
        omitted++;
        return;
      }
      String more = omitted == 0 ? "" : " (and " + omitted + " times since the last such line)";
      log.warn("Alertmanager {} {}{}", address, text, more);
      loggedMs = nowMs;
      omitted = 0;
    }
  }
}
