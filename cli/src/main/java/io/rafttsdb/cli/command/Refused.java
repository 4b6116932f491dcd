package io.rafttsdb.cli.command;

import java.io.IOException;

/** A permanent refusal: retrying does not help. */
public final class Refused extends IOException {
  private static final long serialVersionUID = 1;

  public Refused(String message) {
    super(message);
  }
}
