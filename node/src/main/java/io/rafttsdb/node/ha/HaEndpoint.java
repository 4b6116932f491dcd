package io.rafttsdb.node.ha;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.ha.HaActivity.Known;
import io.rafttsdb.node.ha.HaReport.Pair;
import io.rafttsdb.node.ha.HaReport.Sender;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.peer.AnswerFormat;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.PeerRoute.None;
import io.rafttsdb.node.settings.SettingsEndpoint;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.HaSenderStats;
import io.rafttsdb.storage.api.HaVerdict.Takeover;
import io.rafttsdb.storage.api.IngestSettings.Preference;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.storage.model.HaSender;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * {@code /api/v1/cluster/ha}: shows which replicas send each cluster's series, and sets an
 * operator's preference. A node knows only the requests that it has seen and the ownership in the
 * shards that it leads, so the node that is asked sums up the answers of all members.
 */
public final class HaEndpoint implements MetricSource {

  public static final String PATH = "/api/v1/cluster/ha";

  private static final PeerRoute<None, HaReport> REPORT =
      PeerRoute.of("GET", PATH, Access.READ, Duration.ofSeconds(3))
          .with("local", true)
          .acceptingJson()
          .answers(AnswerFormat.json(HaReport.class));

  private static final Duration PREFERENCE_MAX = Duration.ofDays(7);

  private final ShardTable table;
  private final HaActivity activity;
  private final PeerClient peers;
  private final SettingsEndpoint settings;
  private final InstantSource clock;

  public HaEndpoint(
      ShardTable table,
      HaActivity activity,
      PeerClient peers,
      SettingsEndpoint settings,
      InstantSource clock) {
    this.table = table;
    this.activity = activity;
    this.peers = peers;
    this.settings = settings;
    this.clock = clock;
  }

  public void register(Router.Builder router) {
    REPORT.register(router, this::answer);
    router.post(PATH, Access.ADMIN, this::prefer);
  }

  /** This node's view only. */
  private Map<HaSender, Known> local() {
    Map<HaSender, Known> known = activity.present();
    ShardMap shards = table.current();
    for (ShardReplica shard : shards.localReplicas()) {
      // The parent of a split has the same series as its children.
      if (shard.isLeader() && shards.routes().pieceOf(shard.shard()).isPresent()) {
        for (HaSenderStats stats : shard.storage().haSenderStats()) {
          known.merge(
              stats.haSender(),
              new Known(Long.MAX_VALUE, 0, stats.ownedSeries(), stats.takeovers()),
              Known::and);
        }
      }
    }
    return known;
  }

  private HttpReply answer(HttpRequest request) throws InterruptedException {
    Map<HaSender, Known> known = local();
    ShardReplica replica = table.home().orElse(null);
    if (replica != null && !"true".equals(request.parameter("local"))) {
      for (HaReport other : peers.gather(replica, REPORT)) {
        read(other).forEach((name, more) -> known.merge(name, more, Known::and));
      }
    }
    Map<HaSender, Long> preferredForMs = preferredForMs();
    preferredForMs
        .keySet()
        .forEach(each -> known.putIfAbsent(each, new Known(Long.MAX_VALUE, 0, 0, Map.of())));
    return REPORT.reply(new HaReport(clusters(known, preferredForMs)));
  }

  /** The remaining time of each preference. */
  private Map<HaSender, Long> preferredForMs() {
    Settings present = table.settings();
    Map<HaSender, Long> preferred = new HashMap<>();
    long now = clock.millis();
    for (Preference each :
        present == null ? List.<Preference>of() : present.ingest().preferences()) {
      if (each.untilMs() > now) {
        preferred.put(each.haSender(), each.untilMs() - now);
      }
    }
    return preferred;
  }

  private static List<Pair> clusters(
      Map<HaSender, Known> known, Map<HaSender, Long> preferredForMs) {
    Map<String, List<Sender>> clusters = new LinkedHashMap<>();
    known.forEach((sender, each) -> {
      Map<String, Long> takeovers = new LinkedHashMap<>();
      each.takeovers().forEach((reason, count) -> takeovers.put(word(reason), count));
      clusters
          .computeIfAbsent(sender.cluster(), _ -> new ArrayList<>())
          .add(
              new Sender(
                  sender.name(),
                  each.silentMs() == Long.MAX_VALUE ? null : each.silentMs(),
                  each.ownedSeries(),
                  each.duplicates(),
                  takeovers,
                  preferredForMs.get(sender)));
    });
    List<Pair> list = new ArrayList<>();
    clusters.forEach((cluster, senders) -> list.add(new Pair(cluster, senders)));
    return list;
  }

  private static Map<HaSender, Known> read(HaReport answer) {
    Map<HaSender, Known> known = new TreeMap<>(HaActivity.ORDER);
    for (Pair cluster : answer.clusters()) {
      for (Sender sender : cluster.replicas()) {
        Map<Takeover, Long> takeovers = new TreeMap<>();
        for (Takeover reason : Takeover.values()) {
          Long count = sender.takeovers().get(word(reason));
          if (count != null) {
            takeovers.put(reason, count);
          }
        }
        known.put(
            new HaSender(cluster.cluster(), sender.replica()),
            new Known(
                requireNonNullElse(sender.lastSeenMs(), Long.MAX_VALUE),
                sender.deduplicated(),
                sender.ownedSeries(),
                takeovers));
      }
    }
    return known;
  }

  private static String word(Takeover reason) {
    return reason.name().toLowerCase(Locale.ROOT);
  }

  /**
   * Makes one replica the preferred owner, for a while, of all series of a cluster that it sends.
   */
  private HttpReply prefer(HttpRequest request) throws IOException, InterruptedException {
    String cluster = request.parameter("cluster");
    String name = request.parameter("replica");
    String time = request.parameter("for");
    if (cluster == null || name == null || time == null) {
      return HttpReply.text(
          400, "expected the parameters cluster, replica and for, such as for=1h");
    }
    Duration length;
    try {
      length = PrometheusDuration.parse(time);
    } catch (IllegalArgumentException e) {
      return HttpReply.text(400, "for: " + e.getMessage());
    }
    if (length.compareTo(PREFERENCE_MAX) > 0) {
      return HttpReply.text(400, "for: expected at most 7d, got " + time);
    }
    if (table.settings() == null) {
      return HttpReply.text(503, "this node is not ready: " + table.notReadyReason());
    }
    HaSender sender = new HaSender(cluster, name);
    return settings.change(request, present -> preferring(sender, length, present));
  }

  private SettingsChange preferring(HaSender sender, Duration length, Settings present) {
    long now = clock.millis();
    List<Preference> preferences = new ArrayList<>();
    for (Preference each : present.ingest().preferences()) {
      if (each.untilMs() > now && !each.haSender().cluster().equals(sender.cluster())) {
        preferences.add(each);
      }
    }
    if (!length.isZero()) {
      preferences.add(new Preference(sender, now + length.toMillis()));
    }
    return SettingsChange.of(Settings.PREFERENCES, preferences);
  }

  @Override
  public void collect(MetricSink sink) {
    Map<HaSender, Known> known = local();
    Settings present = table.settings();
    Set<String> clusters = new HashSet<>();
    known.forEach((sender, each) -> {
      clusters.add(sender.cluster());
      if (present != null && clusters.size() <= present.ingest().clustersMax()) {
        MetricSink of = sink.with("cluster", sender.cluster(), "replica", sender.name());
        of.counter(
            "raft_tsdb_ha_deduplicated_samples_total",
            "Samples that this node dropped as duplicates of another HA sender's.",
            each.duplicates());
        of.gauge(
            "raft_tsdb_ha_owned_series",
            "Series that an HA sender owns, in the shards that this node leads.",
            each.ownedSeries());
        if (each.silentMs() != Long.MAX_VALUE) {
          of.gauge(
              "raft_tsdb_ha_last_seen_seconds",
              "Time since the last request of an HA sender to this node.",
              each.silentMs() / 1000.0);
        }
        each.takeovers()
            .forEach((reason, count) ->
                of.counter(
                    "raft_tsdb_ha_takeovers_total",
                    "Series that an HA sender took over from another, in the shards that"
                        + " this node leads.",
                    count,
                    "reason",
                    word(reason)));
      }
    });
  }
}
