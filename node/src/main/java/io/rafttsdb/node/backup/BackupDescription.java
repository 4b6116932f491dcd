package io.rafttsdb.node.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.cluster.PeerMessage.PeerJson;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.ShardSnapshot.BackupBlock;
import io.rafttsdb.storage.ShardSnapshot.ShardBackup;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Metadata of a backup: its {@code raft-tsdb.json}, version 1 (docs/format/backup.md). */
record BackupDescription(String name, String clusterId, String node, List<ShardBackup> shards) {

  /** We never write a longer file. */
  static final int BYTES_MAX = 64 << 20;

  private static final String FORMAT = "raft-tsdb backup";
  private static final long VERSION = 1;

  /** The checksum covers all bytes before this line. */
  private static final String CRC_LINE = ",\n  \"crc32c\" : \"";

  BackupDescription {
    shards = List.copyOf(shards);
  }

  /** Exclusive upper bound of the sample times; {@link Long#MIN_VALUE} if there are no samples. */
  long upToMs() {
    return shards.stream().mapToLong(ShardBackup::upToMs).max().orElse(Long.MIN_VALUE);
  }

  long newestMs() {
    return shards.stream().mapToLong(ShardBackup::newestMs).max().orElse(Long.MIN_VALUE);
  }

  List<BackupBlock> blocks() {
    Stream<BackupBlock> all = shards.stream().flatMap(shard -> shard.blocks().stream());
    return all.sorted(Comparator.comparingLong(BackupBlock::minMs).thenComparing(BackupBlock::ulid))
        .toList();
  }

  boolean isIn(Path backup) {
    return blocks().stream().allMatch(block -> block.isIn(backup));
  }

  byte[] toBytes() {
    JsonObject json =
        new JsonObject()
            .with("format", FORMAT)
            .with("version", VERSION)
            .with("name", name)
            .with("clusterId", clusterId)
            .with("node", node)
            .with("shards", shards, BackupDescription::json);
    String text = new String(json.toBytes(), UTF_8);
    String body = text.substring(0, text.lastIndexOf('}')).stripTrailing();
    return (body + CRC_LINE + crc(body) + "\"\n}\n").getBytes(UTF_8);
  }

  private static JsonObject json(ShardBackup shard) {
    JsonObject json = new JsonObject().with("term", shard.term()).with("index", shard.index());
    Settings settings = shard.settings();
    if (settings != null) {
      json.with("blockRangeMs", settings.blockRangeMs());
      json.with("outOfOrderWindowMs", settings.outOfOrderWindowMs());
    }
    if (shard.upToMs() != Long.MIN_VALUE) {
      json.with("upToMs", shard.upToMs()).with("newestMs", shard.newestMs());
    }
    return json.with("blocks", shard.blocks(), BackupDescription::json);
  }

  private static JsonObject json(BackupBlock block) {
    return PeerJson.withFacts(
        new JsonObject()
            .with("ulid", block.ulid())
            .with("minTimeMs", block.minMs())
            .with("maxTimeMs", block.endMs()),
        block.facts());
  }

  private static String crc(String body) {
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(UTF_8));
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  /** Parses the output of {@link #toBytes}; throws if it is corrupt or of another version. */
  static BackupDescription parse(byte[] bytes) throws IOException {
    String text = new String(bytes, UTF_8);
    int crcAt = text.lastIndexOf(CRC_LINE);
    if (crcAt < 0) {
      throw new IOException("no description of a backup: it ends without its checksum");
    }
    String expected = CRC_LINE + crc(text.substring(0, crcAt)) + "\"\n}\n";
    if (!text.endsWith(expected)) {
      throw new IOException(
          "damaged description of a backup: it ends with "
              + text.substring(crcAt + CRC_LINE.length()).strip()
              + ", its bytes give "
              + crc(text.substring(0, crcAt)));
    }
    JsonObject top = JsonObject.parse(bytes);
    if (!top.text("format").equals(FORMAT) || top.number("version") != VERSION) {
      throw new IOException(
          ("description of format " + top.text("format") + ", version " + top.number("version"))
              + ("; expected " + FORMAT + ", version " + VERSION));
    }
    return new BackupDescription(
        top.text("name"),
        top.text("clusterId"),
        top.text("node"),
        top.list("shards", BackupDescription::shard));
  }

  private static ShardBackup shard(JsonObject shard) throws IOException {
    boolean hasSettings = shard.has("blockRangeMs");
    boolean hasSamples = shard.has("upToMs");
    return new ShardBackup(
        shard.number("term"),
        shard.number("index"),
        hasSettings
            ? new Settings(shard.number("blockRangeMs"), shard.number("outOfOrderWindowMs"))
            : null,
        hasSamples ? shard.number("upToMs") : Long.MIN_VALUE,
        hasSamples ? shard.number("newestMs") : Long.MIN_VALUE,
        shard.list("blocks", BackupDescription::block));
  }

  private static BackupBlock block(JsonObject block) throws IOException {
    return new BackupBlock(
        Ulid.parse(block.text("ulid")),
        block.number("minTimeMs"),
        block.number("maxTimeMs"),
        PeerJson.facts(block));
  }
}
