package io.rafttsdb.node.shard;

import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Ends a call once the node that was asked no longer leads and has also fallen silent. While it
 * runs, it will tell the outcome, and the request itself may have moved the leadership. Owned by
 * the call's event loop.
 */
final class FormerLeaderWatch implements PeerRequest.Watch {

  private static final Duration SILENCE_MAX = Duration.ofSeconds(3);

  private final PeerRequest.Watch whileLeading;
  private final PeerTransport peers;
  private final PeerAddress asked;
  private @Nullable Future<PeerReply> probe;
  private long heardNanos = System.nanoTime();

  FormerLeaderWatch(PeerRequest.Watch whileLeading, PeerTransport peers, PeerAddress asked) {
    this.whileLeading = whileLeading;
    this.peers = peers;
    this.asked = asked;
  }

  @Override
  public void check() throws IOException {
    try {
      whileLeading.check();
      heardNanos = System.nanoTime();
    } catch (LeaderChanged e) {
      if (probe != null && probe.state() == Future.State.SUCCESS) {
        heardNanos = System.nanoTime();
      }
      if (System.nanoTime() - heardNanos > SILENCE_MAX.toNanos()) {
        throw e;
      }
      if (probe == null || probe.isDone()) {
        probe = peers.startCall(PeerRequest.get(asked, "/-/healthy", SILENCE_MAX));
      }
    }
  }
}
