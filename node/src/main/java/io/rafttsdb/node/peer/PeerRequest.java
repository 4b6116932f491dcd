package io.rafttsdb.node.peer;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/**
 * A request for {@link PeerTransport#call}.
 *
 * @param target the path with its query
 * @param body must not be changed until the call has ended
 * @param timeout for the whole call, from connecting to the reply's last byte
 */
@SuppressWarnings("ArrayRecordComponent") // handed through once, never compared
public record PeerRequest(
    PeerAddress to,
    String method,
    String target,
    Map<String, String> headers,
    byte[] body,
    Duration timeout,
    Watch watch) {

  /** Ends a slow call early by throwing. Called regularly on an event loop; must not block. */
  @FunctionalInterface
  public interface Watch {
    Watch NONE = () -> {};

    void check() throws IOException;
  }

  public static PeerRequest get(PeerAddress to, String target, Duration timeout) {
    return new PeerRequest(to, "GET", target, Map.of(), new byte[0], timeout, Watch.NONE);
  }
}
