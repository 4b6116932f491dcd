/**
 * Watches disks, clocks and the other nodes, and reports the status. Begin with {@link
 * PeerMonitor}.
 */
@NullMarked
package io.rafttsdb.node.cluster.health;

import org.jspecify.annotations.NullMarked;
