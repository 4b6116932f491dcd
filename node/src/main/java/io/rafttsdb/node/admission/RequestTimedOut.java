package io.rafttsdb.node.admission;

import io.rafttsdb.promql.ast.DurationText;
import java.time.Duration;

/** The caller adds which limit this was, and what to do. Has no stack trace. */
public final class RequestTimedOut extends RuntimeException {
  private static final long serialVersionUID = 1L;

  RequestTimedOut(Duration timeout) {
    super("timed out after " + DurationText.formatInDays(timeout.toMillis()), null, false, false);
  }
}
