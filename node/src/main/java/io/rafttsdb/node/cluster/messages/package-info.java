/**
 * What nodes ask each other about the cluster. {@link PeerRoutes} declares the routes, and {@link
 * PeerClient} and {@link ShardPeers} ask them.
 */
@NullMarked
package io.rafttsdb.node.cluster.messages;

import org.jspecify.annotations.NullMarked;
