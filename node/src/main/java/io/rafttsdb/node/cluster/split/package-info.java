/** Splits the shards of a running cluster; see docs/scaling.md. */
@NullMarked
package io.rafttsdb.node.cluster.split;

import org.jspecify.annotations.NullMarked;
