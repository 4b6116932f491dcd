/**
 * Evaluates a checked syntax tree, series by series over all steps of a query. Begin at {@link
 * io.rafttsdb.promql.eval.Evaluator}.
 */
@NullMarked
package io.rafttsdb.promql.eval;

import org.jspecify.annotations.NullMarked;
