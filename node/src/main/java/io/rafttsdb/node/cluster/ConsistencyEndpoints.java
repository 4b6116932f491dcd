package io.rafttsdb.node.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.cluster.PeerMessage.PeerJson;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.ClusterVersions;
import io.rafttsdb.storage.shard.BlockScrubber.ScrubReport;
import java.util.Locale;

/**
 * Reports this replica's state for comparison with the others, under {@code /api/v1/cluster}:
 * {@code blocks} lists the manifest and which blocks are on disk, {@code blocks/built} the built
 * blocks that no majority has yet, and {@code check} the state hashes at certain log entries. A
 * POST to {@code scrub} starts reading all blocks of a shard, and a GET reports the progress.
 */
public record ConsistencyEndpoints(ReplicaSlot slot) {

  static final String BLOCKS_PATH = "/api/v1/cluster/blocks";
  static final String CHECK_PATH = "/api/v1/cluster/check";
  private static final String SCRUB_PATH = "/api/v1/cluster/scrub";
  static final String BUILT_PATH = "/api/v1/cluster/blocks/built";

  /** The highest cluster version that the node knows. */
  static final String VERSION_HEADER = "X-Raft-Tsdb-Knows-Version";

  private static final String NOT_READY = "this node is not ready";

  public void register(Router.Builder router) {
    router
        .get(BLOCKS_PATH, this::blocks)
        .get(BUILT_PATH, this::built)
        .get(CHECK_PATH, this::check)
        .get(SCRUB_PATH, this::scrubReport)
        .post(SCRUB_PATH, this::scrub);
  }

  private HttpReply built(HttpRequest request) {
    return slot.replica(request)
        .map(replica ->
            PeerMessage.BUILT_BLOCKS
                .reply(request, replica.builtBlocks())
                .withHeader(VERSION_HEADER, Integer.toString(ClusterVersions.KNOWN)))
        .orElseGet(() -> HttpReply.text(503, NOT_READY));
  }

  private HttpReply blocks(HttpRequest request) {
    ShardReplica replica = slot.replica(request).orElse(null);
    if (replica == null) {
      return HttpReply.text(503, NOT_READY);
    }
    Manifest manifest = replica.storage().manifest();
    return HttpReply.json(
        new JsonObject()
            .with(
                "blocks",
                manifest.parts().stream()
                    .map(part ->
                        json(part, manifest.deletesOf(part).size(), replica.hasBlock(part.ulid())))
                    .toList())
            .with(
                "compactions",
                manifest.compactions().stream()
                    .map(ordered ->
                        new JsonObject()
                            .with("result", ordered.result())
                            .with("sources", ordered.sources()))
                    .toList()));
  }

  private static JsonObject json(ManifestPart part, int deletes, boolean isHere) {
    JsonObject json =
        new JsonObject()
            .with("ulid", part.ulid())
            .with("origin", part.origin().name().toLowerCase(Locale.ROOT))
            .with("minTimeMs", part.minMs())
            .with("maxTimeMs", part.endMs())
            .with("level", part.level())
            .with("deletes", deletes)
            .with("here", isHere);
    BlockFacts facts = part.facts();
    return facts == null ? json : PeerJson.withFacts(json, facts);
  }

  private HttpReply check(HttpRequest request) {
    return slot.replica(request)
        .map(replica -> PeerMessage.CONSISTENCY.reply(request, replica.checkReport()))
        .orElseGet(() -> HttpReply.text(503, NOT_READY));
  }

  private HttpReply scrub(HttpRequest request) {
    slot.replica(request).ifPresent(ShardReplica::scrubNow);
    return scrubReport(request);
  }

  private HttpReply scrubReport(HttpRequest request) {
    return slot.replica(request)
        .map(replica -> json(replica.scrubReport()))
        .orElseGet(() -> HttpReply.text(503, NOT_READY));
  }

  private static HttpReply json(ScrubReport report) {
    String json =
        ("{\"asked\":" + report.asked())
            + (",\"done\":" + report.done())
            + (",\"read\":" + report.read())
            + (",\"damaged\":" + report.damaged() + "}\n");
    return HttpReply.of(200, HttpReply.JSON, json.getBytes(UTF_8));
  }
}
