package io.rafttsdb.raft.offline;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.CommandText;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.UnknownFormat;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.apply.CommandApplier;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.raft.log.RaftPaths;
import io.rafttsdb.raft.settings.ConfiguredSettings;
import io.rafttsdb.raft.settings.SettingsCopy;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardRecovery;
import io.rafttsdb.storage.api.AgeLimit;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.LostSamples;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Matcher;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * The state that can be made of a stopped replica's directory, built in another directory: the best
 * image, the log as far as it is readable without a gap, and the intact blocks. Every readable
 * entry counts as committed. The old directory is only read.
 */
final class SalvagedShard implements Closeable {

  /** Entries between flushes of full chunks, so that only open chunks stay in memory. */
  private static final int FLUSH_ENTRIES = 256;

  /** Entries between two progress reports. */
  private static final int PROGRESS_ENTRIES = 10_000;

  /** Deletes after a gap that the report spells out. */
  private static final int DELETES_SHOWN_MAX = 20;

  private static final SettingsChange NO_RETENTION =
      SettingsChange.of(Settings.RETENTION_TIME, Settings.UNLIMITED)
          .and(Settings.RETENTION_SIZE, Settings.UNLIMITED);

  /** They are stored with the rules, so no other shard has a copy. */
  private static final String RULE_SETTINGS =
      "alertmanagers, external_labels, external_url, alert_relabel_configs, evaluation_interval,"
          + " rule_query_offset, rule_lookback_delta and rules_catch_up";

  final OfflineReplica replica;
  final ShardRecovery storage;

  /** The last entry that the state includes. */
  final long lastIndex;

  private final Shard shard;
  private final Consumer<String> progress;
  private final CommandApplier applier = new CommandApplier();
  private final List<LostSamples> lost = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  // What the entries after a gap say. They can't be applied: their series' refs are unknown.
  private final List<String> laterDeletes = new ArrayList<>();
  private long laterDeleteCount;
  private @Nullable Settings laterSettings;
  private long laterSettingsIndex;

  private boolean hasAdoptedBlocks;
  private boolean hasLostState;
  private boolean isWiped;

  private SalvagedShard(
      OfflineReplica replica, ShardRecovery storage, long upToIndex, Consumer<String> progress) {
    this.replica = replica;
    this.storage = storage;
    this.shard = storage.shard();
    this.lastIndex = Math.min(upToIndex, replica.endFrom(storage.origin().position()));
    this.progress = progress;
  }

  /** Loads the best image into a new directory, and replays the log at most up to an entry. */
  static SalvagedShard replay(
      OfflineReplica replica, Path to, long upToIndex, Consumer<String> progress)
      throws IOException {
    ShardRecovery storage = replica.storage().recoverInto(to, replica.origins(), progress);
    try {
      SalvagedShard salvaged = new SalvagedShard(replica, storage, upToIndex, progress);
      salvaged.replay();
      return salvaged;
    } catch (IOException | RuntimeException | Error e) {
      storage.close();
      throw e;
    }
  }

  private void replay() throws IOException {
    replica.log().forEachAfter(shard.publishedIndex(), this::visit);
    if (shard.publishedIndex() != lastIndex) {
      throw new IOException(
          "expected the log to reach entry "
              + lastIndex
              + ", as when it was checked,"
              + " but it ends at "
              + shard.publishedIndex());
    }
    if (applier.wrongLabels.sum() > 0) {
      progress.accept(
          "warning: "
              + applier.wrongLabels.sum()
              + " requests were skipped, because this node's"
              + " state differs from that of the leader that wrote them; use another node's"
              + " directory if there is one");
    }
  }

  private void visit(LogEntryProto entry) throws IOException {
    long index = entry.getIndex();
    LogCommand command = entry.hasStateMachineLogEntry() ? decode(entry) : null;
    if (index > lastIndex || index != shard.publishedIndex() + 1) {
      noteLater(index, command);
      return;
    }
    if (command == null) {
      shard.publish(index);
    } else {
      var _ = applier.apply(shard, index, command);
      if (!(command instanceof LogCommand.Append)) {
        storage.noteManifest();
      }
    }
    if (index % FLUSH_ENTRIES == 0) {
      int _ = shard.flushChunks();
    }
    if (index % PROGRESS_ENTRIES == 0) {
      progress.accept("applied entry " + index + " of " + lastIndex);
    }
  }

  private static LogCommand decode(LogEntryProto entry) throws IOException {
    try {
      return CommandCodec.decode(entry.getStateMachineLogEntry().getLogData().toByteArray());
    } catch (UnknownFormat e) {
      throw new IOException("use the version that wrote this log: " + e.getMessage(), e);
    }
  }

  private void noteLater(long index, @Nullable LogCommand command) {
    if (command instanceof LogCommand.Configure(Settings settings)) {
      laterSettings = settings;
      laterSettingsIndex = index;
    } else if (command instanceof LogCommand.Delete(List<Matcher> matchers, long minMs, long maxMs)
        && laterDeleteCount++ < DELETES_SHOWN_MAX) {
      laterDeletes.add(
          matchers.stream().map(Matcher::toString).collect(Collectors.joining(",", "{", "}"))
              + " from "
              + Instant.ofEpochMilli(minMs)
              + " to "
              + Instant.ofEpochMilli(maxMs));
    }
  }

  /** Whether a start would arrive at this state, apart from damaged blocks. */
  private boolean isAsAStartHasIt() {
    return replica.refusal().isEmpty() && storage.origin().equals(replica.storage().start());
  }

  /** Whether entries that were, or may have been, acknowledged are not in the state. */
  private boolean lacksEntries() {
    return isWiped
        || (!isAsAStartHasIt() && (replica.mark() == null || lastIndex < replica.knownIndex()));
  }

  /** Takes a directory without any state for a wiped one; a start would take it for a new one. */
  void expectState() {
    isWiped = shard.settings() == null;
  }

  /** In place of {@link #keepBlocks} for shard 0, if its children have its series. */
  void keepNoSeries() {
    if (lacksEntries()) {
      warnings.add(
          (shard.settings() == null
                  ? "all rules and metric metadata are lost"
                  : "changes of rules, metadata and settings after entry "
                      + lastIndex
                      + " are undone")
              + ": load the rules again, and check these settings in particular: "
              + RULE_SETTINGS);
      hasLostState = true;
    }
  }

  /** Whether going on needs the operator's consent. */
  boolean hasLosses() {
    return hasLostState || !lost.isEmpty();
  }

  void noteLoss(String cause) {
    lost.add(LostSamples.ofAnyTime(cause));
  }

  void warn(String warning) {
    warnings.add(warning);
  }

  /** What a parent lacks, the child that was just made of it lacks too. */
  void inheritFindings(SalvagedShard parent) {
    lost.addAll(parent.lost);
    warnings.addAll(parent.warnings);
    hasAdoptedBlocks |= parent.hasAdoptedBlocks;
  }

  /** For a child of a split, after {@link #keepBlocks}. Its piece is known unless no image was. */
  void restorePiece(Piece piece) {
    if (shard.settings() == null) {
      raiseVersion(ClusterVersions.FLOOR);
      storage.restrictTo(piece);
    }
  }

  void unseal() {
    shard
        .seal()
        .ifPresent(seal -> {
          var _ = shard.unseal(seal);
          shard.publish(shard.publishedIndex() + 1);
        });
  }

  void raiseVersion(int version) {
    while (shard.clusterVersion() < version) {
      boolean _ = shard.raiseClusterVersion(shard.clusterVersion() + 1);
      shard.publish(shard.publishedIndex() + 1);
    }
  }

  /** Brings over the blocks, and notes all losses. */
  void keepBlocks() throws IOException {
    if (shard.isReleased()) {
      keepNoSeries();
      return;
    }
    Settings own = shard.settings();
    HeadStats head = shard.stats();
    ShardRecovery.Outcome outcome =
        lacksEntries() ? storage.keepAllBlocks() : storage.keepNamedBlocks();
    lost.addAll(outcome.lost());
    hasAdoptedBlocks = !outcome.adopted().isEmpty();
    if (lacksEntries() && own == null) {
      noteLostState();
    } else {
      noteLostEntries(head);
    }
    if (hasAdoptedBlocks) {
      List<ManifestPart> parts = new ArrayList<>(shard.manifest().parts());
      parts.removeIf(part -> !outcome.adopted().contains(part.ulid()));
      warnings.add(
          "intact blocks kept although their log entries are lost: "
              + parts.size()
              + ", from "
              + Instant.ofEpochMilli(parts.stream().mapToLong(ManifestPart::minMs).min().orElse(0))
              + " to "
              + Instant.ofEpochMilli(
                  parts.stream().mapToLong(ManifestPart::endMs).max().orElse(0)));
    }
  }

  /** Notes the losses of a log that is only truncated. */
  void noteLostEntries() {
    noteLostEntries(shard.stats());
  }

  private void noteLostEntries(HeadStats head) {
    if (!lacksEntries()) {
      return;
    }
    String cause =
        lastIndex < replica.knownIndex()
            ? "those written after entry " + lastIndex
            : "any written after entry "
                + lastIndex
                + "; without the commit mark it is unknown whether there were any";
    Settings settings = shard.settings();
    if (settings == null || head.maxMs() == Long.MIN_VALUE) {
      lost.add(LostSamples.ofAnyTime(cause));
    } else {
      lost.add(
          new LostSamples(
              AgeLimit.oldestMs(settings, head.maxMs()),
              Long.MAX_VALUE,
              cause + "; the newest sample was then from " + Instant.ofEpochMilli(head.maxMs())));
    }
    warnings.add(
        "deletes and changes of rules after entry "
            + lastIndex
            + " are undone, and changes of"
            + " settings may be: check them, and delete again what has come back");
    warnings.add("with shard 0, check these settings in particular: " + RULE_SETTINGS);
    noteLaterDeletes();
  }

  private void noteLostState() {
    String cause = "no snapshot is readable, so only blocks are left";
    long endMs =
        shard.manifest().parts().stream()
            .mapToLong(ManifestPart::endMs)
            .max()
            .orElse(Long.MIN_VALUE);
    lost.add(
        new LostSamples(
            endMs,
            Long.MAX_VALUE,
            cause + "; older samples that were not in a block yet are lost too"));
    warnings.add(
        "this shard's metric metadata is lost, and with shard 0 all rules: load them again");
    warnings.add(
        "with shard 0, the settings "
            + RULE_SETTINGS
            + " are lost. No alert is sent until you"
            + " set them again with `raft-tsdb settings`");
    warnings.add(
        "the list of deletes is lost: deleted samples that no compaction had removed yet come back");
    noteLaterDeletes();
  }

  private void noteLaterDeletes() {
    laterDeletes.forEach(delete -> warnings.add("this delete may be undone: " + delete));
    if (laterDeleteCount > laterDeletes.size()) {
      warnings.add(
          "also possibly undone: " + (laterDeleteCount - laterDeletes.size()) + " more deletes");
    }
  }

  /** The cluster's last settings, if no lost entry can have changed them. */
  private @Nullable Settings certainSettings() {
    if (!lacksEntries()) {
      return shard.settings();
    }
    boolean isLast = replica.log().endFrom(laterSettingsIndex) >= replica.knownIndex();
    return isLast && replica.mark() != null ? laterSettings : null;
  }

  /**
   * Gives the shards that lack entries the best known settings; all shards have the same. If these
   * are not certain, no retention may drop the blocks that were just rescued. These may also
   * overlap others, as a block and its pieces do, so the retention by size is turned off in any
   * case.
   *
   * @param configured for a node on which no settings are left
   */
  static void restoreSettings(List<SalvagedShard> shards, Settings configured) {
    Settings certain =
        shards.stream()
            .map(SalvagedShard::certainSettings)
            .filter(Objects::nonNull)
            .findFirst()
            .orElse(null);
    boolean areBlocksAtRisk = shards.stream().anyMatch(each -> each.hasAdoptedBlocks);
    for (SalvagedShard each : shards) {
      if (certain == null) {
        if (each.lacksEntries()) {
          each.configure(each.withoutFilters(each.guessSettings(configured, areBlocksAtRisk)));
        }
      } else if (areBlocksAtRisk && certain.retentionBytes() != Settings.UNLIMITED) {
        // The first shard too, even if it is intact: the others copy its settings.
        if (each.lacksEntries() || each.equals(shards.getFirst())) {
          each.configure(each.withoutSizeLimit(certain));
        }
      } else if (each.lacksEntries()) {
        each.configure(certain);
      }
    }
  }

  private Settings withoutFilters(Settings settings) {
    List<RetentionFilter> filters = settings.history().retentionFilters();
    if (!filters.isEmpty()) {
      warnings.add(
          "the retention filters are turned off, since a lost entry may have removed them. Set them"
              + " again with `raft-tsdb settings retention_filter=...`; the last known ones are "
              + CommandText.filters(filters));
    }
    return settings.withFilters(List.of());
  }

  private Settings withoutSizeLimit(Settings settings) {
    warnings.add(
        "the retention by size is turned off, since the blocks that are kept may hold samples twice"
            + " and push out the oldest ones. Check their size; `raft-tsdb settings "
            + SettingsChange.of(Settings.RETENTION_SIZE, settings.retentionBytes()).asArguments()
            + "` turns it on again");
    return settings.with(Settings.RETENTION_SIZE, Settings.UNLIMITED);
  }

  private Settings guessSettings(Settings configured, boolean areBlocksAtRisk) {
    Settings last = laterSettings == null ? shard.settings() : laterSettings;
    SettingsCopy copy = SettingsCopy.read(replica.directory());
    if (copy != null && (last == null || copy.index() > Math.max(lastIndex, laterSettingsIndex))) {
      last = copy.settings();
    }
    if (last == null) {
      warnings.add(
          "the settings are lost. The cluster goes on with the retention turned off, without labels"
              + " for InfluxDB buckets and OTLP resources, and with distinct_sources=false;"
              + " block_encoding is "
              + configured.get(Settings.BLOCK_ENCODING)
              + ". For the rest, this node's configuration and the defaults apply."
              + " Set them again with `raft-tsdb settings` before senders connect, or their series"
              + " may get other labels. A cluster that release 0.5.0 or later created began with"
              + " `block_encoding=dense distinct_sources=true influx_bucket_label=bucket`. If the cluster had tenants, their requests are refused until tenant_label is set");
      return NO_RETENTION.over(configured.withoutThoseOfTheNode());
    }
    if (!areBlocksAtRisk) {
      return last;
    }
    warnings.add(
        "the retention is turned off, since a lost entry may have raised it. `raft-tsdb settings "
            + SettingsChange.of(Settings.RETENTION_TIME, last.retentionMs())
                .and(Settings.RETENTION_SIZE, last.retentionBytes())
                .asArguments()
            + "` sets the last known one");
    return NO_RETENTION.over(last);
  }

  void configure(Settings settings) {
    // The only member runs this release, and an earlier version could not hold all settings.
    raiseVersion(ClusterVersions.KNOWN);
    boolean _ = shard.configure(settings);
    shard.publish(shard.publishedIndex() + 1);
  }

  DamageReport report() {
    List<String> damage = new ArrayList<>(replica.damage());
    damage.addAll(storage.damage());
    return new DamageReport(damage, lost, warnings);
  }

  /** Writes all that a start reads: the state first, then the files that make it a member's. */
  void writeReplica(Path directory, UUID group, Member self) throws IOException {
    CommitMark written = writeSnapshot(group, self);
    HardState.begin(RaftPaths.logDirectory(directory, group), written.term());
    ConfiguredSettings.OF_OTHERS.write(directory); // the server's flags are not known here
    written.write(directory);
  }

  /** Writes the state as a snapshot that comes after everything in the old directory. */
  CommitMark writeSnapshot(UUID group, Member self) throws IOException {
    long oldIndex = Math.max(replica.knownIndex(), replica.log().lastIndex());
    CommitMark written =
        new CommitMark(
            Math.max(1, replica.lastTerm()), Math.max(oldIndex, shard.publishedIndex()) + 1);
    shard.publish(written.index());
    storage.writeSnapshot(group, written.term(), List.of(self.description()));
    return written;
  }

  @Override
  public void close() throws IOException {
    storage.close();
  }
}
