/**
 * JMH benchmarks of inner loops, and whole-system comparisons with other databases on the same
 * input. Start at the script {@code benchmarks/run}.
 */
@NullMarked
package io.rafttsdb.bench;

import org.jspecify.annotations.NullMarked;
