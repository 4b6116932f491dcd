package io.rafttsdb.node.cluster;

import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.node.config.RuleSettings;
import io.rafttsdb.node.config.SettingsText;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.placement.PlacementSettings;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.HolderRelay;
import io.rafttsdb.node.shard.LeaderRequest;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.HistorySettings;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.ProtocolSettings;
import io.rafttsdb.storage.api.Refusal;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.storage.api.Transaction;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code /api/v1/cluster/settings}: GET returns the locally applied settings; POST changes them
 * through the leader.
 *
 * @param configured the settings that this node's file and flags name
 */
public record SettingsEndpoint(
    ShardTable table, ShardLeaders leaders, ClusterStore store, SettingsChange configured) {

  private static final Logger log = LoggerFactory.getLogger(SettingsEndpoint.class);

  private static final String PATH = "/api/v1/cluster/settings";

  /** Key prefix of the rule evaluation settings; the name of the setting follows. */
  public static final String RULES = "settings/";

  /**
   * Key prefix that marks one of the other settings as set by a user. Its value alone can't show
   * that, since the user may have chosen the default.
   */
  private static final String EXPLICIT = "explicit-settings/";

  private static final Duration CHANGE_LIMIT = Duration.ofSeconds(30);
  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(10);

  /** Each step of a move changes the table too, and may come first. */
  private static final int PLACEMENT_TRIES_MAX = 10;

  public void register(Router.Builder router) {
    router
        .get(PATH, new HolderRelay(table, leaders.peers()).around(PATH, this::present))
        .post(PATH, this::change);
  }

  private HttpReply present(HttpRequest request) throws IOException {
    ShardReplica replica = table.replica(request).orElse(null);
    return replica == null ? HttpReply.unavailable(table.refusal()) : present(replica.storage());
  }

  private HttpReply present(ShardReader storage) throws IOException {
    long index = storage.publishedIndex(); // the settings are at least this new
    Settings settings = storage.settings();
    if (settings == null) {
      return HttpReply.unavailable("the cluster's settings are not initialized yet; try again");
    }
    JsonObject values = new JsonObject();
    SettingsText.of(settings).forEach(values::with);
    ruleSettings(store.applied(RULES)).texts().forEach(values::with);
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      return HttpReply.unavailable(table.refusal());
    }
    PlacementSettings.texts(shards.placement()).forEach(values::with);
    return HttpReply.json(
        new JsonObject()
            .with("appliedIndex", index)
            .with("settings", values)
            .with("explicit", explicit()));
  }

  private List<String> explicit() {
    Set<String> names = new TreeSet<>(SettingsText.names(configured));
    for (String prefix : List.of(RULES, EXPLICIT)) {
      store.applied(prefix).forEach(each -> names.add(each.key().substring(prefix.length())));
    }
    return List.copyOf(names);
  }

  /** The change itself has been made, so a failure here does not fail the request. */
  private void markExplicit(SettingsChange change) throws InterruptedException {
    List<Transaction.Change> marks =
        SettingsText.names(change).stream()
            .filter(name -> store.applied(EXPLICIT + name).isEmpty())
            .map(name -> new Transaction.Change(EXPLICIT + name, "yes"))
            .toList();
    if (store.clusterVersion() < ClusterVersions.RECOVERY || marks.isEmpty()) {
      return;
    }
    try {
      var _ = store.commit(new Transaction(List.of(), marks, null));
      var _ = store.read(EXPLICIT); // waits until this node has applied them
    } catch (StoreUnavailable | IllegalArgumentException e) {
      log.warn(
          "failed to record that {} were set explicitly, so a restore may replace those that have"
              + " their default value: {}",
          SettingsText.names(change),
          e.getMessage());
    }
  }

  private HttpReply change(HttpRequest request) throws IOException, InterruptedException {
    Map<String, List<String>> others = new LinkedHashMap<>(request.parameters());
    Map<String, String> ofRules = take(RuleSettings.NAMES, others, request);
    Map<String, String> ofPlacement = take(PlacementSettings.NAMES, others, request);
    try {
      SettingsChange change =
          others.isEmpty() && !request.parameters().isEmpty()
              ? SettingsChange.NONE
              : SettingsText.parse(others);
      Map<String, String> stored = RuleSettings.toStore(ofRules);
      requireReadableByAll(stored);
      requireReadableByAll(change.ingest());
      requireReadableByAll(change.history());
      if (!ofPlacement.isEmpty()) {
        changePlacement(ofPlacement);
      }
      if (!ofRules.isEmpty()) {
        changeRules(stored);
      }
      if (change.equals(SettingsChange.NONE)) {
        return present(request);
      }
      HttpReply reply = change(request.withParameters(others), () -> change);
      if (reply.status() == 200) {
        markExplicit(change);
      }
      return reply;
    } catch (IllegalArgumentException e) {
      return HttpReply.text(400, String.valueOf(e.getMessage()));
    } catch (StoreUnavailable e) {
      return askAgain(String.valueOf(e.getMessage()));
    }
  }

  private static Map<String, String> take(
      Collection<String> names, Map<String, List<String>> from, HttpRequest request) {
    Map<String, String> taken = new TreeMap<>();
    for (String name : names) {
      if (from.remove(name) != null) {
        taken.put(name, request.parameter(name));
      }
    }
    return taken;
  }

  private void changePlacement(Map<String, String> texts)
      throws StoreUnavailable, InterruptedException {
    for (int tries = 0; tries < PLACEMENT_TRIES_MAX; tries++) {
      ShardMap shards = table.confirmed(BARRIER_LIMIT);
      Placement present = shards.placement();
      Placement changed = PlacementSettings.changed(present, shards.members(), texts);
      if (changed.equals(present) || store.update(changed)) {
        var _ = table.confirmed(BARRIER_LIMIT); // waits until this node has applied it
        return;
      }
    }
    throw new StoreUnavailable("the placement table keeps changing");
  }

  /** Parses the rule settings from the key-values under {@link #RULES}. */
  public static RuleSettings ruleSettings(List<KeyValue> values) {
    Map<String, String> texts = new TreeMap<>();
    values.forEach(each -> texts.put(each.key().substring(RULES.length()), each.value()));
    return RuleSettings.DEFAULT.with(texts);
  }

  private void requireReadableByAll(Map<String, String> texts) throws StoreUnavailable {
    for (String name : ProtocolSettings.NAMES) {
      if (texts.containsKey(name) && store.clusterVersion() < ClusterVersions.SENDERS) {
        throw needsVersion(name, ClusterVersions.SENDERS);
      }
    }
    for (String name : HistorySettings.NAMES) {
      if (texts.containsKey(name) && store.clusterVersion() < ClusterVersions.HISTORY) {
        throw needsVersion(name, ClusterVersions.HISTORY);
      }
    }
    Optional<Refusal> unknown =
        store.clusterVersion() < ClusterVersions.ALERTING
            ? RuleSettings.unknownToEarlierReleases(texts)
            : Optional.empty();
    if (unknown.isPresent()) {
      throw needsVersion(unknown.get().reason(), ClusterVersions.ALERTING);
    }
  }

  private static StoreUnavailable needsVersion(String what, int version) {
    return new StoreUnavailable(
        what
            + " needs cluster version "
            + version
            + ": upgrade the members that run an older release");
  }

  private void changeRules(Map<String, String> texts)
      throws StoreUnavailable, InterruptedException {
    if (texts.containsKey(RuleSettings.LOOKBACK)
        && store.clusterVersion() < ClusterVersions.RECOVERY) {
      throw needsVersion(RuleSettings.LOOKBACK, ClusterVersions.RECOVERY);
    }
    List<Transaction.Change> changes =
        texts.entrySet().stream()
            .map(each -> new Transaction.Change(RULES + each.getKey(), each.getValue()))
            .toList();
    var _ = store.commit(new Transaction(List.of(), changes, null));
    var _ = store.read(RULES); // waits until this node has applied them
  }

  /** Makes the change if this node leads, and otherwise forwards the request to the leader. */
  public HttpReply change(HttpRequest request, Supplier<SettingsChange> change)
      throws IOException, InterruptedException {
    // A second attempt could undo what another client has set since the first.
    try {
      return leaders.call(
          LeaderRequest.passed(Placement.HOME_SHARD, request, Repeat.NEVER, CHANGE_LIMIT),
          leader -> configure(leader, change.get()));
    } catch (StoreUnavailable e) {
      return askAgain(String.valueOf(e.getMessage()));
    }
  }

  private @Nullable HttpReply configure(ShardReplica replica, SettingsChange change)
      throws IOException, InterruptedException {
    try {
      CommandResult result =
          ReplicaFailure.await(
              replica.configure(change.ofShards(table.current().routes().leastPieceCount())),
              CHANGE_LIMIT);
      if (result instanceof CommandResult.Sealed) {
        return askAgain("the settings can't be changed while shard 0 is being split");
      }
      return result instanceof CommandResult.Refused(String reason)
          ? HttpReply.unavailable(reason)
          : present(replica.storage());
    } catch (ReplicaFailure e) {
      boolean isUndone =
          !(e instanceof ReplicaFailure.Unavailable failure)
              || failure.outcome() == ReplicaFailure.Outcome.NOT_STORED;
      return isUndone && ShardLeaders.isOutgoing(replica)
          ? null
          : askAgain(String.valueOf(e.getMessage()));
    } catch (TimeoutException e) {
      return askAgain("the settings change timed out after " + CHANGE_LIMIT.toSeconds() + " s");
    }
  }

  private static HttpReply askAgain(String failure) {
    return HttpReply.unavailable(failure + "; it is safe to retry");
  }
}
