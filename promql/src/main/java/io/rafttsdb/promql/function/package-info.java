/**
 * PromQL's functions: their signatures and their math, one file per family. Begin at {@link
 * io.rafttsdb.promql.function.Functions}, which lists them all.
 */
@NullMarked
package io.rafttsdb.promql.function;

import org.jspecify.annotations.NullMarked;
