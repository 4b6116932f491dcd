package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.cluster.Pause;
import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.security.Authorities;
import io.rafttsdb.node.text.TextInput;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Alertmanager and its send queue, which holds only the newest state of each alert. Each has
 * its own thread, so that one that hangs delays no other. Thread-safe.
 */
final class Alertmanager implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(Alertmanager.class);

  static final String PATH = "/api/v2/alerts";

  /** Queue capacity; beyond it the oldest alerts are dropped. */
  private static final int ALERTS_MAX = 10_000;

  /** The same for their stored length: as much as the alerts of all groups can have. */
  private static final long LENGTH_MAX = 32 << 20;

  private static final int ALERTS_PER_REQUEST = 256;

  /** A request takes no more alerts once their texts and expressions have so many characters. */
  private static final int REQUEST_LENGTH = 1 << 20;

  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);
  private static final int SUCCESS_CLASS = 2; // HTTP 2xx

  private final URI address;
  private final InstantSource clock;
  private final AlertmanagerClient client;
  private final Thread thread;

  // Guarded by this.
  private final SequencedMap<SortedMap<String, String>, Notification> waiting =
      new LinkedHashMap<>();
  private long waitingLength;
  private boolean isClosed;

  private final LongAdder sent = new LongAdder();
  private final LongAdder errors = new LongAdder();
  private final LongAdder dropped = new LongAdder();

  Alertmanager(URI address, AlertmanagerAccess access, InstantSource clock) {
    this.address = URI.create(address + PATH);
    this.client = new AlertmanagerClient(this.address, access);
    this.clock = clock;
    this.thread = Thread.ofPlatform().name("alertmanager").daemon().unstarted(this::run);
    thread.start();
  }

  synchronized void enqueue(List<Notification> notifications) {
    notifications.forEach(this::add);
    while (waiting.size() > ALERTS_MAX || waitingLength > LENGTH_MAX) {
      var _ = removeFirst();
      dropped.increment();
    }
    notifyAll();
  }

  private synchronized void add(Notification notification) {
    Notification replaced = waiting.putLast(notification.labels(), notification);
    waitingLength += notification.alert().storedLength();
    waitingLength -= replaced == null ? 0 : replaced.alert().storedLength();
  }

  private synchronized Notification removeFirst() {
    Notification first = waiting.pollFirstEntry().getValue();
    waitingLength -= first.alert().storedLength();
    return first;
  }

  private void run() {
    try {
      for (List<Notification> next = take(); !next.isEmpty(); next = take()) {
        if (send(next)) {
          sent.add(next.size());
        } else {
          errors.add(next.size());
          putBack(next);
          Pause.of(RETRY_PAUSE);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closed
    }
  }

  /** Waits for the next batch; empty once closed. */
  private synchronized List<Notification> take() throws InterruptedException {
    while (waiting.isEmpty() && !isClosed) {
      wait();
    }
    List<Notification> taken = new ArrayList<>();
    long length = 0;
    while (!isClosed
        && !waiting.isEmpty()
        && taken.size() < ALERTS_PER_REQUEST
        && length < REQUEST_LENGTH) {
      taken.add(removeFirst());
      length += taken.getLast().alert().storedLength() + taken.getLast().expr().length();
    }
    return taken;
  }

  private boolean send(List<Notification> notifications) throws InterruptedException {
    String body =
        notifications.stream().map(Notification::json).collect(Collectors.joining(",", "[", "]"));
    try {
      int status = client.post(body);
      if (status / 100 != SUCCESS_CLASS) {
        log.warn("{} refuses {} alerts with status {}", address, notifications.size(), status);
      }
      return status / 100 == SUCCESS_CLASS;
    } catch (IOException | RuntimeException e) { // no failure may end the thread
      log.warn("{} can't be told of {} alerts: {}", address, notifications.size(), e.toString());
      return false;
    }
  }

  /** Requeues a failed batch, except for alerts that are superseded or outdated. */
  private synchronized void putBack(List<Notification> notifications) {
    long nowMs = clock.millis();
    for (Notification each : notifications) {
      if (each.validMs() <= nowMs) {
        dropped.increment();
      } else if (!waiting.containsKey(each.labels())) {
        add(each);
      }
    }
  }

  void collect(MetricSink sink) {
    int length;
    synchronized (this) {
      length = waiting.size();
    }
    sink.counter("prometheus_notifications_sent_total", "Alerts told.", sent.sum());
    sink.counter(
        "prometheus_notifications_errors_total",
        "Alerts that could not be told at once.",
        errors.sum());
    sink.counter(
        "prometheus_notifications_dropped_total",
        "Alerts that were not told, as there were too many or it took too long.",
        dropped.sum());
    sink.gauge("prometheus_notifications_queue_length", "Alerts to be told.", length);
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    notifyAll();
    thread.interrupt();
    client.close();
  }

  /**
   * Posts to one Alertmanager, with its credentials and CA certificates. The secret file is read
   * for each request, the CA file again after a TLS failure. Thread-safe.
   */
  static final class AlertmanagerClient implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final URI address;
    private final AlertmanagerAccess access;
    private @Nullable HttpClient http; // guarded by this

    AlertmanagerClient(URI address, AlertmanagerAccess access) {
      this.address = address;
      this.access = access;
    }

    /** Returns the HTTP status. */
    int post(String json) throws IOException, InterruptedException {
      HttpRequest.Builder request =
          HttpRequest.newBuilder(address)
              .timeout(TIMEOUT)
              .header("Content-Type", "application/json")
              .POST(BodyPublishers.ofString(json));
      Path secretFile = access.secretFile();
      if (secretFile != null) {
        request.header("Authorization", authorization(access.user(), secret(secretFile)));
      }
      try {
        return http().send(request.build(), BodyHandlers.discarding()).statusCode();
      } catch (SSLException e) {
        close(); // the CA may have been rotated: read the file again for the next request
        throw e;
      }
    }

    private static String secret(Path file) throws IOException {
      try (InputStream text = TextInput.of(Files.newInputStream(file), null)) {
        String secret = new String(text.readAllBytes(), UTF_8).strip();
        if (secret.isEmpty() || secret.chars().anyMatch(Character::isISOControl)) {
          throw new IOException("expected one line with a password or token in " + file);
        }
        return secret;
      }
    }

    private static String authorization(@Nullable String user, String secret) {
      return user == null
          ? "Bearer " + secret
          : "Basic " + Base64.getEncoder().encodeToString((user + ":" + secret).getBytes(UTF_8));
    }

    private synchronized HttpClient http() throws IOException {
      if (http == null) {
        HttpClient.Builder builder =
            HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .proxy(HttpClient.Builder.NO_PROXY)
                .connectTimeout(TIMEOUT);
        Path authorities = access.authorities();
        http =
            (authorities == null ? builder : builder.sslContext(Authorities.client(authorities)))
                .build();
      }
      return http;
    }

    @Override
    public synchronized void close() {
      if (http != null) {
        http.shutdownNow();
        http = null;
      }
    }
  }
}
