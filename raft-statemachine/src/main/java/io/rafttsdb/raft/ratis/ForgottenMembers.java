package io.rafttsdb.raft.ratis;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.LogEntryHeader;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.RaftLogBase;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ratis 3.3.0 lets a follower forget configurations that still hold: those of an append that
 * truncates its log, those after a repeated append, and the one that came with a snapshot. It also
 * takes one from an outdated offer of a snapshot. Such a follower would count majorities among
 * former members, and as leader undo the change.
 *
 * @param divisions this node's replica of a group, if it has one
 */
public record ForgottenMembers(Function<RaftGroupId, Optional<RaftServer.Division>> divisions)
    implements ServerInterceptor {
  private static final Logger LOG = LoggerFactory.getLogger(ForgottenMembers.class);

  /** After this the log fails, and the node ends. A start reads the members from the log. */
  private static final Duration LIMIT = Duration.ofMinutes(1);

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
      @Override
      @SuppressWarnings("unchecked") // a copy of the message
      public void onMessage(Q message) {
        switch (message) {
          case AppendEntriesRequestProto append when append.getEntriesCount() > 0 ->
              keepAcross(append, () -> super.onMessage(message));
          case InstallSnapshotRequestProto offer when isOutdated(offer) ->
              super.onMessage(
                  (Q) offer.toBuilder().clearLastRaftConfigurationLogEntryProto().build());
          default -> super.onMessage(message);
        }
      }
    };
  }

  private Optional<RaftServer.Division> addressee(RaftRpcRequestProto request) {
    return divisions.apply(RaftGroupId.valueOf(request.getRaftGroupId().getId()));
  }

  private boolean isOutdated(InstallSnapshotRequestProto offer) {
    return addressee(offer.getServerRequest())
        .filter(each ->
            offer.getLeaderTerm() < each.getInfo().getCurrentTerm() || hasLaterMembers(each, offer))
        .isPresent();
  }

  private static boolean hasLaterMembers(
      RaftServer.Division division, InstallSnapshotRequestProto offer) {
    long index = division.getRaftConf().getLogEntryIndex();
    TermIndex logged =
        index > offer.getLastRaftConfigurationLogEntryProto().getIndex()
            ? division.getRaftLog().getTermIndex(index)
            : null;
    return logged != null && logged.getTerm() == offer.getLeaderTerm();
  }

  /** The append restarts the election timer, so the follower does not stand in between. */
  private void keepAcross(AppendEntriesRequestProto append, Runnable delivery) {
    RaftServer.Division division = addressee(append.getServerRequest()).orElse(null);
    long firstIndex = append.getEntries(0).getIndex();
    if (division == null || division.getRaftConf().getLogEntryIndex() < firstIndex) {
      delivery.run();
      return;
    }
    RaftConfiguration before = division.getRaftConf();
    boolean wasOffered =
        !configurations(division.getRaftLog(), before.getLogEntryIndex())
            .contains(before.getLogEntryIndex());
    delivery.run();
    synchronized (division) { // Ratis's lock for the configurations of an append
      if (division.getRaftConf().equals(before)) {
        return; // the append was refused, or has it again
      }
      adopt(division, firstIndex);
      if (wasOffered
          && firstIndex > 0
          && division.getRaftConf().getLogEntryIndex() < firstIndex - 1) {
        // Not at its own index: it may never be committed, and must then give way to the next
        // leader's.
        adopt(division, LogProtoUtils.toLogEntryProto(before, null, firstIndex - 1));
      }
    }
  }

  /**
   * Adopts the configurations from an index on again, once the append has released the log's lock.
   * Ratis must not acknowledge that append before the future completes.
   */
  public static CompletableFuture<Void> restore(
      RaftServer server, RaftGroupId group, long fromIndex) {
    RaftServer.Division division;
    try {
      division = server.getDivision(group);
    } catch (IOException e) {
      return CompletableFuture.completedFuture(null); // the group is being removed
    }
    return CompletableFuture.runAsync(
            () -> adopt(division, fromIndex),
            Thread.ofPlatform().name("restore-members").daemon()::start)
        .orTimeout(LIMIT.toSeconds(), TimeUnit.SECONDS);
  }

  private static void adopt(RaftServer.Division division, long fromIndex) {
    RaftLogBase log = (RaftLogBase) division.getRaftLog();
    try (var _ = log.readLock()) { // keeps out the next truncation, which then removes what it must
      for (long index : configurations(log, fromIndex)) {
        LogEntryProto entry = log.get(index);
        if (entry != null) {
          adopt(division, entry);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Their indexes. Reading the entries themselves would load the log's whole tail. */
  private static List<Long> configurations(RaftLog log, long fromIndex) {
    try (var _ = ((RaftLogBase) log).readLock()) {
      long start = Math.max(fromIndex, log.getStartIndex());
      LogEntryHeader[] headers =
          ((RaftLogBase) log).isOpened() && log.getStartIndex() >= 0 && start < log.getNextIndex()
              ? log.getEntries(start, log.getNextIndex())
              : new LogEntryHeader[0];
      return Stream.of(headers)
          .filter(each ->
              each.getLogEntryBodyCase() == LogEntryProto.LogEntryBodyCase.CONFIGURATIONENTRY)
          .map(LogEntryHeader::getIndex)
          .toList();
    }
  }

  private static void adopt(RaftServer.Division division, LogEntryProto entry) {
    try {
      RatisInternals.adoptConfiguration(division, entry);
    } catch (IOException e) {
      if (!(e.getCause() instanceof IllegalStateException)) {
        throw new UncheckedIOException(e);
      }
      LOG.warn(
          "{}: another leader has sent other members for log entry {}; keeping those",
          division.getMemberId(),
          entry.getIndex());
    }
  }
}
