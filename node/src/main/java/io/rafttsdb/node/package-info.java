/** The server. Begin with {@link io.rafttsdb.node.Node}, which wires up all its parts. */
@NullMarked
package io.rafttsdb.node;

import org.jspecify.annotations.NullMarked;
