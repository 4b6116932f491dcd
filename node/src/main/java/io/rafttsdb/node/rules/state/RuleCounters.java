package io.rafttsdb.node.rules.state;

import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;

/** Counts this node's work on rules. Thread-safe. */
public final class RuleCounters implements MetricSource {
  public final LongAdder commitsFailed = new LongAdder();
  private final Counts ofOperator = new Counts();

  /** Apart, so that a team's mistake does not page the operator. */
  private final Counts ofTenants = new Counts();

  /** The outcomes of some groups. */
  public static final class Counts {
    public final LongAdder missed = new LongAdder();
    public final LongAdder resultsRefused = new LongAdder();
    private final LongAdder evaluations = new LongAdder();
    private final LongAdder failures = new LongAdder();
    private final LongAdder withoutSeries = new LongAdder();
    private final LongAdder slots = new LongAdder();

    public void slot(List<RuleStatus> rules) {
      slots.increment();
      evaluations.add(rules.size());
      failures.add(rules.stream().filter(rule -> !rule.isOk()).count());
      withoutSeries.add(rules.stream().filter(RuleStatus::findsNothing).count());
    }
  }

  public Counts of(GroupKey key) {
    return key.isOfTenant() ? ofTenants : ofOperator;
  }

  @Override
  public void collect(MetricSink sink) {
    sink.counter(
        "prometheus_rule_evaluations_total",
        "Rules that this node evaluated.",
        ofOperator.evaluations.sum());
    sink.counter(
        "prometheus_rule_evaluation_failures_total",
        "Rule evaluations that failed.",
        ofOperator.failures.sum());
    sink.counter(
        "raft_tsdb_rule_evaluations_without_series_total",
        "Rule evaluations whose selectors matched no series.",
        ofOperator.withoutSeries.sum());
    sink.counter(
        "prometheus_rule_group_iterations_total",
        "Rule group evaluations on this node.",
        ofOperator.slots.sum());
    sink.counter(
        "prometheus_rule_group_iterations_missed_total",
        "Rule group evaluations skipped because they were too old or the group was too slow.",
        ofOperator.missed.sum());
    sink.counter(
        "raft_tsdb_rule_results_refused_total",
        "Samples of rules that were not stored.",
        ofOperator.resultsRefused.sum());
    sink.counter(
        "raft_tsdb_rule_commits_failed_total",
        "Failed or rejected attempts to commit the results of a rule group evaluation.",
        commitsFailed.sum());
    if (ofTenants.slots.sum() > 0) {
      collectOfTenants(sink);
    }
  }

  private void collectOfTenants(MetricSink sink) {
    sink.counter(
        "raft_tsdb_tenant_rule_evaluations_total",
        "Rules of tenants that this node evaluated.",
        ofTenants.evaluations.sum());
    sink.counter(
        "raft_tsdb_tenant_rule_evaluation_failures_total",
        "Evaluations of tenants' rules that failed.",
        ofTenants.failures.sum());
    sink.counter(
        "raft_tsdb_tenant_rule_group_iterations_total",
        "Evaluations of tenants' rule groups on this node.",
        ofTenants.slots.sum());
    sink.counter(
        "raft_tsdb_tenant_rule_group_iterations_missed_total",
        "Evaluations of tenants' rule groups skipped because they were too old or the group was too slow.",
        ofTenants.missed.sum());
    sink.counter(
        "raft_tsdb_tenant_rule_results_refused_total",
        "Samples of tenants' rules that were not stored.",
        ofTenants.resultsRefused.sum());
  }
}
