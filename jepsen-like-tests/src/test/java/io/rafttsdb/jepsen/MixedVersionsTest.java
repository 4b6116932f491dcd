package io.rafttsdb.jepsen;

import static com.typesafe.config.ConfigFactory.parseString;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.typesafe.config.Config;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.raft.Member;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.ServerProcess;
import java.net.URLEncoder;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Three nodes of one version hold a scaled-out cluster, and a newcomer of the other version joins
 * them. Being the only one of its kind, it faces the other version in all that it sends or
 * receives, whichever replica is chosen. In the end it loses its disk and is replaced. So are nodes
 * of a mixed cluster that was never scaled out. Each pair of tests swaps the versions.
 */
@Nightly
class MixedVersionsTest {

  private static final String METRIC = "mixed";
  private static final String NEWCOMER = "node4";
  private static final int SERIES = 40;
  private static final long SCRAPE_MS = 15_000;
  private static final Duration LIMIT = Duration.ofSeconds(90);

  private static final Predicate<String> FOUNDERS = Predicate.not(NEWCOMER::equals);

  /** Without a founder of the release, the cluster version could rise above what that knows. */
  private static final Predicate<String> NEWCOMER_AND_A_FOLLOWER =
      Set.of(NEWCOMER, "node2")::contains;

  @RegisterExtension final Workshop workshop = new Workshop();

  private final long startMs = InstantSource.system().instant().getEpochSecond() * 1000 - 600_000;
  private int scrapes;

  @Test
  void underALeaderOfTheRelease() throws Exception {
    run(Releases.last(), FOUNDERS);
  }

  @Test
  void underALeaderOfThisVersion() throws Exception {
    run(Releases.last(), NEWCOMER_AND_A_FOLLOWER);
  }

  @Test
  void replacesInADefaultClusterWithOneUpgradedNode() throws Exception {
    replaceInDefaultCluster(Releases.last(), name -> !name.equals("node3"), 1);
  }

  /** The upgraded node starts without shard 1, which only a placement table can give it. */
  @Test
  void replacesInTwoShardsWithOneUpgradedNode() throws Exception {
    replaceInDefaultCluster(Releases.last(), name -> !name.equals("node3"), 2);
  }

  @Test
  void replacesInTwoShardsWithOneNodeOfTheRelease() throws Exception {
    replaceInDefaultCluster(Releases.last(), "node3"::equals, 2);
  }

  @Test
  void replacesInADefaultClusterWithOneNodeOfTheRelease() throws Exception {
    replaceInDefaultCluster(Releases.last(), "node3"::equals, 1);
  }

  /** The only node of its version is replaced, and then leads while another one is. */
  private void replaceInDefaultCluster(String release, Predicate<String> runsRelease, int shards)
      throws Exception {
    Cluster cluster =
        workshop
            .cluster(ground(release, runsRelease), 3, "admin-api = true", "shards = " + shards)
            .start();
    List<Integer> all = IntStream.range(0, shards).boxed().toList();
    assertVersions(cluster, release, runsRelease);
    writeAndRead(cluster);
    backUpAndImport(cluster, cluster.node(1), runsRelease);

    replace(cluster, cluster.node(3), cluster.node(1), all);
    replace(cluster, cluster.node(2), cluster.node(3), all);
  }

  private void run(String release, Predicate<String> runsRelease) throws Exception {
    Cluster cluster =
        workshop.cluster(
            ground(release, runsRelease), 3, "admin-api = true", "shards = 1", "replicas = 3");
    NodeProcess newcomer = workshop.stranger(cluster);
    cluster.nodes().forEach(NodeProcess::start);
    join(cluster, newcomer);
    assertVersions(cluster, release, runsRelease);

    readAcrossNodes(cluster, newcomer);
    if (!runsRelease.test(NEWCOMER)) {
      assertRefusesWhatTheOthersLack(newcomer);
    }
    backUpAndImport(cluster, newcomer, runsRelease);
    assertThat(newcomer.shards()).as("others did the work").containsExactly(0);
    NodeProcess emptied = cluster.node(3);
    move(cluster, emptied, newcomer);
    split(cluster, newcomer);

    // The shares of two shards with one leader are forwarded in one request.
    lead(newcomer, 2);
    lead(newcomer, 3);
    readAcrossNodes(cluster, emptied);
    List<String> arguments = List.of("verify", "--url", newcomer.http().toString());
    ServerProcess verify = workshop.process("verify", NodeProcess.command(arguments));
    verify.start();
    assertThat(verify.awaitExit()).as(verify::describe).isZero();

    replace(cluster, newcomer, cluster.node(1), List.of(2, 3));
  }

  private static void assertVersions(
      Cluster cluster, String release, Predicate<String> runsRelease) {
    for (NodeProcess node : cluster.nodes()) {
      String version = ask(node, "status").getString("version");
      assertThat(version.equals(release))
          .as("%s runs %s", node.name(), version)
          .isEqualTo(runsRelease.test(node.name()));
    }
  }

  private Ground ground(String release, Predicate<String> runsRelease) {
    return new MixedGround(
        new LinkedGround(workshop.ports(), new EarlierProgram(workshop, release).launcher()),
        new Ground.Loopback(workshop.ports()),
        runsRelease);
  }

  /** This version runs from the test's class path, where a mutant can take a class's place. */
  private record MixedGround(Ground release, Ground present, Predicate<String> runsRelease)
      implements Ground {

    @Override
    public Member member(int number) {
      return present.member(number);
    }

    @Override
    public List<String> command(Member member, Path config) {
      return (runsRelease.test(member.name()) ? release : present).command(member, config);
    }
  }

  private static void join(Cluster cluster, NodeProcess newcomer) {
    cluster.others(newcomer).forEach(NodeProcess::awaitReady);
    awaitShards(cluster.others(newcomer), List.of(0, 1));
    lead(cluster.node(1), 0);
    lead(cluster.node(1), 1);
    change(cluster.node(1), "members?" + newcomer.asParameters());
    newcomer.awaitReady();
  }

  private void readAcrossNodes(Cluster cluster, NodeProcess asker) throws Exception {
    assertThat(asker.shards()).as("no series on %s", asker.name()).containsExactly(0);
    writeAndRead(cluster);
    long second = sample(0, scrapes - 1).timestampMs() / 1000;
    long sum = IntStream.range(0, SERIES).mapToLong(id -> value(id, scrapes - 1)).sum();
    assertThat(get(asker, "/api/v1/query?query=sum(" + METRIC + ")&time=" + second))
        .contains("\"" + sum + "\"");
    String query = "sum(%1$s)+and+count(info(%1$s))".formatted(METRIC);
    assertThat(get(asker, "/api/v1/query?query=" + query + "&time=" + second))
        .contains("\"" + sum + "\"");
    // A part that the other version can't compute is declined, and the answer is still right.
    assertThat(get(asker, "/metrics"))
        .containsPattern("raft_tsdb_pushdown_queries_total\\{result=\"pushed\"} [1-9]")
        .contains("raft_tsdb_pushdown_queries_total{result=\"declined\"} 0");
    assertThat(parseString(get(asker, "/api/v1/label/id/values")).getStringList("data"))
        .hasSize(SERIES);
    assertThat(parseString(get(asker, "/api/v1/status/tsdb")).getInt("data.headStats.numSeries"))
        .isEqualTo(SERIES);
  }

  private static void assertRefusesWhatTheOthersLack(NodeProcess upgraded) {
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          assertThat(upgraded.request("GET", "/api/v1/status/cardinality?metric=" + METRIC).body())
              .contains("earlier release, and must be upgraded");
          assertThat(
                  upgraded
                      .request("POST", "/api/v1/cluster/relabeling?rule=target_label:+a")
                      .body())
              .contains("the leader runs an earlier release");
        });
  }

  /** Only after 422 does the command go on to the next block, which it may have to repair. */
  private static void assertNeedsTheUpgrade(NodeProcess node, String path) {
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          var answer = node.request("POST", path);
          assertThat(answer.body()).contains("upgrade and start every node", "remove-node");
          assertThat(answer.statusCode()).isEqualTo(422);
        });
  }

  /**
   * The import shows what the backup has, and leaves a block to be moved and split. Only a founder
   * that runs the release carries it out.
   */
  private void backUpAndImport(Cluster cluster, NodeProcess asker, Predicate<String> runsRelease)
      throws Exception {
    String name = parseString(post(asker, "/api/v1/admin/tsdb/snapshot")).getString("data.name");
    post(asker, "/api/v1/admin/tsdb/delete_series?match%5B%5D=" + METRIC);
    assertThat(stored(asker)).flatMap(TimeSeries::samples).isEmpty();
    String backup = asker.data().resolve("backups").resolve(name).toString();
    String path = "/api/v1/admin/tsdb/import?dir=" + URLEncoder.encode(backup, UTF_8);
    for (NodeProcess node : cluster.nodes()) {
      if (!runsRelease.test(node.name())) {
        assertNeedsTheUpgrade(node, path);
        assertNeedsTheUpgrade(node, path.replace("/import?", "/restore?"));
      }
    }
    assertThat(stored(asker)).flatMap(TimeSeries::samples).isEmpty();
    post(
        cluster.nodes().stream()
            .filter(node -> runsRelease.and(FOUNDERS).test(node.name()))
            .findFirst()
            .orElseThrow(),
        path);
    writeAndRead(cluster);
  }

  private void move(Cluster cluster, NodeProcess from, NodeProcess newcomer) throws Exception {
    lead(cluster.node(1), 0);
    change(newcomer, "members/" + from.name() + "/drain");
    awaitShards(List.of(from), List.of(0));
    awaitShards(cluster.others(from), List.of(0, 1));
    assertThat(cluster.others(newcomer))
        .as("the leader that planned the move")
        .anyMatch(node -> node.output().contains("shard 1 is moving from"));
    writeAndRead(cluster);
  }

  private void split(Cluster cluster, NodeProcess newcomer) throws Exception {
    NodeProcess leader = cluster.node(1);
    lead(leader, 0);
    lead(leader, 1);
    int printed = leader.output().length();
    change(newcomer, "scale-out?shards=2");
    awaitShards(List.of(leader, cluster.node(2), newcomer), List.of(0, 2, 3));
    assertThat(leader.output().substring(printed)).contains("scale-out: ");
    // A node whose fork differs would be outvoted, and copy the children, which have no hash then.
    assertThat(forkHashes(newcomer)).hasSize(2).isEqualTo(forkHashes(leader));
    writeAndRead(cluster);
  }

  /** Wipes a node, which must get back its vote, and the blocks of the shards with series. */
  private void replace(Cluster cluster, NodeProcess lost, NodeProcess leader, List<Integer> shards)
      throws Exception {
    lead(leader, 0);
    lost.kill();
    Workshop.delete(lost.data());
    lost.start();
    lost.awaitNotReady("replace-node " + lost.name());

    change(leader, "members/" + lost.name() + "/replace");

    String incarnation = ask(lost, "status").getString("incarnation");
    assertThat(
            ask(leader, "members").getConfigList("members").stream()
                .filter(member -> member.getString("name").equals(lost.name()))
                .map(member -> member.getString("role") + " " + member.getString("incarnation")))
        .containsExactly("voter " + incarnation);
    for (int shard : shards) {
      lost.await("it has the blocks of shard " + shard, LIMIT, () -> hasBlocks(lost, shard));
    }
    lost.awaitReady();
    writeAndRead(cluster);
  }

  private static boolean hasBlocks(NodeProcess node, int shard) {
    List<? extends Config> blocks = ask(node, "blocks?shard=" + shard).getConfigList("blocks");
    Path directory = node.data().resolve("shard-" + shard).resolve("blocks");
    return !blocks.isEmpty()
        && blocks.stream()
            .allMatch(each -> Files.exists(directory.resolve(each.getString("ulid"))));
  }

  private static List<String> forkHashes(NodeProcess node) {
    return ask(node, "report").getConfigList("replicas").stream()
        .filter(replica -> replica.getInt("shard") > 1)
        .map(replica -> replica.getString("forkHash"))
        .filter(hash -> !hash.isEmpty())
        .sorted()
        .toList();
  }

  /** Writes a scrape through each node, and reads all samples so far through each. */
  private void writeAndRead(Cluster cluster) throws Exception {
    for (NodeProcess node : cluster.nodes()) {
      try (RaftTsdbClient client = node.onlyClient()) {
        assertThat(client.write(RemoteWriteRequest.of(series(scrapes, scrapes + 1)), LIMIT))
            .isEqualTo(new WriteOutcome.Acknowledged());
      }
      scrapes++;
    }
    for (NodeProcess node : cluster.nodes()) {
      assertThat(stored(node))
          .as(node.name())
          .containsExactlyInAnyOrderElementsOf(series(0, scrapes));
    }
  }

  private static List<TimeSeries> stored(NodeProcess node) throws Exception {
    return Stored.read(node, METRIC, Consistency.LINEARIZABLE).series();
  }

  private List<TimeSeries> series(int firstScrape, int endScrape) {
    return IntStream.range(0, SERIES)
        .mapToObj(id ->
            new TimeSeries(
                Map.of(TimeSeries.METRIC_NAME, METRIC, "id", "" + id),
                IntStream.range(firstScrape, endScrape).mapToObj(i -> sample(id, i)).toList()))
        .toList();
  }

  private Sample sample(int id, int scrape) {
    return Sample.of(startMs + scrape * SCRAPE_MS, value(id, scrape));
  }

  private static int value(int id, int scrape) {
    return scrape * SERIES + id;
  }

  private static void awaitShards(List<NodeProcess> nodes, List<Integer> shards) {
    for (NodeProcess node : nodes) {
      node.await(
          node.name() + " has the shards " + shards + ", and no split goes on",
          LIMIT,
          () -> node.shards().equals(shards) && !ask(node, "scale-out").getBoolean("inProgress"));
    }
  }

  private static void lead(NodeProcess node, int shard) {
    change(node, "leader?to=" + node.name() + "&shard=" + shard);
  }

  private static Config ask(NodeProcess node, String route) {
    return parseString(get(node, "/api/v1/cluster/" + route));
  }

  private static void change(NodeProcess node, String route) {
    post(node, "/api/v1/cluster/" + route);
  }

  private static String get(NodeProcess node, String path) {
    return send(node, "GET", path);
  }

  private static String post(NodeProcess node, String path) {
    return send(node, "POST", path);
  }

  /** A timeout shows the last of these, whose body says what the node was waiting for. */
  private record Answer(int statusCode, String body) {
    Answer(HttpResponse<String> response) {
      this(response.statusCode(), response.body());
    }
  }

  /** Asks again while the node says to, as the command line does. */
  private static String send(NodeProcess node, String method, String path) {
    Answer answer =
        await(method + " " + path + " on " + node.name())
            .atMost(LIMIT)
            .until(
                () -> new Answer(node.request(method, path)),
                each -> each.statusCode() != 202 && each.statusCode() != 503);
    assertThat(answer.statusCode()).as("%s: %s", path, answer.body()).isIn(200, 204);
    return answer.body();
  }
}
