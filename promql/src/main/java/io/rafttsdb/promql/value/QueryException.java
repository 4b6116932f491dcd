package io.rafttsdb.promql.value;

import org.jspecify.annotations.Nullable;

/** A failed query. The message is for the user; the subclass determines the kind of response. */
@SuppressWarnings("serial") // never serialized
public abstract sealed class QueryException extends RuntimeException {

  QueryException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** The query itself is wrong, whatever the data. */
  public static non-sealed class InvalidQuery extends QueryException {

    public InvalidQuery(String message) {
      super(message, null);
    }
  }

  /** The query is well formed, but can't be evaluated on this data. */
  public static final class EvaluationError extends QueryException {

    public EvaluationError(String message) {
      super(message, null);
    }

    public EvaluationError(String message, Throwable cause) {
      super(message, cause);
    }
  }

  public static final class QueryLimitExceeded extends QueryException {

    public QueryLimitExceeded(String message) {
      super(message, null);
    }
  }

  public static final class QueryTimedOut extends QueryException {

    public QueryTimedOut() {
      super("query timed out in expression evaluation", null);
    }
  }

  /** The thread that evaluated the query was interrupted: nobody waits for the result any more. */
  public static final class QueryCanceled extends QueryException {

    public QueryCanceled() {
      super("query was canceled in expression evaluation", null);
    }
  }
}
