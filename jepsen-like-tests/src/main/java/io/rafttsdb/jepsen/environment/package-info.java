/**
 * Control over the machine: network namespaces, the nodes' disks and clocks, CPU limits. Start at
 * {@link Machine}, which reports what is unavailable and why, and at {@link Site}.
 */
@NullMarked
package io.rafttsdb.jepsen.environment;

import org.jspecify.annotations.NullMarked;
