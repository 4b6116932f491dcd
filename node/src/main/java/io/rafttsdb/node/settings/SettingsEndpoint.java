package io.rafttsdb.node.settings;

import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.QuestionFormat;
import io.rafttsdb.node.settings.SettingsTable.Topic;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.LeaderRequest;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.RequestRelay;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.storage.api.Transaction;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code /api/v1/cluster/settings}: GET returns the locally applied settings; POST changes them
 * through the leader. A change that would delete stored samples needs a {@link Confirmation}.
 *
 * @param configured the settings that this node's file and flags name
 */
public record SettingsEndpoint(
    ShardTable table,
    ShardLeaders leaders,
    ClusterStore store,
    SettingsChange configured,
    DeletionForecast forecast,
    HeadGauge head,
    InstantSource clock) {

  private static final Logger log = LoggerFactory.getLogger(SettingsEndpoint.class);

  private static final String PATH = "/api/v1/cluster/settings";

  /**
   * Key prefix that marks one of the shards' settings as set by a user. Its value alone can't show
   * that, since the user may have chosen the default.
   */
  private static final String EXPLICIT = "explicit-settings/";

  static final Duration CHANGE_LIMIT = Duration.ofSeconds(30);
  static final Duration BARRIER_LIMIT = Duration.ofSeconds(10);

  /** Each step of a move changes the table too, and may come first. */
  private static final int PLACEMENT_TRIES_MAX = 10;

  private static final PeerRoute<Map<String, String>, String> CHANGE =
      PeerRoute.of("POST", PATH, Access.ADMIN, CHANGE_LIMIT).asks(QuestionFormat.PARAMETERS);

  public void register(Router.Builder router) {
    router.get(
        PATH, Access.READ, new RequestRelay(table, leaders.peers()).toHolder(PATH, this::present));
    CHANGE.register(router, this::change);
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

    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      return HttpReply.unavailable(table.refusal());
    }
    return HttpReply.json(
        new SettingsReport(index, texts(settings, ruleSettings(), shards.placement()), explicit()));
  }

  private RuleSettings ruleSettings() {
    return RuleSettings.of(store.applied(RuleSettings.PREFIX));
  }

  private static Map<String, String> texts(
      Settings settings, RuleSettings rules, Placement placement) {
    Map<String, String> texts = SettingsTable.texts(settings);
    texts.putAll(SettingsTable.texts(rules));
    texts.putAll(SettingsTable.texts(placement));
    return texts;
  }

  private List<String> explicit() {
    Set<String> names = new TreeSet<>(SettingsTable.namesIn(configured));
    for (String prefix : List.of(RuleSettings.PREFIX, EXPLICIT)) {
      store.applied(prefix).forEach(each -> names.add(each.key().substring(prefix.length())));
    }
    return List.copyOf(names);
  }

  /** The change itself has been made, so a failure here does not fail the request. */
  void markExplicit(List<String> names) throws InterruptedException {
    List<Transaction.Change> marks =
        names.stream()
            .filter(name -> !SettingsTable.isOverride(name)) // it exists only if someone set it
            .filter(name -> store.applied(EXPLICIT + name).isEmpty())
            .map(name -> new Transaction.Change(EXPLICIT + name, "yes"))
            .toList();
    try {
      if (!marks.isEmpty()) {
        var _ = store.commit(new Transaction(List.of(), marks, null));
      }
      var _ = store.read(EXPLICIT); // waits until this node has applied them, and the change
    } catch (StoreUnavailable | IllegalArgumentException e) {
      log.warn(
          "failed to record that {} were set explicitly, so a restore may replace those that have"
              + " their default value: {}",
          names,
          e.getMessage());
    }
  }

  /**
   * Only the node that the client reached checks a change, since a node of release 0.4.0 does not
   * pass a confirmation on.
   */
  private static boolean needsCheck(HttpRequest request) {
    return !request.parameterValues(Confirmation.PARAMETER).equals(List.of("true"))
        && !LeaderRequest.wasPassed(request)
        && Confirmation.GUARDED.stream().anyMatch(request.parameters()::containsKey);
  }

  private List<String> reasonsToAsk(Settings present, Settings wanted) throws InterruptedException {
    List<String> reasons = new ArrayList<>(forecast.of(present, wanted));
    reasons.addAll(IdleFilters.addedBy(present, wanted));
    reasons.addAll(forecast.ofTenants(present, wanted));
    reasons.addAll(SwitchForecast.of(present, wanted, head.room()));
    return reasons;
  }

  private HttpReply change(HttpRequest request) throws IOException, InterruptedException {
    try {
      Map<String, List<String>> values = new LinkedHashMap<>(request.parameters());
      values.remove(Confirmation.PARAMETER);
      values.remove(Confirmation.DEMAND);
      SettingsRequest wanted = SettingsRequest.parse(values);
      boolean isChecked = needsCheck(request);
      // By outdated settings, a lower limit could pass for a higher one.
      ShardMap shards =
          isChecked || !wanted.ofPlacement().isEmpty()
              ? table.confirmed(BARRIER_LIMIT)
              : table.current();
      Settings settings = shards.settings();
      if (settings == null) {
        return askAgain("the cluster's settings are not initialized yet");
      }
      ProtocolSettings.requireKnownToAll(wanted.ofShards(), settings, shards.clusterVersion());
      Settings changed = wanted.ofShards().over(settings);
      RuleSettings rules = ruleSettings();
      // This also checks every value against the cluster, before any is stored.
      Map<String, String> after =
          texts(
              changed,
              rules.with(wanted.ofRules()),
              PlacementSettings.changed(
                  shards.placement(), shards.members(), wanted.ofPlacement()));
      List<String> reasons = isChecked ? reasonsToAsk(settings, changed) : List.of();
      if (!reasons.isEmpty()) {
        return Confirmation.askFor(reasons);
      }
      Map<String, String> before = texts(settings, rules, shards.placement());
      return carryOut(
          wanted,
          request,
          names ->
              SettingsTable.differences(names, before, after)
                  .forEach(line -> log.info("the setting {}", line)));
    } catch (IllegalArgumentException e) {
      return HttpReply.text(400, String.valueOf(e.getMessage()));
    } catch (StoreUnavailable e) {
      return askAgain(String.valueOf(e.getMessage()));
    }
  }

  /** Placement comes first, since only there can a concurrent change still make a value invalid. */
  private HttpReply carryOut(
      SettingsRequest wanted, HttpRequest request, Consumer<Collection<String>> stored)
      throws IOException, StoreUnavailable, InterruptedException {
    if (!wanted.ofPlacement().isEmpty()) {
      changePlacement(wanted.ofPlacement());
      stored.accept(wanted.ofPlacement().keySet());
    }
    if (!wanted.ofRules().isEmpty()) {
      changeRules(wanted.ofRules());
      stored.accept(wanted.ofRules().keySet());
    }
    Map<String, List<String>> rest = new LinkedHashMap<>(request.parameters());
    rest.keySet().retainAll(Set.copyOf(SettingsTable.namesIn(wanted.ofShards())));
    if (rest.isEmpty()) {
      return present(request);
    }
    // A leader of release 0.4.0 would check some changes again.
    HttpRequest confirmed =
        request.withParameters(rest).with(Confirmation.PARAMETER, List.of("true"));
    HttpReply reply = change(confirmed, _ -> wanted.ofShards());
    if (reply.status() == 200) {
      stored.accept(rest.keySet());
      markExplicit(SettingsTable.namesIn(wanted.ofShards()));
    }
    return reply;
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

  private void changeRules(Map<String, String> texts)
      throws StoreUnavailable, InterruptedException {

    List<Transaction.Change> changes =
        texts.entrySet().stream()
            .map(each ->
                new Transaction.Change(RuleSettings.PREFIX + each.getKey(), each.getValue()))
            .toList();
    var _ = store.commit(new Transaction(List.of(), changes, null));
    var _ = store.read(RuleSettings.PREFIX); // waits until this node has applied them
  }

  /**
   * Makes a change if this node leads, and otherwise forwards the request to the leader. The change
   * is derived from the leader's settings, and derived again if another one comes first.
   */
  public HttpReply change(HttpRequest request, Function<Settings, SettingsChange> edit)
      throws IOException, InterruptedException {
    // A second attempt could undo what another client has set since the first.
    try {
      return leaders.call(
          LeaderRequest.passed(Placement.HOME_SHARD, request, Repeat.NEVER, CHANGE_LIMIT),
          leader -> {
            Settings seen = leader.storage().settings();
            return seen == null
                ? askAgain("the cluster's settings are not initialized yet")
                : configure(leader, edit.apply(seen), seen::equals);
          });
    } catch (StoreUnavailable e) {
      return askAgain(String.valueOf(e.getMessage()));
    }
  }

  /** Makes a change that this node has checked; {@code typed} is the same as a request names it. */
  HttpReply changeConfirmed(SettingsChange change, Map<String, String> typed)
      throws IOException, StoreUnavailable, InterruptedException {
    return leaders.call(
        LeaderRequest.asClient(
            Placement.HOME_SHARD, CHANGE.with(Confirmation.PARAMETER, true), typed),
        leader -> configure(leader, change, _ -> true));
  }

  /**
   * Changes the settings on the leader, if they are as expected. Null if nothing was changed, and
   * it is worth trying again: another change came first, or another node takes over.
   */
  @Nullable HttpReply configure(
      ShardReplica replica, SettingsChange wanted, Predicate<Settings> isExpected)
      throws IOException, InterruptedException {
    Settings present = replica.storage().settings();
    SettingsChange change =
        present == null ? wanted : ProtocolSettings.stamped(wanted, present, clock.millis());
    if (!SettingsTable.names(Topic.STORAGE::equals).containsAll(change.texts().keySet())) {
      // Any limits in this change are divided among the shards.
      change = change.and(Settings.SHARDS, table.current().routes().leastPieceCount());
    }
    try {
      CommandResult result =
          ReplicaFailure.await(replica.proposals().configure(change, isExpected), CHANGE_LIMIT);
      if (result instanceof CommandResult.Sealed) {
        return askAgain("the settings can't be changed while shard 0 is being split");
      }
      return result instanceof CommandResult.Refused(String reason)
          ? HttpReply.unavailable(reason)
          : present(replica.storage());
    } catch (ReplicaFailure.Overloaded e) {
      return null;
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

  static HttpReply askAgain(String failure) {
    return HttpReply.unavailable(failure + "; it is safe to retry");
  }
}
