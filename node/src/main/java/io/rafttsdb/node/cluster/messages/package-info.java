/**
 * What nodes ask each other about the cluster. {@link PeerClient} and {@link ShardPeers} send the
 * requests.
 */
@NullMarked
package io.rafttsdb.node.cluster.messages;

import org.jspecify.annotations.NullMarked;
