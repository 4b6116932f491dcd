package io.rafttsdb.node.diagnosis;

import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.admission.DiskGauge.DiskState;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.diagnosis.NodeVitals.Point;
import io.rafttsdb.node.diagnosis.Overview.Event;
import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.placement.Replacements;
import io.rafttsdb.node.settings.FileDifference;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.shard.Leadership;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.usage.QueryCosts;
import io.rafttsdb.node.usage.Senders;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantLimit;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps this node's last hour and its events in memory, where they can be read when nothing can be
 * stored.
 */
public final class VitalsRecorder implements AutoCloseable {

  private static final int POINTS_MAX = 360;
  private static final int EVENTS_MAX = 100;
  private static final int EVENT_CHARS_MAX = 300;

  /** A week of hourly readings. */
  private static final int HOURS_MAX = 168;

  private final String node;
  private final List<Address> insecureAddresses;
  private final ShardTable table;
  private final Senders senders;
  private final QueryCosts queries;
  private final DiskGauge disk;
  private final Supplier<List<FileDifference>> fileDifferences;
  private final InstantSource clock;
  private final Rounds thread = new Rounds("vitals", this::round);

  // Guarded by this.
  private final Deque<Point> points = new ArrayDeque<>();
  private final Deque<Long> hourlyFreeBytes = new ArrayDeque<>();
  private final Deque<Event> events = new ArrayDeque<>();
  private final Map<String, String> states = new HashMap<>();
  private Map<String, String> settings = Map.of();
  private Senders.Totals written;
  private QueryCosts.Totals queried;
  private long rounds;

  public VitalsRecorder(
      String node,
      List<Address> insecureAddresses,
      ShardTable table,
      Senders senders,
      QueryCosts queries,
      DiskGauge disk,
      Supplier<List<FileDifference>> fileDifferences,
      InstantSource clock) {
    this.node = node;
    this.insecureAddresses = List.copyOf(insecureAddresses);
    this.table = table;
    this.senders = senders;
    this.queries = queries;
    this.disk = disk;
    this.fileDifferences = fileDifferences;
    this.clock = clock;
    this.written = senders.totals();
    this.queried = queries.totals();
  }

  public synchronized void start(LoopFailures failures) {
    note(node + " has started");
    thread.startAfter(NodeVitals.STEP, failures);
  }

  private synchronized Duration round() {
    Senders.Totals writes = senders.totals();
    QueryCosts.Totals reads = queries.totals();
    ShardMap shards = table.current();
    List<ShardReplica> replicas =
        shards.routes().shards().stream().flatMap(shard -> shards.replica(shard).stream()).toList();
    long series =
        replicas.stream()
            .filter(ShardReplica::hasCaughtUp)
            .map(ShardReplica::storage)
            // The series of a backlog leave memory on their own, so they are no growth to warn of.
            .mapToLong(storage -> storage.stats().seriesCount() - storage.late().seriesCount())
            .sum();
    long freeBytes = freeBytes();
    keep(
        points,
        POINTS_MAX,
        new Point(
            writes.samples() - written.samples(),
            writes.refusedSamples() - written.refusedSamples(),
            writes.refusedRequests() - written.refusedRequests(),
            writes.writes() - written.writes(),
            reads.count() - queried.count(),
            (writes.nanos() - written.nanos()) / 1e9,
            reads.seconds() - queried.seconds(),
            series,
            freeBytes,
            shards.isEmpty() || !replicas.stream().allMatch(ShardReplica::hasCaughtUp)));
    written = writes;
    queried = reads;
    if (rounds++ % POINTS_MAX == 0) {
      keep(hourlyFreeBytes, HOURS_MAX, freeBytes);
    }
    noteChanges();
    return NodeVitals.STEP;
  }

  private long freeBytes() {
    return disk.state().equals(DiskState.UNKNOWN) ? 0 : disk.state().freeBytes();
  }

  private static <T> void keep(Deque<T> recent, int countMax, T value) {
    recent.addLast(value);
    if (recent.size() > countMax) {
      recent.removeFirst();
    }
  }

  private void note(String text) {
    keep(events, EVENTS_MAX, new Event(clock.millis(), Caller.shortened(text, EVENT_CHARS_MAX)));
  }

  private void noteChange(String subject, String state) {
    String before = states.put(subject, state);
    if (before != null && !before.equals(state)) {
      note(subject + state);
    }
  }

  private void noteChanges() {
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      return;
    }
    boolean isReplaying = states.isEmpty() && !shards.home().hasCaughtUp();
    Map<String, String> before = settings;
    settings = settingsOf(shards);
    if (isReplaying) {
      return; // what it applies now happened long ago
    }
    if (!states.isEmpty()) {
      Set<String> names = new LinkedHashSet<>(settings.keySet());
      names.addAll(before.keySet());
      for (String name : names) {
        // Only a tenant's override comes and goes; other settings are absent while unknown.
        String old = before.get(name);
        String now = settings.get(name);
        boolean isKnown =
            (old != null && now != null)
                || (TenantLimit.overriddenBy(name) != null
                    && before.containsKey(Settings.TENANT_LABEL.name())
                    && settings.containsKey(Settings.TENANT_LABEL.name()));
        if (isKnown && !Objects.equals(old, now)) {
          note(
              "the setting "
                  + name
                  + " has changed from "
                  + Quoting.quote(Caller.claim(Objects.toString(old, "")))
                  + " to "
                  + Quoting.quote(Objects.toString(now, "")));
        }
      }
    }
    noteChange(
        "the members are ",
        shards.members().all().stream()
            .map(Member::name)
            .sorted()
            .collect(Collectors.joining(", ")));
    noteChange("the number of shards is ", Integer.toString(shards.routes().shards().size()));
    noteChange(node, table.isReady() ? " is ready" : " is not ready");
    for (ShardReplica replica : shards.localReplicas()) {
      ReplicaStatus status = replica.status();
      Member leader = status.leader();
      if (leader != null) {
        noteChange(
            "shard " + replica.shard(),
            " has elected " + leader.name() + ", in term " + status.term());
      }
    }
  }

  private static Map<String, String> settingsOf(ShardMap shards) {
    Map<String, String> texts =
        new TreeMap<>(
            SettingsTable.texts(
                RuleSettings.of(shards.home().storage().keyValues(RuleSettings.PREFIX))));
    Settings stored = shards.settings();
    if (stored != null) {
      texts.putAll(SettingsTable.texts(stored));
    }
    return texts;
  }

  /** The rest comes from the node's own metrics. */
  synchronized NodeVitals vitals(Gauges gauges) {
    noteChanges();
    Overview.Disk space =
        disk.state().equals(DiskState.UNKNOWN)
            ? Overview.Disk.UNMEASURED
            : new Overview.Disk(freeBytes(), (long) gauges.value("disk_size_bytes"), daysLeft());
    List<Point> recent = List.copyOf(points);
    Checkup checkup = new Checkup(node, gauges, clock.millis());
    checkup.ofNode(table.notReadyReason(), space);
    for (ShardReplica replica : table.localReplicas()) {
      checkup.ofReplica(replica.shard(), replica.checks().warning());
      checkup.ofSnapshots(replica.shard(), replica.snapshotFailure());
    }
    table
        .members()
        .ifPresent(members ->
            Replacements.in(table.current()).among(members).all().forEach(checkup::ofReplacement));
    checkup.ofSeries(recent);
    checkup.ofSenders(senders.report("", ""));
    if (!settings.getOrDefault(Settings.TENANT_LABEL.name(), "").isEmpty()) {
      checkup.ofSendersWithoutTenant(senders.unrestricted(Checkup.RECENT));
    } else {
      checkup.ofClientsNamingTenants(senders.namingTenants(Checkup.RECENT));
    }
    fileDifferences.get().forEach(checkup::ofFiles);
    checkup.ofPairs(
        table.settings(), table.localReplicas().stream().map(ShardReplica::storage).toList());
    checkup.ofMetadata();
    checkup.ofRules();
    checkup.ofQueries(queries.report("", "", ""), recent);
    checkup.ofSafeguards();
    checkup.ofInsecure(insecureAddresses);
    return new NodeVitals(
        checkup.problems(),
        recent,
        List.copyOf(events),
        space,
        settings,
        gauges.alertmanagers(),
        gauges.timeMs("backup_newest"),
        gauges.timeMs("certificate_expiry"),
        leads());
  }

  private List<Leadership> leads() {
    List<Leadership> leads = new ArrayList<>();
    for (ShardReplica replica : table.localReplicas()) {
      ReplicaStatus status = replica.status();
      if (status.role() == ReplicaStatus.Role.LEADER) {
        leads.add(new Leadership(node, replica.shard(), status.term()));
      }
    }
    return leads;
  }

  private @Nullable Double daysLeft() {
    OptionalDouble days =
        DiskForecast.daysLeft(
            points.stream().map(Point::freeBytes).toList(),
            List.copyOf(hourlyFreeBytes),
            disk.state().roomBytes());
    return days.isPresent() ? days.getAsDouble() : null;
  }

  @Override
  public void close() {
    thread.close();
  }
}
