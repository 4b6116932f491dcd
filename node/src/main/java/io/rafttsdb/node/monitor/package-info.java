/**
 * A node's metrics, and the gauges of disk, CPU, memory and clock by which the other packages
 * decide what it may do. Begin with {@link NodeMetrics}, {@link DiskGauge} and {@link HeadGauge}.
 */
@NullMarked
package io.rafttsdb.node.monitor;

import org.jspecify.annotations.NullMarked;
