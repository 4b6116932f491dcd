package io.rafttsdb.node.admission;

/** The client is gone, or the node is stopping. Has no stack trace. */
public final class RequestCanceled extends RuntimeException {
  private static final long serialVersionUID = 1L;

  RequestCanceled() {
    super("the request was canceled", null, false, false);
  }
}
