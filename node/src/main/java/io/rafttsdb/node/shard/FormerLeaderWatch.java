package io.rafttsdb.node.shard;

import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.PeerTransport;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/**
 * Ends a call once the node that was asked has lost the leadership and also stops answering probes.
 * The loss alone is not enough: the request itself may have moved the leadership, and a running
 * node still reports the outcome. Owned by the call's event loop.
 */
final class FormerLeaderWatch implements PeerRequest.Watch {

  private static final Duration SILENCE_MAX = PeerRoute.HEALTHY.timeout();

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
        probe = peers.startCall(PeerRoute.HEALTHY.request(asked, PeerRoute.None.NONE));
      }
    }
  }
}
