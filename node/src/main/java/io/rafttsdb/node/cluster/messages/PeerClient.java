package io.rafttsdb.node.cluster.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMessage;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareAnswer;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareRequest;
import io.rafttsdb.node.cluster.messages.PeerMessage.PeerJson;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.peer.PeerTransport.WrongNode;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ShardReplica;
import java.io.IOException;
import java.net.ConnectException;
import java.net.ProtocolException;
import java.net.Socket;
import java.net.URLEncoder;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.net.http.HttpTimeoutException;
import java.nio.channels.UnresolvedAddressException;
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
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.net.ssl.SSLException;

/** The client for requests to other nodes, with one method per request. Thread-safe. */
public record PeerClient(PeerTransport transport) implements BootstrapPeers {

  private static final String STATUS_PATH = "/api/v1/cluster/status";

  /** Timeout of a request, including the time to connect. */
  private static final Duration ANSWER_LIMIT = Duration.ofSeconds(3);

  /** Timeout of a bootstrap request, for which the node writes to disk before it answers. */
  private static final Duration BOOTSTRAP_LIMIT = Duration.ofSeconds(5);

  /** How long to retry an invited node that accepts connections but is too busy to answer. */
  private static final Duration BUSY_LIMIT = Duration.ofMinutes(1);

  /** How long to retry an unreachable node: it may be starting, or its address may be wrong. */
  private static final Duration ABSENCE_LIMIT = Duration.ofSeconds(10);

  private static final int ANSWER_BYTES_MAX = 1 << 20;
  private static final int OK = 200;
  private static final int BAD_REQUEST = 400;
  private static final int NOT_FOUND = 404;
  private static final int CONFLICT = 409;

  @Override
  public Identity identityOf(MemberAddress member) throws IOException, InterruptedException {
    return answer(PeerMessage.IDENTITY, askConfigured(request(member, PeerPaths.IDENTITY)));
  }

  @Override
  public PrepareAnswer prepare(MemberAddress member, PrepareRequest request)
      throws IOException, InterruptedException {
    HttpResponse<byte[]> response = post(member, PeerPaths.PREPARE, PeerMessage.PREPARE, request);
    if (response.statusCode() == CONFLICT) {
      return new PrepareAnswer.Refused(text(response));
    }
    if (answer(PeerMessage.IDENTITY, response) instanceof Identity.Prepared prepared
        && prepared.attempt().equals(request.attempt())
        && prepared.name().equals(member.name())) {
      return new PrepareAnswer.Ready(prepared.incarnation(), knownVersion(response));
    }
    throw new IOException("unexpected response: the node is not prepared to create the cluster");
  }

  /** The cluster version that a reply says its sender knows; the lowest if it does not say. */
  static int knownVersion(HttpResponse<?> response) throws IOException {
    String version = response.headers().firstValue(PeerPaths.VERSION_HEADER).orElse("0");
    try {
      return Integer.parseInt(version);
    } catch (NumberFormatException e) {
      throw new IOException(
          response.uri().getAuthority()
              + " reported the invalid cluster version \""
              + version
              + "\"",
          e);
    }
  }

  /** Retries for a while, since the node may be busy or not up yet. An invitation is idempotent. */
  public PrepareAnswer invite(Invitation invitation, RetryPolicy retry)
      throws IOException, InterruptedException {
    long start = System.nanoTime();
    while (true) {
      try {
        return invite(invitation);
      } catch (WrongNode e) {
        throw e; // a retry would reach the same wrong node
      } catch (IOException e) {
        if (e.getCause() instanceof SSLException) {
          throw e; // the certificates don't match
        }
        Duration limit = isBusy(e) ? BUSY_LIMIT : ABSENCE_LIMIT;
        if (System.nanoTime() - start > limit.toNanos()
            || !retry.shouldRetry(String.valueOf(e.getMessage()))) {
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

  /** Whether the connection succeeded but the answer timed out. */
  private static boolean isBusy(IOException failure) {
    return failure.getCause() instanceof HttpTimeoutException timeout
        && !(timeout instanceof HttpConnectTimeoutException);
  }

  private PrepareAnswer invite(Invitation invitation) throws IOException, InterruptedException {
    HttpResponse<byte[]> response =
        post(invitation.node(), PeerPaths.INVITATION, PeerMessage.INVITATION, invitation);
    if (response.statusCode() == CONFLICT) {
      return new PrepareAnswer.Refused(text(response));
    }
    if (answer(PeerMessage.IDENTITY, response) instanceof Identity.Joined joined
        && joined.clusterId().equals(invitation.clusterId())
        && joined.name().equals(invitation.node().name())) {
      return new PrepareAnswer.Ready(joined.self().incarnation(), knownVersion(response));
    }
    throw new IOException("unexpected response: the node did not confirm that it has joined");
  }

  /** Addresses the node by name only, as it may not belong to a cluster yet. */
  private HttpRequest.Builder request(MemberAddress member, String path) {
    return transport
        .request(new PeerAddress("" + member.http(), PeerName.called(member.name())), path)
        .timeout(BOOTSTRAP_LIMIT);
  }

  /** Posts JSON, and falls back to text for a node of the first release, which rejects JSON. */
  private <Q> HttpResponse<byte[]> post(
      MemberAddress member, String path, PeerMessage<Q> kind, Q question)
      throws IOException, InterruptedException {
    HttpResponse<byte[]> response =
        askConfigured(
            request(member, path)
                .header("Content-Type", HttpReply.JSON)
                .POST(BodyPublishers.ofByteArray(kind.json(question))));
    return response.statusCode() == BAD_REQUEST
        ? askConfigured(request(member, path).POST(BodyPublishers.ofByteArray(kind.text(question))))
        : response;
  }

  /** Sends to an address that an operator gave; a failure explains what may be wrong with it. */
  private HttpResponse<byte[]> askConfigured(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    try {
      return ask(request);
    } catch (WrongNode e) {
      throw e;
    } catch (IOException e) {
      throw new IOException(reason(e), e);
    }
  }

  /** A readable reason; the JDK's exceptions often have no message. */
  private static String reason(IOException failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof UnresolvedAddressException) {
        return "its host name can't be resolved";
      }
      if (cause instanceof ProtocolException) { // its message has the raw bytes received
        return "the response is not HTTP; is it the Raft port?";
      }
    }
    String message = failure.getMessage();
    if (message != null) {
      return message;
    }
    return failure instanceof ConnectException ? "connection refused" : failure.toString();
  }

  private static String text(HttpResponse<byte[]> response) {
    return new String(response.body(), UTF_8).strip();
  }

  /** Empty if the member runs an earlier release, which keeps no record of starts. */
  public Optional<StartMessage> exchangeStarts(PeerAddress member, StartMessage message)
      throws IOException, InterruptedException {
    HttpResponse<byte[]> response =
        ask(
            transport
                .request(member, PeerPaths.STARTS)
                .timeout(ANSWER_LIMIT)
                .POST(BodyPublishers.ofByteArray(PeerJson.of(message).toBytes())));
    return response.statusCode() == NOT_FOUND
        ? Optional.empty()
        : Optional.of(JsonObject.parse(checked(response).body(), PeerJson::startMessage));
  }

  /** Empty if the member does not answer, or answers with another incarnation. */
  public Optional<NodeState> state(UUID cluster, Member member, int shard)
      throws InterruptedException {
    return Optional.ofNullable(states(cluster, List.of(member), shard, _ -> {}).get(member));
  }

  /** Asks the members in parallel; those that don't answer are left out. */
  public Map<Member, NodeState> states(UUID cluster, List<Member> members)
      throws InterruptedException {
    return states(cluster, members, 0, _ -> {});
  }

  /** Calls {@code onAnswer} as each answer arrives, on any thread. */
  public Map<Member, NodeState> states(
      UUID cluster, List<Member> members, int shard, Consumer<Member> onAnswer)
      throws InterruptedException {
    String target =
        STATUS_PATH
            + "?"
            + PeerPaths.BRIEF_PARAMETER
            + "=true&"
            + ShardTable.SHARD_PARAMETER
            + "="
            + shard;
    Map<Member, NodeState> states = new ConcurrentHashMap<>();
    CountDownLatch ended = new CountDownLatch(members.size());
    for (Member member : members) {
      long askedNanos = System.nanoTime();
      var _ =
          transport
              .startCall(PeerRequest.get(PeerAddress.of(cluster, member), target, ANSWER_LIMIT))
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
    boolean _ = ended.await(2 * ANSWER_LIMIT.toNanos(), TimeUnit.NANOSECONDS);
    return new HashMap<>(states);
  }

  /** To be called when the reply arrives, since clocks are compared by the round trip. */
  private static Optional<NodeState> stateIn(PeerReply reply, long askedNanos) {
    try {
      return reply.status() == OK
          ? Optional.of(NodeState.parse(reply.body(), askedNanos, System.nanoTime()))
          : Optional.empty();
    } catch (IOException | NumberFormatException e) {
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

  /** Gets {@code path} from all other members in parallel; those that don't answer are left out. */
  public <A> List<A> askOthers(ShardReplica replica, String path, JsonObject.Reader<A> reader)
      throws InterruptedException {
    List<Member> others =
        replica.membership().present().all().stream()
            .filter(member -> !member.id().equals(replica.self().id()))
            .toList();
    UUID cluster = replica.clusterId();
    Question<Member, A> question =
        member -> JsonObject.parse(get(PeerAddress.of(cluster, member), path), reader);
    return List.copyOf(askAll(others, question).values());
  }

  /** What members say about their replicas, by member id; those that don't answer are left out. */
  public Map<String, NodeReport> reports(UUID cluster, List<Member> members)
      throws InterruptedException {
    Question<Member, NodeReport> question =
        member -> {
          PeerReply reply =
              transport.call(
                  PeerRequest.get(PeerAddress.of(cluster, member), NodeReport.PATH, ANSWER_LIMIT));
          if (reply.status() != OK) {
            throw new IOException(member.name() + " answered with status " + reply.status());
          }
          return JsonObject.parse(reply.body(), NodeReport::of);
        };
    Map<String, NodeReport> reports = new TreeMap<>();
    askAll(members, question).values().forEach(report -> reports.put(report.memberId(), report));
    return reports;
  }

  /** Fails unless the member has started its replica of the shard. */
  public HeldBlocks blocks(UUID cluster, Member member, int shard)
      throws IOException, InterruptedException {
    String target = HeldBlocks.TARGET + "&" + ShardTable.SHARD_PARAMETER + "=" + shard;
    HttpResponse<byte[]> response =
        transport.send(
            transport
                .request(PeerAddress.of(cluster, member), target)
                .timeout(ANSWER_LIMIT)
                .build(),
            BodyHandlers.limiting(BodyHandlers.ofByteArray(), HeldBlocks.ANSWER_BYTES_MAX));
    return JsonObject.parse(checked(response).body(), HeldBlocks::read);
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
    return get(node, STATUS_PATH);
  }

  /** The local member list of whichever member of the cluster is at that address now. */
  public Optional<MembersReport> members(UUID cluster, String http) throws InterruptedException {
    try {
      PeerAddress member = new PeerAddress(http, PeerName.anyOf(cluster));
      return Optional.of(MembersReport.parse(get(member, PeerPaths.MEMBERS + "?local=true")));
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

  public CommandAnswer command(
      Member node, ShardReplica shard, String path, Map<String, String> parameters, Duration limit)
      throws IOException, InterruptedException {
    StringBuilder query = new StringBuilder("?" + ShardTable.SHARD_PARAMETER + "=" + shard.shard());
    new TreeMap<>(parameters)
        .forEach((name, value) ->
            query.append('&').append(name).append('=').append(URLEncoder.encode(value, UTF_8)));
    HttpResponse<byte[]> response =
        ask(
            transport
                .request(PeerAddress.of(shard.clusterId(), node), path + query)
                .timeout(limit)
                .POST(BodyPublishers.noBody()));
    return new CommandAnswer(response.statusCode(), text(response));
  }

  public record CommandAnswer(int status, String text) {}

  private byte[] get(PeerAddress node, String path) throws IOException, InterruptedException {
    return checked(ask(transport.request(node, path).timeout(ANSWER_LIMIT))).body();
  }

  private HttpResponse<byte[]> ask(HttpRequest.Builder request)
      throws IOException, InterruptedException {
    return transport.send(
        request.header("Accept", HttpReply.JSON).build(),
        BodyHandlers.limiting(BodyHandlers.ofByteArray(), ANSWER_BYTES_MAX));
  }

  private static <T> T answer(PeerMessage<T> kind, HttpResponse<byte[]> response)
      throws IOException {
    return kind.read(
        response.headers().firstValue("Content-Type").orElse(null), checked(response).body());
  }

  private static HttpResponse<byte[]> checked(HttpResponse<byte[]> response) throws IOException {
    return switch (response.statusCode()) {
      case OK -> response;
      case NOT_FOUND -> throw new IOException("the server at that address is not a raft-tsdb node");
      default -> throw new IOException(response.statusCode() + ": " + text(response));
    };
  }
}
