package io.rafttsdb.node.cluster.healing;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodeEnd;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.cluster.bootstrap.SetAside;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.node.http.PeerFilter;
import io.rafttsdb.node.placement.Replacements;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.testing.LiveFiles;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real nodes are damaged, and nobody gives a command. */
@Slow
final class SelfHealingTest {

  private static final String AT_ONCE = "self-healing.interval = 0s\n";

  @TempDir Path directory;

  private final long nowMs = System.currentTimeMillis();
  private int series;

  @Test
  void aNodeOfADefaultClusterIsReplacedOncePerInterval() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      start(nodes);
      String first = stop(nodes, 2);
      corrupt(commitMark(nodes, 2, 0));
      nodes.start(2);
      assertThat(awaitHealed(nodes, 2)).isNotEqualTo(first);
      assertThat(nodes.get(0, "/api/v1/cluster/overview").body())
          .contains("n2 began to heal itself", "damaged commit mark");
      assertThat(nodes.get(2, "/metrics").body()).containsPattern("healed_timestamp_seconds [1-9]");
      assertThat(nodes.post(0, PeerRoutes.MEMBERS.path() + "/n2/replace", new byte[0]).statusCode())
          .isEqualTo(200);

      String second = stop(nodes, 2);
      corrupt(nodes.dataOf(2).resolve("identity"));
      assertRefusedAndUntouched(nodes, 2);
      nodes.startWith(2, AT_ONCE);
      assertThat(awaitHealed(nodes, 2)).isNotEqualTo(second);

      SetAside aside = new SetAside(nodes.dataOf(2));
      Path earlier = aside.oldest();
      assertThat(earlier.resolve("identity")).content().contains(first);
      Files.setLastModifiedTime(
          earlier, FileTime.fromMillis(nowMs - Duration.ofDays(1).toMillis()));
      await("files are deleted after a day").atMost(LIMIT).until(() -> Files.notExists(earlier));
      assertThat(DataDirectory.shard(aside.path(), 0)).isNotEmptyDirectory();
    }
  }

  /** With its starts damaged, only the log shows what happened. */
  @ParameterizedTest
  @ValueSource(strings = {"starts", "identity"})
  void theOnlyDiskThatWasNotRolledBackIsKept(String damaged) throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      start(nodes);
      stopAll(nodes);
      List<Path> images = List.of(nodes.imageOf(0), nodes.imageOf(1));
      nodes.startAll();
      for (int i = 0; i < 50; i++) {
        assertThat(nodes.write(2, "newest", nowMs + i, 1, LIMIT))
            .isInstanceOf(WriteOutcome.Acknowledged.class);
      }
      long _ = nodes.shards(2).home().awaitReadable(LIMIT);
      stopAll(nodes);
      for (int node = 0; node < 2; node++) {
        DurableFiles.delete(nodes.dataOf(node));
        Files.move(images.get(node), nodes.dataOf(node));
        nodes.start(node);
      }
      corrupt(nodes.dataOf(2).resolve(damaged));
      Map<Path, Integer> before = hashes(nodes.dataOf(2));

      nodes.start(2);
      awaitNotReady(nodes, 2, "may have samples that the cluster lacks");
      assertThat(nodes.get(2, "/-/ready").body())
          .contains(damaged.equals("starts") ? "its committed entry" : "its start");
      assertThat(hashes(nodes.dataOf(2))).isEqualTo(before);
      nodes.awaitReady(0);
      nodes.awaitReady(1);
    }
  }

  @Test
  void aLeaderOfTheLastReleaseGetsNoOldFilesDeleted() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      SetAside aside = new SetAside(nodes.dataOf(0));
      aside.begin();
      String order = "{\"action\": \"DELETE_OLD_FILES\", \"reason\": \"\", \"ticket\": %d%s}";

      assertThat(order(nodes, order.formatted(System.nanoTime(), ""))).contains("ignored");
      assertThat(aside.path()).exists();
      assertThat(order(nodes, order.formatted(System.nanoTime(), ", \"judgedHistory\": true")))
          .contains("noted");
      await().atMost(LIMIT).until(() -> !aside.exists());
    }
  }

  private static String order(NodesInProcess nodes, String json) throws Exception {
    return nodes
        .post(0, PeerRoutes.HEALING_REPORT.path(), json.getBytes(UTF_8), PeerFilter.TO, "- n0 -")
        .body();
  }

  @Test
  void aScaledOutNodeCopiesOnlyADamagedShardButAllOfAnEmptyDirectory() throws Exception {
    try (NodesInProcess nodes =
        new NodesInProcess(directory, 3, AT_ONCE + "shards = 2, replicas = 3")) {
      start(nodes);
      String first = stop(nodes, 2);
      corrupt(commitMark(nodes, 2, 2));
      nodes.start(2);
      assertThat(awaitHealed(nodes, 2)).isEqualTo(first);

      nodes.stop(2);
      DurableFiles.delete(nodes.dataOf(2));
      nodes.start(2);
      await()
          .atMost(LIMIT)
          .until(() -> nodes.get(2, "/-/ready").body().contains("its data was lost"));
      assertThat(nodes.get(2, PeerRoutes.HEALING_REPORT.path(), PeerFilter.TO, "- n2 -").body())
          .contains("WAITING");
      nodes.stop(2);
      nodes.startWith(2, "self-healing.empty-directory = true");
      assertThat(awaitHealed(nodes, 2)).isNotEqualTo(first);
    }
  }

  @Test
  @Nightly
  void anOlderImageAMissingShardAndDamagedStartsAreHealed() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, AT_ONCE + "shards = 2")) {
      start(nodes);
      String first = stop(nodes, 2);
      Path image = nodes.imageOf(2);
      nodes.start(2);
      nodes.awaitReady(2);
      nodes.stop(2);
      DurableFiles.delete(nodes.dataOf(2));
      Files.move(image, nodes.dataOf(2));
      nodes.start(2);
      String second = awaitHealed(nodes, 2);
      assertThat(second).isNotEqualTo(first);

      nodes.stop(2);
      DurableFiles.delete(DataDirectory.shard(nodes.dataOf(2), 1));
      nodes.start(2);
      assertThat(awaitHealed(nodes, 2)).as("only that shard is copied").isEqualTo(second);

      nodes.stop(2);
      corrupt(nodes.dataOf(2).resolve("starts"));
      nodes.start(2);
      assertThat(awaitHealed(nodes, 2)).isNotIn(first, second);
    }
  }

  @Test
  @Nightly
  void withTheSameDamageOnAllNodesNothingIsTouchedAndOneHealsWhenTheOthersAreBack()
      throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      start(nodes);
      for (int node = 0; node < 3; node++) {
        nodes.stop(node);
        corrupt(commitMark(nodes, node, 0));
      }
      List<Map<Path, Integer>> before = new ArrayList<>();
      for (int node = 0; node < 3; node++) {
        before.add(hashes(nodes.dataOf(node)));
        nodes.start(node);
        awaitNotReady(nodes, node, "its files are damaged");
      }
      await("longer than nodes used to wait")
          .during(Duration.ofSeconds(35))
          .atMost(LIMIT)
          .until(() -> nodes.endOf(2).isEmpty());
      for (int node = 0; node < 3; node++) {
        assertThat(hashes(nodes.dataOf(node))).isEqualTo(before.get(node));
      }

      for (int node = 0; node < 2; node++) {
        nodes.stop(node);
        corrupt(commitMark(nodes, node, 0)); // flips the bit back
        nodes.start(node);
      }
      var _ = awaitHealed(nodes, 2);
    }
  }

  @Test
  @Nightly
  void filesOfAnotherReleaseOrClusterAreLeftAlone() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      start(nodes);
      nodes.stop(2);
      byte[] mark = Files.readAllBytes(commitMark(nodes, 2, 0));
      Files.write(commitMark(nodes, 2, 0), ByteBuffer.wrap(mark.clone()).putInt(4, 2).array());
      assertRefusedAndUntouched(nodes, 2);

      Files.write(commitMark(nodes, 2, 0), mark);
      Path raft = DataDirectory.shard(nodes.dataOf(2), 0).resolve("raft");
      Files.move(raft.resolve("" + nodes.shards(0).clusterId()), raft.resolve("" + new UUID(1, 2)));
      assertRefusedAndUntouched(nodes, 2);
    }
  }

  @Test
  @Nightly
  void theNextLeaderFinishesAnInterruptedReplacement() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      start(nodes);
      int leader = nodes.leader();
      int lost = (leader + 1) % 3;
      String first = stop(nodes, lost);
      DurableFiles.delete(nodes.dataOf(lost));
      nodes.start(lost);
      nodes.post(
          leader, PeerRoutes.MEMBERS.path() + "/n" + lost + "/replace?wait=1ms", new byte[0]);
      await()
          .atMost(LIMIT)
          .pollInterval(Duration.ofMillis(5))
          .until(() -> Replacements.in(nodes.shards(leader)).unfinished("n" + lost).isPresent());
      nodes.stop(leader);
      nodes.start(leader);

      assertThat(awaitHealed(nodes, lost)).isNotEqualTo(first);
    }
  }

  private void start(NodesInProcess nodes) throws Exception {
    nodes.startAll();
    for (int node = 0; node < 3; node++) {
      nodes.awaitReady(node);
    }
    for (; series < 8; series++) {
      var _ = nodes.write(0, "m" + series, nowMs, 1, LIMIT);
    }
    await().atMost(LIMIT).until(() -> nodes.shards(2).clusterVersion() >= ClusterVersions.FLOOR);
  }

  private static void stopAll(NodesInProcess nodes) {
    IntStream.range(0, 3).forEach(nodes::stop);
  }

  private static void awaitNotReady(NodesInProcess nodes, int node, String reason) {
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> assertThat(nodes.get(node, "/-/ready").body()).contains(reason));
  }

  /** Returns the incarnation. */
  private static String stop(NodesInProcess nodes, int node) {
    String incarnation = nodes.shards(node).self().incarnation();
    nodes.handOverAndStop(node);
    return incarnation;
  }

  private static Path commitMark(NodesInProcess nodes, int node, int shard) {
    return DataDirectory.shard(nodes.dataOf(node), shard).resolve(CommitMark.FILE_NAME);
  }

  private static void corrupt(Path file) throws IOException {
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.write(file, bytes);
  }

  /** Checks that the node has everything as soon as it is ready, and returns its incarnation. */
  private String awaitHealed(NodesInProcess nodes, int node) {
    nodes.awaitReady(node);
    ShardMap shards = nodes.shards(node);
    assertThat(shards.members().voters()).hasSize(3).contains(shards.self());
    assertThat(shards.routes().shards()).allMatch(shard -> shards.replica(shard).isPresent());
    assertThat(
            shards.localReplicas().stream()
                .mapToLong(each -> each.storage().stats().seriesCount())
                .sum())
        .isEqualTo(series);
    return shards.self().incarnation();
  }

  private static void assertRefusedAndUntouched(NodesInProcess nodes, int node) throws Exception {
    Map<Path, Integer> before = hashes(nodes.dataOf(node));
    nodes.start(node);
    NodeEnd end =
        await().atMost(LIMIT).until(() -> nodes.endOf(node), Optional::isPresent).orElseThrow();
    nodes.stop(node);
    assertThat(end.kind()).isEqualTo(NodeEnd.Kind.START_REFUSED);
    assertThat(hashes(nodes.dataOf(node))).isEqualTo(before);
  }

  /**
   * Without the starts, to which the other members may add theirs, and the running node's own file.
   */
  private static Map<Path, Integer> hashes(Path data) throws IOException {
    Map<Path, Integer> hashes = new TreeMap<>();
    for (Path file : LiveFiles.below(data)) {
      if (!file.endsWith("starts.tmp")) {
        hashes.put(file, file.endsWith("starts") ? 0 : Arrays.hashCode(Files.readAllBytes(file)));
      }
    }
    hashes.remove(data.resolve(".activity"));
    return hashes;
  }
}
