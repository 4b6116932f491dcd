package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.RaftServerAsynchronousProtocol;

/**
 * Ratis's transport, with pre-votes at the {@link CampaignPace} while this node is short of CPU. To
 * Raft, the others are lost messages.
 */
record PacedTransport(
    GrpcServices grpc, RaftServer server, BooleanSupplier isShortOfCpu, CampaignPace pace)
    implements GrpcServices {
  private static final long POLL_MS = 250;

  @Override
  public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
    if (!request.getPreVote() || !isShortOfCpu.getAsBoolean()) {
      return grpc.requestVote(request);
    }
    long startNanos = System.nanoTime();
    RaftGroupId group = RaftGroupId.valueOf(request.getServerRequest().getRaftGroupId().getId());
    if (!pace.mayAsk(group, startNanos)) {
      awaitEndOfRound(server.getDivision(group).getInfo());
      throw new IOException("not asked, since this node is short of CPU");
    }
    try {
      return grpc.requestVote(request);
    } finally {
      pace.ended(startNanos, System.nanoTime());
    }
  }

  /**
   * Ratis interrupts this. It would take a failure for a rejection, which ends the longer timeout
   * of a first election.
   */
  private static void awaitEndOfRound(DivisionInfo replica) {
    try {
      // Its answer to another candidate, or to a new leader, waits for this.
      while (replica.isCandidate()) {
        TimeUnit.MILLISECONDS.sleep(POLL_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void start() throws IOException {
    grpc.start();
  }

  @Override
  public void close() throws IOException {
    grpc.close();
  }

  @Override
  public RpcType getRpcType() {
    return grpc.getRpcType();
  }

  @Override
  public InetSocketAddress getInetSocketAddress() {
    return grpc.getInetSocketAddress();
  }

  @Override
  public InetSocketAddress getClientServerAddress() {
    return grpc.getClientServerAddress();
  }

  @Override
  public InetSocketAddress getAdminServerAddress() {
    return grpc.getAdminServerAddress();
  }

  @Override
  public void addRaftPeers(Collection<RaftPeer> peers) {
    grpc.addRaftPeers(peers);
  }

  @Override
  public void handleException(RaftPeerId peer, Exception problem, boolean reconnects) {
    grpc.handleException(peer, problem, reconnects);
  }

  @Override
  public void notifyNotLeader(RaftGroupId group) {
    grpc.notifyNotLeader(group);
  }

  @Override
  public RaftServerAsynchronousProtocol async() {
    return grpc.async();
  }

  @Override
  public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request)
      throws IOException {
    return grpc.appendEntries(request);
  }

  @Override
  public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
      throws IOException {
    return grpc.installSnapshot(request);
  }

  @Override
  public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
      throws IOException {
    return grpc.startLeaderElection(request);
  }
}
