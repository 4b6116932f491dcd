package io.rafttsdb.node.cluster.replica;

import static io.rafttsdb.node.cluster.messages.PeerRoutes.BLOCKS;
import static io.rafttsdb.node.cluster.messages.PeerRoutes.BUILT;
import static io.rafttsdb.node.cluster.messages.PeerRoutes.CHECK;
import static io.rafttsdb.node.cluster.messages.PeerRoutes.DIGEST;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.cluster.messages.BlocksReport;
import io.rafttsdb.node.cluster.messages.BuiltBlocks;
import io.rafttsdb.node.cluster.messages.CheckAnswer;
import io.rafttsdb.node.cluster.messages.DigestAnswer;
import io.rafttsdb.node.cluster.messages.HeldBlocks;
import io.rafttsdb.node.cluster.messages.PeerRoutes;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.RequestRelay;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.ScrubReport;
import io.rafttsdb.storage.api.ClusterVersions;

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
    RequestRelay relay = new RequestRelay(table, peers);
    BLOCKS.register(
        router, relay.toHolder(BLOCKS.path(), table.handler(ConsistencyEndpoints::blocks)));
    BUILT.register(router, table.handler((replica, _) -> built(replica)));
    CHECK.register(router, table.handler(ConsistencyEndpoints::check));
    DIGEST.register(router, table.handler(ConsistencyEndpoints::digest));
    router
        .get(
            SCRUB_PATH,
            Access.ADMIN,
            table.handler((replica, _) -> json(replica.checks().scrubReport())))
        .post(SCRUB_PATH, Access.ADMIN, table.handler((replica, _) -> scrub(replica)));
  }

  private static HttpReply built(ShardReplica replica) {
    return BUILT
        .reply(BuiltBlocks.of(replica.checks().builtBlocks()))
        .withHeader(PeerRoutes.VERSION_HEADER, Integer.toString(ClusterVersions.KNOWN));
  }

  private static HttpReply blocks(ShardReplica replica, HttpRequest request) {
    if ("true".equals(request.parameter(PeerRoutes.BRIEF_PARAMETER))) {
      return BLOCKS.reply(HeldBlocks.of(replica));
    }
    return HttpReply.json(BlocksReport.of(replica));
  }

  private static HttpReply check(ShardReplica replica, HttpRequest request) {
    CheckAnswer answer = CheckAnswer.of(replica.checks().checkReport());
    String accepted = request.header("Accept");
    return accepted != null && accepted.contains(HttpReply.JSON)
        ? CHECK.reply(answer)
        : HttpReply.of(200, HttpReply.TEXT, answer.toText());
  }

  private static HttpReply digest(ShardReplica replica, HttpRequest request)
      throws InterruptedException {
    return DIGEST.answer(
        request, theirs -> DIGEST.reply(DigestAnswer.of(replica.checks().digestReport(theirs))));
  }

  private static HttpReply scrub(ShardReplica replica) {
    replica.checks().scrubNow();
    return json(replica.checks().scrubReport());
  }

  private static HttpReply json(ScrubReport report) {
    String json =
        JsonRecords.toLine(
                new ScrubProgress(
                    report.asked(),
                    report.done(),
                    report.read(),
                    report.damaged(),
                    report.readBytes()))
            + "\n";
    return HttpReply.of(200, HttpReply.JSON, json.getBytes(UTF_8));
  }
}
