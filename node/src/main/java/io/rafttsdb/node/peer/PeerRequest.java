package io.rafttsdb.node.peer;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * A request for {@link PeerTransport}.
 *
 * @param target the path with its query
 * @param body must not be changed until the call has ended
 * @param timeout for the whole call, from connecting to the reply's last byte, not counting a few
 *     seconds in which this node could not run; in a stream, for each silence
 * @param watch for calls only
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
    return of(to, "GET", target, new byte[0], timeout);
  }

  public static PeerRequest of(
      PeerAddress to, String method, String target, byte[] body, Duration timeout) {
    return new PeerRequest(to, method, target, Map.of(), body, timeout, Watch.NONE);
  }

  public PeerRequest withHeader(String name, String value) {
    Map<String, String> more = new HashMap<>(headers);
    more.put(name, value);
    return new PeerRequest(to, method, target, more, body, timeout, watch);
  }
}
