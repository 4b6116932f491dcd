/** Founds a cluster, or finds it at a start. Begin with {@link Bootstrap}. */
@NullMarked
package io.rafttsdb.node.cluster.bootstrap;

import org.jspecify.annotations.NullMarked;
