package io.rafttsdb.node.cluster.members;

import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.raft.schedule.Rounds;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a sole voter from serving while a node in its {@code members} belongs to another cluster,
 * as when nodes that each ran alone are given one list. Clients would take them for copies of each
 * other. The length of the list proves nothing, since a recovered node still lists the lost ones. A
 * larger cluster only logs such a node, so that a stray one can't stop it.
 *
 * <p>A node answers before it asks, and serves only after it has asked. So of two that reach each
 * other, the later one never serves, and the earlier one stops at its next round.
 */
public final class OtherClusterWatch implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(OtherClusterWatch.class);
  private static final Duration PERIOD = Duration.ofSeconds(1);

  private final Bootstrap bootstrap;
  private final ShardTable table;
  private final PeerClient peers;
  private final List<MemberAddress> listed;
  private final Rounds thread = new Rounds("other-clusters", this::round);

  /** The listed nodes that belong to other clusters. Only the thread replaces it. */
  private volatile List<MemberAddress> strangers = List.of();

  private boolean hasAsked; // owned by the thread

  public OtherClusterWatch(Bootstrap bootstrap, ShardTable table, PeerClient peers) {
    this.bootstrap = bootstrap;
    this.table = table;
    this.peers = peers;
    this.listed =
        bootstrap.configuredMembers().stream()
            .filter(member -> !member.name().equals(bootstrap.name()))
            .toList();
  }

  /** To be called after the node has begun to listen, and before its replicas start. */
  public void start(LoopFailures failures) {
    if (!listed.isEmpty()) {
      table.barSoleVoter("asking the other nodes in members which cluster they belong to");
      thread.start(failures);
    }
  }

  private Duration round() throws InterruptedException {
    boolean isDue = !hasAsked || table.members().isEmpty() || table.isSoleVoter();
    List<MemberAddress> found =
        isDue && bootstrap.identity() instanceof Identity.Joined self
            ? outside(self.clusterId())
            : List.of();
    if (!found.isEmpty() && !found.equals(strangers)) {
      log.warn("{}", reason(found));
    }
    strangers = found;
    hasAsked = true;
    table.barSoleVoter(found.isEmpty() ? "" : reason(found));
    return PERIOD;
  }

  private List<MemberAddress> outside(UUID cluster) throws InterruptedException {
    Map<MemberAddress, Boolean> answers =
        PeerClient.askAll(listed, member -> isOutside(member, cluster));
    return listed.stream().filter(member -> answers.getOrDefault(member, false)).toList();
  }

  private boolean isOutside(MemberAddress member, UUID cluster) throws InterruptedException {
    try {
      return peers.identityOf(member) instanceof Identity.Joined other
          && !other.clusterId().equals(cluster);
    } catch (IOException e) {
      // One that is merely slow or cut off still runs, and would begin to serve at the same time.
      return PeerTransport.isTimeout(e.getCause()) && strangers.contains(member);
    }
  }

  private static String reason(List<MemberAddress> strangers) {
    return "members lists nodes of another cluster, which has other data: "
        + strangers.stream()
            .map(member -> member.name() + " at " + member.http())
            .collect(Collectors.joining(", "))
        + ". Editing members joins no clusters. Choose the one to keep, restart the other's nodes"
        + " with empty data directories, and add them with raft-tsdb add-node. To keep both, take"
        + " each one's nodes out of the other's members";
  }

  @Override
  public void close() {
    thread.close();
  }
}
