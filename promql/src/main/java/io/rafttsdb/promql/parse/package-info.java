/**
 * From PromQL text to a type-checked syntax tree. Begin at {@link io.rafttsdb.promql.parse.Parser}.
 */
@NullMarked
package io.rafttsdb.promql.parse;

import org.jspecify.annotations.NullMarked;
