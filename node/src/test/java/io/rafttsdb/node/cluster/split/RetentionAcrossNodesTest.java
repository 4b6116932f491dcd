package io.rafttsdb.node.cluster.split;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.backup.AdminAnswer;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.node.cluster.bootstrap.DataDirectory;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.ClusterRetention;
import io.rafttsdb.storage.manifest.ShardHistory;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Slow
final class RetentionAcrossNodesTest {
  private static final int NODES = 4;
  private static final int SERIES = 40;
  private static final int HOURS = 14;
  private static final long HOUR_MS = 3_600_000;

  private final long startMs =
      System.currentTimeMillis() / (2 * HOUR_MS) * 2 * HOUR_MS - HOURS * HOUR_MS;

  @Test
  void aScaleOutAnnouncesItsLossAndAllShardsLoseTheSameTime(@TempDir Path directory)
      throws Exception {
    // A tenth of the retention is one block range, so that no blocks are merged. Nor are any
    // converted, so their sizes stay.
    String keys =
        "storage.retention-time = 20h, storage.block-encoding = prometheus,"
            + " admin-api = true, storage.free-bytes-margin = 1MiB";
    try (NodesInProcess nodes = new NodesInProcess(directory, NODES, keys)) {
      nodes.startAll();
      writeHistory(nodes);
      ShardReader whole = nodes.replica(0).orElseThrow().storage();
      await()
          .atMost(LIMIT)
          .until(() ->
              whole.manifest().newestBlockEndMs() == startMs + 10 * HOUR_MS
                  && whole.waiting().isEmpty());
      long bytes = whole.manifest().share(BlockFacts::sizeBytes);
      limit(nodes, bytes);

      await()
          .atMost(LIMIT)
          .untilAsserted(() -> {
            var refused =
                nodes.post(
                    0, ScaleOutEndpoint.PATH + "?shards=2&dry_run=true&force=true", new byte[0]);
            assertThat(refused.statusCode()).isEqualTo(409);
            assertThat(refused.body())
                .contains("from 100% to 133% of retention_size", "--accept-loss");
          });
      nodes.startScaleOut("shards=2&replicas=3&accept_loss=true");
      nodes.awaitScaleOut();
      awaitBeginning(nodes, 2);

      await()
          .atMost(LIMIT)
          .until(() ->
              nodes.shards(0).placement().rows().stream()
                  .allMatch(row -> row.holders().size() == 3));
      limit(nodes, bytes / 2);
      awaitBeginning(nodes, 6);

      // The step passes one block, and the first of the two hours in the next.
      long blockMs = startMs + 8 * HOUR_MS;
      long beginningMs = blockMs + HOUR_MS;
      // The other shard does not follow, as if it had a split vote.
      IntStream.range(0, NODES).forEach(nodes::stopRetention);
      List<Integer> shards = nodes.shards(0).routes().shards();
      step(nodes, shards.getFirst(), beginningMs);
      for (int node = 0; node < NODES; node++) { // with either shard, or both
        Path backup = backUp(nodes, node);
        BackupDescription description = BackupDescription.read(backup);
        assertThat(description.shards())
            .extracting(shard -> shard.blocks().getFirst().minMs())
            .containsExactly(blockMs, blockMs);
        assertThat(backup.toFile().list()).hasSize(description.blocks().size() + 1);
        assertThat(description.blocks()).allMatch(block -> block.damageIn(backup).isEmpty());
        assertThat(visibleSamples(backup, description.blocks(), directory.resolve("read" + node)))
            .as("all series from hour 9 on")
            .isEqualTo(SERIES * (HOURS + 1 - 9));
      }

      int late = shards.getLast();
      assertThat(importInto(nodes, late, beginningMs, directory).statusCode()).isEqualTo(200);
      long olderMs = beginningMs - HOUR_MS;
      HttpResponse<String> early = importInto(nodes, late, olderMs, directory);
      assertThat(early.statusCode()).as(early.body()).isEqualTo(503);
      assertThat(early.body()).contains("shard " + late, "retention");
      step(nodes, late, beginningMs);
      assertThat(importInto(nodes, late, olderMs, directory).statusCode()).isEqualTo(200);
      assertThat(nodes.get(0, "/api/v1/query?query=imported&time=" + olderMs / 1000).body())
          .contains("\"7\"]");
    }
  }

  /** A conversion carries out the tombstones. */
  private static long visibleSamples(Path backup, List<BackupBlock> blocks, Path scratch)
      throws IOException {
    long samples = 0;
    try (var target = ShardFiles.convertInto(scratch, BlockEncoding.DENSE)) {
      for (BackupBlock block : blocks) {
        samples += target.add(backup, block, 2 * HOUR_MS, _ -> {}).orElseThrow().facts().samples();
      }
    }
    return samples;
  }

  /** Imports one sample, so that no other shard gets a part. */
  private static HttpResponse<String> importInto(
      NodesInProcess nodes, int shard, long timeMs, Path directory) throws Exception {
    Labels series =
        IntStream.range(0, SERIES)
            .mapToObj(id -> Labels.of("__name__", "imported", "id", "" + id))
            .filter(labels -> nodes.shards(0).routes().shardOf(labels) == shard)
            .findFirst()
            .orElseThrow();
    Path source = Files.createTempDirectory(directory, "source");
    try (Shard other = new Shard()) {
      other.configure(new Settings(2 * HOUR_MS, 0));
      SampleBatch.Builder batch = new SampleBatch.Builder();
      var _ = other.append(batch.series(series).sample(timeMs, Double.doubleToLongBits(7)).build());
      other.publish(0);
      try (ShardSnapshot snapshot = other.snapshot()) {
        var _ = snapshot.writeBlocks(source, new Ulid(1, timeMs));
      }
    }
    return nodes.post(0, "/api/v1/admin/tsdb/import?dir=" + source, new byte[0]);
  }

  private static void step(NodesInProcess nodes, int shard, long beginningMs) {
    var step = new Beginning.Step(100, beginningMs);
    var ahead =
        new ShardHistory(
            new Beginning(List.of(step), beginningMs, Long.MAX_VALUE, Long.MIN_VALUE),
            Settings.UNLIMITED,
            Settings.UNLIMITED,
            Long.MAX_VALUE,
            Long.MIN_VALUE,
            List.of());
    var plan = new ClusterRetention(List.of(ahead), 2 * HOUR_MS, OptionalLong.empty());
    await()
        .atMost(LIMIT)
        .until(() -> {
          for (int each = 0; each < NODES; each++) {
            ShardReplica replica = nodes.shards(each).replica(shard).orElse(null);
            if (replica != null && replica.isLeader()) {
              replica.retention().carryOut(plan);
              return replica.storage().manifest().beginning().atMs() == beginningMs;
            }
          }
          return false;
        });
  }

  private static Path backUp(NodesInProcess nodes, int node) throws Exception {
    var answer = nodes.post(node, "/api/v1/admin/tsdb/snapshot", new byte[0]);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    String name =
        JsonRecords.readData(answer.body().getBytes(UTF_8), AdminAnswer.Named.class).name();
    return nodes.dataOf(node).resolve(DataDirectory.BACKUPS).resolve(name);
  }

  private void writeHistory(NodesInProcess nodes) {
    StringBuilder lines = new StringBuilder();
    for (int hour = 0; hour <= HOURS; hour++) {
      for (int i = 0; i < SERIES; i++) {
        lines.append("m{id=\"" + i + "\"} 1 " + (startMs + hour * HOUR_MS) + "\n");
      }
    }
    byte[] body = lines.toString().getBytes(UTF_8);
    await()
        .atMost(LIMIT)
        .until(() -> nodes.post(0, "/api/v1/import/prometheus", body).statusCode() == 204);
  }

  private static void limit(NodesInProcess nodes, long bytes) {
    String path = "/api/v1/cluster/settings?retention_size=" + bytes + "B&confirm=true";
    await().atMost(LIMIT).until(() -> nodes.post(0, path, new byte[0]).statusCode() / 100 == 2);
  }

  /** Asks again until the beginning has moved, but never after a partial answer. */
  private void awaitBeginning(NodesInProcess nodes, int hour) {
    String query =
        "/api/v1/query_range?query=count(m)&step=1h&start="
            + startMs / 1000
            + "&end="
            + (startMs + HOURS * HOUR_MS) / 1000;
    long beginningMs = startMs + hour * HOUR_MS;
    await()
        .atMost(LIMIT)
        .until(() -> {
          boolean hasMoved = true;
          for (int node = 0; node < NODES; node++) {
            String answer = nodes.get(node, query).body();
            assertThat(answer.replace("\"" + SERIES + "\"", ""))
                .doesNotContainPattern("\"\\d+\"|warnings");
            hasMoved &=
                answer.contains("[[" + beginningMs / 1000 + ",")
                    && nodes
                        .get(node, "/api/v1/cluster/status")
                        .body()
                        .contains("\"beginningMs\" : " + beginningMs);
          }
          return hasMoved;
        });
  }
}
