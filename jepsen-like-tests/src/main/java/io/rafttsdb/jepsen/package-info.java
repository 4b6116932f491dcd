/**
 * Configures, starts, queries, stops and kills real node processes, and reads their Raft logs.
 * Start at {@link Cluster}. The subpackages inject faults, record what clients see and check it;
 * the module's README explains how they fit together.
 */
@NullMarked
package io.rafttsdb.jepsen;

import org.jspecify.annotations.NullMarked;
