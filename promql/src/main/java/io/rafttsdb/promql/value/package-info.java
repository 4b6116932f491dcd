/**
 * The data of an evaluation: columns, histograms, results, annotations and errors. Begin at {@link
 * io.rafttsdb.promql.value.Column} and {@link io.rafttsdb.promql.value.Value}.
 */
@NullMarked
package io.rafttsdb.promql.value;

import org.jspecify.annotations.NullMarked;
