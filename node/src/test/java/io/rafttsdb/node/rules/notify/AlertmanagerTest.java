package io.rafttsdb.node.rules.notify;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.rafttsdb.node.LoggedLines;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.monitor.NodeMetrics;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The queue in front of a stand-in for an Alertmanager. */
@Integration
final class AlertmanagerTest {

  private static final long HEAP_BYTES = 512 << 20;
  private static final Pattern POD = Pattern.compile("\"pod\":\"(\\d+)\"");

  @RegisterExtension final LoggedLines log = new LoggedLines(Alertmanager.class.getName());

  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  private final Queue<String> bodies = new ConcurrentLinkedQueue<>();
  private final Queue<String> headers = new ConcurrentLinkedQueue<>();
  private final Queue<String> arrived = new ConcurrentLinkedQueue<>();

  AlertmanagerTest() throws IOException {}

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private Alertmanager answering(long heapBytes, ToIntFunction<String> statusOf) {
    server.createContext(
        "/",
        exchange -> {
          headers.add(String.valueOf(exchange.getRequestHeaders().getFirst("X-Scope-OrgID")));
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
    return alerts("", from, to, text);
  }

  private static List<Notification> alerts(String tenant, int from, int to, String text) {
    return alerts(tenant, tenant, from, to, text);
  }

  private static List<Notification> alerts(
      String tenant, String owner, int from, int to, String text) {
    return IntStream.range(from, to)
        .mapToObj(pod -> {
          SortedMap<String, String> labels = new TreeMap<>(Map.of("pod", pod + ""));
          Alert alert = Alert.pending("r", labels, new TreeMap<>(Map.of("a", text)), 1, 0);
          return new Notification(
              tenant,
              labels,
              alert,
              new Notification.Link("http://node", "up == 0", owner),
              1000,
              () -> false);
        })
        .toList();
  }

  private static double metric(Alertmanager queue, String name) {
    return new NodeMetrics(List.of(queue::collect))
        .collect().stream()
            .filter(family -> family.name().equals(name))
            .findFirst()
            .orElseThrow()
            .points()
            .getFirst()
            .value();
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

  /** Answers like a proxy that refuses some bodies, and notes the pods of the others. */
  private Alertmanager refusing(int status, Predicate<String> isRefused) {
    return answering(
        HEAP_BYTES,
        body -> {
          bodies.add(body);
          if (isRefused.test(body)) {
            return status;
          }
          POD.matcher(body).results().forEach(pod -> arrived.add(pod.group(1)));
          return 200;
        });
  }

  @Test
  void aBatchStaysBelowTheUsualLimitOfProxiesHoweverItsLinksGrow() {
    Notification.Link link = new Notification.Link("http://node", "\u20ac".repeat(2000), "");
    List<Notification> all = new ArrayList<>();
    for (int pod = 0; pod < 200; pod++) {
      SortedMap<String, String> labels = new TreeMap<>(Map.of("pod", pod + ""));
      all.add(
          new Notification(
              "",
              labels,
              Alert.pending("r", labels, new TreeMap<>(), 1, 0),
              link,
              1000,
              () -> false));
    }
    try (Alertmanager queue = refusing(413, _ -> false)) {
      queue.enqueue(all);
      awaitEmpty(queue);
    }
    assertThat(arrived).hasSize(200);
    assertThat(bodies.stream().map(String::length))
        .hasSize(4)
        .allMatch(length -> length <= AlertQueue.BATCH_BYTES_MAX);
  }

  @Test
  void aBatchThatIsTooLargeArrivesInHalvesWithoutAnError() {
    try (Alertmanager queue = refusing(413, body -> body.length() > 20_000)) {
      queue.enqueue(alerts(0, 300, "x".repeat(4000)));
      awaitEmpty(queue);
      assertThat(metric(queue, "prometheus_notifications_errors_total")).isZero();
    }
    assertThat(arrived).hasSize(300).doesNotHaveDuplicates();
  }

  @ParameterizedTest
  @ValueSource(ints = {406, 413, 422, 507})
  void onlyTheAlertThatIsRefusedByItselfIsLeftOutAndNamed(int status) {
    List<Notification> all = new ArrayList<>(alerts(0, 100, "good"));
    all.set(42, alerts(42, 43, "bad").getFirst());
    try (Alertmanager queue = refusing(status, body -> body.contains("bad"))) {
      queue.enqueue(all);
      awaitEmpty(queue);
      assertThat(metric(queue, "prometheus_notifications_errors_total")).isOne();
    }
    assertThat(arrived).hasSize(99).doesNotContain("42");
    assertThat(log.all()).anyMatch(line -> line.contains("rejected the alert {\"pod\":\"42\"}"));
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 500, 503})
  void aBatchThatAlwaysFailsHoldsUpNoLaterAlert(int status) {
    try (Alertmanager queue = refusing(status, body -> body.contains("bad"))) {
      queue.enqueue(alerts(0, 10, "bad"));
      await().atMost(NodesInProcess.LIMIT).until(() -> !bodies.isEmpty());
      queue.enqueue(alerts(10, 11, "good"));
      await().atMost(NodesInProcess.LIMIT).until(() -> arrived.contains("10"));
    }
    assertThat(bodies)
        .as("not halved")
        .filteredOn(body -> body.contains("bad"))
        .allMatch(body -> POD.matcher(body).results().count() == 10);
  }

  @Test
  void afterAFailureEachEvaluationIsTriedByItselfAndNewOnesFirst() throws InterruptedException {
    AlertQueue queue = new AlertQueue(InstantSource.fixed(Instant.EPOCH), HEAP_BYTES);
    List<Notification> bad = alerts(0, 2, "bad");
    List<Notification> beside = alerts(2, 3, "good");
    List<Notification> later = alerts(3, 4, "good");
    queue.add(bad);
    queue.add(beside);
    AlertQueue.Batch both = queue.next();
    assertThat(both.alerts()).hasSize(3);
    queue.slowDown(both, Duration.ZERO, false);
    assertThat(queue.next()).as("under a rate limit").isEqualTo(both);

    queue.postpone(both, Duration.ZERO, false);
    assertThat(queue.next().alerts()).isEqualTo(bad);
    queue.postpone(queue.next(), Duration.ZERO, false);
    assertThat(queue.next().alerts()).isEqualTo(beside);
    queue.add(later);
    assertThat(queue.next().alerts()).isEqualTo(later);
    queue.remove(queue.next());
    assertThat(queue.next().alerts()).as("as after an outage").hasSize(3);
  }

  @Test
  void whatLooksLikeARateLimitMayBeDueToOneAlert() throws InterruptedException {
    AlertQueue queue = new AlertQueue(InstantSource.fixed(Instant.EPOCH), HEAP_BYTES);
    List<Notification> beside = alerts(1, 2, "good");
    queue.add(alerts(0, 1, "bad"));
    queue.add(beside);

    for (int tries = 0; !queue.next().alerts().equals(beside); tries++) {
      assertThat(tries).isLessThan(10);
      queue.slowDown(queue.next(), Duration.ZERO, false);
    }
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
  void tenantsTakeTurnsUnderTheirHeaders() {
    try (Alertmanager queue = answering(HEAP_BYTES, _ -> 200)) {
      List<Notification> all = new ArrayList<>(alerts("blog", 0, 600, "text"));
      all.addAll(alerts("shop", 0, 1, "text"));
      all.addAll(alerts("", 0, 1, "text"));
      queue.enqueue(all);
      awaitEmpty(queue);
    }
    assertThat(headers).containsExactly("blog", "shop", "null", "blog", "blog");
  }

  @Test
  void aRefusedTenantPausesAlone() throws InterruptedException {
    AlertQueue queue = new AlertQueue(InstantSource.fixed(Instant.EPOCH), 1 << 20);
    queue.add(alerts("blog", 0, 1, "text"));
    queue.postpone(queue.next(), Duration.ofDays(1), true);
    queue.add(alerts("blog", 1, 2, "text"));
    queue.add(alerts("shop", 0, 1, "text"));

    assertThat(queue.next().tenant()).isEqualTo("shop");
    assertThat(queue.next().tenant()).isEqualTo("shop");
  }

  @ParameterizedTest
  @CsvSource({"400, 0", "404, 0", "429, 0", "401, 1", "500, 1"})
  void onlyAFailureThatIsNotTheTenantsCountsAsAnError(int status, double errors) {
    try (Alertmanager queue = answering(HEAP_BYTES, body -> body.contains("bad") ? status : 200)) {
      queue.enqueue(alerts("blog", 0, 1, "bad"));
      queue.enqueue(alerts("shop", 0, 1, "good"));
      await().until(() -> metric(queue, "prometheus_notifications_sent_total") == 1);
      assertThat(metric(queue, "prometheus_notifications_errors_total")).isEqualTo(errors);
      assertThat(queue.queueLength()).isEqualTo(status == 400 ? 0 : 1);
      if (errors == 0) {
        assertThat(metric(queue, "raft_tsdb_alertmanager_tenants_refused")).isOne();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 404})
  void theOperatorsAlertCountsAsAnErrorWhateverItsTenant(int status) {
    try (Alertmanager queue = answering(HEAP_BYTES, body -> body.contains("bad") ? status : 200)) {
      queue.enqueue(alerts("platform", "", 0, 1, "bad"));
      queue.enqueue(alerts("shop", "", 0, 1, "good"));
      await().until(() -> metric(queue, "prometheus_notifications_sent_total") == 1);
      assertThat(metric(queue, "prometheus_notifications_errors_total")).isPositive();
      await("down for as long as the alert waits")
          .until(() -> metric(queue, "raft_tsdb_alertmanager_up") == (status == 400 ? 1 : 0));
    }
  }

  @Test
  void theOthersGetARoundAfterEachFailureButARecoveryWaitsForNobody() throws InterruptedException {
    AlertQueue queue = new AlertQueue(InstantSource.fixed(Instant.EPOCH), HEAP_BYTES);
    for (String tenant : List.of("a", "b", "c", "d", "e")) {
      var _ = queue.add(alerts(tenant, 0, 1, "text"));
    }
    StringBuilder turns = new StringBuilder();
    for (int turn = 0; turn < 17; turn++) {
      AlertQueue.Batch batch = queue.next();
      turns.append(batch.tenant());
      if (batch.tenant().compareTo("d") < 0) {
        if (turn < 12) {
          queue.postpone(batch, Duration.ZERO, false);
        } else {
          queue.remove(batch);
        }
      }
    }
    assertThat(turns).hasToString("abcde" + "ade" + "bde" + "cde" + "abc");
  }

  @Test
  void aFullQueueDropsFromTheLargestTenant() throws InterruptedException {
    AlertQueue queue = new AlertQueue(InstantSource.fixed(Instant.EPOCH), 1 << 17);
    assertThat(queue.add(alerts("shop", 0, 10, "text"))).isZero();
    int lost =
        queue.add(alerts("blog", 0, 2000, "text")) + queue.add(alerts("shop", 10, 20, "text"));

    assertThat(queue.next().alerts()).hasSize(20);
    assertThat(queue.dropped()).isPositive().isEqualTo(lost).isEqualTo(2020 - queue.length());
  }

  @Test
  void relabelingCannotChangeTheTenantOfAnAlert() {
    TenantSettings tenancy =
        TenantSettings.in(SettingsTable.defaults().with(Settings.TENANT_LABEL, "tenant"));
    RuleSettings settings =
        RuleSettings.DEFAULT.with(
            Map.of(
                SettingsTable.EXTERNAL_LABELS.name(),
                "tenant=platform",
                SettingsTable.ALERT_RELABEL_CONFIGS.name(),
                "- {source_labels: [team], regex: (.+), target_label: tenant}"));
    Function<Map<String, String>, String> tenantOf =
        labels ->
            tenancy.tenantOf(
                Notifier.labels(
                    Alert.pending("r", new TreeMap<>(labels), new TreeMap<>(), 1, 0),
                    settings,
                    tenancy));

    assertThat(tenantOf.apply(Map.of("tenant", "blog", "team", "shop"))).isEqualTo("blog");
    assertThat(tenantOf.apply(Map.of("team", "shop"))).isEqualTo("shop");
    assertThat(tenantOf.apply(Map.of("pod", "p"))).isEqualTo("platform");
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
