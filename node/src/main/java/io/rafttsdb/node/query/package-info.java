/**
 * Prometheus's HTTP read API: PromQL, label and series lookups, remote read, federation and status.
 * Start at {@link io.rafttsdb.node.query.ReadEndpoints}, which wires the endpoints; {@code
 * QueryEndpoint} answers queries, and {@code Reads} admits reads.
 */
@NullMarked
package io.rafttsdb.node.query;

import org.jspecify.annotations.NullMarked;
