/**
 * A node's own metrics: collected in {@link NodeMetrics}, exported as text, and written into the
 * cluster by {@link SelfMonitor}.
 */
@NullMarked
package io.rafttsdb.node.monitor;

import org.jspecify.annotations.NullMarked;
