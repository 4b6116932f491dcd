package io.rafttsdb.jepsen;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.rafttsdb.storage.api.BlockEncoding;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Gives a cluster blocks of a chosen encoding, and tells which it has. */
final class BlockEncodings {

  private BlockEncodings() {}

  /** Retries, since a new cluster refuses the setting until it has raised its version. */
  static void set(NodeProcess node, BlockEncoding encoding) {
    Awaitility.await("block_encoding is " + encoding)
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> post(node, "/api/v1/cluster/settings?block_encoding=" + encoding));
  }

  static void importAs(NodeProcess node, BlockEncoding encoding, Path blocks) throws IOException {
    set(node, encoding);
    post(
        node,
        "/api/v1/admin/tsdb/import?dir="
            + URLEncoder.encode(blocks.toAbsolutePath().toString(), UTF_8));
  }

  /** The encodings of a shard's blocks that are built and on this node. */
  static Set<BlockEncoding> of(NodeProcess node, int shard) throws IOException {
    return blocks(node, shard)
        .filter(block -> block.getBoolean("here") && block.hasPath("checksum"))
        .map(block -> BlockEncoding.parse(block.getString("encoding")))
        .collect(Collectors.toSet());
  }

  static void awaitMix(NodeProcess node, int shard) {
    Awaitility.await(node.name() + " has blocks of both encodings")
        .atMost(Duration.ofMinutes(1))
        .until(() -> of(node, shard), Set.of(BlockEncoding.values())::equals);
  }

  /** For a node with one shard, whose blocks are all built. */
  static void assertReportsBytesPerSample(NodeProcess node) throws IOException {
    double bytes = blocks(node, 0).mapToDouble(block -> block.getDouble("sizeBytes")).sum();
    double expected =
        bytes / blocks(node, 0).mapToDouble(block -> block.getDouble("samples")).sum();
    Config status = ConfigFactory.parseString(node.get("/api/v1/cluster/status").body());
    assertThat(status.getDouble("bytesPerSample")).isBetween(expected - 0.001, expected + 0.001);
    assertThat(node.get("/metrics").body())
        .containsPattern("raft_tsdb_blocks_bytes_per_sample\\S* " + expected);
  }

  private static Stream<? extends Config> blocks(NodeProcess node, int shard) throws IOException {
    return ConfigFactory.parseString(node.get("/api/v1/cluster/blocks?shard=" + shard).body())
        .getConfigList("blocks")
        .stream();
  }

  private static void post(NodeProcess node, String target) throws IOException {
    var answer = node.post(target);
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
  }
}
