package io.rafttsdb.cli.backup;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterShard;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.node.cluster.messages.BlocksReport;
import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.config.PrometheusSize;
import io.rafttsdb.node.settings.RetentionFilterText;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.BlockLimits;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Predicts what a cluster's retention would drop if some blocks were added to it.
 *
 * <p>Age is measured from the clock. The cluster measures it from its newest block, but that is
 * only a delay: the first block of new samples brings it up to date.
 *
 * @param stored the blocks that the cluster has in all shards
 */
public record RetentionCheck(Settings settings, int shards, List<Span> stored, Instant now) {

  private static final String BLOCKS = "/api/v1/cluster/blocks";
  private static final long MEBIBYTE = 1 << 20;

  /** A block with samples in [minMs, endMs), and the size of its index and chunks. */
  public record Span(long minMs, long endMs, long sizeBytes) {
    Span withSize(long bytes) {
      return new Span(minMs, endMs, bytes);
    }
  }

  /**
   * The blocks that one of the two limits would drop, wholly or in part.
   *
   * @param limit the setting as {@code NAME=VALUE}
   * @param sufficient a value of the same setting that would keep them, as {@code NAME=VALUE}
   */
  public record Loss(String limit, List<Span> blocks, Instant from, Instant to, String sufficient) {
    @Override
    public String toString() {
      return limit
          + " would drop samples of "
          + Humanize.count(blocks.size(), "block")
          + ", from "
          + from
          + " to "
          + to;
    }
  }

  /** Reads the settings and the blocks of a cluster. */
  public static RetentionCheck of(ClusterClient cluster, Instant now)
      throws IOException, InterruptedException {
    Map<ClusterShard, List<Span>> byShard = blocksByShard(cluster);
    int shards = byShard.keySet().stream().mapToInt(ClusterShard::pieces).max().orElseThrow();
    List<Span> stored = byShard.values().stream().flatMap(List::stream).toList();
    return new RetentionCheck(settings(cluster.settings()), shards, stored, now);
  }

  /** Shards that share a block after a split each count their part of its size. */
  static Map<ClusterShard, List<Span>> blocksByShard(ClusterClient cluster)
      throws IOException, InterruptedException {
    return ClusterShard.askAll(cluster, shard -> blocksOf(cluster, shard));
  }

  private static List<Span> blocksOf(ClusterClient cluster, int shard)
      throws IOException, InterruptedException {
    BlocksReport manifest =
        cluster.request("GET", BLOCKS).with("shard", shard).send().read(BlocksReport.class);
    return manifest.blocks().stream().map(RetentionCheck::span).toList();
  }

  private static Span span(BlocksReport.Part block) {
    long ownBytes =
        requireNonNullElse(block.sizeBytes(), 0L) / requireNonNullElse(block.sharedBy(), 1);
    return new Span(block.minTimeMs(), block.maxTimeMs(), ownBytes);
  }

  private static Settings settings(Map<String, String> texts) throws IOException {
    try {
      return SettingsTable.ofBlocks(texts);
    } catch (IllegalArgumentException e) {
      throw new IOException("has settings that this release can't read: " + e.getMessage(), e);
    }
  }

  /** The same check under other settings, given as {@code raft-tsdb settings} shows them. */
  RetentionCheck withSettings(Map<String, String> texts) throws IOException {
    return new RetentionCheck(settings(texts), shards, stored, now);
  }

  /** Leaves out the stored blocks that begin earlier, so that none is counted twice. */
  RetentionCheck withStoredFrom(long fromMs) {
    List<Span> later = stored.stream().filter(block -> block.minMs >= fromMs).toList();
    return new RetentionCheck(settings, shards, later, now);
  }

  /** At most one loss by time and one by size; empty if everything would be kept. */
  List<Loss> losses(List<Span> added) {
    return Stream.concat(byTime(added).stream(), bySize(added).stream()).toList();
  }

  Optional<Loss> byTime(List<Span> added) {
    if (settings.retentionMs() == Settings.UNLIMITED) {
      return Optional.empty();
    }
    long keptFromMs = now.toEpochMilli() - settings.retentionMs();
    // A block is split as it enters, at least at the multiples of the longest compaction range, and
    // its pieces then expire one by one.
    BlockLimits limits = BlockLimits.of(settings, shards);
    List<Span> lost = new ArrayList<>();
    for (Span block : added) {
      long rangeMs =
          limits.permits(block.minMs, block.endMs, block.sizeBytes)
              ? limits.rangesMs().getLast()
              : limits.splitRangeMs(block.minMs, block.endMs, block.sizeBytes);
      if (BlockLimits.pieceEndMs(block.minMs, block.endMs, rangeMs) <= keptFromMs) {
        lost.add(block);
      }
    }
    if (lost.isEmpty()) {
      return Optional.empty();
    }
    Instant from = start(added);
    Instant keptFrom = Instant.ofEpochMilli(keptFromMs);
    Duration sufficient = Duration.ofDays(Duration.between(from, now).toDays() + 1);
    return Optional.of(
        new Loss(
            "retention_time="
                + PrometheusDuration.format(Duration.ofMillis(settings.retentionMs())),
            lost,
            start(lost),
            end(lost).isBefore(keptFrom) ? end(lost) : keptFrom,
            "retention_time=" + PrometheusDuration.format(sufficient)));
  }

  /** The encoding in which the cluster stores imported blocks. */
  BlockEncoding encoding() {
    return settings.history().blockEncoding();
  }

  /**
   * Whether {@link #bySize} needs the sizes in the cluster's encoding, which are slow to measure.
   * Blocks that fit as they are also fit as dense ones; the node refuses the rare exception.
   */
  boolean needsConvertedSizes(List<Span> added) {
    return settings.retentionBytes() != Settings.UNLIMITED
        && (encoding() == BlockEncoding.PROMETHEUS || bySize(added).isPresent());
  }

  /** Measures a block of this machine in the cluster's encoding. */
  long convertedSize(Path block) throws IOException {
    try (TemporaryDirectory scratch = new TemporaryDirectory(TemporaryDirectory.defaultParent())) {
      return ShardFiles.sizeAs(encoding(), block, scratch.path(), _ -> {});
    }
  }

  /** The filters for which some of the blocks are too old. Their series are not looked at. */
  List<RetentionFilter> filtersReaching(List<Span> added) {
    return settings.history().retentionFilters().stream()
        .filter(filter -> filter.ageMs() < settings.retentionMs())
        .filter(filter ->
            added.stream().anyMatch(block -> block.minMs < filter.keptFromMs(now.toEpochMilli())))
        .toList();
  }

  String describe(RetentionFilter filter) {
    return "retention_filter "
        + RetentionFilterText.format(filter)
        + " will delete any matching samples from before "
        + Instant.ofEpochMilli(filter.keptFromMs(now.toEpochMilli()));
  }

  /**
   * Returns the blocks that the size limit would delete. These include stored blocks if the added
   * ones are newer.
   */
  Optional<Loss> bySize(List<Span> added) {
    List<Span> newestFirst =
        Stream.concat(stored.stream(), added.stream())
            .sorted(Comparator.comparingLong(Span::endMs).reversed())
            .toList();
    List<Span> lost = new ArrayList<>();
    long bytes = 0;
    for (Span block : newestFirst) {
      bytes += block.sizeBytes;
      if (bytes > settings.retentionBytes()) {
        lost.addFirst(block);
      }
    }
    if (lost.isEmpty()) {
      return Optional.empty();
    }
    // A quarter more, since shards fill unevenly and each piece of a split block has an index.
    long sufficient = Math.ceilDiv(bytes + bytes / 4, MEBIBYTE) * MEBIBYTE;
    return Optional.of(
        new Loss(
            "retention_size=" + PrometheusSize.format(settings.retentionBytes()),
            lost,
            start(lost),
            end(lost),
            "retention_size=" + PrometheusSize.format(sufficient)));
  }

  private static Instant start(List<Span> blocks) {
    return Instant.ofEpochMilli(blocks.stream().mapToLong(Span::minMs).min().orElseThrow());
  }

  private static Instant end(List<Span> blocks) {
    return Instant.ofEpochMilli(blocks.stream().mapToLong(Span::endMs).max().orElseThrow());
  }
}
