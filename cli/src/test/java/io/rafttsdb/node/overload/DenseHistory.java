package io.rafttsdb.node.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.fuzz.DenseChunks;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.block.BlockMeta;
import io.rafttsdb.storage.block.BlockWriter;
import io.rafttsdb.storage.chunk.Chunk;
import io.rafttsdb.storage.chunk.DenseChunk;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The data of {@link Setup#DENSE}: a block that is small on disk and large once decoded. */
final class DenseHistory {

  private static final int SAMPLE_BYTES = Long.BYTES + Double.BYTES;

  private DenseHistory() {}

  static void load(NodeProcess node, Limits limits, Path scratch)
      throws IOException, InterruptedException {
    Path blocks = Files.createTempDirectory(scratch, "dense");
    writeBlock(blocks, limits);
    Request setting = Request.of("POST", "/api/v1/cluster/settings?block_encoding=dense");
    node.waitUntil(
        "the cluster's version allows dense blocks", () -> node.send(setting).status() == 200);
    node.require(
        Request.withParameters(
            "POST", "/api/v1/admin/tsdb/import", Request.parameter("dir", blocks.toString())));
    assertThat(node.require(Request.get("/api/v1/cluster/blocks")))
        .contains("\"dense\"")
        .doesNotContain("\"prometheus\"");
  }

  private static void writeBlock(Path blocks, Limits limits) throws IOException {
    long startMs = limits.timeMs() - Duration.ofDays(1).toMillis();
    int samples = limits.tenTimesReadMemory(SAMPLE_BYTES);
    List<String> ids =
        IntStream.range(0, samples / DenseChunk.SAMPLES_MAX)
            .mapToObj(Integer::toString)
            .sorted()
            .toList();
    Ulid ulid = new Ulid(1, 1);
    try (BlockWriter writer =
        new BlockWriter(
            new LocalDisk(), blocks, ulid, BlockEncoding.DENSE, BlockWriter.SEGMENT_BYTES_MAX)) {
      writer.symbols(
          Stream.concat(ids.stream(), Stream.of("__name__", "id", "long", "wide")).iterator());
      writer.series(Labels.of("__name__", "long"), DenseChunks.of(startMs, samples, i -> i));
      List<Chunk> full = DenseChunks.of(startMs, DenseChunk.SAMPLES_MAX, i -> i);
      for (String id : ids) {
        writer.series(Labels.of("__name__", "wide", "id", id), full);
      }
      var _ = writer.finish(startMs, startMs + samples, BlockMeta.Compaction.ofHead(ulid));
    }
  }
}
