package io.rafttsdb.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterClient.Request;
import io.rafttsdb.cli.command.TooLarge;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.AdminAnswer;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.model.Sha256;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.http.HttpClient;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestInputStream;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Uploads local blocks to a node, resuming partial uploads, and has the cluster import them.
 *
 * @param isOfBackup lets blocks end in the future, as a backup's do if its cluster's clock was
 *     ahead
 */
public record BlockUploader(ClusterClient cluster, Progress progress, boolean isOfBackup) {

  private static final String UPLOAD = "/api/v1/admin/tsdb/upload";
  static final String IMPORT = "/api/v1/admin/tsdb/import";

  /** Replicating a large block to a majority can take hours. */
  static final Duration IMPORT_LIMIT = Duration.ofDays(1);

  /** nginx's default limit. Pieces shrink for a proxy that takes less. */
  private static final int PIECE_BYTES = 1 << 20;

  private static final int PIECE_BYTES_MIN = 16 << 10;

  /** The files of a block; other programs put their own files in the same directory. */
  private static final Pattern FILE =
      Pattern.compile("index|meta\\.json|tombstones|chunks/[0-9]{6}");

  /**
   * A block's result as one word, and its samples that lost to other values in the cluster. Those
   * of an HA pair's other server count as {@code differing}.
   */
  record Outcome(String result, long conflicts, long differing) {
    Outcome(String result) {
      this(result, 0, 0);
    }
  }

  /** Whether the cluster is sure to have all samples of a block, without seeing it. */
  boolean isKnown(Path block, BlockLabels labels) throws IOException, InterruptedException {
    Ulid id = ShardFiles.importId(block, labels);
    return cluster
        .transfer("GET", UPLOAD)
        .with("block", id)
        .send()
        .data(AdminAnswer.Uploaded.class)
        .known();
  }

  /** Names an upload. Two backups may have different files under one ULID. */
  private record Upload(Ulid block, Ulid content) {

    static Upload of(Ulid name, Path block) throws IOException {
      MessageDigest digest = Sha256.newDigest();
      for (Path file : files(block)) {
        digest.update((nameIn(block, file) + " " + Files.size(file) + "\n").getBytes(UTF_8));
        try (InputStream in = new DigestInputStream(Files.newInputStream(file), digest)) {
          long _ = in.transferTo(OutputStream.nullOutputStream());
        }
      }
      return new Upload(name, name.derived(digest.digest()));
    }

    Request addTo(Request request) {
      return request.with("block", block).with("content", content);
    }
  }

  static long sizeOf(Path block) throws IOException {
    long size = 0;
    for (Path file : files(block)) {
      size += Files.size(file);
    }
    return size;
  }

  private static List<Path> files(Path block) throws IOException {
    try (Stream<Path> all = Files.walk(block, 2, FileVisitOption.FOLLOW_LINKS)) {
      return all.filter(file -> FILE.matcher(nameIn(block, file)).matches()).sorted().toList();
    }
  }

  private static String nameIn(Path block, Path file) {
    return block.relativize(file).toString().replace('\\', '/');
  }

  /** {@code checksSize} refuses a block that would exceed the retention by size. */
  Request importRequest(boolean checksSize) throws IOException, InterruptedException {
    return cluster
        .transfer("POST", IMPORT)
        .with("check_size", checksSize)
        .with("allow_future", isOfBackup);
  }

  /** Uploads a block, and has it imported. */
  Outcome send(Path block, BlockLabels labels, boolean checksSize)
      throws IOException, InterruptedException {
    Ulid name = Ulid.parse(String.valueOf(block.getFileName()));
    if (isKnown(block, labels)) {
      progress.add(sizeOf(block));
      return new Outcome("present");
    }
    progress.step("reading " + name);
    Upload upload = Upload.of(name, block);
    Map<String, Long> sizes =
        upload
            .addTo(cluster.transfer("GET", UPLOAD))
            .send()
            .data(AdminAnswer.Uploaded.class)
            .files();
    progress.step("sending " + name);
    for (Path file : files(block)) {
      String path = nameIn(block, file);
      long from = Math.min(sizes.getOrDefault(path, 0L), Files.size(file));
      progress.add(from);
      send(upload, path, file, from);
    }
    progress.step("importing " + name);
    Request request = importRequest(checksSize);
    labels.extra().forEach((label, value) -> request.with("extra_label", label + "=" + value));
    return outcome(upload.addTo(request));
  }

  /** Sends the request to import a single block, and returns the outcome. */
  static Outcome outcome(Request request) throws IOException, InterruptedException {
    AdminAnswer.ImportedBlock block =
        request.within(IMPORT_LIMIT).send().data(AdminAnswer.Imported.class).blocks().getFirst();
    return new Outcome(block.result(), block.conflicts(), block.differing());
  }

  private void send(Upload upload, String path, Path file, long from)
      throws IOException, InterruptedException {
    try (FileChannel channel = FileChannel.open(file);
        HttpClient client = cluster.newHttpClient()) {
      long offset = from;
      int pieceBytes = PIECE_BYTES;
      do {
        byte[] piece = Channels.newInputStream(channel.position(offset)).readNBytes(pieceBytes);
        Request request = cluster.transfer("POST", UPLOAD).body(BodyPublishers.ofByteArray(piece));
        try {
          var _ =
              upload
                  .addTo(request)
                  .with("file", path)
                  .with("offset", offset)
                  .sendWithRetries(client);
          offset += piece.length;
          progress.add(piece.length);
        } catch (TooLarge e) {
          pieceBytes = piece.length / 2;
          if (pieceBytes < PIECE_BYTES_MIN) {
            throw e;
          }
        }
      } while (offset < channel.size());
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
