package io.rafttsdb.node.rules.notify;

import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.notify.Notification.Link;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.Labels;
import java.net.URI;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Sends each alert to all Alertmanagers, which deduplicate notifications among themselves.
 * Thread-safe.
 */
public final class Notifier implements MetricSource, AutoCloseable {

  /** An Alertmanager resolves a firing alert that has not been resent for this many intervals. */
  private static final int INTERVALS_VALID = 4;

  private final InstantSource clock;
  private final String ownUrl;
  private final AlertmanagerAccess access;
  private final Supplier<TenantSettings> tenants;
  private final Map<URI, Alertmanager> alertmanagers = new HashMap<>(); // guarded by this
  private boolean isClosed; // guarded by this

  /** {@code ownUrl} is this node's URL, used in links if the cluster has no external URL. */
  public Notifier(
      InstantSource clock,
      String ownUrl,
      AlertmanagerAccess access,
      Supplier<TenantSettings> tenants) {
    this.clock = clock;
    this.ownUrl = ownUrl;
    this.access = access;
    this.tenants = tenants;
  }

  /** Queues the alerts. They wait until they are sent, replaced, expired or outdated. */
  public void send(
      StoredGroup stored,
      List<Alert> alerts,
      RuleSettings settings,
      long intervalMs,
      BooleanSupplier isOutdated) {
    if (alerts.isEmpty()) {
      return;
    }
    long validMs = clock.millis() + INTERVALS_VALID * Math.max(intervalMs, Alert.RESEND_MS);
    String url = settings.externalUrl().isEmpty() ? ownUrl : settings.externalUrl();
    RuleGroup group = stored.group();
    Map<String, Link> links = new HashMap<>();
    List<String> ids = group.ruleIds();
    for (int place = 0; place < ids.size(); place++) {
      links.put(ids.get(place), new Link(url, group.rules().get(place).expr(), stored.tenant()));
    }
    Link ofNoRule = new Link(url, "", stored.tenant());
    TenantSettings tenancy = tenants.get();
    List<Notification> notifications = new ArrayList<>();
    for (Alert each : alerts) {
      SortedMap<String, String> labels = labels(each, settings, tenancy);
      if (!labels.isEmpty()) { // else dropped by alert relabeling
        Link link = links.getOrDefault(each.rule(), ofNoRule);
        notifications.add(
            new Notification(tenancy.tenantOf(labels), labels, each, link, validMs, isOutdated));
      }
    }
    for (Alertmanager each : present(settings.alertmanagers())) {
      each.enqueue(notifications);
    }
  }

  /**
   * The alert's labels after external labels and relabeling; empty if it is dropped. Relabeling
   * can't take an alert from its tenant, or one team's labels could route it to another.
   */
  static SortedMap<String, String> labels(
      Alert alert, RuleSettings settings, TenantSettings tenancy) {
    NavigableMap<String, String> labels = new TreeMap<>(settings.externalLabels());
    labels.putAll(alert.labels());
    if (settings.alertRelabeling().isEmpty()) {
      return labels;
    }
    Labels changed = settings.alertRelabeling().apply(Alert.builder(labels).build());
    SortedMap<String, String> sent =
        new TreeMap<>(Alert.texts(changed == null ? Labels.EMPTY : changed));
    String tenant = tenancy.tenantOf(alert.labels());
    if (!sent.isEmpty() && !tenant.isEmpty()) {
      sent.put(tenancy.label(), tenant);
    }
    return sent;
  }

  /** Reconciles the Alertmanagers with the settings; those that remain keep their queues. */
  private synchronized List<Alertmanager> present(List<URI> addresses) {
    if (isClosed) {
      return List.of();
    }
    alertmanagers.forEach((address, each) -> {
      if (!addresses.contains(address)) {
        each.close();
      }
    });
    alertmanagers.keySet().retainAll(addresses);
    addresses.forEach(each ->
        alertmanagers.computeIfAbsent(each, address -> new Alertmanager(address, access, clock)));
    return List.copyOf(alertmanagers.values());
  }

  @Override
  public synchronized void collect(MetricSink sink) {
    alertmanagers.forEach(
        (address, each) -> each.collect(sink.with("alertmanager", address.toString())));
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    alertmanagers.values().forEach(Alertmanager::close);
  }
}
