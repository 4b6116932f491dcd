package io.rafttsdb.raft.fault;

import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the first failure that ends the replica, and remembers that there was one. */
public final class ReplicaFaultListener implements FatalHandler {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaFaultListener.class);

  private final FatalHandler handler;
  private final AtomicBoolean failed = new AtomicBoolean();
  private volatile boolean logFailed;

  public ReplicaFaultListener(FatalHandler handler) {
    this.handler = handler;
  }

  @Override
  public void fatal(String reason, @Nullable Throwable cause) {
    if (failed.compareAndSet(false, true)) {
      LOG.error("fatal error, stopping the replica: {}", reason, cause);
      handler.fatal(reason, cause);
    }
  }

  public void logFailed(@Nullable Throwable cause) {
    logFailed = true;
    fatal(
        "the log can't be written: " + OpenFiles.advice(cause) + ", then start the node again",
        cause);
  }

  public boolean hasFailed() {
    return failed.get();
  }

  public boolean hasLogFailed() {
    return logFailed;
  }
}
