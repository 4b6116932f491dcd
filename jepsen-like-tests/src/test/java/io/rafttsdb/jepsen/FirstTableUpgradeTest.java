package io.rafttsdb.jepsen;

import static com.typesafe.config.ConfigFactory.parseString;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Seeds;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Clusters of release 0.4.0, which have no placement table, get one by a rolling upgrade. */
@Nightly
class FirstTableUpgradeTest {

  private static final String RELEASE = "0.4.0";
  private static final int STEP = 50;
  private static final Duration LIMIT = Duration.ofSeconds(90);

  @RegisterExtension final Workshop workshop = new Workshop();

  private final Launcher launcher = new Launcher(workshop);

  /** Writes pause during each restart, since the dead member leaves no vote to spare. */
  @Test
  void aDeadMemberOfThreeIsReplacedAfterTheRoll() throws Exception {
    rollAndReplace(start(3, "shards = 1"));
  }

  @Test
  void aDeadMemberOfFiveIsReplacedInEveryShard() throws Exception {
    rollAndReplace(start(5, "shards = 2"));
  }

  private void rollAndReplace(Cluster cluster) throws Exception {
    WriteLoad load = workshop.use(WriteLoad.start(cluster, 2, 5, Seeds.first()));
    load.awaitAcknowledged(STEP);
    NodeProcess dead = cluster.node(2);
    dead.kill();
    List<NodeProcess> living = cluster.others(dead);
    upgrade(living.getFirst(), load);
    lead(living.getFirst());
    load.awaitAcknowledged(STEP);
    assertThat(revision(living.getFirst())).as("while a node of the release answers").isZero();
    for (NodeProcess node : living.subList(1, living.size())) {
      upgrade(node, load);
    }
    awaitTable(living);
    RollingUpgradeTest.awaitVersion(living, ClusterVersions.FLOOR);

    Workshop.delete(dead.data());
    LinkedGround.install(dead, Path.of(CommandLineTest.launcher()));
    dead.start();
    dead.awaitNotReady("replace-node " + dead.name());
    assertDone(living.getFirst().change("POST", "members/" + dead.name() + "/replace"));

    RollingUpgradeTest.awaitVersion(cluster.nodes(), ClusterVersions.KNOWN);
    assertWhole(cluster, load);
  }

  /** The new node is left as a listener of shard 0, or with whatever else it has reached. */
  @Test
  void anAdditionThatTheReleaseBeganIsFinished() throws Exception {
    Cluster cluster = start(3, "shards = 3");
    WriteLoad load = workshop.use(WriteLoad.start(cluster, 2, 5, Seeds.first()));
    load.awaitAcknowledged(STEP);
    NodeProcess leader = cluster.awaitLeader();
    NodeProcess fourth = workshop.stranger(cluster);
    fourth.start();
    fourth.awaitNotReady("waiting to be added");
    String addition = "members?" + fourth.asParameters();
    assertThat(leader.post("/api/v1/cluster/" + addition + "&wait=1ms").statusCode())
        .isEqualTo(202);
    Awaitility.await()
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(10))
        .until(() -> leader.get("/api/v1/cluster/members?local=true").body().contains("node4"));
    cluster.killAll();

    for (NodeProcess node : cluster.nodes()) {
      LinkedGround.install(node, Path.of(CommandLineTest.launcher()));
      node.start();
    }
    awaitTable(cluster.others(fourth));
    assertDone(leader.change("POST", addition));

    assertWhole(cluster, load);
  }

  private Cluster start(int size, String settings) throws Exception {
    Path earlier = new EarlierProgram(workshop, RELEASE).launcher();
    launcher.run(0, "--version"); // builds it, if need be, before anything waits for it
    Cluster cluster =
        workshop.cluster(new LinkedGround(workshop.ports(), earlier), size, settings).start();
    RollingUpgradeTest.awaitVersion(cluster.nodes(), ClusterVersions.FLOOR);
    return cluster;
  }

  private static void upgrade(NodeProcess node, WriteLoad load) {
    assertThat(node.terminate()).as(node.describe()).isZero();
    LinkedGround.install(node, Path.of(CommandLineTest.launcher()));
    node.start();
    node.awaitReady();
    load.awaitAcknowledged(STEP);
  }

  private static void lead(NodeProcess node) {
    assertDone(node.change("POST", "leader?to=" + node.name()));
  }

  private static void awaitTable(List<NodeProcess> nodes) {
    for (NodeProcess node : nodes) {
      node.awaitReady();
      Awaitility.await(node.name() + " has a table").atMost(LIMIT).until(() -> revision(node) > 0);
    }
  }

  private static long revision(NodeProcess node) throws IOException {
    return parseString(node.get("/api/v1/cluster/placement").body()).getLong("revision");
  }

  /** Every node votes in every shard, has every sample, and the cluster has not scaled out. */
  private static void assertWhole(Cluster cluster, WriteLoad load) throws Exception {
    cluster.nodes().forEach(NodeProcess::awaitReady);
    load.awaitAcknowledged(STEP);
    Ledger ledger = load.stop();
    assertThat(ledger.count(WriteOutcome.Refused.class)).isZero();
    Stored.assertHolds(cluster.nodes(), ledger);
    NodeProcess asked = cluster.node(1);
    Awaitility.await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          Config details =
              parseString(asked.get("/api/v1/cluster/placement?details=true&fresh=true").body());
          assertThat(details.getConfigList("shards"))
              .hasSize(cluster.shards())
              .allSatisfy(
                  shard -> assertThat(shard.getInt("copies")).isEqualTo(cluster.nodes().size()));
        });
    assertThat(asked.get("/api/v1/cluster/status").body()).doesNotContain("scaledOut");
  }

  private static void assertDone(HttpResponse<String> answer) {
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
  }
}
