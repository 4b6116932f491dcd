package io.rafttsdb.node.backup;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;
import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;
import static java.util.Objects.requireNonNullElse;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.ExemplarFile;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import io.rafttsdb.storage.model.SharedMetadata;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The JSON of a {@link BackupDescription}, with a component for each member in
 * docs/format/backup.md.
 */
@JsonInclude(NON_NULL)
record BackupFormat(
    String format,
    long version,
    String name,
    String clusterId,
    String node,
    List<Shard> shards,
    @Nullable ExemplarFile exemplars,
    @Nullable List<String> follows,
    @Nullable Map<String, String> settings,
    @Nullable SortedMap<String, String> rules,
    @Nullable List<Family> metadata,
    @JsonInclude(NON_EMPTY) @Nullable List<String> metadataTenants,
    @JsonInclude(NON_EMPTY) @Nullable SortedMap<String, SortedMap<String, String>> tenantRules) {

  private static final String FORMAT = "raft-tsdb backup";
  private static final long FIRST_VERSION = 1;
  private static final long DENSE_VERSION = 2;
  private static final long TENANTS_VERSION = 3;
  private static final long TENANT_RULES_VERSION = 4;

  /** The members that every version has, whatever becomes of the others. */
  record Header(String format, long version) {
    void requireKnown() throws IOException {
      if (!format.equals(FORMAT) || version < FIRST_VERSION || version > TENANT_RULES_VERSION) {
        throw new IOException(
            "description of format "
                + format
                + ", version "
                + version
                + "; expected "
                + FORMAT
                + ", version "
                + FIRST_VERSION
                + " to "
                + TENANT_RULES_VERSION);
      }
    }
  }

  static BackupFormat of(BackupDescription backup) {
    BackupState state = backup.state();
    List<SharedMetadata> metadata = state == null ? List.of() : state.metadata();
    TenantNumbers numbers =
        new TenantNumbers(
            metadata.stream()
                .flatMap(each -> each.tenants().stream())
                .distinct()
                .sorted()
                .toList());
    return new BackupFormat(
        FORMAT,
        versionOf(backup),
        backup.name(),
        backup.clusterId(),
        backup.node(),
        backup.shards().stream().map(Shard::of).toList(),
        backup.exemplars(),
        backup.follows(),
        state == null ? null : state.settings(),
        state == null ? null : state.rules(),
        state == null ? null : metadata.stream().map(each -> Family.of(each, numbers)).toList(),
        numbers.names(),
        state == null ? null : state.tenantRules());
  }

  private static long versionOf(BackupDescription backup) {
    BackupState state = requireNonNullElse(backup.state(), BackupState.NONE);
    if (state.hasSharedMetadata() || !state.tenantRules().isEmpty()) {
      return TENANT_RULES_VERSION;
    }
    if (!state.tenantLabel().isEmpty()) {
      return TENANTS_VERSION;
    }
    return backup.hasDenseBlocks() ? DENSE_VERSION : FIRST_VERSION;
  }

  BackupDescription toDescription() throws IOException {
    new Header(format, version).requireKnown();
    List<ShardBackup> written = shards.stream().map(Shard::toShard).toList();
    return new BackupDescription(name, clusterId, node, written, toState(), follows, exemplars);
  }

  private @Nullable BackupState toState() throws IOException {
    if (settings == null) {
      return null;
    }
    TenantNumbers numbers = new TenantNumbers(requireNonNullElse(metadataTenants, List.of()));
    List<SharedMetadata> families = new ArrayList<>();
    for (Family each : required(metadata, "metadata")) {
      families.add(each.toMetadata(numbers));
    }
    return new BackupState(
        settings,
        required(rules, "rules"),
        requireNonNullElse(tenantRules, new TreeMap<>()),
        families);
  }

  /** For a member that may be absent only together with another. */
  private static <T> T required(@Nullable T value, String name) {
    if (value == null) {
      throw new IllegalArgumentException("the field " + name + " is missing");
    }
    return value;
  }

  @JsonInclude(NON_NULL)
  record Shard(
      long term,
      long index,
      @Nullable Long blockRangeMs,
      @Nullable Long outOfOrderWindowMs,
      @Nullable Long upToMs,
      @Nullable Long newestMs,
      List<Block> blocks,
      @JsonInclude(NON_EMPTY) @Nullable List<Ulid> precedence,
      @JsonInclude(NON_EMPTY) @Nullable String turns) {

    static Shard of(ShardBackup shard) {
      Settings settings = shard.settings();
      boolean hasSamples = shard.upToMs() != Long.MIN_VALUE;
      return new Shard(
          shard.term(),
          shard.index(),
          settings == null ? null : settings.blockRangeMs(),
          settings == null ? null : settings.outOfOrderWindowMs(),
          hasSamples ? shard.upToMs() : null,
          hasSamples ? shard.newestMs() : null,
          shard.blocks().stream().map(Block::of).toList(),
          shard.precedence(),
          shard.turns());
    }

    ShardBackup toShard() {
      return new ShardBackup(
          term,
          index,
          blockRangeMs == null
              ? null
              : new Settings(blockRangeMs, required(outOfOrderWindowMs, "outOfOrderWindowMs")),
          upToMs == null ? Long.MIN_VALUE : upToMs,
          upToMs == null ? Long.MIN_VALUE : required(newestMs, "newestMs"),
          blocks.stream().map(Block::toBlock).toList(),
          requireNonNullElse(precedence, List.of()),
          requireNonNullElse(turns, ""));
    }
  }

  @JsonInclude(NON_NULL)
  record Block(
      Ulid ulid,
      long minTimeMs,
      long maxTimeMs,
      long sizeBytes,
      long series,
      long chunks,
      long samples,
      Digest checksum,
      @Nullable String encoding,
      @Nullable Digest sourceChecksum,
      @Nullable Digest sourceTombstones) {

    static Block of(BackupBlock block) {
      BlockFacts facts = block.facts();
      BackupBlock.Source source = block.source();
      return new Block(
          block.ulid(),
          block.minMs(),
          block.endMs(),
          facts.sizeBytes(),
          facts.series(),
          facts.chunks(),
          facts.samples(),
          facts.checksum(),
          block.encoding() == BlockEncoding.PROMETHEUS ? null : block.encoding().toString(),
          source == null ? null : source.checksum(),
          source == null ? null : source.tombstones());
    }

    BackupBlock toBlock() {
      return new BackupBlock(
          ulid,
          minTimeMs,
          maxTimeMs,
          new BlockFacts(checksum, sizeBytes, series, chunks, samples),
          encoding == null ? BlockEncoding.PROMETHEUS : BlockEncoding.parse(encoding),
          sourceChecksum == null
              ? null
              : new BackupBlock.Source(
                  sourceChecksum, required(sourceTombstones, "sourceTombstones")));
    }
  }

  @JsonInclude(NON_NULL)
  record Family(String family, String type, String help, String unit, @Nullable String tenants) {

    static Family of(SharedMetadata shared, TenantNumbers numbers) {
      MetricMetadata entry = shared.entry();
      return new Family(
          entry.family(),
          entry.type().text(),
          entry.help(),
          entry.unit(),
          shared.tenants().isEmpty() ? null : numbers.text(shared.tenants()));
    }

    SharedMetadata toMetadata(TenantNumbers numbers) throws IOException {
      MetricType known =
          Stream.of(MetricType.values())
              .filter(each -> each.text().equals(type))
              .findFirst()
              .orElse(MetricType.UNKNOWN);
      return new SharedMetadata(
          new MetricMetadata(family, known, help, unit),
          tenants == null ? List.of() : numbers.parse(tenants));
    }
  }
}
