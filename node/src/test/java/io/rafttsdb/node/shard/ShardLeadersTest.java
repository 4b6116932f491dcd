package io.rafttsdb.node.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.cluster.messages.ShardPeers;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.PeerFilter;
import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.node.http.PlainServer;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.retention.AdminRequests;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RaftNode;
import io.rafttsdb.raft.ReplicaConfig;
import io.rafttsdb.raft.ReplicaConfig.FirstRole;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ReplicaLimits;
import io.rafttsdb.raft.ReplicaSetup;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.StartupCheck;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.Slow;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** A real Raft group of three, whose HTTP answers the test makes up. */
@Slow
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ShardLeadersTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final UUID CLUSTER = new UUID(5, 6);

  private final PeerTransport transport = new PeerTransport(null);
  private final List<RaftNode> nodes = new ArrayList<>();
  private final List<HttpServer> servers = new ArrayList<>();
  private final Queue<Integer> asked = new ConcurrentLinkedQueue<>();
  private final AtomicInteger probes = new AtomicInteger();
  private volatile CountDownLatch thawed = new CountDownLatch(0);
  private volatile Router.Handler firstLeader = _ -> HttpReply.noContent();

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    List<Member> members = new ArrayList<>();
    for (int port : FreePorts.take(3)) {
      int node = members.size();
      PeerName name = new PeerName(CLUSTER.toString(), "n" + node, "abc");
      servers.add(PlainServer.start(router(node), null, new PeerFilter(() -> name, _ -> {})));
      String http = "127.0.0.1:" + servers.getLast().address().getPort();
      members.add(new Member("n" + node, "abc", "127.0.0.1:" + port, http));
    }
    for (Member self : members) {
      nodes.add(startRaft(self, members, directory.resolve(self.name())));
    }
  }

  private Router router(int node) {
    return Router.builder()
        .get(
            "/-/healthy",
            Access.ANYONE,
            _ -> {
              thawed.await();
              probes.incrementAndGet();
              return HttpReply.noContent();
            })
        .post(
            "/work",
            Access.ANYONE,
            request -> {
              asked.add(node);
              return node == 0 ? firstLeader.handle(request) : HttpReply.text(200, "successor");
            })
        .build();
  }

  private RaftNode startRaft(Member self, List<Member> members, Path directory) throws Exception {
    ReplicaConfig config =
        new ReplicaConfig(
            CLUSTER,
            0,
            self,
            self.raftAddress(),
            members,
            directory,
            new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0),
            SettingsChange.NONE,
            BlockPolicy.DEFAULT,
            ReplicaLimits.DEFAULT,
            FirstRole.VOTER);
    ShardPeers peers = new ShardPeers(transport, CLUSTER, 0, 0);
    return RaftNode.start(
        StartupCheck.all(List.of(new ReplicaSetup(config, peers, peers, () -> Long.MAX_VALUE))),
        new UlidSource(InstantSource.system(), new Random(1), () -> true),
        (reason, cause) -> {
          throw new AssertionError(reason, cause);
        },
        null,
        () -> false,
        () -> {});
  }

  @BeforeEach
  void reset() {
    thawed.countDown();
    asked.clear();
    elect(0);
  }

  @AfterAll
  void stop() throws Exception {
    thawed.countDown();
    for (RaftNode node : nodes) {
      node.close();
    }
    servers.forEach(HttpServer::close);
    transport.close();
  }

  @Test
  void aRepeatableRequestGoesFromAFrozenLeaderToTheNext() throws Exception {
    firstLeader = _ -> freeze();
    assertThat(call(Repeat.SAFE)).isEqualTo("successor");
    assertThat(asked).containsExactly(0, 1);
  }

  @Test
  void anyOtherRequestStopsWaitingAndIsNotRepeated() {
    firstLeader = _ -> freeze();
    assertThatThrownBy(() -> call(Repeat.NEVER))
        .isInstanceOfSatisfying(StoreUnavailable.class, e -> assertThat(e.isUnanswered()).isTrue())
        .hasMessage(
            "the leader of shard 0, n0, did not answer, and may have carried out the request:"
                + " another node has become the leader");
    assertThat(asked).containsExactly(0);
  }

  @Test
  void anUnansweredDeleteIsNotRepeatedInANewShardEither() throws Exception {
    List<HttpRequest> received = new CopyOnWriteArrayList<>();
    firstLeader =
        request -> {
          received.add(request);
          return received.size() == 1 ? HttpReply.noContent() : freeze();
        };
    var _ = call(Repeat.SAFE); // stands for a client's request
    ShardTable table = new ShardTable();
    table.running(nodes.get(2));
    assertThatThrownBy(() ->
            AdminRequests.toNewShard(
                new ShardLeaders(table, transport), received.getFirst(), LIMIT))
        .hasMessageContaining("may have carried out the request");
    assertThat(asked).containsExactly(0, 0);
  }

  @Test
  void aRequestThatMovesTheLeadershipGetsItsAnswer() throws Exception {
    firstLeader =
        _ -> {
          elect(1);
          probes.set(0);
          await("longer than it may be silent").atMost(LIMIT).until(() -> probes.get() > 35);
          return HttpReply.text(200, "moved");
        };
    assertThat(call(Repeat.NEVER)).isEqualTo("moved");
    assertThat(asked).containsExactly(0);
  }

  @Test
  void anyRequestThatIsTurnedAwayGoesToTheNextLeader() throws Exception {
    firstLeader =
        _ -> {
          elect(1);
          return ShardLeaders.misdirected(new ShardMap(nodes.getFirst().shards()), 0);
        };
    assertThat(call(Repeat.NEVER)).isEqualTo("successor");
  }

  /** The node that passed it on may have had it done by the next leader long ago. */
  @Test
  void aFormerLeaderDoesNotPassOnWhatItWasPassed() throws Exception {
    List<HttpRequest> received = new CopyOnWriteArrayList<>();
    firstLeader =
        request -> {
          received.add(request);
          return HttpReply.noContent();
        };
    var _ = call(Repeat.SAFE); // stands for a client's request
    var _ = call(2, LeaderRequest.passed(0, received.getLast(), Repeat.SAFE, LIMIT));
    elect(1);
    assertThat(call(0, LeaderRequest.passed(0, received.getLast(), Repeat.SAFE, LIMIT)))
        .contains("no longer the leader");
    assertThat(asked).containsOnly(0);
  }

  private HttpReply freeze() throws InterruptedException {
    CountDownLatch frozen = new CountDownLatch(1);
    thawed = frozen;
    elect(1);
    frozen.await();
    return HttpReply.text(200, "too late");
  }

  private String call(Repeat repeat) throws Exception {
    var work = PeerRoute.of("POST", "/work", Access.ANYONE, LIMIT);
    return call(2, LeaderRequest.of(0, work, PeerRoute.None.NONE, repeat));
  }

  private String call(int node, LeaderRequest request) throws Exception {
    ShardTable table = new ShardTable();
    table.running(nodes.get(node));
    return new ShardLeaders(table, transport).call(request, _ -> HttpReply.noContent()).bodyText();
  }

  private void elect(int node) {
    List<ShardReplica> replicas = nodes.stream().map(each -> each.shards().getFirst()).toList();
    Member wanted = replicas.get(node).self();
    await()
        .atMost(LIMIT)
        .ignoreExceptionsInstanceOf(ReplicaFailure.class)
        .until(() -> {
          for (ShardReplica each : replicas) {
            if (each.isLeader()) {
              each.membership().transfer(wanted, Duration.ofSeconds(3));
            }
          }
          return replicas.stream().allMatch(each -> wanted.equals(each.leader()));
        });
  }
}
