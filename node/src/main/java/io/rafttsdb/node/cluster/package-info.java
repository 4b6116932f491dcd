/**
 * Cluster membership: a node's identity, the bootstrap, membership changes, leadership, and the
 * requests between nodes. Begin with {@link Bootstrap} and {@link MembershipChanges}. {@link
 * PeerClient} and {@link ShardPeers} send the requests, and the classes named Endpoint or Endpoints
 * answer them.
 */
@NullMarked
package io.rafttsdb.node.cluster;

import org.jspecify.annotations.NullMarked;
