package io.rafttsdb.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.admission.DiskGauge.DiskState;
import io.rafttsdb.node.api.AdminApi;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.Permits;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.api.ReadyShards;
import io.rafttsdb.node.backup.Backups.Extent;
import io.rafttsdb.node.backup.Uploads.Upload;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.AccessCheck;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.PeerAddress;
import io.rafttsdb.node.query.ReadParameters;
import io.rafttsdb.node.shard.RequestRelay;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The admin API for backups and imports. {@code /api/v1/admin/tsdb/snapshot} creates, lists and
 * deletes backups on this node, and {@code file} under it serves their files in pieces. {@code
 * import} and {@code restore} load blocks from a directory on this node, and {@code upload}
 * receives a block's files in pieces. Disabled unless the node was started with the admin API,
 * except that a node with users or with {@code backup.api} makes and serves backups.
 */
public final class BackupEndpoints {

  /** By this parameter, a restore says that it also sets the settings that its backup lacks. */
  public static final String SETS_MISSING = "sets_missing";

  /** With this parameter, a restore is not prepared, but given the backup's exemplars. */
  public static final String EXEMPLARS = "exemplars";

  private static final String SNAPSHOT = "/api/v1/admin/tsdb/snapshot";
  private static final String IMPORT = "/api/v1/admin/tsdb/import";
  private static final String RESTORE = "/api/v1/admin/tsdb/restore";

  private static final String OWNER = "owner";
  private static final String OWNED = "owned";
  private static final String EXTRA_LABEL = "extra_label";

  /** A member's name, or its name and incarnation with a dash between them. */
  private static final String NODE = "node";

  /**
   * A parsed JSON token takes about 50 bytes, so a sent description gets a twentieth of the heap.
   */
  private static final int HEAP_BYTES_PER_TOKEN = 1 << 10;

  private final Backups backups;
  private final Imports imports;
  private final Uploads uploads;
  private final DiskGauge disk;
  private final AdminApi admin;
  private final AdminApi backupApi;
  private final RequestRelay relay;

  /** One backup and one import run at a time, for minutes; other requests only get a refusal. */
  private final Permits permits = new Permits("backups", 4);

  /** Each request holds a piece in memory and waits for the disk rate limiter. */
  private final Permits filePermits = new Permits("backup-files", 4);

  /** Separate, since a request for a file may wait for another node's share. */
  private final Permits sharePermits = new Permits("backup-shares", 2);

  /**
   * Also removes what a crash left unfinished.
   *
   * @param allowsBackups whether the routes for backups work without the admin API
   */
  public BackupEndpoints(
      ShardTable table,
      Backups backups,
      ShardJobs jobs,
      PeerClient peers,
      ClusterRoom room,
      Path data,
      InstantSource clock,
      DiskGauge disk,
      boolean isOpen,
      boolean allowsBackups)
      throws IOException {
    this.backups = backups;
    this.uploads = new Uploads(data);
    this.imports = new Imports(table, jobs, uploads, peers, room, clock);
    this.disk = disk;
    this.relay = new RequestRelay(table, peers.transport());
    this.admin = new AdminApi(table, isOpen);
    this.backupApi = new AdminApi(table, isOpen || allowsBackups);
    backups.sweep();
    uploads.sweep();
    offer(jobs.endpoint(), table);
  }

  /** A scheduled backup on another node needs this one's share, with or without the admin API. */
  private void offer(JobEndpoint jobs, ShardTable table) {
    jobs.offer(
        ShardJob.BACKUP,
        (shards, order) -> backups.writeShare(fit(ReadyShards.of(table)), shards, order));
    jobs.offer(ShardJob.TRIM, (_, order) -> backups.trimShare(order));
    jobs.offer(ShardJob.KNOWN, asAdmin(imports::answerKnown));
    jobs.offer(ShardJob.RESTORE, asAdmin(imports::answerRestore));
    jobs.offer(ShardJob.IMPORT, asAdmin(imports::answerImport));
    jobs.offer(ShardJob.DISCARD, (_, order) -> imports.answerDiscard(order));
  }

  private <A, R> JobEndpoint.Work<A, R> asAdmin(JobEndpoint.Work<A, R> job) {
    return (replicas, order) -> {
      var _ = shards();
      return job.run(replicas, order);
    };
  }

  public void register(Router.Builder router) {
    for (String method : List.of("POST", "PUT")) {
      router
          .add(
              method,
              SNAPSHOT,
              Access.BACKUP,
              withOwner(onItsNode(backupApi, limited(permits, this::snapshot))))
          .add(method, IMPORT, Access.ADMIN, onItsNode(admin, limited(permits, this::importBlocks)))
          .add(method, RESTORE, Access.ADMIN, onItsNode(admin, handler(this::restore)));
    }
    router
        .add("GET", SNAPSHOT, Access.BACKUP, onItsNode(backupApi, handler(this::list)))
        .add(
            "DELETE",
            SNAPSHOT,
            Access.BACKUP,
            withOwner(onItsNode(backupApi, handler(this::delete))))
        .add(
            "GET",
            SNAPSHOT + "/file",
            Access.BACKUP,
            onItsNode(backupApi, limited(filePermits, this::piece)))
        .add("GET", RESTORE, Access.ADMIN, onItsNode(admin, limited(permits, this::catalog)))
        .add("GET", Uploads.ROUTE.path(), Access.ADMIN, onItsNode(admin, handler(this::uploaded)));
    Uploads.ROUTE.register(router, onItsNode(admin, handler(this::upload)));
    RemoteShares.READ.register(router, limited(sharePermits, this::pieceOfShare));
    RemoteShares.DELETE.register(router, handler(this::deleteShare));
  }

  /**
   * Names a user who is no admin in the request, for the node that it is passed to. The backup's
   * name moves to another parameter, in which a node of 0.4.0 expects it.
   */
  private static Router.Handler withOwner(Router.Handler next) {
    return request -> {
      AccessCheck.Pass pass = request.client().pass();
      return next.handle(
          pass.rights().contains(Access.ADMIN)
              ? request
              : request
                  .with(OWNER, List.of(pass.user()))
                  .with(OWNED, List.of(new ReadParameters(request).text("name")))
                  .with("name", List.of("")));
    };
  }

  /**
   * An upload or a backup lives on one node, but a load balancer sends each request to any. So a
   * request names its node, and the others relay it, unless they would refuse it themselves. The
   * server has checked the user's role by then.
   */
  private Router.Handler onItsNode(AdminApi api, Router.Handler here) {
    return request -> {
      try {
        Optional<HttpReply> passed = api.isEnabled() ? relayIfElsewhere(request) : Optional.empty();
        return passed.isPresent() ? passed.get() : here.handle(request);
      } catch (ApiError e) {
        return PrometheusApi.error(e);
      }
    };
  }

  /** Empty if the request is for this node. */
  private Optional<HttpReply> relayIfElsewhere(HttpRequest request)
      throws ApiError, InterruptedException {
    String name = Objects.requireNonNullElse(request.parameter(NODE), "");
    Predicate<Member> isMeant = each -> each.id().equals(name) || each.name().equals(name);
    if (name.isEmpty() || isMeant.test(ReadyShards.of(relay.table()).self())) {
      return Optional.empty();
    }
    PeerAddress node =
        relay
            .find(isMeant)
            .orElseThrow(() -> ApiError.badParameter(NODE, "the cluster has no member " + name));
    try {
      return Optional.of(relay.transfer(node, request, parameter -> !parameter.equals(NODE)));
    } catch (IOException e) {
      throw ApiError.unavailable(
          node.name().member()
              + ", which has this transfer, does not answer: "
              + FailureText.of(e));
    }
  }

  private ShardMap shardsForBackup() throws ApiError {
    if (!backupApi.isEnabled()) {
      throw new ApiError(
          ApiError.Type.DISABLED,
          "admin APIs disabled: to allow only backups, start the node with backup.api = true in its"
              + " configuration file; admin-api = true (--web.enable-admin-api) also allows"
              + " importing and deleting series");
    }
    return backupApi.shards();
  }

  /** An IOException that an endpoint does not explain itself is one of reading the backups. */
  @FunctionalInterface
  private interface Endpoint {
    HttpReply answer(HttpRequest request)
        throws ApiError, BackupFailure, IOException, InterruptedException;
  }

  private static Router.Handler handler(Endpoint endpoint) {
    return PrometheusApi.handler(request -> answer(endpoint, request));
  }

  private static Router.Handler limited(Permits permits, Endpoint endpoint) {
    return PrometheusApi.handler(
        request -> permits.call(Permits.WAIT_MAX, () -> answer(endpoint, request)));
  }

  private static HttpReply answer(Endpoint endpoint, HttpRequest request)
      throws ApiError, InterruptedException {
    try {
      return endpoint.answer(request);
    } catch (BackupFailure e) {
      throw e.toApiError();
    } catch (NoSuchFileException e) {
      throw new ApiError(ApiError.Type.EXECUTION, "this node has no " + e.getMessage());
    } catch (IOException e) {
      throw new ApiError(
          ApiError.Type.INTERNAL, "reading the backups failed: " + FailureText.of(e));
    }
  }

  private static HttpReply success(Object data) {
    String json = JsonRecords.toLine(AdminAnswer.success(data));
    return HttpReply.streamed(200, HttpReply.JSON, out -> out.write(json.getBytes(UTF_8)));
  }

  private HttpReply snapshot(HttpRequest request)
      throws ApiError, BackupFailure, InterruptedException {
    try {
      var _ = fit(shardsForBackup());
      Extent extent = flag(request, "skip_head") ? Extent.WITHOUT_HEAD : Extent.ALL;
      if (request.parameter(OWNER) != null && !flag(request, "temporary")) {
        return HttpReply.text(
            403, "only an admin may leave a snapshot on a node: use `raft-tsdb backup`");
      }
      BackupDescription backup =
          flag(request, "temporary")
              ? backups.takeTemporary(extent, new ReadParameters(request).text(OWNER))
              : backups.take(extent);
      return success(new AdminAnswer.Named(backup.name(), backup.hasDenseBlocks() ? true : null));
    } catch (IOException e) {
      throw new ApiError(
          ApiError.Type.INTERNAL, "the backup could not be written: " + FailureText.of(e));
    }
  }

  /** Accepts the values of Go's ParseBool, as Prometheus does. */
  private static boolean flag(HttpRequest request, String name) throws ApiError {
    String text = new ReadParameters(request).text(name);
    return switch (text) {
      case "", "0", "f", "F", "false", "False", "FALSE" -> false;
      case "1", "t", "T", "true", "True", "TRUE" -> true;
      default -> throw ApiError.badParameter(name, "expected true or false, got " + text);
    };
  }

  private HttpReply importBlocks(HttpRequest request)
      throws ApiError, BackupFailure, InterruptedException {
    var _ = shards();
    boolean isSent = request.parameter("block") != null;
    List<Imports.Done> blocks =
        isSent ? importUploaded(request) : imports.run(directory(request), importOptions(request));
    return success(
        new AdminAnswer.Imported(blocks.stream().map(BackupEndpoints::describe).toList()));
  }

  private static AdminAnswer.ImportedBlock describe(Imports.Done block) {
    String result = block.result().name().toLowerCase(Locale.ROOT);
    return new AdminAnswer.ImportedBlock(
        block.ulid(), result, block.conflicts(), block.differing());
  }

  /** Imports an uploaded block, then deletes it unless the import may be retried. */
  private List<Imports.Done> importUploaded(HttpRequest request)
      throws ApiError, BackupFailure, InterruptedException {
    Upload upload = uploadOf(request);
    Imports.Options options = importOptions(request);
    boolean isOver = true;
    try {
      return imports.run(uploads.of(upload), options);
    } catch (BackupFailure e) {
      isOver = e.kind() == BackupFailure.Kind.REFUSED;
      throw e;
    } finally {
      if (isOver) {
        delete(upload);
      }
    }
  }

  private static Imports.Options importOptions(HttpRequest request) throws ApiError {
    String checksSize = new ReadParameters(request).text("check_size");
    if (!List.of("", "true", "false").contains(checksSize)) {
      throw ApiError.badParameter("check_size", "expected true or false, got " + checksSize);
    }
    return new Imports.Options(
        extraLabels(request),
        new Imports.Checks(checksSize.equals("true"), flag(request, "allow_future")));
  }

  /** Parses {@code extra_label} as the text import does. */
  private static Map<String, String> extraLabels(HttpRequest request) throws ApiError {
    Map<String, String> labels = new TreeMap<>();
    for (String label : request.parameterValues(EXTRA_LABEL)) {
      int equals = label.indexOf('=');
      if (equals < 1) {
        throw ApiError.badParameter(EXTRA_LABEL, "expected NAME=VALUE, got \"" + label + "\"");
      }
      labels.put(label.substring(0, equals), label.substring(equals + 1));
    }
    return labels;
  }

  private void delete(Upload upload) throws ApiError {
    try {
      uploads.delete(upload);
    } catch (IOException e) {
      throw new ApiError(
          ApiError.Type.INTERNAL, "deleting the uploaded files failed: " + FailureText.of(e));
    }
  }

  private HttpReply uploaded(HttpRequest request)
      throws ApiError, BackupFailure, InterruptedException {
    Upload upload = uploadOf(request);
    var _ = shards();
    try {
      boolean isKnown = imports.isKnown(upload.block());
      return success(new AdminAnswer.Uploaded(isKnown, uploads.sizes(upload), true, true, true));
    } catch (IOException e) {
      throw new ApiError(
          ApiError.Type.INTERNAL, "reading the uploaded files failed: " + FailureText.of(e));
    }
  }

  private HttpReply upload(HttpRequest request) throws ApiError, BackupFailure {
    Upload upload = uploadOf(request);
    var _ = shards();
    ReadParameters parameters = new ReadParameters(request);
    long offset = offset(parameters);
    try {
      long size = uploads.take(upload, parameters.text("file"), offset, request.body());
      return success(new AdminAnswer.Received(size));
    } catch (IOException e) {
      throw new ApiError(
          ApiError.Type.INTERNAL, "writing to this node's disk failed: " + FailureText.of(e));
    }
  }

  private static long offset(ReadParameters parameters) throws ApiError {
    try {
      return Long.parseLong(parameters.text("offset"));
    } catch (NumberFormatException e) {
      throw ApiError.badParameter("offset", "expected a number of bytes");
    }
  }

  private static Upload uploadOf(HttpRequest request) throws ApiError {
    return new Upload(
        ulid(request, "block"),
        request.parameter("content") == null ? null : ulid(request, "content"));
  }

  private static Ulid ulid(HttpRequest request, String parameter) throws ApiError {
    try {
      return Ulid.parse(new ReadParameters(request).text(parameter));
    } catch (IllegalArgumentException e) {
      throw ApiError.badParameter(parameter, e.getMessage());
    }
  }

  /**
   * Prepares the restore of a backup: the one in {@code dir} on this node, or the one whose
   * description is the body, which may or may not be in {@code dir}.
   */
  private HttpReply restore(HttpRequest request)
      throws ApiError, BackupFailure, InterruptedException {
    var _ = shards();
    if (flag(request, EXEMPLARS)) {
      return permits.call(Permits.WAIT_MAX, () -> answer(this::restoreExemplars, request));
    }
    Path directory = directory(request);
    // Any other body may be a form with the dir parameter.
    boolean isSent = HttpReply.BINARY.equals(request.header("Content-Type"));
    try {
      BackupDescription backup = isSent ? sent(request.body()) : Imports.read(directory);
      // The command line sends a description without its state; other programs send all of it.
      if (isSent && backup.state() == null && !flag(request, SETS_MISSING)) {
        throw ApiError.badData(
            "an earlier release's `restore` would leave this cluster with its own distinct_sources"
                + " and block_encoding instead of the backup's, and so rename series. Nothing was"
                + " changed: restore with the command line of the node's release");
      }
      boolean isHere = !isSent || isHere(directory, backup);
      imports.restore(backup);
      return success(
          new AdminAnswer.Restoring(
              backup.name(),
              backup.upToMs(),
              isHere,
              backup.blocks().stream().map(BackupBlock::ulid).toList()));
    } catch (IOException e) {
      throw ApiError.badParameter("dir", "it can't be read on this node: " + FailureText.of(e));
    }
  }

  private HttpReply restoreExemplars(HttpRequest request)
      throws ApiError, BackupFailure, IOException, InterruptedException {
    if (request.parameter("dir") == null) {
      imports.restoreBatch(request.body());
    } else {
      imports.restoreExemplars(directory(request));
    }
    return success(Map.of());
  }

  /**
   * Describes the backup in {@code dir} on this node, or lists the backups in it. With {@code
   * block}, verifies that block of the backup instead, counts its {@code outranked} samples, or
   * measures its size in an {@code encoding}.
   */
  private HttpReply catalog(HttpRequest request) throws ApiError, BackupFailure {
    var _ = admin.shards();
    Path directory = directory(request);
    try {
      if (request.parameter("block") != null) {
        BackupDescription backup = Imports.read(directory);
        BackupBlock block =
            backup
                .block(ulid(request, "block"))
                .orElseThrow(() -> ApiError.badParameter("block", "the backup has no such block"));
        if (request.parameter("encoding") != null) {
          var _ = shards(); // refuses while the disk is low
          long sizeBytes =
              backups.sizeAs(encoding(request), directory.resolve(block.ulid().toString()));
          return success(new AdminAnswer.ConvertedSize(sizeBytes));
        }
        return success(
            flag(request, "outranked")
                ? new AdminAnswer.Outranked(backup.outrankedSamples(block, directory))
                : new AdminAnswer.Verified(block.damageIn(directory).orElse("")));
      }
      return success(BackupCatalog.of(directory));
    } catch (IOException e) {
      throw new ApiError(ApiError.Type.EXECUTION, directory + " can't be read: " + e.getMessage());
    }
  }

  private static BlockEncoding encoding(HttpRequest request) throws ApiError {
    try {
      return BlockEncoding.parse(new ReadParameters(request).text("encoding"));
    } catch (IllegalArgumentException e) {
      throw ApiError.badParameter("encoding", e.getMessage());
    }
  }

  private static BackupDescription sent(byte[] description) throws BackupFailure {
    try {
      JsonRecords.requireTokensAtMost(
          description, Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_TOKEN);
      return BackupDescription.parse(description);
    } catch (IOException e) {
      throw new BackupFailure(
          BackupFailure.Kind.REFUSED,
          "invalid backup description in the request: " + e.getMessage());
    }
  }

  /** Whether this same backup is in the directory, judging by its description and sizes. */
  private static boolean isHere(Path directory, BackupDescription backup) throws IOException {
    try {
      return Imports.read(directory).withoutState().equals(backup.withoutState())
          && backup.isIn(directory);
    } catch (BackupFailure e) {
      return false;
    }
  }

  /** Throws unless this node can import and export blocks now. */
  private ShardMap shards() throws ApiError {
    return fit(admin.shards());
  }

  private ShardMap fit(ShardMap shards) throws ApiError {
    for (ShardReplica shard : shards.localReplicas()) {
      if (shard.isDiverged()) {
        throw new ApiError(ApiError.Type.UNAVAILABLE, shard.status().reason());
      }
    }
    if (disk.state().level() != DiskState.Level.ROOM) {
      throw new ApiError(
          ApiError.Type.UNAVAILABLE,
          "free disk space on this node is below the reserve; free some space and retry");
    }
    return shards;
  }

  private static Path directory(HttpRequest request) throws ApiError {
    String text = new ReadParameters(request).text("dir");
    try {
      Path directory = Path.of(text).normalize();
      if (!text.isEmpty() && directory.isAbsolute()) {
        return directory;
      }
    } catch (InvalidPathException e) {
      throw ApiError.badParameter("dir", e.getMessage());
    }
    throw ApiError.badParameter("dir", "expected an absolute directory of this node, got " + text);
  }

  private HttpReply list(HttpRequest request) throws ApiError, IOException {
    var _ = shardsForBackup();
    String name = new ReadParameters(request).text("name");
    return success(
        name.isEmpty()
            ? new AdminAnswer.Names(backups.names())
            : new AdminAnswer.FileSizes(backups.files(name)));
  }

  private HttpReply piece(HttpRequest request) throws ApiError, IOException, InterruptedException {
    var _ = shardsForBackup();
    return pieceOf(new ReadParameters(request).text("name"), request);
  }

  private HttpReply pieceOfShare(HttpRequest request)
      throws ApiError, IOException, InterruptedException {
    return pieceOf(Backups.shareName(ulid(request, "id")), request);
  }

  private HttpReply pieceOf(String name, HttpRequest request)
      throws ApiError, IOException, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    long offset = offset(parameters);
    return HttpReply.of(200, HttpReply.BINARY, backups.read(name, parameters.text("file"), offset));
  }

  private HttpReply deleteShare(HttpRequest request) throws ApiError, IOException {
    backups.pulled().delete(Backups.shareName(ulid(request, "id")));
    return success(Map.of());
  }

  private HttpReply delete(HttpRequest request) throws ApiError, IOException {
    var _ = shardsForBackup();
    String owner = new ReadParameters(request).text(OWNER);
    String name = new ReadParameters(request).text(owner.isEmpty() ? "name" : OWNED);
    if (!owner.isEmpty() && !backups.pulled().belongsTo(name, owner)) {
      return HttpReply.text(
          403, "user " + owner + " may delete only the temporary backups that it has made");
    }
    backups.delete(name);
    return success(new AdminAnswer.Named(name, null));
  }
}
