package io.rafttsdb.node.cluster.members;

import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.health.PeerMonitor;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.members.JoinJob.JoinGoal;
import io.rafttsdb.node.cluster.messages.MembersReport;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerMessage;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.LeaderRequest;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.RequestRelay;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lists and changes the members. Any node accepts a request and forwards it to the leader. See
 * docs/http-api.md.
 */
public final class MembersEndpoints implements AutoCloseable {

  private static final String MEMBER_PATH = "/api/v1/cluster/members/{name}";
  private static final Duration VERIFY_LIMIT = Duration.ofSeconds(45);

  private static final String VERIFY_PATH = "/api/v1/cluster/members/{name}/verify/{step}";
  private static final String STATUS_PATH = "/api/v1/cluster/members/{name}/status";
  private static final String REPLACE_PATH = "/api/v1/cluster/members/{name}/replace";
  private static final String DRAIN_PATH = "/api/v1/cluster/members/{name}/drain";
  private static final String LEADER_PATH = "/api/v1/cluster/leader";
  private static final Duration WAIT_DEFAULT = Duration.ofSeconds(20);
  private static final Duration WAIT_MAX = Duration.ofSeconds(60);

  /** Extra time for a forwarded request, on top of the leader's own wait. */
  private static final Duration GRACE = Duration.ofSeconds(25);

  private static final int RAFT_PORT_OFFSET = 1000;

  private final Bootstrap bootstrap;
  private final ShardTable table;
  private final MembershipChanges changes;
  private final PeerClient peers;
  private final ShardLeaders leaders;
  private final RequestRelay relay;
  private final SpareCheck spare;
  private final HealingLoop healing;

  public MembersEndpoints(
      Bootstrap bootstrap,
      ClusterStore store,
      PeerClient peers,
      PeerMonitor monitor,
      ShardLeaders leaders,
      InstantSource clock) {
    this.bootstrap = bootstrap;
    this.table = store.table();
    this.changes = new MembershipChanges(table, peers, new ReplicaMoves(store, monitor));
    this.peers = peers;
    this.leaders = leaders;
    this.relay = new RequestRelay(table, peers.transport());
    this.spare = new SpareCheck(leaders, peers);
    this.healing = new HealingLoop(bootstrap, store, monitor, changes, spare, clock);
  }

  public void start(LoopFailures failures) {
    healing.start(failures);
  }

  public void register(Router.Builder router) {
    spare.register(router);
    PeerRoutes.MEMBERS.register(router, this::members);
    router
        .post(
            PeerRoutes.MEMBERS.path(),
            Access.ADMIN,
            request -> answer(request, Repeat.SAFE, this::add))
        .get(STATUS_PATH, Access.READ, this::status)
        .getOrPost(VERIFY_PATH, Access.ADMIN, this::verify)
        // A leader of 0.4.0 lets a second removal hit a namesake, and a second move to no named
        // node could undo the first.
        .add(
            "DELETE",
            MEMBER_PATH,
            Access.ADMIN,
            request -> answer(request, Repeat.NEVER, this::remove))
        .post(REPLACE_PATH, Access.ADMIN, request -> answer(request, Repeat.SAFE, this::replace))
        .add(
            "DELETE",
            REPLACE_PATH,
            Access.ADMIN,
            request -> answer(request, Repeat.SAFE, this::cancelReplacement))
        .post(DRAIN_PATH, Access.ADMIN, request -> answer(request, Repeat.SAFE, this::drain))
        .add(
            "DELETE",
            DRAIN_PATH,
            Access.ADMIN,
            request -> answer(request, Repeat.SAFE, this::drain))
        .post(
            LEADER_PATH,
            Access.ADMIN,
            request ->
                answer(
                    request,
                    request.parameter("to") == null ? Repeat.NEVER : Repeat.SAFE,
                    this::moveLeader));
  }

  /** The identity and the replicas of this node, once it has joined a cluster. */
  private record LocalNode(Identity.Joined identity, ShardReplica replica, ShardMap shards) {}

  @FunctionalInterface
  private interface LeaderAction {
    ChangeResult run(HttpRequest request, LocalNode leader, Duration wait)
        throws BadParameter, InterruptedException;
  }

  private static final class BadParameter extends Exception {
    private static final long serialVersionUID = 1L;

    BadParameter(String message) {
      super(message);
    }
  }

  private HttpReply members(HttpRequest request) throws InterruptedException {
    ShardMap shards = table.current();
    if (shards.isEmpty()) {
      return HttpReply.unavailable(table.refusal());
    }
    if (shards.home().isLeader()) {
      return fullReport(shards);
    }
    if (!"true".equals(request.parameter("local"))) {
      try {
        return leaders.call(
            LeaderRequest.passed(Placement.HOME_SHARD, request, Repeat.SAFE, GRACE)
                .withElectionWait(Duration.ZERO),
            _ -> fullReport(shards));
      } catch (StoreUnavailable e) {
        // what this node knows is better than nothing
      }
    }
    return HttpReply.json(MembersReport.local(shards));
  }

  private HttpReply fullReport(ShardMap shards) throws InterruptedException {
    return HttpReply.json(MembersReport.full(peers, shards, changes.text()));
  }

  private HttpReply status(HttpRequest request) throws InterruptedException {
    return askMember(request, node -> HttpReply.of(200, HttpReply.JSON, peers.status(node)));
  }

  /** The steps of {@code raft-tsdb verify}, none of which changes data. */
  private HttpReply verify(HttpRequest request) throws InterruptedException {
    String step = request.segment("step");
    if (!List.of("status", "scrub", "freeze", "check").contains(step)) {
      return HttpReply.text(404, "expected the step status, scrub, freeze or check");
    }
    PeerMessage message =
        PeerMessage.of(request.method(), "/api/v1/cluster/" + step)
            .withAll(request.parameters(), List.of(ShardTable.SHARD_PARAMETER, "name")::contains);
    return askMember(request, node -> relay.toNode(node, message, VERIFY_LIMIT));
  }

  /** For a client outside the nodes' network, which can't reach the member's address. */
  private HttpReply askMember(
      HttpRequest request, PeerClient.Question<PeerAddress, HttpReply> question)
      throws InterruptedException {
    if (table.current().isEmpty()) {
      return HttpReply.unavailable(table.refusal());
    }
    String name = request.segment("name");
    String incarnation = request.parameter("incarnation");
    Optional<PeerAddress> member =
        relay.find(each ->
            each.name().equals(name)
                && (incarnation == null || each.incarnation().equals(incarnation)));
    if (member.isEmpty()) {
      return HttpReply.text(404, "the cluster has no member " + name);
    }
    try {
      return question.ask(member.get());
    } catch (IOException e) {
      return HttpReply.unavailable(name + " does not answer: " + FailureText.of(e));
    }
  }

  private HttpReply answer(HttpRequest request, Repeat repeat, LeaderAction action)
      throws InterruptedException {
    ShardMap shards = table.current();
    boolean hadNamesake = hasNamesake(request);
    try {
      Duration wait = wait(request);
      if (shards.isEmpty()) {
        return HttpReply.unavailable(table.refusal());
      }
      int shard = shard(request);
      if (shards.replica(shard).isEmpty() && shards.placement().row(shard).isEmpty()) {
        return HttpReply.text(
            404,
            "the cluster has no shard " + shard + "; its shards are " + shards.routes().shards());
      }
      return leaders.call(
          LeaderRequest.passed(shard, request, repeat, wait.plus(GRACE)).withElectionWait(wait),
          leader -> run(action, request, leader, wait));
    } catch (BadParameter e) {
      return HttpReply.text(400, String.valueOf(e.getMessage()));
    } catch (StoreUnavailable e) {
      if (repeat == Repeat.SAFE || !e.isUnanswered()) {
        return HttpReply.unavailable(e.getMessage() + "; try again");
      }
      return hadNamesake || hasNamesake(request)
          ? HttpReply.text(
              409, // clients repeat after a 503
              e.getMessage() + "; repeat it only if the list of members still has that name twice")
          : HttpReply.unavailable(e.getMessage() + "; list the members before you repeat it");
    }
  }

  private boolean hasNamesake(HttpRequest request) {
    String name = request.segments().getOrDefault("name", "");
    return table.members().filter(members -> members.named(name).size() > 1).isPresent();
  }

  private static int shard(HttpRequest request) throws BadParameter {
    String name = ShardTable.SHARD_PARAMETER;
    return request.path().equals(LEADER_PATH) && request.parameter(name) != null
        ? parsed(name, required(request, name), Integer::valueOf)
        : Placement.HOME_SHARD;
  }

  private @Nullable HttpReply run(
      LeaderAction action, HttpRequest request, ShardReplica leader, Duration wait)
      throws BadParameter, InterruptedException {
    ShardMap shards = table.current();
    return !shards.isEmpty() && bootstrap.identity() instanceof Identity.Joined joined
        ? reply(action.run(request, new LocalNode(joined, leader, shards), wait))
        : HttpReply.unavailable(table.refusal());
  }

  private static @Nullable HttpReply reply(ChangeResult result) {
    return switch (result) {
      case ChangeResult.Done(String text) -> HttpReply.text(200, text);
      case ChangeResult.Underway(String text) -> HttpReply.text(202, text);
      case ChangeResult.Refused(String text) -> HttpReply.text(409, text);
      case ChangeResult.NoMember(String text) -> HttpReply.text(404, text);
      case ChangeResult.NotNow(String text) -> HttpReply.unavailable(text);
      case ChangeResult.LeaderElsewhere() -> null;
    };
  }

  private ChangeResult add(HttpRequest request, LocalNode leader, Duration wait)
      throws BadParameter, InterruptedException {
    String name = required(request, "name");
    String http = required(request, "http");
    JoinGoal goal = goal(JoinGoal.Kind.ADD, name, http, request.parameter("raft"));
    return changes.join(goal, isForced(request), leader.identity, leader.shards, wait);
  }

  private ChangeResult replace(HttpRequest request, LocalNode leader, Duration wait)
      throws BadParameter, InterruptedException {
    String name = request.segment("name");
    List<Member> lost = leader.replica.membership().present().named(name);
    if (lost.isEmpty()) {
      return new ChangeResult.NoMember("the cluster has no member " + name);
    }
    String http = request.parameter("http");
    String raft = request.parameter("raft");
    if (http == null) {
      http = lost.getFirst().httpAddress();
      raft = raft == null ? lost.getFirst().raftAddress() : raft;
    }
    JoinGoal goal = goal(JoinGoal.Kind.REPLACE, name, http, raft);
    return changes.join(goal, isForced(request), leader.identity, leader.shards, wait);
  }

  private ChangeResult cancelReplacement(HttpRequest request, LocalNode leader, Duration wait)
      throws InterruptedException {
    return changes.cancelReplacement(request.segment("name"), isForced(request), leader.shards);
  }

  private ChangeResult remove(HttpRequest request, LocalNode leader, Duration wait)
      throws InterruptedException {
    return changes.remove(request.segment("name"), isForced(request), leader.shards);
  }

  private ChangeResult drain(HttpRequest request, LocalNode leader, Duration wait)
      throws InterruptedException {
    boolean isCancelled = request.method().equals("DELETE");
    return changes.drain(request.segment("name"), isCancelled, leader.shards, wait);
  }

  private ChangeResult moveLeader(HttpRequest request, LocalNode leader, Duration wait)
      throws InterruptedException {
    return changes.moveLeader(request.parameter("to"), leader.replica, wait);
  }

  private static boolean isForced(HttpRequest request) {
    return "true".equals(request.parameter("force"));
  }

  private static JoinGoal goal(JoinGoal.Kind kind, String name, String http, @Nullable String raft)
      throws BadParameter {
    Address at = parsed("http", http, Address::parse);
    try {
      Address raftAt =
          raft == null
              ? at.withPort(at.port() + RAFT_PORT_OFFSET)
              : parsed("raft", raft, Address::parse);
      return new JoinGoal(kind, new MemberAddress(name, at, raftAt));
    } catch (IllegalArgumentException e) {
      throw new BadParameter(String.valueOf(e.getMessage()));
    }
  }

  private static <T> T parsed(String name, String text, Function<String, T> parser)
      throws BadParameter {
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException e) {
      throw new BadParameter(name + ": " + e.getMessage());
    }
  }

  private static String required(HttpRequest request, String name) throws BadParameter {
    String value = request.parameter(name);
    if (value == null || value.isEmpty()) {
      throw new BadParameter("the parameter " + name + " is missing");
    }
    return value;
  }

  private static Duration wait(HttpRequest request) throws BadParameter {
    String text = request.parameter("wait");
    Duration wait = text == null ? WAIT_DEFAULT : parsed("wait", text, PrometheusDuration::parse);
    return wait.compareTo(WAIT_MAX) < 0 ? wait : WAIT_MAX;
  }

  /** Aborts a change in progress. Repeating the request, here or on the next leader, resumes it. */
  @Override
  public void close() {
    healing.close();
    changes.close();
  }
}
