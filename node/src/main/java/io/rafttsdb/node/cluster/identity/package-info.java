/** Who a node is, which cluster it belongs to, and the record of its starts. */
@NullMarked
package io.rafttsdb.node.cluster.identity;

import org.jspecify.annotations.NullMarked;
