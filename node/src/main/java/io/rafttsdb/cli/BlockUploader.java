package io.rafttsdb.cli;

import io.rafttsdb.cli.ClusterOptions.Request;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.model.BlockLabels;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Uploads local blocks to a node, resuming partial uploads, and has the cluster import them. */
record BlockUploader(ClusterOptions cluster, Progress progress) {

  private static final String UPLOAD = "/api/v1/admin/tsdb/upload";
  static final String IMPORT = "/api/v1/admin/tsdb/import";

  /** Replicating a large block to a majority can take hours. */
  static final Duration IMPORT_LIMIT = Duration.ofDays(1);

  private static final int PIECE_BYTES = 8 << 20;

  /** The files of a block; other programs put their own files in the same directory. */
  private static final Pattern FILE =
      Pattern.compile("index|meta\\.json|tombstones|chunks/[0-9]{6}");

  /** A block's result as one word, and its samples that lost to other values in the cluster. */
  record Outcome(String result, long conflicts) {}

  /** Whether the cluster is sure to have all samples of a block, without seeing it. */
  boolean isKnown(Path block, BlockLabels labels) throws IOException, InterruptedException {
    return state(Shard.importId(block, labels)).bool("known");
  }

  private JsonObject state(Ulid block) throws IOException, InterruptedException {
    return cluster.request("GET", UPLOAD).with("block", block).data();
  }

  static long sizeOf(Path block) throws IOException {
    long size = 0;
    for (Path file : files(block)) {
      size += Files.size(file);
    }
    return size;
  }

  private static List<Path> files(Path block) throws IOException {
    try (Stream<Path> all = Files.walk(block)) {
      return all.filter(file -> FILE.matcher(nameIn(block, file)).matches()).sorted().toList();
    }
  }

  private static String nameIn(Path block, Path file) {
    return block.relativize(file).toString().replace('\\', '/');
  }

  /** Uploads and imports a block, unless it would exceed the retention by size. */
  Outcome sendIfItFits(Path block, BlockLabels labels) throws IOException, InterruptedException {
    return send(block, labels, cluster.request("POST", IMPORT).with("check_size", true));
  }

  Outcome sendAnyway(Path block, BlockLabels labels) throws IOException, InterruptedException {
    return send(block, labels, cluster.request("POST", IMPORT));
  }

  private Outcome send(Path block, BlockLabels labels, Request request)
      throws IOException, InterruptedException {
    Ulid name = Ulid.parse(String.valueOf(block.getFileName()));
    if (isKnown(block, labels)) {
      progress.add(sizeOf(block));
      return new Outcome("present", 0);
    }
    JsonObject there = state(name);
    if (!labels.isEmpty() && !there.has("takesLabels")) {
      throw new IOException(
          ("is of an older release, which would leave out the labels " + labels)
              + " and so merge what they tell apart: upgrade the cluster first");
    }
    progress.step("sending " + name);
    JsonObject sizes = there.object("files");
    for (Path file : files(block)) {
      String path = nameIn(block, file);
      long from = sizes.has(path) ? Math.min(sizes.number(path), Files.size(file)) : 0;
      progress.add(from);
      send(name, path, file, from);
    }
    progress.step("the cluster takes " + name);
    labels.extra().forEach((label, value) -> request.with("extra_label", label + "=" + value));
    return outcome(request.with("block", name));
  }

  /** Sends the request to import a single block, and returns the outcome. */
  static Outcome outcome(Request request) throws IOException, InterruptedException {
    JsonObject block = request.within(IMPORT_LIMIT).data().list("blocks", each -> each).getFirst();
    return new Outcome(
        block.text("result"), block.has("conflicts") ? block.number("conflicts") : 0);
  }

  private void send(Ulid block, String path, Path file, long from)
      throws IOException, InterruptedException {
    try (FileChannel channel = FileChannel.open(file);
        InputStream in = Channels.newInputStream(channel.position(from))) {
      long offset = from;
      byte[] piece;
      do {
        piece = in.readNBytes(PIECE_BYTES);
        Request upload = cluster.request("POST", UPLOAD).body(BodyPublishers.ofByteArray(piece));
        var _ = upload.with("block", block).with("file", path).with("offset", offset).data();
        offset += piece.length;
        progress.add(piece.length);
      } while (piece.length == PIECE_BYTES);
    }
  }

  /** Counts blocks by outcome. */
  static final class Totals {

    private final Map<String, Integer> results = new TreeMap<>();

    void add(String result) {
      results.merge(result, 1, Integer::sum);
    }

    int count(String result) {
      return results.getOrDefault(result, 0);
    }

    /** {@code 3 blocks: 2 imported, 1 present}. */
    @Override
    public String toString() {
      int all = results.values().stream().mapToInt(Integer::intValue).sum();
      String each =
          results.entrySet().stream()
              .map(result -> result.getValue() + " " + result.getKey())
              .collect(Collectors.joining(", "));
      return all + (all == 1 ? " block" : " blocks") + (each.isEmpty() ? "" : ": " + each);
    }
  }
}
