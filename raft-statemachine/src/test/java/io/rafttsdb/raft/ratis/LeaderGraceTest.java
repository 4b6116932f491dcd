package io.rafttsdb.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class LeaderGraceTest {
  private boolean isShortOfCpu = true;
  private long nanos;
  private final LeaderGrace grace = new LeaderGrace(() -> isShortOfCpu, () -> nanos);

  private static RaftRpcRequestProto.Builder from(String node) {
    return RaftRpcRequestProto.newBuilder().setRequestorId(ByteString.copyFromUtf8(node));
  }

  private boolean passes(String candidate, boolean isPreVote) {
    return grace
        .judge(
            RequestVoteRequestProto.newBuilder()
                .setServerRequest(from(candidate))
                .setPreVote(isPreVote)
                .build())
        .isOk();
  }

  @Test
  void onlyAStarvedNodeKeepsItsLeaderAndOnlyForAWhile() {
    assertThat(passes("other", true)).as("without a leader").isTrue();
    assertThat(
            grace
                .judge(
                    AppendEntriesRequestProto.newBuilder().setServerRequest(from("leader")).build())
                .isOk())
        .isTrue();
    assertThat(passes("other", true)).isFalse();
    assertThat(passes("other", false)).as("a transfer").isTrue();
    assertThat(passes("leader", true)).as("after it stepped down").isTrue();
    isShortOfCpu = false;
    assertThat(passes("other", true)).isTrue();
    isShortOfCpu = true;
    nanos = LeaderGrace.SILENCE_MAX.toNanos();
    assertThat(passes("other", true)).isTrue();
  }
}
