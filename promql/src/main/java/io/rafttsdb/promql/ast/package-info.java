/** PromQL's syntax tree and its printer. Begin at {@link io.rafttsdb.promql.ast.Expr}. */
@NullMarked
package io.rafttsdb.promql.ast;

import org.jspecify.annotations.NullMarked;
