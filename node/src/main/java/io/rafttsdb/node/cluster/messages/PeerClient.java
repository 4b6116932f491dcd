package io.rafttsdb.node.cluster.messages;

import static io.rafttsdb.node.cluster.messages.PeerRoutes.ANSWER_LIMIT;
import static io.rafttsdb.node.http.HttpStatus.CONFLICT;
import static io.rafttsdb.node.peer.PeerRoute.None.NONE;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMessage;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareAnswer;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareRequest;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.PeerRoute.None;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.peer.PeerTransport.WrongNode;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** The client for requests to other nodes, with one method per request. Thread-safe. */
public record PeerClient(PeerTransport transport) implements BootstrapPeers {

  /** How long to retry an invited node that accepts connections but is too busy to answer. */
  private static final Duration BUSY_LIMIT = Duration.ofMinutes(1);

  /** How long to retry an unreachable node: it may be starting, or its address may be wrong. */
  private static final Duration ABSENCE_LIMIT = Duration.ofSeconds(10);

  @Override
  public Identity identityOf(MemberAddress member) throws IOException, InterruptedException {
    return PeerRoutes.IDENTITY.read(askConfigured(member, PeerRoutes.IDENTITY, NONE));
  }

  @Override
  public PrepareAnswer prepare(MemberAddress member, PrepareRequest request)
      throws IOException, InterruptedException {
    PeerReply response = askConfigured(member, PeerRoutes.PREPARE, request);
    if (response.status() == CONFLICT) {
      return new PrepareAnswer.Refused(response.text());
    }
    if (PeerRoutes.PREPARE.read(response) instanceof Identity.Prepared prepared
        && prepared.attempt().equals(request.attempt())
        && prepared.name().equals(member.name())) {
      return new PrepareAnswer.Ready(prepared.incarnation(), knownVersion(response));
    }
    throw new IOException("unexpected response: the node is not prepared to create the cluster");
  }

  /** The cluster version that a reply says its sender knows. */
  static int knownVersion(PeerReply response) throws IOException {
    String version = response.header(PeerRoutes.VERSION_HEADER);
    try {
      return Integer.parseInt(version);
    } catch (NumberFormatException e) {
      throw new IOException("the node reported the invalid cluster version \"" + version + "\"", e);
    }
  }

  /** Retries for a while, since the node may be busy or not up yet. An invitation is idempotent. */
  public PrepareAnswer invite(Invitation invitation, RetryPolicy retry)
      throws IOException, InterruptedException {
    Deadline whileBusy = Deadline.after(BUSY_LIMIT);
    Deadline whileAbsent = Deadline.after(ABSENCE_LIMIT);
    while (true) {
      try {
        return invite(invitation);
      } catch (WrongNode e) {
        throw e; // a retry would reach the same wrong node
      } catch (IOException e) {
        if (isCausedBy(e, SSLException.class)) {
          throw e; // the certificates don't match
        }
        Deadline deadline = PeerTransport.isTimeout(e.getCause()) ? whileBusy : whileAbsent;
        if (deadline.isOver() || !retry.shouldRetry(String.valueOf(e.getMessage()))) {
          throw e;
        }
      }
    }
  }

  /** Pauses before a retry, or returns false to give up. */
  @FunctionalInterface
  public interface RetryPolicy {
    boolean shouldRetry(String failure) throws InterruptedException;
  }

  private PrepareAnswer invite(Invitation invitation) throws IOException, InterruptedException {
    PeerReply response = askConfigured(invitation.node(), PeerRoutes.INVITATION, invitation);
    if (response.status() == CONFLICT) {
      return new PrepareAnswer.Refused(response.text());
    }
    if (PeerRoutes.INVITATION.read(response) instanceof Identity.Joined joined
        && joined.clusterId().equals(invitation.clusterId())
        && joined.name().equals(invitation.node().name())) {
      return new PrepareAnswer.Ready(joined.self().incarnation(), 0); // the answer names no version
    }
    throw new IOException("unexpected response: the node did not confirm that it has joined");
  }

  /** By name only, as the node may not belong to a cluster yet. */
  private static PeerAddress addressOf(MemberAddress member) {
    return new PeerAddress("" + member.http(), PeerName.called(member.name()));
  }

  /** Sends to an address that an operator gave; a failure explains what may be wrong with it. */
  private <Q> PeerReply askConfigured(MemberAddress member, PeerRoute<Q, ?> route, Q question)
      throws IOException, InterruptedException {
    try {
      return route.send(transport, addressOf(member), question);
    } catch (WrongNode e) {
      throw e;
    } catch (IOException e) {
      throw new IOException(reason(e), e);
    }
  }

  private static String reason(IOException failure) {
    if (isCausedBy(failure, UnknownHostException.class)) {
      return "its host name can't be resolved";
    }
    if (failure instanceof ProtocolException) {
      return "the response is not HTTP; is it the Raft port?";
    }
    String text = FailureText.of(failure);
    return text.startsWith("Connection refused") ? "connection refused" : text;
  }

  private static boolean isCausedBy(@Nullable Throwable failure, Class<?> kind) {
    return failure != null && (kind.isInstance(failure) || isCausedBy(failure.getCause(), kind));
  }

  public StartMessage exchangeStarts(PeerAddress member, StartMessage message)
      throws IOException, InterruptedException {
    return PeerRoutes.STARTS.ask(transport, member, message);
  }

  /** Empty if the member does not answer, or answers with another incarnation. */
  public Optional<NodeState> state(UUID cluster, Member member, int shard)
      throws InterruptedException {
    return Optional.ofNullable(states(cluster, List.of(member), shard).get(member));
  }

  /** Asks the members in parallel; those that don't answer are left out. */
  public Map<Member, NodeState> states(UUID cluster, List<Member> members)
      throws InterruptedException {
    return states(cluster, members, 0);
  }

  public Map<Member, NodeState> states(UUID cluster, List<Member> members, int shard)
      throws InterruptedException {
    return states(cluster, members, shard, (_, request) -> request, _ -> {});
  }

  /**
   * Asks the members in parallel, without a thread for each; those that don't answer are left out.
   *
   * @param complete adds to the request for a member
   * @param onAnswer called as each answer arrives, on any thread
   */
  public Map<Member, NodeState> states(
      UUID cluster,
      List<Member> members,
      int shard,
      BiFunction<Member, PeerRequest, PeerRequest> complete,
      Consumer<Member> onAnswer)
      throws InterruptedException {
    var route = PeerRoutes.STATUS.with(ShardTable.SHARD_PARAMETER, shard);
    Map<Member, NodeState> states = new ConcurrentHashMap<>();
    CountDownLatch ended = new CountDownLatch(members.size());
    for (Member member : members) {
      PeerRequest request = route.request(PeerAddress.of(cluster, member), NONE);
      long askedNanos = System.nanoTime();
      var _ =
          transport
              .startCall(complete.apply(member, request))
              .thenAccept(reply ->
                  stateIn(reply, askedNanos)
                      .filter(state -> state.incarnation().equals(member.incarnation()))
                      .ifPresent(state -> {
                        states.put(member, state);
                        onAnswer.accept(member);
                      }))
              .whenComplete((_, _) -> ended.countDown());
    }
    // Calls time out by themselves, unless their event loop has stopped.
    boolean _ =
        ended.await(
            2 * ANSWER_LIMIT.toNanos() + PeerTransport.OWN_DELAY_MAX.toNanos(),
            TimeUnit.NANOSECONDS);
    return new HashMap<>(states);
  }

  /** To be called when the reply arrives, since clocks are compared by the round trip. */
  private static Optional<NodeState> stateIn(PeerReply reply, long askedNanos) {
    long arrivedNanos = System.nanoTime();
    try {
      return Optional.of(NodeState.of(PeerRoutes.STATUS.read(reply), askedNanos, arrivedNanos));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  @FunctionalInterface
  public interface Question<M, A> {
    A ask(M member) throws IOException, InterruptedException;
  }

  /**
   * Asks the members in parallel, each on its own thread, and waits for all answers. Those whose
   * question ends in an IOException are left out.
   */
  public static <M, A> Map<M, A> askAll(List<M> members, Question<M, A> question)
      throws InterruptedException {
    Map<M, FutureTask<A>> questions = new LinkedHashMap<>();
    for (M member : members) {
      FutureTask<A> task = new FutureTask<>(() -> question.ask(member));
      questions.put(member, task);
      Thread.ofVirtual().name("ask-member").start(task);
    }
    Map<M, A> answers = new LinkedHashMap<>();
    for (Map.Entry<M, FutureTask<A>> each : questions.entrySet()) {
      try {
        answers.put(each.getKey(), each.getValue().get());
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof IOException)) {
          throw new IllegalStateException("request failed: " + each.getKey(), e.getCause());
        }
      }
    }
    return answers;
  }

  /** Asks all other members in parallel; those that don't answer are left out. */
  public <A> List<A> gather(ShardReplica replica, PeerRoute<None, A> route)
      throws InterruptedException {
    List<Member> others =
        replica.membership().present().all().stream()
            .filter(member -> !member.id().equals(replica.self().id()))
            .toList();
    UUID cluster = replica.clusterId();
    Question<Member, A> question =
        member -> route.ask(transport, PeerAddress.of(cluster, member), NONE);
    return List.copyOf(askAll(others, question).values());
  }

  /** What members say about their replicas, by member id; those that don't answer are left out. */
  public Map<String, NodeReport> reports(UUID cluster, List<Member> members)
      throws InterruptedException {
    Question<Member, NodeReport> question =
        member -> PeerRoutes.REPORT.ask(transport, PeerAddress.of(cluster, member), NONE);
    Map<String, NodeReport> reports = new TreeMap<>();
    askAll(members, question).values().forEach(report -> reports.put(report.memberId(), report));
    return reports;
  }

  public HealingReport healingReport(MemberAddress node) throws IOException, InterruptedException {
    return PeerRoutes.HEALING_REPORT.ask(transport, addressOf(node), NONE);
  }

  public void order(MemberAddress node, HealingOrder order)
      throws IOException, InterruptedException {
    var _ = PeerRoutes.HEALING_ORDER.ask(transport, addressOf(node), order);
  }

  /** Fails unless the member has started its replica of the shard. */
  public HeldBlocks blocks(UUID cluster, Member member, int shard)
      throws IOException, InterruptedException {
    return PeerRoutes.BLOCKS
        .with(ShardTable.SHARD_PARAMETER, shard)
        .ask(transport, PeerAddress.of(cluster, member), NONE);
  }

  /**
   * True also for a replica that has no role, because it was restarted during its first download.
   */
  public boolean hasStarted(UUID cluster, Member member, int shard) throws InterruptedException {
    try {
      var _ = blocks(cluster, member, shard);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Asks those of the members that pass the test for their reports. */
  public Survey survey(ShardMap shards, Predicate<Member> isAsked) throws InterruptedException {
    Placement table = shards.placement();
    Membership members = shards.members();
    return Survey.of(
        table,
        members,
        reports(shards.clusterId(), members.all().stream().filter(isAsked).toList()));
  }

  public byte[] status(PeerAddress node) throws IOException, InterruptedException {
    return PeerRoutes.FULL_STATUS.ask(transport, node, NONE);
  }

  /** The local member list of whichever member of the cluster is at that address now. */
  public Optional<MembersReport> members(UUID cluster, String http) throws InterruptedException {
    try {
      PeerAddress member = new PeerAddress(http, PeerName.anyOf(cluster));
      return Optional.of(PeerRoutes.MEMBERS.ask(transport, member, NONE));
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Whether anything accepts connections at an address, such as a node's Raft port. */
  public boolean isListening(Address address) {
    try (Socket socket = new Socket()) {
      socket.connect(address.resolve(), (int) ANSWER_LIMIT.toMillis());
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
