package io.rafttsdb.node.cluster.replica;

import static io.rafttsdb.node.cluster.messages.PeerRoutes.BLOCK;
import static io.rafttsdb.node.cluster.messages.PeerRoutes.BLOCK_FILE;
import static io.rafttsdb.node.cluster.messages.PeerRoutes.SNAPSHOT;
import static io.rafttsdb.node.cluster.messages.PeerRoutes.SNAPSHOT_FILE;
import static io.rafttsdb.node.http.HttpStatus.NOT_FOUND;
import static io.rafttsdb.node.http.HttpStatus.OK;
import static io.rafttsdb.node.http.HttpStatus.PARTIAL_CONTENT;
import static io.rafttsdb.node.http.HttpStatus.RANGE_NOT_SATISFIABLE;

import io.rafttsdb.node.cluster.messages.BlockListing;
import io.rafttsdb.node.cluster.messages.PeerRoutes.FileOfBlock;
import io.rafttsdb.node.cluster.messages.PeerRoutes.FileOfSnapshot;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.storage.ServedFiles;
import io.rafttsdb.storage.api.BlockFile;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Serves snapshots and blocks to other members. {@code GET /api/v1/cluster/snapshot} returns the
 * manifest, or 503 if there is no snapshot; {@code pin=true} keeps the snapshot for a while.
 * Without it, an outdated snapshot is renewed first. {@code snapshot/file?snapshot=NAME&path=PATH}
 * returns one of its files. {@code /api/v1/cluster/block/{ulid}} lists a block's file names and
 * sizes, or answers 404, and {@code file?name=NAME} under it returns a file. File requests support
 * {@code Range}.
 */
public record SnapshotEndpoints(Function<HttpRequest, Optional<ServedFiles>> files) {

  private static final Pattern FROM = Pattern.compile("bytes=(\\d{1,18})-");

  public void register(Router.Builder router) {
    SNAPSHOT.register(router, request -> SNAPSHOT.answer(request, pins -> manifest(request, pins)));
    SNAPSHOT_FILE.register(
        router, request -> SNAPSHOT_FILE.answer(request, file -> snapshotFile(request, file)));
    BLOCK.register(router, request -> BLOCK.answer(request, ulid -> blockFiles(request, ulid)));
    BLOCK_FILE.register(
        router, request -> BLOCK_FILE.answer(request, file -> blockFile(request, file)));
  }

  private HttpReply manifest(HttpRequest request, boolean pins) {
    return files
        .apply(request)
        .flatMap(pins ? ServedFiles::pinSnapshot : ServedFiles::currentSnapshotManifest)
        .map(SNAPSHOT::reply)
        .orElseGet(() ->
            HttpReply.text(503, "this node has no snapshot yet").withHeader("Retry-After", "5"));
  }

  private HttpReply snapshotFile(HttpRequest request, FileOfSnapshot file) throws IOException {
    ServedFiles served = files.apply(request).orElse(null);
    return serve(
        request,
        () ->
            served == null
                ? Optional.empty()
                : served.openSnapshotFile(file.snapshot(), file.path()));
  }

  private HttpReply blockFiles(HttpRequest request, Ulid ulid) throws IOException {
    Optional<ServedFiles> served = files.apply(request);
    List<BlockFile> listed = served.isEmpty() ? List.of() : served.get().blockFiles(ulid);
    if (listed.isEmpty()) {
      return HttpReply.text(404, "this node has no block " + ulid);
    }
    return BLOCK.reply(new BlockListing(listed));
  }

  private HttpReply blockFile(HttpRequest request, FileOfBlock file) throws IOException {
    ServedFiles served = files.apply(request).orElse(null);
    return serve(
        request,
        () -> served == null ? Optional.empty() : served.openBlockFile(file.block(), file.name()));
  }

  /** Opens the file afresh on each call; empty if it does not exist. */
  @FunctionalInterface
  private interface Opening {
    Optional<FileChannel> open() throws IOException;
  }

  /** Serves a file. {@code Range: bytes=N-} resumes a download; other ranges are ignored. */
  private static HttpReply serve(HttpRequest request, Opening opening) throws IOException {
    long sizeBytes;
    try (FileChannel file = opening.open().orElse(null)) {
      if (file == null) {
        return HttpReply.text(NOT_FOUND, "this node has no such file");
      }
      sizeBytes = file.size();
    }
    long offset = offset(request.header("Range"));
    if (offset < 0) {
      return HttpReply.streamed(OK, HttpReply.BINARY, out -> write(opening, 0, out));
    }
    if (offset >= sizeBytes) {
      return HttpReply.text(RANGE_NOT_SATISFIABLE, "the file has " + sizeBytes + " bytes")
          .withHeader("Content-Range", "bytes */" + sizeBytes);
    }
    return HttpReply.streamed(PARTIAL_CONTENT, HttpReply.BINARY, out -> write(opening, offset, out))
        .withHeader("Content-Range", "bytes " + offset + "-" + (sizeBytes - 1) + "/" + sizeBytes);
  }

  /** Negative if the whole file is requested. */
  private static long offset(@Nullable String range) {
    Matcher from = FROM.matcher(range == null ? "" : range.strip());
    return from.matches() ? Long.parseLong(from.group(1)) : -1;
  }

  /** Reopens the file, so that a reply that is never sent leaks no file descriptor. */
  private static void write(Opening opening, long offset, OutputStream out) throws IOException {
    try (FileChannel file =
        opening.open().orElseThrow(() -> new IOException("the file no longer exists"))) {
      InputStream in = Channels.newInputStream(file.position(offset));
      byte[] piece = new byte[HttpServer.BULK_BYTES];
      for (int read = in.read(piece); read >= 0; read = in.read(piece)) {
        out.write(piece, 0, read);
      }
    }
  }
}
