package io.rafttsdb.node.backup;

import io.rafttsdb.node.api.AdminApi;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.Permits;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.AnswerFormat;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.peer.PeerReply;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.query.ReadParameters;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The admin API for blocks that no node has. Such a block makes queries of its range fail, and
 * stops snapshots and backups, until it is imported from a backup or dropped. {@code lost_blocks}
 * lists them. {@code drop_block} drops one, but only after every member, listeners included, has
 * searched its disk and confirmed that it has no intact copy.
 *
 * <p>After a split, the children list the same block until each has rewritten it. It is dropped
 * from all of them.
 */
public final class LostBlocks {

  private static final Logger LOG = LoggerFactory.getLogger(LostBlocks.class);

  private static final String LIST = "/api/v1/admin/tsdb/lost_blocks";
  private static final String DROP = "/api/v1/admin/tsdb/drop_block";

  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(10);
  private static final Duration LIST_LIMIT = Duration.ofSeconds(20);

  /** A search reads each copy of the block in full. */
  private static final Duration SEARCH_LIMIT = Duration.ofHours(2);

  /** The blocks that a node lacks, after a search of its disk if the question names one. */
  private static final PeerRoute<Optional<Ulid>, Missing> MISSING =
      PeerRoute.of("POST", "/api/v1/cluster/blocks/missing", Access.NODES, LIST_LIMIT)
          .acceptingJson()
          .answers(AnswerFormat.json(Missing.class))
          .asks(
              (message, searched) ->
                  searched.map(ulid -> message.with("ulid", ulid)).orElse(message),
              LostBlocks::readSearched);

  private final ShardTable table;
  private final ShardJobs jobs;
  private final AdminApi admin;
  private final PeerClient peers;
  private final Permits permits = new Permits("lost-blocks", 4);

  public LostBlocks(ShardTable table, ShardJobs jobs, PeerClient peers, boolean isEnabled) {
    this.table = table;
    this.admin = new AdminApi(table, isEnabled);
    this.peers = peers;
    this.jobs = jobs;
  }

  public void register(Router.Builder router) {
    jobs.endpoint().offer(ShardJob.LIST_LOST, (shards, _) -> listIn(shards));
    jobs.endpoint().offer(ShardJob.DROP_LOST, this::dropIn);
    router
        .get(
            LIST,
            Access.ADMIN,
            PrometheusApi.handler(_ -> permits.call(Permits.WAIT_MAX, this::list)))
        .post(
            DROP,
            Access.ADMIN,
            PrometheusApi.handler(r -> permits.call(Permits.WAIT_MAX, () -> drop(r))));
    MISSING.register(
        router,
        table.handler((shard, request) ->
            MISSING.answer(request, searched -> answerMissing(shard, searched))));
  }

  private HttpReply list() throws ApiError, InterruptedException {
    var _ = admin.shards();
    return success(new LostBlock.Listed(inAllShards(ShardJob.LIST_LOST, new ShardJob.Nothing())));
  }

  /** The blocks that a job has found, each once, with all shards in which it was found. */
  private <A extends Record> List<LostBlock> inAllShards(ShardJob<A, LostBlock.Listed> job, A order)
      throws ApiError, InterruptedException {
    try {
      Map<Ulid, LostBlock> blocks = new LinkedHashMap<>();
      for (LostBlock.Listed answer : jobs.run(job, order)) {
        answer.blocks().forEach(block -> blocks.merge(block.ulid(), block, LostBlock::alsoIn));
      }
      return List.copyOf(blocks.values());
    } catch (BackupFailure e) {
      throw e.toApiError();
    } catch (IOException e) {
      throw new ApiError(
          ApiError.Type.INTERNAL, "looking for lost blocks failed: " + FailureText.of(e));
    }
  }

  private LostBlock.Listed listIn(List<HeldShard> shards) throws ApiError, InterruptedException {
    List<LostBlock> lost = new ArrayList<>();
    for (HeldShard each : shards) {
      ShardReplica shard = each.replica();
      awaitReadable(shard);
      List<Ulid> missing = shard.files().missingBlocks();
      requireNotReleased(shard);
      List<Report> reports = missing.isEmpty() ? List.of() : reports(peers, shard, null);
      for (Ulid ulid : missing) {
        if (holders(reports, ulid).isEmpty()) {
          List<String> silent = silent(reports).stream().map(Report::node).toList();
          shard
              .storage()
              .manifest()
              .part(ulid)
              .ifPresent(part -> lost.add(LostBlock.of(shard.shard(), part, silent)));
        }
      }
    }
    return new LostBlock.Listed(lost);
  }

  private HttpReply drop(HttpRequest request) throws ApiError, InterruptedException {
    var _ = admin.shards();
    ReadParameters parameters = new ReadParameters(request);
    Ulid ulid = block(parameters);
    boolean acceptsLoss = acceptsLoss(parameters);
    // No shard drops it before all have confirmed that it is lost.

    List<LostBlock> found = inAllShards(ShardJob.DROP_LOST, new ShardJob.DropOrder(ulid, false));
    if (found.isEmpty()) {
      throw new ApiError(ApiError.Type.EXECUTION, "the cluster has no block " + ulid);
    }
    if (acceptsLoss) {
      var _ = inAllShards(ShardJob.DROP_LOST, new ShardJob.DropOrder(ulid, true));
    }
    return success(found.getFirst().afterDrop(acceptsLoss));
  }

  private LostBlock.Listed dropIn(List<HeldShard> shards, ShardJob.DropOrder order)
      throws ApiError, InterruptedException {
    admin.requireEnabled();
    Ulid ulid = order.block();
    List<LostBlock> found = new ArrayList<>();
    for (HeldShard each : shards) {
      ShardReplica shard = each.replica();
      awaitReadable(shard);
      Optional<ManifestPart> part = shard.storage().manifest().part(ulid);
      if (part.isPresent()) {
        requireLost(shard, part.get());
        if (order.drops()) {
          drop(shard, part.get());
        }
        found.add(LostBlock.of(shard.shard(), part.get(), null));
      }
      requireNotReleased(shard);
    }
    return new LostBlock.Listed(found);
  }

  /** If so, the manifest that was read may have been empty, and the children must be asked. */
  private static void requireNotReleased(ShardReplica shard) throws ApiError {
    if (shard.storage().isReleased()) {
      throw BackupFailure.beingSplit(shard.shard()).toApiError();
    }
  }

  private static Ulid block(ReadParameters parameters) throws ApiError {
    try {
      return Ulid.parse(parameters.text("block"));
    } catch (IllegalArgumentException e) {
      throw ApiError.badParameter("block", e.getMessage());
    }
  }

  private static boolean acceptsLoss(ReadParameters parameters) throws ApiError {
    String text = parameters.text("accept_loss");
    if (!List.of("", "true", "false").contains(text)) {
      throw ApiError.badParameter("accept_loss", "expected true or false, got " + text);
    }
    return text.equals("true");
  }

  private void requireLost(ShardReplica shard, ManifestPart part)
      throws ApiError, InterruptedException {
    Ulid ulid = part.ulid();
    if (!part.isBuilt()) {
      throw new ApiError(ApiError.Type.EXECUTION, "block " + ulid + " has not been built yet");
    }
    List<Report> reports = reports(peers, shard, ulid);
    List<String> holders = holders(reports, ulid);
    if (!holders.isEmpty()) {
      throw new ApiError(
          ApiError.Type.EXECUTION,
          "block "
              + ulid
              + " is not lost: it is on "
              + String.join(", ", holders)
              + ", and nodes that lack it fetch it from there"
              + adviceIfShared(shard, part));
    }
    List<Report> silent = silent(reports);
    if (!silent.isEmpty()) {
      Report report = silent.getFirst();
      throw new ApiError(
          ApiError.Type.UNAVAILABLE,
          report.node()
              + " may have block "
              + ulid
              + ", but could not be asked ("
              + report.failure()
              + "). Start that node, or remove it with --force if it is gone for good");
    }
  }

  /** Replicas fetch blocks only within their shard. */
  private static String adviceIfShared(ShardReplica shard, ManifestPart part) {
    return shard.storage().manifest().sharers(part) == 1
        ? ""
        : ". If another shard has lost it, import shard-"
            + shard.shard()
            + "/blocks/"
            + part.ulid()
            + " of that node's data directory";
  }

  private void drop(ShardReplica shard, ManifestPart part) throws ApiError, InterruptedException {
    BackupFailure failure = null;
    try {
      new ShardCommands(table, peers).run(shard, CommandEndpoints.DROP, part.ulid());
    } catch (BackupFailure e) {
      failure = e; // also the answer to a retry of a command that did take effect
    }
    awaitReadable(shard);
    if (failure != null && shard.storage().manifest().part(part.ulid()).isPresent()) {
      throw new ApiError(ApiError.Type.UNAVAILABLE, failure.getMessage());
    }
    LOG.warn(
        "lost block {} of shard {} was dropped on request; its samples from {} to {} are gone",
        part.ulid(),
        shard.shard(),
        Instant.ofEpochMilli(part.minMs()),
        Instant.ofEpochMilli(part.endMs()));
  }

  /** The blocks that a member lacks, or why it did not tell. */
  private record Report(Member member, List<String> missing, @Nullable String failure) {
    String node() {
      return member.name();
    }
  }

  private static List<String> holders(List<Report> reports, Ulid ulid) {
    return reports.stream()
        .filter(report -> report.failure() == null && !report.missing().contains(ulid.toString()))
        .map(Report::node)
        .toList();
  }

  /** Without nodes that the operator has given up and removed, on which a shard may still count. */
  private List<Report> silent(List<Report> reports) {
    Optional<Membership> cluster = table.members().filter(Membership::settled);
    return reports.stream()
        .filter(report -> report.failure() != null)
        .filter(report -> cluster.map(all -> all.contains(report.member().id())).orElse(true))
        .toList();
  }

  /** The members that have a block, among those that answer. */
  static List<String> holders(PeerClient peers, ShardReplica shard, Ulid ulid)
      throws InterruptedException {
    return holders(reports(peers, shard, null), ulid);
  }

  private static List<Report> reports(PeerClient peers, ShardReplica shard, @Nullable Ulid searched)
      throws InterruptedException {
    List<Report> reports = new ArrayList<>();
    for (Member member : shard.membership().present().all()) {
      try {
        List<String> missing =
            member.id().equals(shard.self().id())
                ? missingHere(shard, searched)
                : missingOn(peers, member, shard, searched);
        reports.add(new Report(member, missing, null));
      } catch (IOException | ReplicaFailure.Unavailable e) {
        reports.add(new Report(member, List.of(), FailureText.of(e)));
      }
    }
    return reports;
  }

  private static List<String> missingOn(
      PeerClient peers, Member member, ShardReplica shard, @Nullable Ulid searched)
      throws IOException, InterruptedException {
    PeerReply answer =
        MISSING
            .with(ShardTable.SHARD_PARAMETER, shard.shard())
            .withTimeout(searched == null ? LIST_LIMIT : SEARCH_LIMIT)
            .send(
                peers.transport(),
                PeerAddress.of(shard.clusterId(), member),
                Optional.ofNullable(searched));
    if (answer.status() != 200) {
      throw new IOException("status " + answer.status() + ": " + answer.text());
    }
    return MISSING.read(answer).missing();
  }

  /** Whether another member says that it lacks a block. */
  static boolean isReportedMissing(PeerClient peers, Member member, ShardReplica shard, Ulid ulid)
      throws IOException, InterruptedException {
    return missingOn(peers, member, shard, null).contains(ulid.toString());
  }

  private record Missing(List<String> missing) {}

  /** Catches up first, since a node that lags behind does not know the block. */
  private static List<String> missingHere(ShardReplica shard, @Nullable Ulid searched)
      throws IOException, ReplicaFailure.Unavailable, InterruptedException {
    long _ = shard.awaitReadable(BARRIER_LIMIT);
    if (searched != null) {
      shard.files().searchBlock(searched);
    }
    return shard.files().missingBlocks().stream()
        .filter(ulid -> searched == null || ulid.equals(searched))
        .map(Ulid::toString)
        .toList();
  }

  private static Optional<Ulid> readSearched(HttpRequest request) {
    String ulid = request.parameter("ulid");
    if (ulid != null && !Ulid.isUlid(ulid)) {
      throw new IllegalArgumentException("expected a ULID, got " + ulid);
    }
    return Optional.ofNullable(ulid).map(Ulid::parse);
  }

  private static HttpReply answerMissing(ShardReplica shard, Optional<Ulid> searched)
      throws InterruptedException {
    try {
      return MISSING.reply(new Missing(missingHere(shard, searched.orElse(null))));
    } catch (IOException | ReplicaFailure.Unavailable e) {
      return HttpReply.text(503, FailureText.of(e));
    }
  }

  private static void awaitReadable(ShardReplica shard) throws ApiError, InterruptedException {
    try {
      long _ = shard.awaitReadable(BARRIER_LIMIT);
    } catch (ReplicaFailure.Unavailable e) {
      throw new ApiError(ApiError.Type.UNAVAILABLE, e.getMessage());
    }
  }

  private static HttpReply success(Record data) {
    return HttpReply.json(AdminAnswer.success(data));
  }
}
