package io.rafttsdb.raft.ratis;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Lets leaders stay while this node is short of CPU. Ratis's timeouts are fixed, and on a busy
 * machine a new leader fails them sooner than the old one, so each election would cause the next.
 * No guarantee depends on when a leader goes. Thread-safe.
 */
final class LeaderGrace implements ServerInterceptor {
  /** How long such a node bears the silence of its leader, or of its followers. */
  static final Duration SILENCE_MAX = Duration.ofSeconds(12);

  private record Heard(ByteString leader, long nanos) {}

  private final BooleanSupplier isShortOfCpu;
  private final LongSupplier nanoTime;

  /** By group, of which a cluster has a few hundred in its life. */
  private final Map<ByteString, Heard> heard = new ConcurrentHashMap<>();

  LeaderGrace(BooleanSupplier isShortOfCpu, LongSupplier nanoTime) {
    this.isShortOfCpu = isShortOfCpu;
    this.nanoTime = nanoTime;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<Q>(
        RatisServer.filtered(call, next.startCall(call, headers), this::judge)) {
      private @Nullable RaftRpcRequestProto leader;

      @Override
      public void onMessage(Q message) {
        if (message instanceof AppendEntriesRequestProto append) {
          leader = append.getServerRequest();
        }
        super.onMessage(message);
      }

      @Override
      public void onHalfClose() {
        forget(leader);
        super.onHalfClose();
      }

      @Override
      public void onCancel() {
        forget(leader);
        super.onCancel();
      }
    };
  }

  /**
   * A leader that has ended its stream is not late: it has stepped down, or its process is gone.
   */
  private void forget(@Nullable RaftRpcRequestProto leader) {
    if (leader != null) {
      heard.computeIfPresent(
          leader.getRaftGroupId().getId(),
          (_, last) -> last.leader.equals(leader.getRequestorId()) ? null : last);
    }
  }

  /** Refuses only pre-votes, which a transfer of leadership does not need. */
  Status judge(Object message) {
    if (message instanceof AppendEntriesRequestProto append) {
      RaftRpcRequestProto from = append.getServerRequest();
      heard.put(
          from.getRaftGroupId().getId(), new Heard(from.getRequestorId(), nanoTime.getAsLong()));
    } else if (message instanceof RequestVoteRequestProto vote
        && vote.getPreVote()
        && isShortOfCpu.getAsBoolean()) {
      RaftRpcRequestProto from = vote.getServerRequest();
      Heard last = heard.get(from.getRaftGroupId().getId());
      if (last != null
          && !last.leader.equals(from.getRequestorId())
          && nanoTime.getAsLong() - last.nanos < SILENCE_MAX.toNanos()) {
        return Status.UNAVAILABLE.withDescription(
            "this node is short of CPU, and still waits for its leader");
      }
    }
    return Status.OK;
  }
}
