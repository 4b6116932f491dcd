package io.rafttsdb.node.backup;

import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.PiecewiseStream;
import io.rafttsdb.node.peer.QuestionFormat;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.storage.api.FailureText;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.manifest.Beginning;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The parts of one backup that other nodes have written, because this one lacks their shards. They
 * stay there, as temporary backups, until this is closed. Thread-safe.
 */
final class RemoteShares implements BackupSource, AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(RemoteShares.class);

  /** Asks for a {@code file} of the share {@code id}, from an {@code offset}. */
  static final PeerRoute<Map<String, String>, byte[]> READ =
      ShardHolder.route("GET", "/api/v1/cluster/backup-share", Access.NODES)
          .asks(QuestionFormat.PARAMETERS);

  static final PeerRoute<Map<String, String>, byte[]> DELETE =
      ShardHolder.route("DELETE", READ.path(), Access.NODES).asks(QuestionFormat.PARAMETERS);

  private static final int TRIES = 4;
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private final Set<Share> shares = ConcurrentHashMap.newKeySet();

  /** Those of blocks, by their paths in the backup. */
  private final NavigableMap<String, ShareFile> files = new ConcurrentSkipListMap<>();

  private final Map<Share, ExemplarFile> exemplars = new ConcurrentHashMap<>();

  private record Share(ShardHolder holder, Ulid id) {

    byte[] ask(PeerRoute<Map<String, String>, byte[]> route, Map<String, String> parameters)
        throws BackupFailure, IOException, InterruptedException {
      return holder.ask(route.with("id", id), parameters);
    }
  }

  private record ShareFile(Share share, long sizeBytes) {}

  /** Has a node write its share. */
  Backups.Written order(ShardHolder holder, ShardJob.ShareOrder order)
      throws BackupFailure, IOException, InterruptedException {
    Share share = new Share(holder, order.id());
    ShardJob.Share answer = holder.run(ShardJob.BACKUP, order);
    shares.add(share);
    List<ShardBackup> written = answer.description().shards();
    Map<Integer, ShardBackup> byShard = new HashMap<>();
    Map<Integer, Beginning> beginnings = new HashMap<>();
    for (int i = 0; i < holder.shards().size(); i++) {
      byShard.put(holder.shards().get(i), written.get(i));
      if (!answer.beginnings().isEmpty()) {
        beginnings.put(holder.shards().get(i), answer.beginnings().get(i));
      }
    }
    setFiles(share, answer.files());
    ExemplarFile ofShare = answer.description().exemplars();
    if (ofShare != null) {
      exemplars.put(share, ofShare);
    }
    return new Backups.Written(byShard, beginnings, null);
  }

  private void setFiles(Share share, Map<String, Long> sizes) {
    files.values().removeIf(file -> file.share.equals(share));
    sizes.forEach((file, sizeBytes) -> {
      if (file.contains("/")) {
        files.put(file, new ShareFile(share, sizeBytes));
      }
    });
  }

  /** Has the samples before a time deleted from some blocks, which are all of one share. */
  void trim(List<Ulid> blocks, long fromMs)
      throws BackupFailure, IOException, InterruptedException {
    Share share = find(blocks.getFirst() + "/index").share;
    var order = new ShardJob.TrimOrder(share.id, blocks, fromMs);
    setFiles(share, share.holder.withoutShards().run(ShardJob.TRIM, order).files());
  }

  /** A backup has one file for the exemplars of all shards, which this node holds. */
  void appendExemplarsTo(Path backup) throws IOException {
    for (Map.Entry<Share, ExemplarFile> each : exemplars.entrySet()) {
      ExemplarFile file = each.getValue();
      PiecewiseStream.Source pieces = offset -> read(each.getKey(), ExemplarFile.NAME, offset);
      try (OutputStream out = ExemplarBatches.appendingTo(backup)) {
        file.stream(
            new PiecewiseStream(ExemplarFile.NAME, file.sizeBytes(), pieces),
            content -> content.transferTo(out));
      }
    }
  }

  boolean isEmpty() {
    return shares.isEmpty();
  }

  boolean has(String path) {
    return files.containsKey(path);
  }

  boolean has(Ulid block) {
    return has(block + "/index");
  }

  /** By path in the backup. */
  Map<String, Long> sizes() {
    return sizesUnder("");
  }

  @Override
  public Map<String, Long> files(Ulid block) {
    return sizesUnder(block + "/");
  }

  private Map<String, Long> sizesUnder(String prefix) {
    Map<String, Long> sizes = new TreeMap<>();
    files
        .subMap(prefix, prefix + Character.MAX_VALUE)
        .forEach((path, file) -> sizes.put(path.substring(prefix.length()), file.sizeBytes));
    return sizes;
  }

  @Override
  public InputStream open(Ulid block, String file) throws IOException {
    String path = block + "/" + file;
    return new PiecewiseStream(path, find(path).sizeBytes, offset -> read(path, offset));
  }

  private ShareFile find(String path) throws NoSuchFileException {
    ShareFile file = files.get(path);
    if (file == null) {
      throw new NoSuchFileException(path);
    }
    return file;
  }

  /** As {@link Backups#read}. */
  byte[] read(String path, long offset) throws IOException, InterruptedException {
    return read(find(path).share, path, offset);
  }

  private static byte[] read(Share share, String path, long offset)
      throws IOException, InterruptedException {
    for (int tries = 1; ; tries++) {
      try {
        return share.ask(READ, Map.of("file", path, "offset", "" + offset));
      } catch (BackupFailure | IOException e) {
        if (tries == TRIES) {
          throw new IOException(
              "failed to read "
                  + path
                  + " from "
                  + share.holder.node().name()
                  + ": "
                  + FailureText.of(e),
              e);
        }
      }
      Pause.of(PAUSE);
    }
  }

  /** A node deletes a share that nobody reads, and copying the other shares can take hours. */
  void keepAlive() {
    tellAll(READ, Map.of("file", BackupDirectory.DESCRIPTION, "offset", "" + Long.MAX_VALUE));
  }

  /** Deletes the shares. One that can't be reached expires by itself. */
  @Override
  public void close() {
    tellAll(DELETE, Map.of());
    shares.clear();
  }

  private void tellAll(
      PeerRoute<Map<String, String>, byte[]> route, Map<String, String> parameters) {
    for (Share share : shares) {
      try {
        var _ = share.ask(route, parameters);
      } catch (BackupFailure | IOException e) {
        log.warn(
            "failed to reach the temporary backup on {}: {}",
            share.holder.node().name(),
            FailureText.of(e));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return;
      }
    }
  }
}
