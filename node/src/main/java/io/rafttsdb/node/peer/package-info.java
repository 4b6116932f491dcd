/** Carries requests to other nodes, whatever they say. Begin with {@link PeerTransport}. */
@NullMarked
package io.rafttsdb.node.peer;

import org.jspecify.annotations.NullMarked;
