package io.rafttsdb.node.api;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.RequestCanceled;
import io.rafttsdb.node.admission.RequestTimedOut;
import io.rafttsdb.promql.value.QueryException;
import io.rafttsdb.promql.value.QueryException.EvaluationError;
import io.rafttsdb.promql.value.QueryException.InvalidQuery;
import io.rafttsdb.promql.value.QueryException.QueryCanceled;
import io.rafttsdb.promql.value.QueryException.QueryLimitExceeded;
import io.rafttsdb.promql.value.QueryException.QueryTimedOut;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.api.QueryFailure.EngineClosed;
import io.rafttsdb.storage.api.QueryFailure.LimitExceeded;
import io.rafttsdb.storage.api.QueryFailure.MissingBlock;
import io.rafttsdb.storage.api.QueryFailure.QueryOvertaken;
import io.rafttsdb.storage.api.QueryFailure.ReadCanceled;
import io.rafttsdb.storage.api.QueryFailure.UnreadableChunks;
import org.jspecify.annotations.Nullable;

/** An error of the read API. The message is for the user. Has no stack trace. */
public final class ApiError extends Exception {
  private static final long serialVersionUID = 1L;

  /** The reply to a failed request is not charged to any budget, so it must be small. */
  private static final int MESSAGE_CHARS_MAX = 8 << 10;

  /** Prometheus's kinds of errors with their status codes. */
  public enum Type {
    BAD_DATA("bad_data", 400),
    EXECUTION("execution", 422),
    CANCELED("canceled", 499),
    TIMEOUT("timeout", 503),
    /** This node can't answer now; the same request may be sent again, here or elsewhere. */
    UNAVAILABLE("unavailable", 503),
    /** The requested feature is not enabled on this node. */
    DISABLED("unavailable", 500),
    INTERNAL("internal", 500);

    private final String text;
    private final int status;

    Type(String text, int status) {
      this.text = text;
      this.status = status;
    }

    public String text() {
      return text;
    }

    int status() {
      return status;
    }
  }

  private final Type type;

  public ApiError(Type type, @Nullable String message) {
    super(shortened(message), null, false, false);
    this.type = type;
  }

  /** Keeps both ends, since a message may quote a huge parameter before it says what is wrong. */
  private static @Nullable String shortened(@Nullable String message) {
    if (message == null || message.length() <= MESSAGE_CHARS_MAX) {
      return message;
    }
    int half = MESSAGE_CHARS_MAX / 2;
    return message.substring(0, half) + " ... " + message.substring(message.length() - half);
  }

  /** Classifies a failure; an unknown one is a bug, and becomes INTERNAL. */
  public static ApiError of(RuntimeException e) {
    String message = e.getMessage();
    return switch (e) {
      case Unchecked unchecked -> unchecked.error;
      case QueryException query -> ofQuery(query);
      case MemoryRefused refused when refused.kind() != MemoryRefused.Kind.TOO_LARGE ->
          unavailable(message);
      case MemoryRefused _, LimitExceeded _ -> new ApiError(Type.EXECUTION, message);
      case QueryOvertaken _, MissingBlock _, UnreadableChunks _, EngineClosed _ ->
          unavailable(message);
      case RequestTimedOut _ ->
          new ApiError(
              Type.TIMEOUT, "query " + message + ": ask for fewer series or a shorter time");
      case ReadCanceled _, RequestCanceled _ -> new ApiError(Type.CANCELED, message);
      default -> new ApiError(Type.INTERNAL, FailureText.of(e));
    };
  }

  private static ApiError ofQuery(QueryException e) {
    return switch (e) {
      case InvalidQuery _ -> badParameter("query", e.getMessage());
      case EvaluationError _, QueryLimitExceeded _ -> new ApiError(Type.EXECUTION, e.getMessage());
      case QueryTimedOut _ -> new ApiError(Type.TIMEOUT, e.getMessage());
      case QueryCanceled _ -> new ApiError(Type.CANCELED, e.getMessage());
    };
  }

  public static ApiError badData(@Nullable String message) {
    return new ApiError(Type.BAD_DATA, message);
  }

  public static ApiError unavailable(@Nullable String message) {
    return new ApiError(Type.UNAVAILABLE, message);
  }

  /** An invalid parameter value, in Prometheus's wording. */
  public static ApiError badParameter(String name, @Nullable String problem) {
    return new ApiError(Type.BAD_DATA, "invalid parameter \"" + name + "\": " + problem);
  }

  public Type type() {
    return type;
  }

  public Unchecked unchecked() {
    return new Unchecked(this);
  }

  /** Carries an error through code that can't declare it, such as the PromQL engine. */
  public static final class Unchecked extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final ApiError error;

    private Unchecked(ApiError error) {
      super(error.getMessage(), null, false, false);
      this.error = error;
    }
  }
}
