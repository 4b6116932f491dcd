package io.rafttsdb.node.ingest;

/**
 * An invalid line, label set or histogram; the rest of the request goes on. The message is for the
 * sender. Has no stack trace.
 */
public final class BadItem extends Exception {
  private static final long serialVersionUID = 1L;

  public BadItem(String message) {
    super(message, null, false, false);
  }
}
