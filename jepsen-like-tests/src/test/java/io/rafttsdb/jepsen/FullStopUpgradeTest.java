package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Seeds;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Clusters below the floor of the cluster versions are killed under writes, and start as this
 * version with every acknowledged sample.
 */
@Nightly
class FullStopUpgradeTest {

  private static final int STEP = 100;
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @RegisterExtension final Workshop workshop = new Workshop();

  private final Launcher launcher = new Launcher(workshop);

  @ParameterizedTest
  @MethodSource(Releases.OLDER)
  void allNodesTogether(String release) throws Exception {
    Cluster cluster = start(release, "shards = 2");
    WriteLoad load = write(cluster);
    cluster.killAll();

    cluster.nodes().forEach(FullStopUpgradeTest::startUpgraded);

    assertServes(cluster.nodes(), ClusterVersions.KNOWN, load);
    assertSameState(cluster);
  }

  @ParameterizedTest
  @MethodSource(Releases.OLDER)
  void withADeadMember(String release) throws Exception {
    Cluster cluster = start(release, "shards = 2");
    WriteLoad load = write(cluster);
    NodeProcess dead = cluster.awaitLeader();
    cluster.killAll();

    cluster.others(dead).forEach(FullStopUpgradeTest::startUpgraded);

    Ledger ledger = assertServes(cluster.others(dead), ClusterVersions.FLOOR, load);
    assertReturnsOnlyUpgraded(dead, ledger);
    assertSameState(cluster);
  }

  @ParameterizedTest
  @MethodSource(Releases.OLDER)
  void withAnOldLeaderThatIsStoppedLater(String release) throws Exception {
    Cluster cluster = start(release);
    WriteLoad load = write(cluster);
    NodeProcess old = cluster.awaitLeader();

    // One at a time, so that the old leader keeps its majority and goes on acknowledging writes.
    for (NodeProcess node : cluster.others(old)) {
      node.kill();
      startUpgraded(node);
      assertHeldBackBy(old, node);
      load.awaitAcknowledged(STEP);
    }
    old.kill();

    Ledger ledger = assertServes(cluster.others(old), ClusterVersions.FLOOR, load);
    assertReturnsOnlyUpgraded(old, ledger);
    assertSameState(cluster);
  }

  /** A member has been dead since 0.3.0, so 0.4.0 could not raise the version. */
  @Test
  void fromAClusterWhoseVersionADeadMemberHoldsBack() throws Exception {
    Path next = new EarlierProgram(workshop, "0.4.0").launcher();
    Cluster cluster = start("0.3.0");
    WriteLoad load = write(cluster);
    NodeProcess dead = cluster.node(3);
    cluster.killAll();
    for (NodeProcess node : cluster.others(dead)) {
      LinkedGround.install(node, next);
      node.start();
    }
    cluster.others(dead).forEach(NodeProcess::awaitReady);
    load.awaitAcknowledged(STEP);
    RollingUpgradeTest.awaitVersion(cluster.others(dead), 13);
    cluster.others(dead).forEach(NodeProcess::kill);

    cluster.others(dead).forEach(FullStopUpgradeTest::startUpgraded);

    Ledger ledger = assertServes(cluster.others(dead), ClusterVersions.FLOOR, load);
    assertReturnsOnlyUpgraded(dead, ledger);
    assertSameState(cluster);
  }

  private Cluster start(String release, String... settings) throws IOException {
    Path earlier = new EarlierProgram(workshop, release).launcher();
    launcher.run(0, "--version"); // builds it, if need be, before anything waits for it
    return workshop.cluster(new LinkedGround(workshop.ports(), earlier), 3, settings).start();
  }

  private WriteLoad write(Cluster cluster) {
    WriteLoad load = workshop.use(WriteLoad.start(cluster, 3, 5, Seeds.first()));
    load.awaitAcknowledged(STEP);
    return load;
  }

  private static void startUpgraded(NodeProcess node) {
    LinkedGround.install(node, Path.of(CommandLineTest.launcher()));
    node.start();
  }

  /** The node names the leader, and passes no request on to it. */
  private static void assertHeldBackBy(NodeProcess leader, NodeProcess node) throws Exception {
    String advice = "If " + leader.name() + " runs an earlier release, stop it";
    node.awaitNotReady(advice);
    node.await("it logs the advice", LIMIT, () -> node.output().contains(advice));
    assertThat(node.get("/api/v1/cluster/status").body()).contains("heldBackBy");
    for (var answer :
        List.of(
            node.get("/api/v1/query?query=up&consistency=stale"),
            node.post("/api/v1/cluster/settings?retention_time=1d"))) {
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(503);
      assertThat(answer.body()).contains(advice);
    }
    TimeSeries refused =
        new TimeSeries(
            Map.of(TimeSeries.METRIC_NAME, "refused"),
            List.of(Sample.of(InstantSource.system().millis(), 1)));
    try (RaftTsdbClient client = node.onlyClient()) {
      assertThat(client.write(RemoteWriteRequest.of(List.of(refused)), Duration.ofSeconds(1)))
          .isNotInstanceOf(WriteOutcome.Acknowledged.class);
    }
  }

  /** Writes go on, and the nodes have all that was acknowledged, and nothing else. */
  private static Ledger assertServes(List<NodeProcess> nodes, int version, WriteLoad load)
      throws Exception {
    nodes.forEach(NodeProcess::awaitReady);
    RollingUpgradeTest.awaitVersion(nodes, version);
    load.awaitAcknowledged(STEP);
    Ledger ledger = load.stop();
    assertThat(ledger.count(WriteOutcome.Refused.class)).isZero();
    Stored.assertHolds(nodes, ledger);
    return ledger;
  }

  /** The old program stops at the version that it does not know, and has spoilt nothing. */
  private static void assertReturnsOnlyUpgraded(NodeProcess old, Ledger ledger) throws Exception {
    old.start();
    assertThat(old.awaitExit()).as(old::describe).isNotZero();
    assertThat(old.output()).contains("upgrade this node");
    startUpgraded(old);
    old.awaitReady();
    // A majority raises the version to the floor, and only all members raise it further.
    RollingUpgradeTest.awaitVersion(List.of(old), ClusterVersions.KNOWN);
    Stored.assertHolds(List.of(old), ledger);
  }

  private void assertSameState(Cluster cluster) {
    String url = cluster.node(1).http().toString();
    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(launcher.run(0, "verify", "--url", url))
                .contains("all nodes have the same state"));
  }
}
