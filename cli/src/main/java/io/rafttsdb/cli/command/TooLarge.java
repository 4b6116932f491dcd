package io.rafttsdb.cli.command;

import java.io.IOException;

/** The request is larger than a proxy or the node accepts. */
public final class TooLarge extends IOException {
  private static final long serialVersionUID = 1;

  TooLarge(String message) {
    super(message);
  }
}
