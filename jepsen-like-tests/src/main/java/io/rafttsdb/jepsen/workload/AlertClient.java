package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.jepsen.StandInAlertmanager;
import io.rafttsdb.jepsen.StandInAlertmanager.Notice;
import io.rafttsdb.jepsen.history.Action.Notified;
import io.rafttsdb.jepsen.history.Action.WriteCondition;
import io.rafttsdb.jepsen.history.AlertRule;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Stores one condition after another for the {@link AlertRule}s, and records what an Alertmanager
 * hears of them.
 */
final class AlertClient implements Worker, AutoCloseable {

  private static final Metric CONDITION = new Metric("jepsen_condition");
  private static final Metric NIGHTLY = new Metric("jepsen_nightly");
  private static final String RULES_PATH = "/rules/jepsen-alerts";
  private static final String NAME_PREFIX = "Jepsen";
  private static final Duration DEADLINE = Duration.ofSeconds(5);
  private static final Duration CONDITION_PERIOD = Duration.ofSeconds(10);

  /** No evaluation of a group with the {@link #SLOW_RULE} ends within this. */
  private static final Duration TOO_SHORT = Duration.ofMillis(1);

  /** It keeps the log busy, and is slow only for the first part of each period. */
  private static final Duration SLOW_PERIOD = Duration.ofMinutes(5);

  private static final Duration SLOW_PART = Duration.ofSeconds(90);

  /** Takes some milliseconds and never fires. An idle log alone may commit too quickly. */
  private static final String SLOW_RULE =
      "      - {alert: Ballast, expr: 'sum_over_time(vector(time())[200s:1ms]) < 0'}\n";

  private static final String NIGHTLY_RULE =
      "      - {record: 'jepsen:nightly', expr: 'last_over_time(" + NIGHTLY.name() + "[1d])'}\n";

  private final Client client;
  private final StandInAlertmanager alertmanager;
  private final Set<AlertRule> heard = ConcurrentHashMap.newKeySet();
  private final CountDownLatch unheard = new CountDownLatch(AlertRule.values().length);
  private final long beginNs;
  private String storedRules = "";
  private int nextKey;
  private long nextConditionNs;

  /** All nodes must reach this process at {@code host}, whatever the fault. */
  AlertClient(Client client, String host) throws IOException {
    this.client = client;
    this.beginNs = client.recorder().nowNs();
    this.alertmanager = new StandInAlertmanager(host, client.clock(), this::record);
  }

  void setUp() {
    String path = "/api/v1/cluster/settings?alertmanagers=" + alertmanager.address();
    SettingsClient.await(
        "the Alertmanager is set", () -> client.anyNode().post(path, DEADLINE), "");
    RemoteWriteRequest nightly = NIGHTLY.request(0, List.of(Sample.of(client.clock().millis(), 1)));
    SettingsClient.await(
        "the nightly sample is stored",
        () -> client.anyNode().postSamples(nightly.body(), DEADLINE),
        "");
    storedRules = rules();
    SettingsClient.await(
        "the alerting rules are stored",
        () -> client.anyNode().put(RULES_PATH, storedRules, DEADLINE),
        "");
  }

  @Override
  public void step() throws InterruptedException {
    if (client.recorder().nowNs() >= nextConditionNs) {
      writeCondition();
    }
    String rules = rules();
    try {
      if (!rules.equals(storedRules) && client.anyNode().put(RULES_PATH, rules, DEADLINE).isOk()) {
        storedRules = rules;
      }
    } catch (IOException e) {
      storedRules = ""; // unknown, so the next step stores them again
    }
  }

  /** A condition that may not have been stored is written again, so that none goes unchecked. */
  private void writeCondition() throws InterruptedException {
    RemoteWriteRequest request =
        CONDITION.request(nextKey, List.of(Sample.of(client.clock().millis(), nextKey)));
    NodeClient node = client.anyNode();
    if (client
        .write(node, new WriteCondition(nextKey), () -> node.write(request, DEADLINE))
        .isOk()) {
      nextKey++;
      nextConditionNs = client.recorder().nowNs() + CONDITION_PERIOD.toNanos();
    }
  }

  private String rules() {
    boolean isSlow =
        (client.recorder().nowNs() - beginNs) % SLOW_PERIOD.toNanos() < SLOW_PART.toNanos();
    StringBuilder text = new StringBuilder("groups:\n");
    for (AlertRule rule : AlertRule.values()) {
      Duration interval = rule == AlertRule.SLOW && isSlow ? TOO_SHORT : AlertRule.INTERVAL;
      text.append(group(rule, interval));
      text.append(rule == AlertRule.QUIET ? NIGHTLY_RULE : "");
      text.append(interval.equals(TOO_SHORT) ? SLOW_RULE : "");
    }
    return text.toString();
  }

  private static String group(AlertRule rule, Duration interval) {
    return """
      - name: %1$s
        interval: %2$dms
        rules:
          - alert: %3$s%1$s
            expr: last_over_time(%4$s[1d]) %% %5$d == 0
            for: %6$dms
    """
        .formatted(
            rule,
            interval.toMillis(),
            NAME_PREFIX,
            CONDITION.name(),
            rule.oneOf(),
            AlertRule.FOR.toMillis());
  }

  /** Alerts of other workloads' rules are left out. */
  private void record(Notice notice) {
    Arrays.stream(AlertRule.values())
        .filter(rule -> (NAME_PREFIX + rule).equals(notice.labels().get("alertname")))
        .forEach(rule -> record(rule, notice));
  }

  private void record(AlertRule rule, Notice notice) {
    int key = Integer.parseInt(Objects.requireNonNull(notice.labels().get(Metric.KEY)));
    long validMs = Duration.between(notice.arrived(), notice.endsAt()).toMillis();
    Notified notified = new Notified(rule, key, validMs);
    long nowNs = client.recorder().nowNs();
    client
        .recorder()
        .add(new Operation("Alertmanager", notified, Outcome.OK, nowNs, nowNs, "", ""));
    if (heard.add(rule)) {
      unheard.countDown();
    }
  }

  /** Waits until each rule has sent an alert. If one has not, that is for the checker to judge. */
  void awaitFirstAlerts(Duration atMost) throws InterruptedException {
    boolean _ = unheard.await(atMost.toMillis(), TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    alertmanager.close();
  }
}
