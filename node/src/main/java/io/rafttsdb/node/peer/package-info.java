/**
 * Requests to other nodes. A {@link PeerRoute} declares one, and {@link PeerTransport} carries it.
 */
@NullMarked
package io.rafttsdb.node.peer;

import org.jspecify.annotations.NullMarked;
