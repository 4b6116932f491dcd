package io.rafttsdb.cli.backup;

import io.rafttsdb.node.backup.ThanosMeta;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.stream.Stream;

/**
 * A block that is to be imported, as its small files describe it.
 *
 * @param isOutOfOrder whether it is expected to overlap others
 * @param isMarked whether its system has marked it for deletion
 * @param tenant empty if its system has none
 */
record SourceBlock(
    Path path,
    Instant start,
    Instant end,
    boolean isOutOfOrder,
    boolean isMarked,
    String tenant,
    ThanosMeta thanos,
    BlockLabels labels) {

  static final String META = "meta.json";

  /** The compaction hint with which Prometheus marks a block of out-of-order samples. */
  private static final String OUT_OF_ORDER = "from-out-of-order";

  private static final String MARK = "deletion-mark.json";
  private static final String REPLICA = "__replica__";

  /** {@code root} is what the user has named: the block, its directory, or the one above. */
  static SourceBlock read(Path path, Path root, LabelOptions options) throws IOException {
    JsonObject meta = JsonObject.parse(Files.readAllBytes(path.resolve(META)));
    ThanosMeta thanos = ThanosMeta.read(path);
    BlockImport.Range range = ImportLosses.rangeOf(path);
    Path parent = path.toAbsolutePath().normalize().resolveSibling("");
    boolean isOfTenant =
        root.relativize(path).getNameCount() > 1
            || options.tenantLabel() != null
            || Files.exists(parent.resolve("bucket-index.json.gz"));
    String tenant =
        thanos
            .internal()
            .getOrDefault("__org_id__", isOfTenant ? String.valueOf(parent.getFileName()) : "");
    boolean isMarked =
        !path.equals(root)
            && Stream.of(
                    path.getFileName() + "/",
                    "markers/" + path.getFileName() + "-",
                    "markers/tenant-")
                .anyMatch(prefix -> Files.exists(parent.resolve(prefix + MARK)));
    return new SourceBlock(
        path,
        Instant.ofEpochMilli(range.minMs()),
        Instant.ofEpochMilli(range.endMs()),
        isOutOfOrder(meta),
        isMarked,
        tenant,
        thanos,
        options.of(thanos, tenant));
  }

  private static boolean isOutOfOrder(JsonObject meta) throws IOException {
    return meta.has("compaction")
        && meta.object("compaction").has("hints")
        && meta.object("compaction").texts("hints").contains(OUT_OF_ORDER);
  }

  /** The labels that tell the server that wrote it from others. */
  Labels server() {
    Labels.Builder server = Labels.EMPTY.toBuilder();
    thanos.labels().forEach(server::set);
    return server.set(REPLICA, thanos.internal().getOrDefault(REPLICA, "")).build();
  }

  String name() {
    return String.valueOf(path.getFileName());
  }

  boolean overlaps(SourceBlock other) {
    return start.isBefore(other.end) && other.start.isBefore(end);
  }
}
