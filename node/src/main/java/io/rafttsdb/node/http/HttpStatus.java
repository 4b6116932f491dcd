package io.rafttsdb.node.http;

/** The status codes of RFC 9110 and RFC 4918 that the node's code refers to by name. */
public final class HttpStatus {

  public static final int OK = 200;
  public static final int ACCEPTED = 202;
  public static final int PARTIAL_CONTENT = 206;
  public static final int BAD_REQUEST = 400;
  public static final int UNAUTHORIZED = 401;
  public static final int NOT_FOUND = 404;
  public static final int CONFLICT = 409;
  public static final int PRECONDITION_FAILED = 412;
  public static final int RANGE_NOT_SATISFIABLE = 416;
  public static final int MISDIRECTED = 421;
  public static final int UNPROCESSABLE = 422;
  public static final int LOCKED = 423;
  public static final int UNAVAILABLE = 503;

  private HttpStatus() {}
}
