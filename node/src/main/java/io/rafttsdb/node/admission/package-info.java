/**
 * Decides whether the node can take more work: the gauges of disk, Head, clock and CPU, and the
 * memory and deadline of each request. Begin with {@link HeapPlan} and {@link MemoryPool}.
 */
@NullMarked
package io.rafttsdb.node.admission;

import org.jspecify.annotations.NullMarked;
