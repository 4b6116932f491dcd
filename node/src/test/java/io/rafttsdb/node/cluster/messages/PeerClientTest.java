package io.rafttsdb.node.cluster.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap.Outcome;
import io.rafttsdb.node.cluster.bootstrap.BootstrapEndpoints;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.Identity.ClusterMember;
import io.rafttsdb.node.cluster.identity.Identity.ClusterShape;
import io.rafttsdb.node.cluster.identity.Identity.IdentityText;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareAnswer;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.config.NodeConfig.AlertmanagerAccess;
import io.rafttsdb.node.config.NodeConfig.BackupPolicy;
import io.rafttsdb.node.config.NodeConfig.QueryPolicy;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.PeerFilter;
import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.node.http.PlainServer;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRequest;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.Integration;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The bootstrap over real HTTP on loopback, with real directories. */
@Integration
final class PeerClientTest {

  private static final ClusterShape SHAPE = new ClusterShape(1000, 1);

  @TempDir Path temporary;
  private final PeerTransport transport = new PeerTransport(null);
  private final PeerClient peers = new PeerClient(transport);
  private final List<AutoCloseable> open = new ArrayList<>(List.of(transport));
  private List<MemberAddress> members = List.of();

  @BeforeEach
  void choosePorts() throws IOException {
    List<Integer> ports = FreePorts.take(6);
    members = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      members.add(
          new MemberAddress(
              "node" + (i + 1),
              new Address("127.0.0.1", ports.get(2 * i)),
              new Address("127.0.0.1", ports.get(2 * i + 1))));
    }
  }

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable each : open.reversed()) {
      each.close();
    }
  }

  @Test
  void threeNodesBecomeOneClusterAndStayItAfterARestart() throws Exception {
    List<Bootstrap> nodes = List.of(start(0, null), start(1, null), start(2, null));

    Outcome.Done decided = (Outcome.Done) nodes.get(0).round();
    assertThat(decided.identity().seenBy("node2").foundersVersion())
        .isEqualTo(ClusterVersions.KNOWN);
    for (Bootstrap node : nodes) {
      assertThat(node.round()).isEqualTo(new Outcome.Done(decided.identity().seenBy(node.name())));
    }

    closeAll();
    open.clear();
    assertThat(start(1, null).identity()).isEqualTo(decided.identity().seenBy("node2"));
  }

  @Test
  void anUnreachableNodeIsReported() throws Exception {
    Bootstrap coordinator = start(0, null);
    start(1, null);

    assertThat(reason(coordinator))
        .contains("node3 at " + members.get(2).http() + " does not answer (connection refused)");
  }

  @Test
  void aNodeWithAnotherConfigurationIsNamed() throws Exception {
    Bootstrap coordinator = start(0, null);
    start(1, null);
    start(2, Duration.ofMinutes(30));

    assertThat(reason(coordinator))
        .contains("node3 at " + members.get(2).http() + " refused to create the cluster")
        .contains("min-block-duration 30m, the coordinator's 2h");
    assertThat(coordinator.identity()).isInstanceOf(Identity.Prepared.class);
  }

  @Test
  void anotherProgramAtTheAddressIsNamed() throws Exception {
    Bootstrap coordinator = start(0, null);
    start(1, null);
    open.add(PlainServer.start(members.get(2).http().resolve(), Router.builder().build()));

    assertThat(reason(coordinator)).contains("got 404 from a server that is not a raft-tsdb node");
  }

  @Test
  void anotherNodeAtTheAddressIsNamed() throws Exception {
    Bootstrap coordinator = start(0, null);
    Bootstrap second = start(1, null);
    Router.Builder router = Router.builder();
    new BootstrapEndpoints(second).register(router);
    listen(members.get(2).http(), "node2", router);

    assertThat(reason(coordinator)).contains("got a response from node2");
  }

  @Test
  void anUnresolvableHostNameIsReported() throws Exception {
    members.set(
        1, new MemberAddress("node2", new Address("nobody.invalid", 1), members.get(1).raft()));

    assertThat(reason(start(0, null))).contains("its host name can't be resolved");
  }

  @Test
  void aConfigurationThatDiffersFromTheClusterIsRefused() throws Exception {
    NodeConfig alone = config(0, null, List.of(members.get(0)));
    try (DataDirectory directory = DataDirectory.open(alone.storagePath(), "node1")) {
      Bootstrap.of(alone, directory, new SplittableRandom(1), peers).round();

      Bootstrap.of(
          config(0, null, members), directory, new SplittableRandom(1), peers); // no word of it
      assertThat(refusal(config(0, Duration.ofHours(1), List.of(members.get(0))), directory))
          .contains("min-block-duration is 1h")
          .contains("was created with 2h");
      MemberAddress moved =
          new MemberAddress("node1", members.get(1).http(), members.get(0).raft());
      assertThat(refusal(config(0, null, List.of(moved)), directory))
          .contains("but the cluster")
          .contains("knows it as [node1 (" + members.get(0).http());
      MemberAddress renamed =
          new MemberAddress("node9", members.get(0).http(), members.get(0).raft());
      NodeConfig other =
          new NodeConfig(
              "node9",
              renamed.http(),
              renamed.raft(),
              false,
              List.of(renamed),
              true,
              alone.storagePath(),
              null,
              null,
              null,
              SettingsChange.NONE,
              BlockPolicy.DEFAULT,
              1 << 30,
              1 << 20,
              0,
              false,
              List.of(),
              Set.of(),
              1,
              "",
              1,
              Duration.ZERO,
              null,
              true,
              QueryPolicy.DEFAULT,
              Duration.ZERO,
              0,
              List.of(),
              new AlertmanagerAccess(null, null, null),
              new BackupPolicy(null, Duration.ofHours(6), 28, null),
              new NodeConfig.HealingPolicy(false, false, Duration.ZERO),
              null,
              List.of());
      assertThat(refusal(other, directory)).contains("belongs to the node node1");
    }
  }

  @Test
  void aNodeWaitingToJoinAcceptsAnInvitation() throws Exception {
    MemberAddress node = members.get(1);
    Bootstrap founder = start(0, null);
    Bootstrap waiting = start(1, null, true);
    UUID cluster = new UUID(3, 4);
    Invitation invitation =
        new Invitation(
            cluster, SHAPE, node, List.of(new ClusterMember(members.get(2), "0123456789abcdef")));
    assertThat(reason(waiting)).contains("waiting to be added to a cluster");
    waiting.missed(PeerName.called("node2"));
    waiting.missed(new PeerName(cluster.toString(), "node3", "0123456789abcdef"));
    assertThat(reason(waiting)).as("somebody else is missed").contains("add-node node2");
    waiting.missed(new PeerName(cluster.toString(), "node2", "0123456789abcdef"));
    assertThat(reason(waiting)).contains("the cluster " + cluster + " has a member node2");
    assertThat(
            refusal(
                peers.invite(
                    new Invitation(cluster, SHAPE, members.get(0), List.of()), why -> false)))
        .contains("set join = true");

    PrepareAnswer answer = peers.invite(invitation, why -> false);
    String incarnation = incarnation(answer);
    assertThat(peers.invite(invitation, why -> false)).isEqualTo(answer);
    assertThat(waiting.identity())
        .isInstanceOfSatisfying(
            Identity.Joined.class,
            joined -> {
              assertThat(joined.clusterId()).isEqualTo(cluster);
              assertThat(joined.self()).isEqualTo(new ClusterMember(node, incarnation));
              assertThat(joined.origin()).isEqualTo(Identity.Origin.ADDED);
            });
    assertThat(
            refusal(
                peers.invite(new Invitation(new UUID(5, 6), SHAPE, node, List.of()), why -> false)))
        .contains("it belongs to the cluster " + cluster);

    waiting.leave();
    assertThat(reason(waiting)).contains("was removed from the cluster " + cluster);
    assertThat(refusal(peers.invite(invitation, why -> false))).contains("empty data directory");
    assertThat(founder.identity()).isInstanceOf(Identity.Empty.class);
  }

  @Test
  void aWipedFounderRejoinsOnlyItsOwnCluster() throws Exception {
    NodeConfig alone = config(0, null, List.of(members.get(0)));
    DataDirectory directory = DataDirectory.open(alone.storagePath(), "node1");
    open.add(directory);
    Bootstrap first = Bootstrap.of(alone, directory, new SplittableRandom(1), peers);
    first.round();
    Router.Builder router = Router.builder();
    new BootstrapEndpoints(first).register(router);
    listen(alone.httpBind(), "node1", router);
    UUID cluster = ((Identity.Joined) first.identity()).clusterId();
    MemberAddress node = members.get(1);
    Bootstrap wiped = start(1, null);
    assertThat(reason(wiped)).contains("add-node node2");
    wiped.missed(new PeerName(cluster.toString(), "node2", "0123456789abcdef"));
    assertThat(reason(wiped)).contains("which has a member node2", "replace-node node2");
    assertThat(
            refusal(
                peers.invite(new Invitation(new UUID(5, 6), SHAPE, node, List.of()), why -> false)))
        .contains("join = true");
    peers.invite(new Invitation(cluster, SHAPE, node, List.of()), why -> false);
    assertThat(wiped.identity()).isInstanceOf(Identity.Joined.class);
  }

  @Test
  void aNodeThatIsNotUpYetIsAskedAgain() throws Exception {
    UUID cluster = new UUID(3, 4);
    List<String> told = new ArrayList<>();
    PrepareAnswer answer =
        peers.invite(
            new Invitation(cluster, SHAPE, members.get(1), List.of()),
            why -> {
              told.add(why);
              return isStarted();
            });
    assertThat(told).containsExactly("connection refused");
    assertThat(incarnation(answer)).isNotEmpty();
  }

  @Test
  void anAnswerThatCannotBeReadCountsAsNone() throws Exception {
    Bootstrap coordinator = start(0, null);
    start(1, null);
    HttpReply text =
        HttpReply.of(200, HttpReply.TEXT, IdentityText.encode(new Identity.Empty("node3")));
    listen(
        members.get(2).http(),
        "node3",
        Router.builder().get(PeerRoutes.IDENTITY.path(), Access.ANYONE, _ -> text));

    assertThat(reason(coordinator))
        .contains("node3 at " + members.get(2).http() + " does not answer (the JSON is malformed)");
    assertThat(coordinator.identity()).isInstanceOf(Identity.Empty.class);
  }

  @Test
  void aRequestThatCannotBeReadIsRefused() throws Exception {
    Bootstrap waiting = start(1, null, true);
    PeerAddress to = new PeerAddress(members.get(1).http().toString(), PeerName.called("node2"));
    byte[] text = "raft-tsdb invitation 1\n".getBytes(UTF_8);

    PeerReply answer =
        transport.call(
            PeerRequest.of(to, "POST", PeerRoutes.INVITATION.path(), text, Duration.ofMinutes(1)));

    assertThat(answer.status()).isEqualTo(400);
    assertThat(answer.text()).isEqualTo("invalid invitation: the JSON is malformed");
    assertThat(waiting.identity()).isInstanceOf(Identity.Empty.class);
  }

  private static String incarnation(PrepareAnswer answer) {
    return answer instanceof PrepareAnswer.Ready(String incarnation, _) ? incarnation : "";
  }

  private static String refusal(PrepareAnswer answer) {
    return answer instanceof PrepareAnswer.Refused(String reason) ? reason : "";
  }

  private boolean isStarted() {
    try {
      start(1, null, true);
      return true;
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  private String refusal(NodeConfig config, DataDirectory directory)
      throws IOException, StartRefused {
    try {
      Bootstrap.of(config, directory, new SplittableRandom(1), peers);
    } catch (ConfigError e) {
      return String.valueOf(e.getMessage());
    }
    throw new AssertionError("not refused");
  }

  private static String reason(Bootstrap bootstrap) throws Exception {
    return bootstrap.round() instanceof Outcome.Waiting(String reason) ? reason : "";
  }

  private NodeConfig config(int index, @Nullable Duration blockRange, List<MemberAddress> all) {
    return config(index, blockRange, all, false);
  }

  private NodeConfig config(
      int index, @Nullable Duration blockRange, List<MemberAddress> all, boolean join) {
    MemberAddress self = members.get(index);
    return new NodeConfig(
        self.name(),
        self.http(),
        self.raft(),
        join,
        all,
        true,
        temporary.resolve(self.name()),
        blockRange,
        null,
        null,
        SettingsChange.NONE,
        BlockPolicy.DEFAULT,
        1 << 30,
        1 << 20,
        0,
        false,
        List.of(),
        Set.of(),
        1,
        "",
        1,
        Duration.ZERO,
        null,
        true,
        QueryPolicy.DEFAULT,
        Duration.ZERO,
        0,
        List.of(),
        new AlertmanagerAccess(null, null, null),
        new BackupPolicy(null, Duration.ofHours(6), 28, null),
        new NodeConfig.HealingPolicy(false, false, Duration.ZERO),
        null,
        List.of());
  }

  private Bootstrap start(int index, @Nullable Duration blockRange) throws Exception {
    return start(index, blockRange, false);
  }

  private Bootstrap start(int index, @Nullable Duration blockRange, boolean join) throws Exception {
    NodeConfig config = config(index, blockRange, members, join);
    DataDirectory directory = DataDirectory.open(config.storagePath(), config.name());
    open.add(directory);
    Bootstrap bootstrap = Bootstrap.of(config, directory, new SplittableRandom(index), peers);
    Router.Builder router = Router.builder();
    new BootstrapEndpoints(bootstrap).register(router);
    listen(config.httpBind(), config.name(), router);
    return bootstrap;
  }

  private void listen(Address address, String name, Router.Builder router) throws IOException {
    PeerFilter filter = new PeerFilter(() -> PeerName.called(name), _ -> {});
    open.add(PlainServer.start(address.resolve(), router.build(), null, filter));
  }
}
