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
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardRecovery;
import io.rafttsdb.storage.api.AgeLimit;
import io.rafttsdb.storage.api.ClusterVersions;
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
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * The state that can be made of a stopped replica's directory, built in another directory: the best
 * image, the log up to its first gap, what is certain in the {@link LaterEntries}, and the intact
 * blocks. Every readable entry counts as committed. The old directory is only read.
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

  /** The last entry up to which the state lacks none. */
  final long lastIndex;

  private final Shard shard;
  private final Consumer<String> progress;
  private final CommandApplier applier = new CommandApplier();
  private final List<LostSamples> lost = new ArrayList<>();
  private final List<String> warnings = new ArrayList<>();

  // The Head's newest time, and the settings, after the entry at lastIndex.
  private long newestMs;
  private @Nullable Settings lastSettings;

  // What the entries after a gap say. Only the deletes that may be undone stay in the list.
  private final List<LaterDelete> laterDeletes = new ArrayList<>();
  private @Nullable Settings laterSettings;
  private long laterSettingsIndex;

  /** Null unless entries after a gap were applied. */
  private @Nullable LaterEntries later;

  private boolean hasAdoptedBlocks;
  private boolean hasLostState;
  private boolean isWiped;

  private record LaterDelete(long index, String selector, long minMs, long maxMs) {
    boolean overlaps(ManifestPart part) {
      return minMs < part.endMs() && maxMs >= part.minMs();
    }

    @Override
    public String toString() {
      return selector
          + " from "
          + Instant.ofEpochMilli(minMs)
          + " to "
          + Instant.ofEpochMilli(maxMs);
    }
  }

  private SalvagedShard(
      OfflineReplica replica, ShardRecovery storage, long upToIndex, Consumer<String> progress) {
    this.replica = replica;
    this.storage = storage;
    this.shard = storage.shard();
    this.lastIndex = Math.min(upToIndex, replica.endFrom(storage.origin().position()));
    this.progress = progress;
  }

  /** Builds all that is certain, for a shard that begins a new history. */
  static SalvagedShard salvage(OfflineReplica replica, Path to, Consumer<String> progress)
      throws IOException {
    SalvagedShard salvaged = replay(replica, to, Long.MAX_VALUE, progress);
    try {
      salvaged.applyLaterEntries();
      return salvaged;
    } catch (IOException | RuntimeException | Error e) {
      salvaged.close();
      throw e;
    }
  }

  /**
   * Loads the best image into a new directory, and replays the log up to its first gap, but at most
   * up to an entry.
   */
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
    newestMs = shard.stats().maxMs();
    lastSettings = shard.settings();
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

  /** A log that contradicts the image is that of a deposed leader. */
  private void applyLaterEntries() throws IOException {
    LogPosition image = storage.origin().position();
    if (!lacksEntries()
        || shard.settings() == null
        || shard.isSealedOrReleased()
        || replica.log().contradicts(image.term(), image.index())) {
      return;
    }
    LaterEntries entries = new LaterEntries(shard, applier.wrongLabels.sum());
    replica.log().forEachAfter(lastIndex, entry -> visitLater(entry, entries));
    later = entries.entries() == 0 ? null : entries;
  }

  private void visitLater(LogEntryProto entry, LaterEntries entries) throws IOException {
    long term =
        Math.max(storage.origin().position().term(), replica.log().termAt(entries.lastIndex()));
    if (entry.getTerm() < term) {
      return; // an interrupted truncation has left it behind
    }
    entries.apply(entry.getIndex(), entry.hasStateMachineLogEntry() ? decode(entry) : null);
    if (entries.entries() % FLUSH_ENTRIES == 0) {
      int _ = shard.flushChunks();
    }
    if (entries.entries() % PROGRESS_ENTRIES == 0) {
      progress.accept("salvaged entry " + entry.getIndex() + " of " + replica.log().lastIndex());
    }
  }

  /** The last entry of which the state has anything. */
  long lastKeptIndex() {
    return later == null ? lastIndex : later.lastIndex();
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
    } else if (command instanceof LogCommand.Delete(List<Matcher> matchers, long min, long max)) {
      String selector =
          matchers.stream().map(Matcher::toString).collect(Collectors.joining(",", "{", "}"));
      laterDeletes.add(new LaterDelete(index, selector, min, max));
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
                  : "changes of rules after entry "
                      + lastIndex
                      + " are undone, and those of metadata and settings may be")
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
    ShardRecovery.Outcome outcome =
        lacksEntries() ? storage.keepAllBlocks() : storage.keepNamedBlocks();
    lost.addAll(outcome.lost());
    hasAdoptedBlocks = !outcome.adopted().isEmpty();
    List<ManifestPart> parts = new ArrayList<>(shard.manifest().parts());
    parts.removeIf(part -> !outcome.adopted().contains(part.ulid()));
    // Such a block may be older than a delete, or have samples that were written after it. So the
    // delete is not applied to it, and is left to the operator.
    Set<Long> applied = later == null ? Set.of() : later.deleteIndexes();
    laterDeletes.removeIf(
        delete -> applied.contains(delete.index) && parts.stream().noneMatch(delete::overlaps));
    if (lacksEntries() && own == null) {
      noteLostState();
    } else {
      noteLostEntries();
    }
    if (hasAdoptedBlocks) {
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

  /** For a log that is only truncated, call it in place of {@link #keepBlocks}. */
  void noteLostEntries() {
    if (!lacksEntries()) {
      return;
    }
    String cause = lostWrites();
    if (lastSettings == null || newestMs == Long.MIN_VALUE) {
      lost.add(LostSamples.ofAnyTime(cause));
    } else {
      lost.add(
          new LostSamples(
              AgeLimit.oldestMs(lastSettings, newestMs),
              Long.MAX_VALUE,
              cause + "; the newest sample was then from " + Instant.ofEpochMilli(newestMs)));
    }
    if (later != null) {
      warnings.add(later.kept());
    }
    warnings.add(
        (later == null ? "deletes and" : "the deletes in unreadable entries and all")
            + " changes of rules after entry "
            + lastIndex
            + " are undone, and changes of"
            + " settings may be: check them, and delete again what has come back");
    warnings.add("with shard 0, check these settings in particular: " + RULE_SETTINGS);
    noteLaterDeletes();
  }

  private String lostWrites() {
    if (later != null) {
      long end = Math.max(replica.knownIndex(), later.lastIndex());
      return "those of the entries after entry "
          + lastIndex
          + " that can't be read ("
          + (end - lastIndex - later.entries())
          + (replica.mark() == null ? "; without the commit mark there may be more)" : ")")
          + later.losses();
    }
    return lastIndex < replica.knownIndex()
        ? "those written after entry " + lastIndex
        : "any written after entry "
            + lastIndex
            + "; without the commit mark it is unknown whether there were any";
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
    laterDeletes.stream()
        .limit(DELETES_SHOWN_MAX)
        .forEach(delete -> warnings.add("this delete may be undone: " + delete));
    if (laterDeletes.size() > DELETES_SHOWN_MAX) {
      warnings.add(
          "also possibly undone: " + (laterDeletes.size() - DELETES_SHOWN_MAX) + " more deletes");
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
