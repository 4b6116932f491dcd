package io.rafttsdb.node.diagnosis;

import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.diagnosis.Overview.Problem;
import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.http.RefusalReason;
import io.rafttsdb.node.monitor.MetricSink.MetricFamily;
import io.rafttsdb.node.placement.Replacement;
import io.rafttsdb.node.settings.DistinctSources;
import io.rafttsdb.node.settings.FileDifference;
import io.rafttsdb.node.settings.OperatorPairs;
import io.rafttsdb.node.usage.QueryReport;
import io.rafttsdb.node.usage.SenderReport;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantLimit;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Selection;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds a node's problems. Those that other nodes see too are worded without its name or counts, so
 * that they are shown once.
 */
final class Checkup {

  private static final double DISK_DAYS_MIN = 7;
  private static final double LIMIT_SHARE_MAX = 0.8;
  private static final long GROWTH_SERIES_MIN = 10_000;
  private static final int SENDERS_MAX = 3;
  private static final int TENANTS_MAX = 5;
  private static final int PODS_MAX = 1000;
  private static final double SLOW_SECONDS = 10;
  private static final long HEAVY_SAMPLES = 500_000_000;
  static final Duration RECENT = Duration.ofMinutes(5);
  private static final Duration HEALING_SHOWN = Duration.ofDays(1);
  private static final Duration CERTIFICATE_LEFT_MIN = Duration.ofDays(14);
  private static final String CUT_SERIES =
      "Find the metric and the label that have grown. Drop the metric on arrival with `raft-tsdb relabel add`, and `raft-tsdb delete` it. If the cluster has tenants, name the tenant in both.";

  private final String node;
  private final Gauges gauges;
  private final long nowMs;
  private final List<Problem> problems = new ArrayList<>();

  Checkup(String node, Gauges gauges, long nowMs) {
    this.node = node;
    this.gauges = gauges;
    this.nowMs = nowMs;
  }

  List<Problem> problems() {
    return problems;
  }

  private void warn(String text, String advice, String view) {
    problems.add(new Problem(false, text, advice, view));
  }

  private void alarm(String text, String advice, String view) {
    problems.add(new Problem(true, text, advice, view));
  }

  void ofNode(String notReady, Overview.Disk disk) {
    if (!notReady.isEmpty()) {
      alarm(
          node + " is not ready: " + notReady,
          "A majority of the nodes must run and reach each other. If they do, read its log.",
          "cluster");
    }
    String room =
        "If the other nodes' disks are steady, look for other files on it. Otherwise enlarge it, or lower the retention.";
    if (gauges.value("disk_low") > 0) {
      alarm("The disk of " + node + " is down to its reserve", room, "cluster");
    } else if (disk.daysLeft() != null && disk.daysLeft() < DISK_DAYS_MIN) {
      problems.add(
          new Problem(
              disk.daysLeft() < 1,
              "The disk of "
                  + node
                  + " is filling, and will be full in about "
                  + roughly(disk.daysLeft()),
              room,
              "cluster"));
    }
    if (gauges.points("clock_fit").stream().anyMatch(fit -> fit.value() == 0)) {
      warn(
          "The clock of " + node + " differs from the others'",
          "Check its time synchronization.",
          "cluster");
    }
  }

  private static String roughly(double days) {
    long minutes = Math.max(2, Math.round(days * 24 * 60));
    return days >= 2
        ? Math.round(days) + " days"
        : minutes >= 120 ? minutes / 60 + " hours" : minutes + " minutes";
  }

  /** Of damaged or missing blocks, and of replicas that differ. */
  void ofReplica(int shard, String warning) {
    if (!warning.isEmpty()) {
      alarm(
          "Shard " + shard + " on " + node + ": " + warning,
          "Run `raft-tsdb verify`, and read that node's log.",
          "cluster");
    }
  }

  void ofSnapshots(int shard, String failure) {
    if (!failure.isEmpty()) {
      warn(
          "The last snapshot of shard " + shard + " on " + node + " failed: " + failure,
          "Its Raft log grows until a snapshot succeeds, and can fill the disk. The node retries by itself; its log has the details.",
          "cluster");
    }
  }

  void ofReplacement(Replacement replacement) {
    String name = replacement.node().name();
    if (replacement.isUnfinished()) {
      warn(
          name + " is being replaced, and does not have all its copies yet",
          "Stop no other node until it is ready. `raft-tsdb status` shows how far it is.",
          "cluster");
    }
    if (Math.abs(nowMs - replacement.healedMs()) < HEALING_SHOWN.toMillis()) {
      warn(
          name
              + " began to heal itself at "
              + Instant.ofEpochSecond(replacement.healedMs() / 1000)
              + ": "
              + replacement.reason(),
          "The other nodes had all data. Unless you know the cause, check its disk, which may be failing.",
          "cluster");
    }
  }

  void ofSeries(List<NodeVitals.Point> points) {
    if (gauges.value("head_refusing_new_series") > 0) {
      String grower =
          gauges.points("head_growth_series").stream()
              .map(point -> point.labels().getOrDefault("of", ""))
              .findFirst()
              .orElse("");
      alarm(
          "The Head is full, and new series are refused"
              + (grower.isEmpty() ? "" : ", first those of " + grower + ", which grew most"),
          CUT_SERIES + " Or give the nodes more heap.",
          "metrics");
    }
    List<MetricFamily.Point> limits = gauges.points("series_limit");
    List<MetricFamily.Point> used = gauges.points("series_limit_used");
    for (int i = 0; i < limits.size(); i++) {
      if (used.get(i).value() >= LIMIT_SHARE_MAX * limits.get(i).value()) {
        String limit = limits.get(i).labels().getOrDefault("limit", "");
        boolean isOfTenant = limit.equals(TenantLimit.SERIES.setting());
        warn(
            "Over 80 % of " + (isOfTenant ? "a tenant's series limit" : limit) + " is used",
            remedyFor(limit),
            "metrics");
      }
    }
    long fewest =
        points.stream()
            .mapToLong(NodeVitals.Point::series)
            .filter(series -> series > 0)
            .min()
            .orElse(0);
    if (fewest > 0
        && points.getLast().series() - fewest > Math.max(GROWTH_SERIES_MIN, fewest / 2)) {
      warn(
          "The series in memory have grown by more than half within an hour",
          "`raft-tsdb senders` shows who brings new series. " + CUT_SERIES,
          "metrics");
    }
  }

  private static String remedyFor(String limit) {
    if (limit.equals(TenantLimit.SERIES.setting())) {
      return "`raft-tsdb tenants` shows whose. " + RefusalReason.TENANT_LIMIT.remedy();
    }
    return limit.equals(Settings.TENANTS_MAX.name())
        ? RefusalReason.TOO_MANY_TENANTS.remedy()
        : CUT_SERIES + " Or raise that setting.";
  }

  void ofSenders(SenderReport report) {
    for (SenderReport.Sender sender : report.senders().stream().limit(SENDERS_MAX).toList()) {
      for (SenderReport.Refused each : sender.recentRefusals()) {
        warn(
            (each.unit().equals("sample") ? "Samples" : "Writes")
                + " of "
                + sender.caller()
                + " were refused in the last minutes: "
                + each.reason(),
            each.remedy(),
            "senders");
      }
    }
    List<SenderReport.Sender> warned =
        report.senders().stream()
            .filter(sender -> !sender.recentWarnings().isEmpty())
            .limit(SENDERS_MAX)
            .toList();
    for (SenderReport.Sender sender : warned) {
      for (SenderReport.Warning each : sender.recentWarnings()) {
        warn("In the writes of " + sender.caller() + ", " + each.text(), each.remedy(), "senders");
      }
    }
  }

  /** A sender that lacks its header gets no error, but its team sees nothing. */
  void ofSendersWithoutTenant(List<Caller> callers) {
    for (String caller :
        callers.stream().map(Caller::toString).sorted().limit(SENDERS_MAX).toList()) {
      warn(
          "The writes of " + caller + " have no tenant",
          "No team sees these series, unless they bring its label. Give the sender a tenant's user or the header X-Scope-OrgID; the operator's own senders can have a tenant too.",
          "senders");
    }
  }

  /** Their writes are among {@link #ofSenders}. */
  void ofClientsNamingTenants(List<Caller> callers) {
    for (String caller :
        callers.stream().map(Caller::toString).sorted().limit(SENDERS_MAX).toList()) {
      warn(
          "Requests of "
              + caller
              + " were refused in the last minutes: they name a tenant, but the cluster has no tenants, or the header is not X-Scope-OrgID",
          RefusalReason.TENANT_HEADER.remedy(),
          "configuration");
    }
  }

  /** Finds the operator's HA pairs in a cluster that stores the name of each pod. */
  void ofPairs(@Nullable Settings settings, List<ShardReader> shards) {
    OperatorPairs pairs = OperatorPairs.in(settings);
    if (settings == null || pairs.isOn() || pairs.isReplicaLabel()) {
      return;
    }
    var recent = new Selection(List.of(), nowMs - RECENT.toMillis(), Long.MAX_VALUE, PODS_MAX);
    SortedSet<String> pods = new TreeSet<>();
    try {
      for (ShardReader shard :
          shards.stream().filter(each -> !each.isSealedOrReleased()).toList()) {
        pods.addAll(
            shard.labelValues(OperatorPairs.LABEL, List.of(recent), BudgetScope.unlimited()));
      }
    } catch (QueryOvertaken e) {
      return; // the next checkup looks again
    }
    Set<String> seen = new HashSet<>();
    String remedy =
        !settings.ingest().replicaLabel().isEmpty()
            ? DistinctSources.COMMAND
            : "`raft-tsdb settings ha_replica_label=__replica__ distinct_sources=true`";
    pods.stream()
        .filter(pod -> OperatorPairs.isPod(pod) && !seen.add(OperatorPairs.pairOf(pod)))
        .findFirst()
        .ifPresent(pod ->
            warn(
                "The servers of an HA pair are both stored, so sums count everything twice: their series differ only in "
                    + OperatorPairs.LABEL
                    + ", as in "
                    + pod,
                "Run "
                    + remedy
                    + " once all nodes are upgraded. docs/ha-pairs.md says what it changes.",
                "senders"));
  }

  void ofFiles(FileDifference difference) {
    warn(node + " " + difference.text(), difference.advice(), "configuration");
  }

  void ofMetadata() {
    if (gauges.value("metadata_full") > 0) {
      warn(
          "The table of metadata is full, and the types and help texts of new metrics are not stored",
          "Samples are not affected. If a tenant has left, `raft-tsdb tenants NAME --remove` frees its entries.",
          "metrics");
    }
  }

  /** None is critical: a team's typing error is no emergency of the cluster. */
  void ofRules() {
    if (gauges.points("rule_groups").stream()
        .anyMatch(each -> each.value() > 0 && "err".equals(each.labels().get("health")))) {
      warn(
          "Rules fail, so they record nothing and raise no new alerts",
          "`raft-tsdb rules list` shows which, and why.",
          "rules");
    }
    List<String> tenants =
        gauges.points("tenant_rule_groups_failing").stream()
            .filter(each -> each.value() > 0)
            .map(each -> each.labels().getOrDefault(TenantSettings.METRIC_LABEL, ""))
            .sorted()
            .toList();
    if (!tenants.isEmpty()) {
      List<String> named = tenants.stream().limit(TENANTS_MAX).toList();
      problems.add(
          new Problem(
              false,
              "Tenants have rules that fail: "
                  + String.join(", ", named)
                  + (tenants.size() > TENANTS_MAX ? " and others" : ""),
              "The other tenants' rules go on. `raft-tsdb rules list --tenant NAME` shows which fail, and why.",
              "rules",
              named));
    }
    for (MetricFamily.Point each : gauges.points("alertmanager_tenants_refused")) {
      if (each.value() > 0) {
        warn(
            "The Alertmanager "
                + each.labels().get("alertmanager")
                + " refuses the alerts of some tenants",
            "The nodes' logs say whose, and why. It may have no configuration for them.",
            "rules");
      }
    }
  }

  /** Names no query, since readers may see only their own. */
  void ofQueries(QueryReport report, List<NodeVitals.Point> points) {
    boolean isAnySlow =
        report.running().stream().anyMatch(run -> run.seconds() > SLOW_SECONDS)
            || report.costliest().stream()
                .anyMatch(cost ->
                    (cost.seconds() / cost.runs() > SLOW_SECONDS
                            || cost.samplesMax() > HEAVY_SAMPLES)
                        && nowMs - cost.lastMs() < RECENT.toMillis());
    boolean isBusy =
        points.reversed().stream()
                .limit(6)
                .mapToDouble(NodeVitals.Point::querySeconds)
                .average()
                .orElse(0)
            > NodeVitals.STEP.toSeconds() * Runtime.getRuntime().availableProcessors() / 2.0;
    if (isAnySlow || isBusy) {
      warn(
          "Queries are slow, read very many samples, or keep a node busy",
          "`raft-tsdb queries` shows an administrator whose they are, and cancels one.",
          "queries");
    }
  }

  void ofInsecure(List<Address> addresses) {
    if (!addresses.isEmpty()) {
      warn(
          node
              + " is insecure: it listens on "
              + Address.listed(addresses)
              + " without TLS and users",
          "Whoever reaches it can read and delete all data, and change the members. docs/security.md says how to turn security on.",
          "configuration");
    }
  }

  void ofSafeguards() {
    Long backupMs = gauges.timeMs("backup_newest");
    if (backupMs != null
        && (backupMs == 0
            ? gauges.value("backup_failures_total") > 0
            : nowMs - backupMs > 2000 * gauges.value("backup_interval_seconds"))) {
      warn("Scheduled backups fail", "The nodes' logs say why.", "configuration");
    }
    Long endMs = gauges.timeMs("certificate_expiry");
    if (endMs != null && endMs - nowMs < CERTIFICATE_LEFT_MIN.toMillis()) {
      warn(
          "The certificate of " + node + " ends at " + Instant.ofEpochMilli(endMs),
          "Renew it; see `raft-tsdb certificates --help`.",
          "cluster");
    }
    gauges
        .alertmanagers()
        .forEach((address, works) -> {
          if (!works) {
            alarm(
                "The Alertmanager " + address + " did not take the last alerts",
                "The nodes' logs have its answer. Check that it runs, and the setting alertmanagers.",
                "rules");
          }
        });
  }
}
