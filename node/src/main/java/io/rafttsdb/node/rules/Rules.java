package io.rafttsdb.node.rules;

import io.rafttsdb.node.activity.ActivityTracker;
import io.rafttsdb.node.admission.ClockGauge;
import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.query.RuleQueries;
import io.rafttsdb.node.rules.notify.Notifier;
import io.rafttsdb.node.rules.state.RuleCounters;
import io.rafttsdb.node.rules.state.RuleStore;
import io.rafttsdb.node.rules.state.SampleOutbox;
import io.rafttsdb.node.rules.state.SlotStore;
import io.rafttsdb.node.rules.state.TenantRoom;
import io.rafttsdb.node.settings.FileDifference;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.storage.api.TenantSettings;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/** Wires up a node's rule evaluation, notification and rule API. */
public final class Rules implements MetricSource, AutoCloseable {

  /** The parsed rules of the whole cluster may take one part in this many of the heap. */
  private static final int RULES_HEAP_SHARE = 8;

  private final RuleStore rules;
  private final SampleOutbox outbox;
  private final Notifier notifier;
  private final RuleCounters counters = new RuleCounters();
  private final GroupHealth health;
  private final RuleScheduler scheduler;
  private final RuleFileLoader files;
  private final RuleEndpoints endpoints;

  /**
   * Nothing is evaluated before {@link #start}.
   *
   * @param engine parses selectors and expressions in requests
   * @param readyPeers names of the other members that are ready
   * @param ownUrl this node's URL, for links in alerts
   * @param access credentials for the Alertmanagers
   * @param tracker records the groups that are being evaluated
   */
  public Rules(
      ShardTable table,
      ClusterStore store,
      RuleQueries queries,
      PromQl engine,
      ClockGauge clockGauge,
      Supplier<Set<String>> readyPeers,
      RuleFileLoader.Source ruleFiles,
      String ownUrl,
      AlertmanagerAccess access,
      ActivityTracker tracker) {
    this.rules = new RuleStore(store, Runtime.getRuntime().maxMemory() / RULES_HEAP_SHARE);
    TenantRoom room = new TenantRoom(store);
    this.outbox = new SampleOutbox(store, counters, room);
    SlotStore state = new SlotStore(store, outbox, room);
    // An alert's end by a wrong local clock would resolve it.
    InstantSource clock = clockGauge.agreedClock();
    this.notifier = new Notifier(clock, ownUrl, access, () -> TenantSettings.in(table.settings()));
    this.health = new GroupHealth(rules, state, clock);
    Backlog backlog = new Backlog();
    RuleContext context = new RuleContext(rules, state, queries, clock, counters, tracker);
    OutageWatch outages = new OutageWatch(store, context, backlog);
    NotifiedSlots notified = new NotifiedSlots();
    RuleScheduler.Jobs jobs =
        new RuleScheduler.Jobs(
            new GroupEvaluator(context, notifier, notified, backlog, outages),
            new AlertResender(context, notifier, notified),
            new GapFiller(context, backlog),
            new DeletedGroups(context),
            new BacklogWatch(store, backlog),
            outages);
    this.scheduler =
        new RuleScheduler(table, context, clockGauge, jobs, backlog, health, readyPeers);
    this.files = new RuleFileLoader(table, rules, ruleFiles);
    this.endpoints =
        new RuleEndpoints(
            rules, queries, new RuleListing(table, rules, state, health, queries, engine));
  }

  public void register(Router.Builder router) {
    endpoints.register(router);
  }

  public void start(LoopFailures failures) {
    scheduler.start(failures);
    files.start(failures);
  }

  /** Where this node's rule files differ from the cluster's rules. */
  public List<FileDifference> differences() {
    return files.differences();
  }

  @Override
  public void collect(MetricSink sink) {
    rules.collect(sink);
    counters.collect(sink);
    sink.gauge(
        "raft_tsdb_rule_outbox_bytes",
        "Results of rules that shard 0 keeps for delivery to their shards.",
        outbox.storedLength());
    health.collect(sink);
    notifier.collect(sink);
  }

  @Override
  public void close() {
    scheduler.close();
    files.close();
    notifier.close();
  }
}
