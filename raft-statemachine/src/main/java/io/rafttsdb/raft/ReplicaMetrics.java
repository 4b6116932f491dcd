package io.rafttsdb.raft;

import io.rafttsdb.raft.ReplicaMetrics.ReplicaMetric.Kind;
import io.rafttsdb.raft.apply.CommandApplier;
import io.rafttsdb.raft.check.ConsistencyCheck;
import io.rafttsdb.raft.check.DecisionCheck;
import io.rafttsdb.raft.check.ScrubRounds;
import io.rafttsdb.raft.check.StateHashes;
import io.rafttsdb.raft.duty.LeaderDuties;
import io.rafttsdb.raft.ratis.PeerWatch;
import io.rafttsdb.storage.BlockWork;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.SnapshotTaker;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.DeleteLimits;
import io.rafttsdb.storage.manifest.ManifestPart;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;
import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.impl.RatisMetricRegistryImpl;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.com.codahale.metrics.Timer;

/** The metrics of a replica: its own, and Ratis's that show the latency of the log's disk. */
public final class ReplicaMetrics {
  private static final String LOG_WORKER = "log_worker";
  private static final String SYNC_TIME = "syncTime";
  private static final double NANOS = 1e9;

  private final List<ReplicaMetric> metrics = new ArrayList<>();

  /** The metrics that have been added, in that order. */
  List<ReplicaMetric> toList() {
    return List.copyOf(metrics);
  }

  void addPeers(PeerWatch peers) {
    counter(
        "raft_reconnects_total",
        "Reconnects to members that stopped responding.",
        peers::reconnected);
  }

  void addApply(WriteBatcher batcher, TsdbStateMachine machine, CommandApplier applier) {

    counter(
        "raft_entries_submitted_total",
        "Log entries submitted by this node.",
        batcher.entries::sum);
    counter(
        "raft_requests_submitted_total",
        "Write requests in the log entries submitted by this node.",
        batcher.requests::sum);
    counter(
        "raft_bytes_submitted_total",
        "Bytes of the log entries submitted by this node.",
        batcher.bytes::sum);
    counter(
        "raft_group_commit_wait_seconds_total",
        "Time that log entries were delayed to batch more write requests.",
        () -> batcher.heldNanos.sum() / 1e9);
    gauge(
        "raft_waiting_bytes",
        "Bytes of write requests waiting to be committed.",
        batcher::waitingBytes);
    counter("raft_entries_applied_total", "Command entries applied.", machine.applied::sum);
    counter("raft_apply_seconds_total", "Time spent applying log entries.", machine::applySeconds);
    counter(
        "raft_entries_malformed_total",
        "Log entries skipped because they could not be decoded.",
        applier.malformed::sum);
    counter(
        "raft_commands_refused_total",
        "Log commands rejected by the state machine.",
        applier.commandsRefused::sum);
    counter(
        "raft_unknown_refs_total",
        "Write requests skipped because of unknown series references.",
        applier.unknownRefs::sum);
    counter(
        "raft_wrong_labels_total",
        "Write requests skipped because their series references have different labels"
            + " on this node.",
        applier.wrongLabels::sum);
    counter("samples_stored_total", "Samples stored.", applier.samplesStored::sum);
    counter(
        "samples_repeated_total",
        "Samples accepted as exact duplicates of stored ones.",
        applier.samplesRepeated::sum);
    counter(
        "samples_refused_total",
        "Samples rejected by the storage, or before the log.",
        applier.samplesRefused::sum);
    CommandApplier.AttachmentCounts counts = applier.attachments;
    counter("exemplars_stored_total", "Exemplars stored.", counts.stored::sum);
    counter(
        "exemplars_repeated_total", "Exemplars ignored as exact duplicates.", counts.repeated::sum);
    counter(
        "exemplars_out_of_order_total",
        "Exemplars rejected because they were out of order.",
        counts.outOfOrder::sum);
    counter(
        "exemplars_too_long_total",
        "Exemplars rejected because their labels were too long.",
        counts.tooLong::sum);
    counter(
        "exemplars_without_series_total",
        "Exemplars rejected because their series was not in the Head.",
        counts.withoutSeries::sum);
    counter(
        "metadata_refused_total",
        "Metric metadata entries rejected because of a size limit.",
        counts.metadataRefused::sum);
  }

  void addSnapshots(Shard shard, SnapshotInstaller installer) {
    SnapshotTaker taker = shard.snapshots();
    BlockWork work = shard.blocks();
    counter("snapshots_taken_total", "Snapshots written.", () -> taker.stats().taken());
    counter("snapshots_failed_total", "Snapshots that failed.", () -> taker.stats().failed());
    counter(
        "snapshots_uncovered_total",
        "Snapshots skipped because a block and its source data were missing.",
        () -> taker.stats().uncovered());
    gauge(
        "snapshot_freeze_seconds",
        "Time that the last snapshot paused applying the log.",
        () -> taker.stats().freezeSeconds());
    gauge(
        "snapshot_write_seconds",
        "Time taken to write the last snapshot.",
        () -> taker.stats().writeSeconds());
    gauge(
        "snapshot_log_bytes",
        "Bytes of log applied since the last snapshot.",
        () -> taker.stats().logBytes());
    gauge(
        "snapshot_due_log_bytes",
        "Bytes of log after which the next snapshot is due.",
        () -> taker.stats().dueLogBytes());
    counter(
        "snapshots_installed_total",
        "Snapshots installed from other nodes.",
        installer.installed::sum);
    counter(
        "snapshot_installs_failed_total",
        "Snapshot installations that failed.",
        installer.failed::sum);
    counter(
        "snapshot_install_skipped_bytes_total",
        "Bytes of blocks that snapshot installations did not need to download.",
        () -> work.stats().skippedBytes());
    counter(
        "pulled_bytes_total",
        "Bytes downloaded from other nodes.",
        () -> work.stats().pulledBytes());
    counter(
        "blocks_pulled_total", "Blocks downloaded from other nodes.", () -> work.stats().pulled());
    counter(
        "blocks_pulled_corrupt_total",
        "Downloaded blocks that failed verification.",
        () -> work.stats().pulledWrong());
    counter(
        "blocks_deleted_total", "Obsolete blocks deleted from disk.", () -> work.stats().swept());
    gauge(
        "snapshot_pins",
        "Snapshots retained while other nodes download them.",
        shard.servedFiles()::pinCount);
  }

  void addBlocks(Shard shard, LeaderDuties leader) {
    Supplier<Stream<ManifestPart>> parts = () -> shard.manifest().parts().stream();
    BlockWork work = shard.blocks();
    gauge(
        "blocks", "Blocks in the shard.", () -> parts.get().filter(ManifestPart::isBuilt).count());
    gauge(
        "blocks_bytes",
        "Total size of the shard's blocks; of inherited blocks, its estimated share.",
        () -> shard.manifest().share(BlockFacts::sizeBytes));
    gauge(
        "blocks_inherited",
        "Blocks from before a split that the shard has yet to rewrite.",
        () -> shard.manifest().inheritedBlocks().size());
    gauge(
        "blocks_bytes_per_sample",
        "Size of the shard's blocks divided by their samples; 0 without blocks.",
        () -> ManifestPart.bytesPerSample(shard.manifest().parts()));
    gauge(
        "blocks_present",
        "Blocks of the shard that are on this node's disk.",
        () -> parts.get().map(ManifestPart::ulid).filter(work::has).count());
    gauge(
        "blocks_pending",
        "Blocks that a majority has yet to build.",
        () -> shard.manifest().pendingBlocks().size());
    gauge(
        "pending_deletes",
        "Deletes that no compaction has carried out yet.",
        () -> shard.manifest().deletes().size());
    gauge(
        "head_tombstones",
        "Deleted time ranges of the series in the Head.",
        () -> shard.headTombstones().count());
    gauge(
        "pending_deletes_bytes",
        "Size of the deletes that no compaction has carried out yet.",
        () -> DeleteLimits.pendingBytes(shard.manifest()));
    gauge(
        "pending_deletes_regex_bytes",
        "Estimated memory of the compiled regular expressions of pending deletes.",
        () -> DeleteLimits.pendingRegexBytes(shard.manifest()));
    counter("blocks_built_total", "Blocks built by this node.", () -> work.stats().built());
    counter(
        "blocks_built_bytes_total",
        "Bytes of the blocks built by this node.",
        () -> work.stats().builtBytes());
    counter(
        "blocks_fetched_total",
        "Missing blocks fetched from another node.",
        () -> work.stats().fetched());
    counter(
        "blocks_failures_total",
        "Failed attempts to build or fetch a block.",
        () -> work.stats().failed());
    counter(
        "blocks_differing_total",
        "Blocks whose checksum differed from the majority's.",
        () -> work.stats().differing());
    counter(
        "blocks_damaged_total", "Corrupt blocks quarantined.", () -> work.stats().quarantined());
    counter(
        "blocks_scrubbed_total",
        "Blocks verified by the background scrub.",
        () -> work.stats().scrubbed());
    gauge(
        "blocks_without_majority",
        "Blocks for which no majority of the voters has the same checksum.",
        leader::splitBlocks);
    gauge(
        "retention_paused",
        "1 while retention is paused because blocks from the future fill the size limit.",
        () -> leader.isRetentionHeldBack() ? 1 : 0);
    gauge(
        "retention_waits_for_split",
        "1 while retention by size waits for a large block to be split.",
        () -> leader.isRetentionWaitingForSplit() ? 1 : 0);
    gauge(
        "retention_filter_lag_seconds",
        "Time span of samples that the slowest retention filter should have deleted, but has not.",
        () -> leader.filterLagMs() / 1000);
    gauge(
        "retention_filter_pending_blocks",
        "Blocks that wait to be rewritten without the samples that retention filters deleted.",
        work::filterRewrites);
  }

  void addProgress(Shard shard, ScrubRounds scrub) {
    gauge(
        "blocks_pending_cuts",
        "Pending blocks whose samples were cut off the Head, and are still in memory.",
        () -> shard.waiting().size());
    gauge(
        "blocks_merging",
        "1 while this node merges blocks of the shard, or waits for the merges of other shards.",
        () -> shard.blocks().isMerging() ? 1 : 0);
    gauge(
        "blocks_scrub_completed_timestamp_seconds",
        "When the last full round of the scrub ended; 0 without one.",
        () -> scrub.completedMs() / 1e3);
    gauge(
        "blocks_scrub_age_seconds",
        "Time since the last full round of the scrub or, without one, since the first began.",
        () -> scrub.ageMs() / 1e3);
  }

  void addCheck(
      ConsistencyCheck<Member> check, DecisionCheck<Member> decisions, StateHashes hashes) {
    counter(
        "state_checks_agreed_total",
        "Consistency checks in which the replicas agreed.",
        check.agreed::sum);
    counter(
        "state_checks_diverged_total",
        "Consistency checks in which the replicas differed.",
        check.diverged::sum);
    counter(
        "state_checks_undecided_total",
        "Consistency checks with too few responses for a result.",
        check.undecided::sum);
    counter(
        "state_checks_skipped_total",
        "Consistency checks skipped because an earlier one was still running.",
        hashes.skipped::sum);
    counter(
        "state_checks_failed_total",
        "Consistency checks in which reading this node's state failed.",
        hashes.failed::sum);
    gauge(
        "state_check_index",
        "Log index of the last consistency check that this node passed.",
        check::agreedIndex);
    gauge(
        "state_hash_seconds",
        "Time taken to hash the state for the last consistency check.",
        hashes::hashSeconds);
    gauge(
        "state_diverged",
        "1 while this node's state differs from the majority's.",
        () -> check.status().isDiverged() ? 1 : 0);
    gauge(
        "state_split",
        "1 while no majority has the same state.",
        () -> check.status() == ConsistencyCheck.Status.SPLIT || decisions.isSplit() ? 1 : 0);
    gauge(
        "state_replay_differs",
        "1 if this node is the only voter and its replay of the log gave other results.",
        () -> decisions.warning().isEmpty() ? 0 : 1);
  }

  void addFsync(RaftServer.Division division) {
    String member = division.getMemberId().toString();
    counter(
        "raft_fsyncs_total", "Fsync calls on the Raft log.", () -> fsync(member, Timer::getCount));
    gauge(
        "raft_fsync_p50_seconds",
        "Median duration of a Raft log fsync over the last few minutes.",
        () -> fsync(member, timer -> timer.getSnapshot().getMedian() / NANOS));
    gauge(
        "raft_fsync_p99_seconds",
        "99th percentile duration of a Raft log fsync over the last few minutes.",
        () -> fsync(member, timer -> timer.getSnapshot().get99thPercentile() / NANOS));
  }

  /** A figure of Ratis's timer; 0 before the log has written anything. */
  private static double fsync(String member, ToDoubleFunction<Timer> figure) {
    for (MetricRegistryInfo info : MetricRegistries.global().getMetricRegistryInfos()) {
      if (!info.getMetricsComponentName().equals(LOG_WORKER) || !info.getPrefix().equals(member)) {
        continue;
      }
      var registry = MetricRegistries.global().get(info).orElse(null);
      if (registry instanceof RatisMetricRegistryImpl ratis) {
        for (Map.Entry<String, Timer> timer :
            ratis.getDropWizardMetricRegistry().getTimers().entrySet()) {
          if (timer.getKey().endsWith(SYNC_TIME)) {
            return figure.applyAsDouble(timer.getValue());
          }
        }
      }
    }
    return 0;
  }

  private void counter(String name, String help, DoubleSupplier value) {
    metrics.add(new ReplicaMetric(name, Kind.COUNTER, help, value));
  }

  private void gauge(String name, String help, DoubleSupplier value) {
    metrics.add(new ReplicaMetric(name, Kind.GAUGE, help, value));
  }

  /**
   * A metric, readable from any thread. Named by Prometheus's conventions, without the project's
   * prefix; units are seconds and bytes.
   */
  public record ReplicaMetric(String name, Kind kind, String help, DoubleSupplier value) {

    public enum Kind {
      COUNTER,
      GAUGE
    }
  }
}
