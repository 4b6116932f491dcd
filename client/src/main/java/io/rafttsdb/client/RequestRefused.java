package io.rafttsdb.client;

/**
 * A node understood a request and refused it; the same request would be refused again. With status
 * 412, the client itself {@linkplain RaftTsdbClient#checkTenant refused a cluster without tenants}.
 */
public final class RequestRefused extends RuntimeException {

  private static final long serialVersionUID = 1;

  private final int status;

  RequestRefused(int status, String message) {
    this("HTTP status " + status + ": " + message, status);
  }

  private RequestRefused(String message, int status) {
    super(message);
    this.status = status;
  }

  static RequestRefused byClient(int status, String message) {
    return new RequestRefused(message, status);
  }

  /** The HTTP status, 4xx. */
  public int status() {
    return status;
  }
}
