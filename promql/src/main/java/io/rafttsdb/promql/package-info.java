/**
 * Parses PromQL queries and evaluates them against a source of series. Begin at {@link
 * io.rafttsdb.promql.PromQl}.
 */
@NullMarked
package io.rafttsdb.promql;

import org.jspecify.annotations.NullMarked;
