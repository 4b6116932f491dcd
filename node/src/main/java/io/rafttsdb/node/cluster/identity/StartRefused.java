package io.rafttsdb.node.cluster.identity;

/** The data directory is in use, damaged, or another node's (exit code 3). */
public final class StartRefused extends Exception {
  private static final long serialVersionUID = 1L;

  public StartRefused(String message) {
    super(message);
  }

  public StartRefused(String message, Throwable cause) {
    super(message, cause);
  }
}
