package io.rafttsdb.node.rules.notify;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.rafttsdb.node.LoggedLines;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The queue in front of a stand-in for an Alertmanager. */
@Integration
final class AlertmanagerTest {

  private static final long HEAP_BYTES = 512 << 20;
  private static final Pattern POD = Pattern.compile("\"pod\":\"(\\d+)\"");

  @RegisterExtension final LoggedLines log = new LoggedLines(Alertmanager.class.getName());

  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  private final Queue<String> bodies = new ConcurrentLinkedQueue<>();

  AlertmanagerTest() throws IOException {}

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private Alertmanager answering(long heapBytes, ToIntFunction<String> statusOf) {
    server.createContext(
        "/",
        exchange -> {
          int status =
              statusOf.applyAsInt(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          byte[] text = ("invalid name\n\"a.b\"" + "x".repeat(5000)).getBytes(UTF_8);
          exchange.sendResponseHeaders(status, status == 200 ? -1 : text.length);
          if (status != 200) {
            exchange.getResponseBody().write(text);
          }
          exchange.close();
        });
    server.start();
    return new Alertmanager(
        URI.create("http://127.0.0.1:" + server.getAddress().getPort()),
        new AlertmanagerAccess(null, null, null),
        InstantSource.fixed(Instant.EPOCH),
        heapBytes);
  }

  private static List<Notification> alerts(int from, int to, String text) {
    return IntStream.range(from, to)
        .mapToObj(pod -> {
          SortedMap<String, String> labels = new TreeMap<>(Map.of("pod", pod + ""));
          Alert alert = Alert.pending("r", labels, new TreeMap<>(Map.of("a", text)), 1, 0);
          return new Notification(labels, alert, "http://node", "up == 0", 1000);
        })
        .toList();
  }

  private static void awaitEmpty(Alertmanager queue) {
    await().atMost(NodesInProcess.LIMIT).until(() -> queue.queueLength() == 0);
  }

  @Test
  @Slow
  void aStormOfThreeGroupsArrivesWhole() {
    Set<String> pods = ConcurrentHashMap.newKeySet();
    try (Alertmanager queue =
        answering(
            HEAP_BYTES,
            body -> {
              POD.matcher(body).results().forEach(pod -> pods.add(pod.group(1)));
              return 200;
            })) {
      queue.enqueue(alerts(0, 60_000, "x".repeat(750)));
      awaitEmpty(queue);
    }
    assertThat(pods.size()).isEqualTo(60_000);
    assertThat(log.all()).isEmpty();
  }

  @Test
  void invalidAlertsAreSentOnceAndTheReasonIsLoggedOnce() {
    try (Alertmanager queue = answering(HEAP_BYTES, body -> bodies.add(body) ? 400 : 0)) {
      queue.enqueue(alerts(0, 600, "text"));
      awaitEmpty(queue);
    }
    assertThat(bodies).hasSize(3);
    assertThat(log.all()).hasSize(1);
    assertThat(log.all().getFirst())
        .contains("status 400: invalid name \"a.b\"")
        .hasSizeLessThan(AlertmanagerClient.TEXT_BYTES_MAX + 200);
  }

  @Test
  void aFailedBatchComesAgainButNotOverANewerState() {
    Semaphore replaced = new Semaphore(0);
    try (Alertmanager queue =
        answering(
            HEAP_BYTES,
            body -> {
              bodies.add(body);
              if (bodies.size() == 1) {
                replaced.acquireUninterruptibly();
              }
              return bodies.size() <= 2 ? 503 : 200;
            })) {
      queue.enqueue(alerts(0, 2, "old"));
      await().atMost(NodesInProcess.LIMIT).until(() -> bodies.size() == 1);
      queue.enqueue(alerts(0, 1, "new"));
      replaced.release();
      awaitEmpty(queue);
    }
    assertThat(List.copyOf(bodies).getLast())
        .contains("{\"pod\":\"0\"},\"annotations\":{\"a\":\"new\"}")
        .contains("{\"pod\":\"1\"},\"annotations\":{\"a\":\"old\"}")
        .containsOnlyOnce("old");
    assertThat(log.all()).as("two failures").hasSize(1);
  }

  @Test
  void aReplacedStateLeavesNothingUncountedInTheQueue() {
    Semaphore answers = new Semaphore(0);
    try (Alertmanager queue =
        answering(
            HEAP_BYTES,
            body -> {
              bodies.add(body);
              answers.acquireUninterruptibly();
              return 200;
            })) {
      queue.enqueue(alerts(0, 1, "holds up the others"));
      await().atMost(NodesInProcess.LIMIT).until(() -> !bodies.isEmpty());
      WeakReference<byte[]> oldLabels = labelsOfEnqueued(queue, alerts(1, 2, "old"));
      queue.enqueue(alerts(1, 2, "new"));
      System.gc();
      assertThat(oldLabels.get()).isNull();
      assertThat(queue.queueLength()).isEqualTo(2);
    } finally {
      answers.release(Integer.MAX_VALUE);
    }
  }

  private static WeakReference<byte[]> labelsOfEnqueued(
      Alertmanager queue, List<Notification> alerts) {
    queue.enqueue(alerts);
    return new WeakReference<>(alerts.getFirst().labels());
  }

  @Test
  void aFullQueueDropsTheOldestAndSaysSoOnce() {
    try (Alertmanager queue = answering(1 << 20, _ -> 503)) {
      for (int from = 0; from < 2000; from += 200) {
        queue.enqueue(alerts(from, from + 200, "x".repeat(750)));
      }
      assertThat(queue.queueLength()).isBetween(100, (1 << 17) / 750);
    }
    assertThat(log.all()).filteredOn(line -> line.contains("full alert queue")).hasSize(1);
  }
}
