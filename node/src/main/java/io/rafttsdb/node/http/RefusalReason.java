package io.rafttsdb.node.http;

import java.util.Locale;

/**
 * Why samples or whole writes are refused, as operators are told. Senders get Prometheus's words
 * instead.
 */
public enum RefusalReason {
  TOO_NEW("Correct the sender's clock, or the unit of its timestamps."),
  TOO_OLD(
      "Correct the sender's clock, or the unit of its timestamps. To keep samples of this age, raise the setting retention_time, or finish an upgrade from 0.4.0."),
  OUT_OF_ORDER(
      "Give each sender of this series its own label, or raise the setting out_of_order_window."),
  CONFLICTING(
      "Two sources write this series, or an import has another value. Give each its own label, or make them an HA pair; check that no relabeling drops that label. For OTLP, see the setting distinct_sources."),
  OTHER_PROCESS(
      "Several processes write this counter, and only one counts at a time. Give each its own service.instance.id."),
  SHARED_SERIES(
      "Several OTLP resources or scopes write this series, and only one is stored. Run `raft-tsdb settings distinct_sources=true`. If that is set, give each its own service.instance.id, or do what the sender's warning says."),
  MIXED_SHARDS(
      "Shards of the Prometheus Operator are taken for an HA pair, because ha_replica_label removes the label in which they differ. Run `raft-tsdb settings distinct_sources=true`."),
  SERIES_LIMIT(
      "Drop or delete the metric that has grown, or raise the setting max_global_series_per_user."),
  METRIC_LIMIT("Drop or delete this metric, or raise the setting max_global_series_per_metric."),
  TENANT_LIMIT(
      "Drop or delete the metric that has grown, which `raft-tsdb tenants NAME` shows, or raise the setting max_series_per_tenant, for this tenant or for all."),
  TOO_MANY_TENANTS("Check the tenant's name at the sender, or raise the setting max_tenants."),
  TOO_MANY_REPLICAS(
      "Give each server of an HA pair a replica label that stays the same, and check that ha_replica_label names that label. A name is forgotten some hours after its last sample."),
  HEAD_FULL(
      "Drop the metric that has grown with `raft-tsdb relabel add`, or give the nodes more heap."),
  INVALID("Correct what the example names at the sender."),
  /** From a leader of a later release, which has more reasons. */
  UNKNOWN("Upgrade all nodes to see the reason."),

  // Whole requests, whose samples were not counted.
  WRONG_SECRET(
      "Give the sender a user's present secret; `raft-tsdb user` makes one. If it sends a token of another issuer, the example says what is wrong with that."),
  FORBIDDEN("Give the user the role send, and the tenant that it names, if any."),
  TOO_LARGE("Make the sender's batches smaller."),
  MALFORMED(
      "Check the sender's URL, protocol, compression and, with tenants, its header X-Scope-OrgID."),
  TENANT_HEADER(
      "To keep tenants apart, run `raft-tsdb settings tenant_label=tenant` (read docs/tenants.md first). To let all share series and rules, remove the header X-Scope-OrgID from the client. A client that names its tenant in THANOS-TENANT must send X-Scope-OrgID instead."),
  UNAVAILABLE(
      "The sender should retry. A restart or an election causes a few. If this goes on, see `raft-tsdb status`, and the reason in `raft-tsdb senders`."),
  RATE_LIMIT(
      "The sender should retry, and falls behind while this goes on. Send fewer samples, or raise the setting max_sample_rate_per_tenant, for this tenant or for all.");

  private final String remedy;

  RefusalReason(String remedy) {
    this.remedy = remedy;
  }

  public static RefusalReason ofStatus(int status) {
    return switch (status) {
      case 401 -> WRONG_SECRET;
      case 403 -> FORBIDDEN;
      case 413 -> TOO_LARGE;
      default -> status >= 500 ? UNAVAILABLE : MALFORMED;
    };
  }

  public String remedy() {
    return remedy;
  }

  public boolean isOfRequests() {
    return compareTo(WRONG_SECRET) >= 0;
  }

  /** If so, no replica has counted these samples. */
  public boolean isBeforeLog() {
    return this == TOO_NEW
        || this == HEAD_FULL
        || this == INVALID
        || this == MIXED_SHARDS
        || this == SHARED_SERIES;
  }

  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  @Override
  public String toString() {
    return label().replace('_', ' ');
  }
}
