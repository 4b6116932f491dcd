/**
 * The clients, each of which performs one operation at a time and records its outcome. Start at
 * {@link Workloads}.
 */
@NullMarked
package io.rafttsdb.jepsen.workload;

import org.jspecify.annotations.NullMarked;
