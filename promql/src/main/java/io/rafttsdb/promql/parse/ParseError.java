package io.rafttsdb.promql.parse;

import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.value.QueryException.InvalidQuery;

/** The message begins with line and column from 1, the latter counted in bytes of UTF-8. */
public final class ParseError extends InvalidQuery {

  private static final long serialVersionUID = 1L;

  private final int offset;

  ParseError(String query, int offset, String problem) {
    super(new Span(offset, offset).place(query) + ": parse error: " + problem);
    this.offset = offset;
  }

  /** The position in the query, in UTF-16 units from 0. */
  public int offset() {
    return offset;
  }
}
