package io.rafttsdb.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCall.Listener;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;

/** Only a group that runs gets messages. */
class StartupInterceptorTest {

  private static final class Call extends ServerCall<Object, Object> {
    private final List<Status> ends = new ArrayList<>();

    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(Object message) {}

    @Override
    public void close(Status status, Metadata trailers) {
      ends.add(status);
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<Object, Object> getMethodDescriptor() {
      throw new UnsupportedOperationException("nobody asks");
    }
  }

  /** A group that remembers what reached it. */
  private static final class Group implements ServerCallHandler<Object, Object> {
    private final List<Object> messages = new ArrayList<>();

    @Override
    public Listener<Object> startCall(ServerCall<Object, Object> call, Metadata headers) {
      return new Listener<>() {
        @Override
        public void onMessage(Object message) {
          messages.add(message);
        }
      };
    }
  }

  private final RatisServer.StartupInterceptor startup = new RatisServer.StartupInterceptor();
  private final Group group = new Group();

  private Call send(Object message) {
    Call call = new Call();
    startup.interceptCall(call, new Metadata(), group).onMessage(message);
    return call;
  }

  private static RequestVoteRequestProto voteIn(RaftGroupId id) {
    return RequestVoteRequestProto.newBuilder()
        .setServerRequest(
            RaftRpcRequestProto.newBuilder()
                .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(id.toByteString())))
        .build();
  }

  @Test
  void onlyMessagesForTheGroupThatIsBeingAddedAreRejected() {
    RaftGroupId running = RaftGroupId.valueOf(new UUID(1, 0));
    RaftGroupId added = RaftGroupId.valueOf(new UUID(1, 1));
    startup.open(running);

    assertThat(send(voteIn(added)).ends)
        .extracting(Status::getCode)
        .containsExactly(Status.Code.UNAVAILABLE);
    assertThat(send(voteIn(running)).ends).isEmpty();
    startup.open(added);
    assertThat(send(voteIn(added)).ends).isEmpty();

    assertThat(group.messages).containsExactly(voteIn(running), voteIn(added));
  }

  @Test
  void aStreamEndsWhenItsGroupStops() {
    RaftGroupId id = RaftGroupId.valueOf(new UUID(1, 0));
    startup.open(id);
    Call call = new Call();
    Listener<Object> stream = startup.interceptCall(call, new Metadata(), group);
    stream.onMessage(voteIn(id));

    startup.close(id);
    stream.onMessage(voteIn(id));
    startup.open(id);
    stream.onMessage(voteIn(id));

    assertThat(call.ends).hasSize(1);
    assertThat(group.messages).hasSize(1);
  }
}
