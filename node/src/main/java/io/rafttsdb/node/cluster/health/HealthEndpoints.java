package io.rafttsdb.node.cluster.health;

import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ReplicaStatus;
import io.rafttsdb.raft.ShardReplica;
import java.util.Set;
import java.util.function.Supplier;

/**
 * {@code /-/healthy} is 200 while a restart would not help: a node that waits is healthy. {@code
 * /-/ready} is 200 while it can serve, else 503 with the reason.
 */
public record HealthEndpoints(ShardTable table, Supplier<String> notReadyReason) {

  /** States that a Ratis division never leaves. */
  private static final Set<String> DEAD = Set.of("CLOSING", "CLOSED", "EXCEPTION");

  /** Prometheus's header for why it is not ready. */
  private static final String STOPPING_HEADER = "X-Prometheus-Stopping";

  /** For the Helm chart's preStop hook, which has neither TLS nor a user's secret. */
  private static final String MEMBERS_HEADER = "X-Raft-Tsdb-Members";

  public void register(Router.Builder router) {
    PeerRoute.HEALTHY.register(router, _ -> healthy());
    router.get("/-/ready", Access.ANYONE, request -> withMembers(ready()));
  }

  private HttpReply healthy() {
    return table.localReplicas().stream()
        .filter(HealthEndpoints::isDead)
        .map(ShardReplica::status)
        .findFirst()
        .map(HealthEndpoints::unhealthy)
        .orElseGet(() -> HttpReply.text(200, "raft-tsdb is Healthy."));
  }

  /**
   * Ratis also closes a replica that has left its group; the node goes on unless it is shard 0's.
   */
  private static boolean isDead(ShardReplica replica) {
    ReplicaStatus status = replica.status();
    return status.logFailed()
        || (replica.shard() == Placement.HOME_SHARD && DEAD.contains(status.lifecycle()));
  }

  private static HttpReply unhealthy(ReplicaStatus status) {
    return HttpReply.text(503, "raft-tsdb is not healthy: " + status.reason());
  }

  /** A member that is being replaced is listed twice, and counts once. */
  private HttpReply withMembers(HttpReply reply) {
    return table
        .members()
        .map(members -> members.all().stream().map(Member::name).distinct().count())
        .map(count -> reply.withHeader(MEMBERS_HEADER, Long.toString(count)))
        .orElse(reply);
  }

  private HttpReply ready() {
    String reason = notReadyReason.get();
    return reason.isEmpty()
        ? HttpReply.text(200, "raft-tsdb is Ready.")
        : HttpReply.text(503, "raft-tsdb is not ready: " + reason)
            .withHeader(STOPPING_HEADER, Boolean.toString(table.isStopping()));
  }
}
