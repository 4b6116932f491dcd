package io.rafttsdb.raft;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.command.Stamp;
import io.rafttsdb.raft.ReplicaFailure.NotLeader;
import io.rafttsdb.raft.ReplicaFailure.Outcome;
import io.rafttsdb.raft.ReplicaFailure.Overloaded;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.WriteBatcher.RaftEntry;
import io.rafttsdb.raft.check.ConsistencyReport;
import io.rafttsdb.raft.duty.Quorum;
import io.rafttsdb.raft.fault.StallDetector;
import io.rafttsdb.raft.ratis.PeerWatch;
import io.rafttsdb.raft.ratis.ReadIndexQuorum;
import io.rafttsdb.raft.ratis.Silence;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Decisions;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientAsynchronousProtocol;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.exceptions.NotLeaderException;
import org.apache.ratis.protocol.exceptions.ResourceUnavailableException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A shard's Raft group, through its Ratis division in this process: submits entries and reads
 * without a network client, reports the log's progress, and polls the other members. Ratis's errors
 * become {@link ReplicaFailure}s. Thread-safe.
 */
final class RaftGroupClient implements WriteBatcher.Log, Quorum {

  private static final Logger LOG = LoggerFactory.getLogger(RaftGroupClient.class);

  private static final Duration REPORT_LIMIT = Duration.ofSeconds(3);
  private static final long SNAPSHOT_REQUEST_TIMEOUT_MS = 10_000;

  private final RaftServer server;
  private final RaftGroupId groupId;
  private final RaftServer.Division division;
  private final RaftClientAsynchronousProtocol protocol;
  private final ReadIndexQuorum readIndexQuorum;
  private final Member self;
  private final PeerReports peers;
  private final Shard storage;
  private final BooleanSupplier mayDoDuties;
  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callIds = new AtomicLong();

  /** Tracks how long this follower's requests for the read index have gone unanswered. */
  final Silence reads;

  /** The server must be started; {@code mayDoDuties} is the replica's part of {@link #leads}. */
  RaftGroupClient(
      RaftServer server,
      RaftGroupId groupId,
      Member self,
      PeerReports peers,
      Shard storage,
      BooleanSupplier mayDoDuties)
      throws IOException {
    this.self = self;
    this.peers = peers;
    this.storage = storage;
    this.mayDoDuties = mayDoDuties;
    this.server = server;
    this.groupId = groupId;
    this.division = server.getDivision(groupId);
    this.protocol = (RaftClientAsynchronousProtocol) division; // Ratis's division implements it
    this.readIndexQuorum = ReadIndexQuorum.of(division);
    this.reads = Silence.ofSmallRequests(PeerWatch.silenceLimit(division));
  }

  RaftServer.Division division() {
    return division;
  }

  /** Every command reaches Ratis through this method. */
  @Override
  public void submit(RaftEntry entry, WriteBatcher.Answer answer) {
    Decisions decisions = storage.decisions();
    if (decisions != null) {
      entry.stamp(Stamp.of(decisions));
    }
    // Ratis would step down over a larger entry, and a start would take it for damage.
    int bytes = entry.getContent().size();
    if (bytes > RatisProperties.PAYLOAD_BYTES_MAX) {
      answer.accept(new ReplicaFailure.TooLarge(bytes, RatisProperties.PAYLOAD_BYTES_MAX));
      return;
    }
    RaftClientRequest request =
        request(RaftClientRequest.writeRequestType()).setMessage(entry).build();
    var _ =
        send(request)
            .whenComplete((reply, error) ->
                answer.accept(
                    failureOf(
                        reply, error, entry.appended() ? Outcome.UNKNOWN : Outcome.NOT_STORED)));
  }

  /**
   * Completes once all that was committed at the call is applied here, or fails with Unavailable.
   */
  CompletableFuture<Void> barrier() {
    if (isAlone()) {
      // Ratis lets the only member of a group read before it has applied its own log.
      return division.getInfo().isLeaderReady()
          ? committedApplied()
          : CompletableFuture.failedFuture(
              new Unavailable("the leader is not ready yet", Outcome.NOT_STORED));
    }
    // A follower asks its leader, which confirms its leadership in ReadIndexRpc.Interceptor.
    return division.getInfo().isLeader()
        ? confirmLeadership().thenCompose(confirmed -> committedApplied())
        : leadersIndexApplied();
  }

  private CompletableFuture<Void> confirmLeadership() {
    return readIndexQuorum
        .confirm()
        .exceptionallyCompose(error ->
            CompletableFuture.failedFuture(
                new Unavailable(
                    message(Objects.requireNonNull(unwrap(error))), Outcome.NOT_STORED)));
  }

  private CompletableFuture<Void> leadersIndexApplied() {
    reads.asked(System.nanoTime());
    CompletableFuture<Void> applied = readIndexApplied();
    var _ = applied.whenComplete((nothing, error) -> reads.answered(System.nanoTime()));
    return applied;
  }

  /**
   * For a confirmed leader: completes at once if all committed entries are applied. A leader that
   * is not ready yet may not know what earlier leaders have committed.
   */
  private CompletableFuture<Void> committedApplied() {
    DivisionInfo info = division.getInfo();
    return info.isLeaderReady()
            && info.getLastAppliedIndex() >= division.getRaftLog().getLastCommittedIndex()
        ? CompletableFuture.completedFuture(null)
        : readIndexApplied();
  }

  private CompletableFuture<Void> readIndexApplied() {
    return send(request(RaftClientRequest.readRequestType(false, false, true)).build())
        .orTimeout(2 * RatisProperties.READ_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .handle((reply, error) -> failureOf(reply, error, Outcome.NOT_STORED))
        .thenCompose(failure ->
            switch (failure) {
              case null -> CompletableFuture.completedFuture(null);
              case ReplicaFailure _ when division.getInfo().getLeaderId() == null ->
                  CompletableFuture.failedFuture(
                      new Unavailable("this node knows no leader", Outcome.NOT_STORED, failure));
              case Unavailable unavailable -> CompletableFuture.failedFuture(unavailable);
              default ->
                  CompletableFuture.failedFuture(
                      new Unavailable(message(failure), Outcome.NOT_STORED));
            });
  }

  /** The other voters in the current configuration. */
  List<Member> otherMembers() {
    return others(RaftPeerRole.FOLLOWER);
  }

  /** A listener may have fetched the last copy of a block from a voter that is gone now. */
  List<Member> blockSources() {
    return others(RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER);
  }

  private List<Member> others(RaftPeerRole... roles) {
    return Stream.of(roles)
        .flatMap(role -> division.getRaftConf().getCurrentPeers(role).stream())
        .map(Member::of)
        .filter(member -> !member.id().equals(self.id()))
        .toList();
  }

  /** Index of the last entry that is in the log, committed or not; negative without any. */
  long lastLogIndex() {
    TermIndex last = division.getRaftLog().getLastEntryTermIndex();
    return last == null ? RaftLog.INVALID_LOG_INDEX : last.getIndex();
  }

  Optional<LogPosition> lastEntry() {
    try {
      return Optional.ofNullable(division.getRaftLog().getLastEntryTermIndex())
          .map(last -> new LogPosition(last.getTerm(), last.getIndex()));
    } catch (IllegalStateException e) { // thrown by the log, which may close at any time
      return Optional.empty();
    }
  }

  /** The entry at an index, or if that is purged, the first one; empty if there is neither. */
  Optional<LogPosition> entryFrom(long index) {
    RaftLog log = division.getRaftLog();
    return Optional.ofNullable(log.getTermIndex(Math.max(index, log.getStartIndex())))
        .map(entry -> new LogPosition(entry.getTerm(), entry.getIndex()));
  }

  /** This replica's progress; NONE once Ratis has closed the log, as it does on removal. */
  StallDetector.Progress progress() {
    RaftLog log = division.getRaftLog();
    try {
      return new StallDetector.Progress(
          division.getInfo().isLeader() && !isAlone(),
          lastLogIndex(),
          log.getFlushIndex(),
          log.getLastCommittedIndex(),
          division.getInfo().getLastAppliedIndex());
    } catch (IllegalStateException e) { // thrown by the log, which may close at any time
      return StallDetector.Progress.NONE;
    }
  }

  /** Index of the first entry that is still in the log, or that would be its first. */
  long firstLogIndex() {
    return division.getRaftLog().getStartIndex();
  }

  /** Whether this node is the only voter; listeners may follow it. */
  boolean isAlone() {
    RaftConfiguration present = division.getRaftConf();
    return present.getCurrentPeers().size() == 1 && present.getPeer(server.getId()) != null;
  }

  /** Makes Ratis call takeSnapshot soon, unless nothing was applied since the last snapshot. */
  CompletableFuture<RaftClientReply> requestSnapshot() {
    return server.snapshotManagementAsync(
        SnapshotManagementRequest.newCreate(
            clientId,
            server.getId(),
            groupId,
            callIds.incrementAndGet(),
            SNAPSHOT_REQUEST_TIMEOUT_MS,
            1));
  }

  @Override
  public boolean isReadyLeader() {
    return division.getInfo().isLeaderReady();
  }

  @Override
  public boolean leads() {
    return isReadyLeader()
        && division.getRaftConf().getPreviousPeers().isEmpty()
        && mayDoDuties.getAsBoolean();
  }

  @Override
  public int voters() {
    return division.getRaftConf().getCurrentPeers().size();
  }

  @Override
  public List<Map<Ulid, BlockFacts>> reports() throws InterruptedException {
    return List.copyOf(ask(otherMembers(), peers::builtBlocks).values());
  }

  Map<Member, ConsistencyReport> consistencyReports() throws InterruptedException {
    return ask(otherMembers(), peers::checkReport);
  }

  /** A listener counts too: it reads the same entries. */
  @Override
  public OptionalInt knownVersion() throws InterruptedException {
    List<Member> others = others(RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER);
    Map<Member, Integer> known = ask(others, peers::knownVersion);
    return known.size() < others.size()
        ? OptionalInt.empty()
        : OptionalInt.of(known.values().stream().reduce(ClusterVersions.KNOWN, Math::min));
  }

  @Override
  public int foundersVersion() {
    return peers.foundersVersion();
  }

  @FunctionalInterface
  private interface Question<T> {
    T answer(Member other) throws IOException, InterruptedException;
  }

  /** Asks members concurrently; those that don't answer in time are left out. */
  private <T> Map<Member, T> ask(List<Member> members, Question<T> question)
      throws InterruptedException {
    Map<Member, FutureTask<T>> asked = new LinkedHashMap<>();
    for (Member other : members) {
      FutureTask<T> each = new FutureTask<>(() -> question.answer(other));
      Thread.ofVirtual().name(self.name() + "-report").start(each);
      asked.put(other, each);
    }
    long endNanos = System.nanoTime() + REPORT_LIMIT.toNanos();
    Map<Member, T> answers = new HashMap<>();
    for (Map.Entry<Member, FutureTask<T>> each : asked.entrySet()) {
      try {
        answers.put(
            each.getKey(), each.getValue().get(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS));
      } catch (ExecutionException | TimeoutException e) {
        LOG.debug("fetching the report of {} failed", each.getKey().name(), e);
        each.getValue().cancel(true);
      }
    }
    return answers;
  }

  @Override
  public CompletableFuture<CommandResult> propose(LogCommand command) {
    CompletableFuture<CommandResult> result = new CompletableFuture<>();
    RaftEntry entry = RaftEntry.of(command);
    submit(
        entry,
        failure -> {
          try {
            result.complete(entry.result(failure).command());
          } catch (ReplicaFailure e) {
            result.completeExceptionally(e);
          }
        });
    return result;
  }

  private RaftClientRequest.Builder request(RaftClientRequest.Type type) {
    return RaftClientRequest.newBuilder()
        .setClientId(clientId)
        .setServerId(server.getId())
        .setGroupId(groupId)
        .setCallId(callIds.incrementAndGet())
        .setType(type);
  }

  private CompletableFuture<RaftClientReply> send(RaftClientRequest request) {
    try {
      return protocol.submitClientRequestAsync(request);
    } catch (IOException | RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  private static @Nullable ReplicaFailure failureOf(
      @Nullable RaftClientReply reply, @Nullable Throwable error, Outcome outcome) {
    Throwable cause = error;
    if (cause == null && reply != null) {
      if (reply.isSuccess()) {
        return null;
      }
      cause = reply.getException();
    }
    cause = unwrap(cause);
    if (outcome == Outcome.NOT_STORED && cause instanceof NotLeaderException notLeader) {
      return notLeader(notLeader);
    }
    if (outcome == Outcome.NOT_STORED && cause instanceof ResourceUnavailableException) {
      return new Overloaded(
          "too many entries are waiting to be written to the Raft log; retry later");
    }
    String reason =
        outcome == Outcome.UNKNOWN
            ? "no majority confirmed the entry while this node was the leader"
            : cause == null ? "no answer" : message(cause);
    return new Unavailable(reason, outcome, cause);
  }

  static @Nullable Throwable unwrap(@Nullable Throwable failure) {
    Throwable cause = failure;
    while (cause instanceof CompletionException && cause.getCause() != null) {
      cause = cause.getCause();
    }
    return cause;
  }

  static NotLeader notLeader(NotLeaderException failure) {
    RaftPeer leader = failure.getSuggestedLeader();
    return new NotLeader(leader == null ? null : Member.of(leader));
  }

  private static String message(Throwable cause) {
    String message = cause.getMessage();
    return message == null ? FailureText.of(cause) : message;
  }
}
