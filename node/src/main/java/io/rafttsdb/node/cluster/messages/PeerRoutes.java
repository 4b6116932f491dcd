package io.rafttsdb.node.cluster.messages;

import static io.rafttsdb.node.http.Access.ADMIN;
import static io.rafttsdb.node.http.Access.NODES;
import static io.rafttsdb.node.http.Access.READ;

import io.rafttsdb.command.Stamp;
import io.rafttsdb.node.cluster.identity.Identity;
import io.rafttsdb.node.cluster.identity.StartHistory.StartMessage;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.Invitation;
import io.rafttsdb.node.cluster.messages.BootstrapPeers.PrepareRequest;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.peer.AnswerFormat;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.PeerRoute.None;
import io.rafttsdb.node.peer.QuestionFormat;
import io.rafttsdb.node.shard.NodeReport;
import io.rafttsdb.node.shard.RequestRelay;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.model.Ulid;
import java.time.Duration;

/**
 * The routes that {@link PeerClient} and {@link ShardPeers} ask. A route that only one package uses
 * is declared there.
 */
public final class PeerRoutes {

  /** In a reply: the highest cluster version that the node knows. */
  public static final String VERSION_HEADER = "X-Raft-Tsdb-Knows-Version";

  /** In a poll: the asker's id, and the start of the asked node that it remembers. */
  public static final String REMEMBERED_HEADER = "X-Raft-Tsdb-Remembers";

  /** Asks for the short answer that nodes read, on a route of clients. */
  public static final String BRIEF_PARAMETER = "brief";

  private static final String CLUSTER = "/api/v1/cluster/";

  static final Duration ANSWER_LIMIT = Duration.ofSeconds(3);

  /** The node writes to disk before it answers. */
  private static final Duration BOOTSTRAP_LIMIT = Duration.ofSeconds(5);

  private static final Duration REPORT_LIMIT = Duration.ofSeconds(2);

  /** A file transfer is aborted when the peer sends nothing for this long. */
  private static final Duration STALL_LIMIT = Duration.ofSeconds(30);

  public static final PeerRoute<None, Identity> IDENTITY =
      json("GET", "bootstrap/identity", ADMIN, BOOTSTRAP_LIMIT, Identity.class);

  /** Replies 409 with the reason if the node refuses. */
  public static final PeerRoute<PrepareRequest, Identity> PREPARE =
      json("POST", "bootstrap/prepare", ADMIN, BOOTSTRAP_LIMIT, Identity.class)
          .withHeader("Content-Type", HttpReply.JSON)
          .asks(
              QuestionFormat.json(
                  PrepareRequest.class,
                  "another node sent an invalid request to create the cluster"));

  /** Replies 409 with the reason if the node refuses. */
  public static final PeerRoute<Invitation, Identity> INVITATION =
      json("POST", "bootstrap/invitation", ADMIN, BOOTSTRAP_LIMIT, Identity.class)
          .withHeader("Content-Type", HttpReply.JSON)
          .asks(QuestionFormat.json(Invitation.class, "invalid invitation"));

  public static final PeerRoute<StartMessage, StartMessage> STARTS =
      json("POST", "bootstrap/starts", ADMIN, ANSWER_LIMIT, StartMessage.class)
          .asks(QuestionFormat.json(StartMessage.class, "invalid start history message"));

  public static final PeerRoute<None, BriefStatus> STATUS =
      PeerRoute.of("GET", CLUSTER + "status", READ, ANSWER_LIMIT)
          .with(BRIEF_PARAMETER, true)
          .answers(AnswerFormat.json(BriefStatus.class));

  /** The same route as a client asks it, for an answer that is relayed unread. */
  static final PeerRoute<None, byte[]> FULL_STATUS =
      PeerRoute.of("GET", STATUS.path(), STATUS.access(), ANSWER_LIMIT)
          .acceptingJson()
          .answers(AnswerFormat.BYTES);

  public static final PeerRoute<None, MembersReport> MEMBERS =
      json("GET", "members", READ, ANSWER_LIMIT, MembersReport.class).with("local", true);

  public static final PeerRoute<None, NodeReport> REPORT =
      json("GET", "report", ADMIN, ANSWER_LIMIT, NodeReport.class);

  public static final PeerRoute<None, HealingReport> HEALING_REPORT =
      json("GET", "healing", NODES, ANSWER_LIMIT, HealingReport.class);

  public static final PeerRoute<HealingOrder, String> HEALING_ORDER =
      PeerRoute.of("POST", HEALING_REPORT.path(), NODES, ANSWER_LIMIT)
          .acceptingJson()
          .asks(QuestionFormat.json(HealingOrder.class, "invalid order"));

  // The routes below are about one shard, whose number the caller adds as a parameter.

  public static final PeerRoute<None, HeldBlocks> BLOCKS =
      PeerRoute.of("GET", CLUSTER + "blocks", READ, ANSWER_LIMIT)
          .with(BRIEF_PARAMETER, true)
          .with(RequestRelay.RELAYED, true)
          .answers(AnswerFormat.json(HeldBlocks.class).streamed(HeldBlocks.ANSWER_BYTES_MAX));

  public static final PeerRoute<None, BuiltBlocks> BUILT =
      json("GET", "blocks/built", ADMIN, REPORT_LIMIT, BuiltBlocks.class);

  public static final PeerRoute<None, CheckAnswer> CHECK =
      json("GET", "check", ADMIN, REPORT_LIMIT, CheckAnswer.class);

  public static final PeerRoute<Stamp, DigestAnswer> DIGEST =
      json("GET", "digest", ADMIN, REPORT_LIMIT, DigestAnswer.class)
          .asks(
              (message, own) -> message.with("index", own.index()).with("digest", own.digest()),
              PeerRoutes::readStamp);

  /** Asks whether to pin the snapshot, and answers with its manifest. */
  public static final PeerRoute<Boolean, byte[]> SNAPSHOT =
      PeerRoute.of("GET", CLUSTER + "snapshot", ADMIN, STALL_LIMIT)
          .answers(AnswerFormat.BYTES.streamed(RemoteShard.MANIFEST_BYTES_MAX))
          .asks(
              (message, pins) -> pins ? message.with("pin", true) : message,
              request -> "true".equals(request.parameter("pin")));

  public static final PeerRoute<FileOfSnapshot, byte[]> SNAPSHOT_FILE =
      PeerRoute.of("GET", CLUSTER + "snapshot/file", ADMIN, STALL_LIMIT)
          .answers(AnswerFormat.BYTES)
          .asks(
              (message, file) ->
                  message.with("snapshot", file.snapshot()).with("path", file.path()),
              PeerRoutes::readFileOfSnapshot);

  public static final PeerRoute<Ulid, BlockListing> BLOCK =
      json("GET", "block/{ulid}", ADMIN, STALL_LIMIT, BlockListing.class)
          .asks((message, ulid) -> message.withSegment("ulid", ulid), PeerRoutes::readBlock);

  public static final PeerRoute<FileOfBlock, byte[]> BLOCK_FILE =
      PeerRoute.of("GET", BLOCK.path() + "/file", ADMIN, STALL_LIMIT)
          .answers(AnswerFormat.BYTES)
          .asks(
              (message, file) ->
                  message.withSegment("ulid", file.block()).with("name", file.name()),
              PeerRoutes::readFileOfBlock);

  public record FileOfSnapshot(String snapshot, String path) {}

  public record FileOfBlock(Ulid block, String name) {}

  private PeerRoutes() {}

  private static <A> PeerRoute<None, A> json(
      String method, String path, Access access, Duration timeout, Class<A> answer) {
    return PeerRoute.of(method, CLUSTER + path, access, timeout)
        .acceptingJson()
        .answers(AnswerFormat.json(answer));
  }

  private static Stamp readStamp(HttpRequest request) {
    try {
      return new Stamp(
          Long.parseLong(String.valueOf(request.parameter("index"))),
          Long.parseLong(String.valueOf(request.parameter("digest"))));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("the parameters index and digest must be integers", e);
    }
  }

  private static FileOfSnapshot readFileOfSnapshot(HttpRequest request) {
    String snapshot = request.parameter("snapshot");
    String path = request.parameter("path");
    if (snapshot == null || path == null) {
      throw new IllegalArgumentException("expected the parameters snapshot and path");
    }
    return new FileOfSnapshot(snapshot, path);
  }

  private static Ulid readBlock(HttpRequest request) {
    if (!Ulid.isUlid(request.segment("ulid"))) {
      throw new IllegalArgumentException("expected a ULID, got " + request.segment("ulid"));
    }
    return Ulid.parse(request.segment("ulid"));
  }

  private static FileOfBlock readFileOfBlock(HttpRequest request) {
    String name = request.parameter("name");
    if (name == null || !Ulid.isUlid(request.segment("ulid"))) {
      throw new IllegalArgumentException("expected a ULID and the parameter name");
    }
    return new FileOfBlock(readBlock(request), name);
  }
}
