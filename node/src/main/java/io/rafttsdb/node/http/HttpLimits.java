package io.rafttsdb.node.http;

import java.time.Duration;

/**
 * Limits of one server. A request over a limit is refused, never queued.
 *
 * @param connections client connections, if there are enough file descriptors; see {@link
 *     ConnectionLimiter}
 * @param requestsInFlight requests being read or handled; beyond it 503
 * @param bodyBytesInFlight total body bytes of those requests; beyond it 503
 * @param bodyBytes bytes of one body; beyond it 413
 * @param lineBytes bytes of a request line; beyond it 414. Only a few long lines are allowed at a
 *     time; see {@link HttpServer.LongRequestLimiter}
 * @param headerBytes bytes of all headers of a request; beyond it 431
 * @param idle how long a connection may stall: between requests, while a request is being received,
 *     or while the client does not read the reply
 */
public record HttpLimits(
    int connections,
    int requestsInFlight,
    long bodyBytesInFlight,
    int bodyBytes,
    int lineBytes,
    int headerBytes,
    Duration idle) {

  /** The largest bodies are OTLP requests, which may be sent uncompressed. */
  public static final HttpLimits DEFAULT =
      new HttpLimits(4096, 1024, 128L << 20, 64 << 20, 1 << 20, 64 << 10, Duration.ofMinutes(2));

  public HttpLimits {
    if (connections < 1 || requestsInFlight < 1 || bodyBytes < 1 || bodyBytesInFlight < bodyBytes) {
      throw new IllegalArgumentException(
          "limits that let no request in: "
              + connections
              + " connections, "
              + requestsInFlight
              + " requests, "
              + bodyBytes
              + " bytes a body, "
              + bodyBytesInFlight
              + " bytes of bodies");
    }
    if (lineBytes < 128 || headerBytes < 128 || idle.toMillis() < 1) {
      throw new IllegalArgumentException(
          "limits too small: "
              + lineBytes
              + " bytes a line, "
              + headerBytes
              + " bytes of headers, idle "
              + idle);
    }
  }
}
