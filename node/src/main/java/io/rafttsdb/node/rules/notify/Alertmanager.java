package io.rafttsdb.node.rules.notify;

import static io.rafttsdb.node.http.HttpStatus.BAD_REQUEST;
import static io.rafttsdb.node.http.HttpStatus.UNAUTHORIZED;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.rules.notify.AlertQueue.Batch;
import io.rafttsdb.node.rules.notify.AlertmanagerClient.Answer;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.storage.api.FailureText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the alerts of an {@link AlertQueue} to one Alertmanager. Each has its own thread, so that
 * one that hangs delays no other. Thread-safe.
 */
public final class Alertmanager implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Alertmanager.class);

  public static final String PATH = "/api/v2/alerts";

  /**
   * A queue may take one part in this many of the heap; beyond it the oldest alerts are dropped.
   * The queues of several Alertmanagers share their alerts.
   */
  private static final int QUEUE_HEAP_SHARE = 8;

  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  /** Longer, since thousands of tenants may be refused for days. */
  private static final Duration TENANT_PAUSE = Duration.ofSeconds(10);

  /** Firing alerts are sent again sooner, so a refusal that lasts stays visible. */
  private static final Duration REFUSAL_SHOWN = Duration.ofMinutes(15);

  private static final Duration WARNING_PAUSE = Duration.ofMinutes(1);
  private static final int SUCCESS_CLASS = 2; // HTTP 2xx
  private static final int CLIENT_ERROR_CLASS = 4;

  /**
   * Nothing was stored, and the cause is in the body: a firewall dislikes it (406), it is too large
   * (413, and 507 from Envoy), or an alert does not fit the API's schema (422).
   */
  private static final Set<Integer> CONTENT_REFUSED = Set.of(406, 413, 422, 507);

  /** The answers of a rate limit; nginx's is 503. */
  private static final Set<Integer> TOO_OFTEN = Set.of(429, 503);

  /** Of an alert's labels, in the log. */
  private static final int LABELS_CHARS_MAX = 300;

  private final URI address;
  private final InstantSource clock;
  private final long queueBytesMax;
  private final AlertQueue queue;
  private final AlertmanagerClient client;
  private final Thread thread;

  private final Warning invalid = new Warning();
  private final Warning failed = new Warning();
  private final Warning ofTenant = new Warning();
  private final Warning halved = new Warning();
  private final Warning full = new Warning();

  private final LongAdder sent = new LongAdder();

  /** Null until something has been sent. */
  private volatile @Nullable Boolean works;

  private final LongAdder errors = new LongAdder();
  private final LongAdder refused = new LongAdder();

  /** By tenant, if its last batch was refused. */
  private final Map<String, Long> refusedMs = new ConcurrentHashMap<>();

  Alertmanager(URI address, AlertmanagerAccess access, InstantSource clock) {
    this(address, access, clock, Runtime.getRuntime().maxMemory());
  }

  Alertmanager(URI address, AlertmanagerAccess access, InstantSource clock, long heapBytes) {
    this.address = URI.create(address + PATH);
    this.client = new AlertmanagerClient(this.address, access);
    this.clock = clock;
    this.queueBytesMax = heapBytes / QUEUE_HEAP_SHARE;
    this.queue = new AlertQueue(clock, queueBytesMax);
    this.thread = Thread.ofPlatform().name("alertmanager").daemon().unstarted(this::run);
    thread.start();
  }

  void enqueue(List<Notification> notifications) {
    int lost = queue.add(notifications);
    if (lost > 0) {
      full.log(
          "has a full alert queue of "
              + (queueBytesMax >> 20)
              + " MiB, and the oldest "
              + lost
              + " alerts were dropped; the queue grows with the heap (-Xmx)");
    }
  }

  private void run() {
    try {
      while (!thread.isInterrupted()) {
        if (!send(queue.next())) {
          Pause.of(RETRY_PAUSE);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closed
    }
  }

  /** Returns false if the Alertmanager itself fails, so that all tenants should wait. */
  private boolean send(Batch batch) throws InterruptedException {
    int size = batch.alerts().size();
    try {
      Answer answer = client.post(json(batch.alerts()), batch.tenant());
      if (answer.status() / 100 == SUCCESS_CLASS) {
        sent.add(size);
        works = true;
        refusedMs.remove(batch.tenant());
        queue.remove(batch);
        return true;
      }
      return rejected(batch, answer);
    } catch (IOException | RuntimeException e) { // no failure may end the thread
      countError(batch);
      failed.log("failed to receive " + size + " alerts; retrying: " + FailureText.of(e));
      queue.postpone(batch, pauseAfterFailure(batch), false);
      return false;
    }
  }

  /** A tenant's invalid alert or missing configuration must not page the operator. */
  private boolean rejected(Batch batch, Answer answer) {
    int size = batch.alerts().size();
    boolean isOfContent = CONTENT_REFUSED.contains(answer.status());
    if (isOfContent && size > 1) {
      halved.log(
          "refused " + size + " alerts at once, so they are sent in halves; " + answer.shown());
      queue.halve(batch);
      return true;
    }
    // These are not retried, but their rule sends them again.
    // After a 400, some alerts are invalid and the others are stored.
    boolean isInvalid = isOfContent || answer.status() == BAD_REQUEST;
    boolean isClientError = isOfContent || answer.status() / 100 == CLIENT_ERROR_CLASS;
    boolean hasTenant = !batch.tenant().isEmpty();
    // One invalid alert does not keep the others of its batch from being stored.
    boolean hitsOperator =
        isInvalid
            ? batch.alerts().stream().allMatch(Notification::isOperators)
            : batch.hasOperators();
    // The credentials are the operator's, whichever tenant the request is for.
    boolean isOfTenant = !hitsOperator && isClientError && answer.status() != UNAUTHORIZED;
    String what =
        isOfContent
            ? shown(batch.alerts().getFirst())
            : (isInvalid ? "some or all of " : "") + size + " alerts";
    String text =
        ("rejected " + what + (hasTenant ? " of tenant " + batch.tenant() : ""))
            + (" with " + answer.shown());
    if (isOfTenant) {
      refusedMs.put(batch.tenant(), clock.millis());
      refused.add(size);
      ofTenant.log(text);
    } else {
      countError(batch);
      (isInvalid ? invalid : failed).log(text);
    }
    Duration pause = isClientError && !hasTenant ? RETRY_PAUSE : pauseAfterFailure(batch);
    if (isInvalid) {
      queue.remove(batch);
    } else if (TOO_OFTEN.contains(answer.status())) {
      queue.slowDown(batch, pause, isOfTenant);
    } else {
      queue.postpone(batch, pause, isOfTenant);
    }
    return isClientError;
  }

  private static Duration pauseAfterFailure(Batch batch) {
    return batch.tenant().isEmpty() ? Duration.ZERO : TENANT_PAUSE;
  }

  private static String shown(Notification alert) {
    return "the alert "
        + Caller.shortened(new String(alert.labels(), UTF_8), LABELS_CHARS_MAX)
        + (" (" + alert.length() + " bytes)");
  }

  private void countError(Batch batch) {
    errors.add(batch.alerts().size());
    works = false;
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
          "Whether the Alertmanager took the last alerts sent to it, and refuses none of the operator's.",
          (worked && !queue.failsOperator()) ? 1 : 0);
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
        queue.dropped());
    if (refused.sum() > 0) {
      refusedMs.values().removeIf(ms -> Math.abs(clock.millis() - ms) > REFUSAL_SHOWN.toMillis());
      sink.counter(
          "raft_tsdb_alertmanager_tenant_alerts_refused_total",
          "Alerts in attempts that the Alertmanager refused for their tenant.",
          refused.sum());
      sink.gauge(
          "raft_tsdb_alertmanager_tenants_refused",
          "Tenants whose last alerts the Alertmanager has refused.",
          refusedMs.size());
    }
    sink.gauge(
        "prometheus_notifications_queue_length",
        "Alerts queued for the Alertmanager.",
        queueLength());
  }

  int queueLength() {
    return queue.length();
  }

  @Override
  public void close() {
    thread.interrupt();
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
