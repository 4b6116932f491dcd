package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.util.Objects;

/** Apart from {@link RatisInternals}, which can't catch the failure of its own initialization. */
public final class RatisLibrary {

  private RatisLibrary() {}

  /** Throws unless the Ratis on the class path has all that is reached by name. */
  public static void check() throws IOException {
    try {
      RatisInternals.resolve();
    } catch (LinkageError e) {
      // From the second call on, only the cause says what is missing.
      throw new IOException(
          "can't run with this version of Apache Ratis; put the one that raft-tsdb was built with"
              + " on the class path: "
              + Objects.requireNonNullElse(e.getCause(), e).getMessage(),
          e);
    }
  }
}
