package io.rafttsdb.node.cluster.replica;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.command.Stamp;
import io.rafttsdb.node.cluster.messages.HeldBlocks;
import io.rafttsdb.node.cluster.messages.PeerMessage;
import io.rafttsdb.node.cluster.messages.PeerMessage.PeerJson;
import io.rafttsdb.node.cluster.messages.PeerPaths;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.HolderRelay;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.raft.check.DigestReport;
import io.rafttsdb.storage.ScrubReport;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import java.util.Locale;

/**
 * Reports this replica's state for comparison with the others, under {@code /api/v1/cluster}:
 * {@code blocks} lists the manifest and which blocks are on disk, {@code blocks/built} the built
 * blocks that no majority has yet, {@code digest} the digest of its decisions after a recent entry,
 * and {@code check} the state hashes at certain log entries. A POST to {@code scrub} starts reading
 * all blocks of a shard, and a GET reports the progress.
 */
public record ConsistencyEndpoints(ShardTable table, PeerTransport peers) {

  private static final String SCRUB_PATH = "/api/v1/cluster/scrub";

  public void register(Router.Builder router) {
    router
        .get(
            PeerPaths.BLOCKS,
            Access.READ,
            new HolderRelay(table, peers)
                .around(PeerPaths.BLOCKS, table.handler(ConsistencyEndpoints::blocks)))
        .get(PeerPaths.BUILT, Access.ADMIN, table.handler(ConsistencyEndpoints::built))
        .get(PeerPaths.CHECK, Access.ADMIN, table.handler(ConsistencyEndpoints::check))
        .get(PeerPaths.DIGEST, Access.ADMIN, table.handler(ConsistencyEndpoints::digest))
        .get(
            SCRUB_PATH,
            Access.ADMIN,
            table.handler((replica, _) -> json(replica.checks().scrubReport())))
        .post(SCRUB_PATH, Access.ADMIN, table.handler((replica, _) -> scrub(replica)));
  }

  private static HttpReply built(ShardReplica replica, HttpRequest request) {
    return PeerMessage.BUILT_BLOCKS
        .reply(request, replica.checks().builtBlocks())
        .withHeader(PeerPaths.VERSION_HEADER, Integer.toString(ClusterVersions.KNOWN));
  }

  private static HttpReply blocks(ShardReplica replica, HttpRequest request) {
    if ("true".equals(request.parameter(PeerPaths.BRIEF_PARAMETER))) {
      return HttpReply.json(HeldBlocks.of(replica).toJson());
    }
    Manifest manifest = replica.storage().manifest();
    return HttpReply.json(
        new JsonObject()
            .with("blocks", manifest.parts(), part -> json(part, manifest, replica))
            .with(
                "compactions",
                manifest.compactions(),
                each ->
                    new JsonObject()
                        .with("result", each.result())
                        .with("sources", each.sources())));
  }

  private static JsonObject json(ManifestPart part, Manifest manifest, ShardReplica replica) {
    JsonObject json =
        new JsonObject()
            .with("ulid", part.ulid())
            .with("origin", part.origin().name().toLowerCase(Locale.ROOT))
            .with("minTimeMs", part.minMs())
            .with("maxTimeMs", part.endMs())
            .with("level", part.level())
            .with("encoding", part.encoding().toString())
            .with("deletes", manifest.deletesOf(part).size())
            .with("here", replica.hasBlock(part.ulid()));
    if (manifest.sharers(part) > 1) {
      json.with("sharedBy", manifest.sharers(part));
    }
    BlockFacts facts = part.facts();
    return facts == null ? json : PeerJson.withFacts(json, facts);
  }

  private static HttpReply check(ShardReplica replica, HttpRequest request) {
    return PeerMessage.CONSISTENCY.reply(request, replica.checks().checkReport());
  }

  private static HttpReply digest(ShardReplica replica, HttpRequest request) {
    Stamp theirs;
    try {
      theirs =
          new Stamp(
              Long.parseLong(String.valueOf(request.parameter("index"))),
              Long.parseLong(String.valueOf(request.parameter("digest"))));
    } catch (NumberFormatException _) {
      return HttpReply.text(400, "the parameters index and digest must be integers");
    }
    DigestReport report = replica.checks().digestReport(theirs);
    JsonObject json =
        new JsonObject()
            .with("appliedIndex", report.appliedIndex())
            .with("verified", report.isVerified());
    report.digest().ifPresent(digest -> json.with("digest", digest));
    return HttpReply.json(json);
  }

  private static HttpReply scrub(ShardReplica replica) {
    replica.checks().scrubNow();
    return json(replica.checks().scrubReport());
  }

  private static HttpReply json(ScrubReport report) {
    String json =
        "{\"asked\":"
            + report.asked()
            + ",\"done\":"
            + report.done()
            + ",\"read\":"
            + report.read()
            + ",\"damaged\":"
            + report.damaged()
            + ",\"readBytes\":"
            + report.readBytes()
            + "}\n";
    return HttpReply.of(200, HttpReply.JSON, json.getBytes(UTF_8));
  }
}
