package io.rafttsdb.cli.command;

import java.io.IOException;

/** An answer with a status from 400 to 499: the request is at fault, and not the cluster. */
public final class Rejected extends IOException {
  private static final long serialVersionUID = 1;
  private static final int FORBIDDEN = 403;

  private final int status;

  Rejected(int status, String message) {
    super(message);
    this.status = status;
  }

  /** Whether the user is known, but may not do this. */
  public boolean isForbidden() {
    return status == FORBIDDEN;
  }
}
