package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.server.RaftServer;

/** Opens this package to the tests that need a whole cluster. */
public final class Elections {

  private Elections() {}

  public static boolean grants(RaftServer.Division voter, RequestVoteRequestProto request)
      throws IOException {
    return OutdatedVoter.vote(voter, request).isPresent();
  }

  public static Optional<CompletableFuture<?>> timerEnd(RaftServer.Division division) {
    return RatisInternals.timerEnd(division);
  }

  public static void stepDown(RaftServer.Division division) throws IOException {
    RatisInternals.follow(division, division.getInfo().getCurrentTerm(), "a test");
  }
}
