package io.rafttsdb.raft;

import io.rafttsdb.raft.ReplicaMetrics.ReplicaMetric.Kind;
import io.rafttsdb.raft.duty.LeaderDuties;
import io.rafttsdb.storage.BlockWork;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.SnapshotTaker;
import io.rafttsdb.storage.manifest.DeleteLimits;
import io.rafttsdb.storage.manifest.ManifestPart;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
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

  private ReplicaMetrics() {}

  static List<ReplicaMetric> of(
      PreparedShard shard,
      WriteBatcher batcher,
      LeaderDuties leader,
      ConsistencyCheck check,
      DecisionCheck decisions,
      PeerWatch peers,
      RaftServer.Division division) {
    ReplicaMetrics list = new ReplicaMetrics();
    list.addApply(batcher, shard.machine, shard.applier);
    list.addSnapshots(shard.storage, shard.installer);
    list.addBlocks(shard.storage, leader);
    list.addCheck(check, decisions, shard.hashes, shard.consistency);
    list.addFsync(division);
    list.counter(
        "raft_reconnects_total", "Reconnects to members that were silent.", peers.reconnected::sum);
    return List.copyOf(list.metrics);
  }

  private void addApply(WriteBatcher batcher, TsdbStateMachine machine, CommandApplier applier) {

    counter("raft_entries_submitted_total", "Entries submitted here.", batcher.entries::sum);
    counter("raft_requests_submitted_total", "Requests in them.", batcher.requests::sum);
    counter("raft_bytes_submitted_total", "Bytes in them.", batcher.bytes::sum);
    counter(
        "raft_group_commit_wait_seconds_total",
        "Time that entries waited for more requests.",
        () -> batcher.heldNanos.sum() / 1e9);
    gauge("raft_waiting_bytes", "Bytes of requests without answer.", batcher::waitingBytes);
    counter("raft_entries_applied_total", "Command entries applied.", machine.applied::sum);
    counter("raft_apply_seconds_total", "Time spent applying.", machine::applySeconds);
    counter("raft_entries_malformed_total", "Undecodable entries.", applier.malformed::sum);
    counter("raft_commands_refused_total", "Commands refused.", applier.commandsRefused::sum);
    counter("raft_unknown_refs_total", "Requests of unknown refs.", applier.unknownRefs::sum);
    counter(
        "raft_wrong_labels_total",
        "Requests skipped because their refs stand for other labels on this node.",
        applier.wrongLabels::sum);
    counter("samples_stored_total", "Samples stored.", applier.samplesStored::sum);
    counter("samples_repeated_total", "Exact repeats accepted.", applier.samplesRepeated::sum);
    counter("samples_refused_total", "Samples refused.", applier.samplesRefused::sum);
    CommandApplier.AttachmentCounts counts = applier.attachments;
    counter("exemplars_stored_total", "Exemplars stored.", counts.stored::sum);
    counter("exemplars_repeated_total", "Exact repeats ignored.", counts.repeated::sum);
    counter(
        "exemplars_out_of_order_total",
        "Exemplars refused: before the newest of their series.",
        counts.outOfOrder::sum);
    counter("exemplars_too_long_total", "Exemplars refused: long labels.", counts.tooLong::sum);
    counter(
        "exemplars_without_series_total",
        "Exemplars refused: no such series in the Head.",
        counts.withoutSeries::sum);
    counter("metadata_refused_total", "Metadata without room.", counts.metadataRefused::sum);
  }

  private void addSnapshots(Shard shard, SnapshotInstaller installer) {
    SnapshotTaker taker = shard.snapshots();
    BlockWork work = shard.blocks();
    counter("snapshots_taken_total", "Snapshots written.", () -> taker.stats().taken());
    counter("snapshots_failed_total", "Snapshots that failed.", () -> taker.stats().failed());
    counter(
        "snapshots_uncovered_total",
        "Snapshots not made for want of a block and of what stands in for it.",
        () -> taker.stats().uncovered());
    gauge("snapshot_freeze_seconds", "Pause of the last one.", () -> taker.stats().freezeSeconds());
    gauge(
        "snapshot_write_seconds", "Duration of the last one.", () -> taker.stats().writeSeconds());
    gauge("snapshot_log_bytes", "Log applied since the last one.", () -> taker.stats().logBytes());
    counter("snapshots_installed_total", "Snapshots received.", installer.installed::sum);
    counter("snapshot_installs_failed_total", "Failed receptions.", installer.failed::sum);
    counter(
        "snapshot_install_skipped_bytes_total",
        "Bytes of blocks that a reception did not have to pull.",
        () -> work.stats().skippedBytes());
    counter("pulled_bytes_total", "Bytes pulled from nodes.", () -> work.stats().pulledBytes());
    counter("blocks_pulled_total", "Blocks pulled from nodes.", () -> work.stats().pulled());
    counter(
        "blocks_pulled_wrong_total",
        "Blocks pulled with wrong bytes.",
        () -> work.stats().pulledWrong());
    counter("blocks_swept_total", "Blocks removed.", () -> work.stats().swept());
    gauge("snapshot_pins", "Snapshots kept for other nodes.", shard.servedFiles()::pinCount);
  }

  private void addBlocks(Shard shard, LeaderDuties leader) {
    Supplier<Stream<ManifestPart>> parts = () -> shard.manifest().parts().stream();
    BlockWork work = shard.blocks();
    gauge(
        "blocks",
        "Blocks that the shard has.",
        () -> parts.get().filter(ManifestPart::isBuilt).count());
    gauge(
        "blocks_bytes", "Their size.", () -> parts.get().mapToLong(ManifestPart::sizeBytes).sum());
    gauge(
        "blocks_present",
        "Those that this node has.",
        () -> parts.get().map(ManifestPart::ulid).filter(work::has).count());
    gauge(
        "blocks_pending",
        "Blocks that a majority has yet to build.",
        () -> shard.manifest().pendingBlocks().size());
    gauge("deletes_borne", "Deletes that a block bears.", () -> shard.manifest().deletes().size());
    gauge(
        "pending_deletes_bytes",
        "Size of the deletes that no compaction has carried out yet.",
        () -> DeleteLimits.pendingBytes(shard.manifest()));
    gauge(
        "pending_deletes_regex_bytes",
        "Estimated memory of the compiled regular expressions of pending deletes.",
        () -> DeleteLimits.pendingRegexBytes(shard.manifest()));
    counter("blocks_built_total", "Blocks built here.", () -> work.stats().built());
    counter("blocks_built_bytes_total", "Bytes of them.", () -> work.stats().builtBytes());
    counter("blocks_fetched_total", "Blocks got from another node.", () -> work.stats().fetched());
    counter("blocks_failures_total", "Work on blocks that failed.", () -> work.stats().failed());
    counter(
        "blocks_differing_total", "Blocks unlike the majority's.", () -> work.stats().differing());
    counter("blocks_damaged_total", "Damaged blocks set aside.", () -> work.stats().quarantined());
    counter("blocks_scrubbed_total", "Blocks read again.", () -> work.stats().scrubbed());
    gauge("blocks_split", "Blocks without a majority.", leader::splitBlocks);
    gauge(
        "retention_held_back",
        "1 while nothing is dropped since the newest block ends in the future.",
        () -> leader.isRetentionHeldBack() ? 1 : 0);
    gauge(
        "retention_waits_for_split",
        "1 while retention by size waits for a large block to be split.",
        () -> leader.isRetentionWaitingForSplit() ? 1 : 0);
  }

  private void addCheck(
      ConsistencyCheck check,
      DecisionCheck decisions,
      StateHashes hashes,
      AtomicReference<ConsistencyCheck.Status> consistency) {
    counter("state_checks_agreed_total", "Checks in which all had one state.", check.agreed::sum);
    counter("state_checks_diverged_total", "Checks in which states differed.", check.diverged::sum);
    counter(
        "state_checks_undecided_total", "Checks that too few took part in.", check.undecided::sum);
    counter(
        "state_checks_skipped_total", "Checks not taken part in: too fast.", hashes.skipped::sum);
    counter("state_checks_failed_total", "States that could not be read.", hashes.failed::sum);
    gauge("state_check_index", "Entry after which the state was right.", check::agreedIndex);
    gauge("state_hash_seconds", "Duration of the last hash.", hashes::hashSeconds);
    gauge(
        "state_diverged",
        "1 while a majority has another state.",
        () -> consistency.get().isDiverged() ? 1 : 0);
    gauge(
        "state_split",
        "1 while no majority has the same state.",
        () -> consistency.get() == ConsistencyCheck.Status.SPLIT || decisions.isSplit() ? 1 : 0);
    gauge(
        "state_replay_differs",
        "1 if this node is the only voter and its replay of the log gave other results.",
        () -> decisions.warning().isEmpty() ? 0 : 1);
  }

  private void addFsync(RaftServer.Division division) {
    String member = division.getMemberId().toString();
    counter("raft_fsyncs_total", "Forced writes of the log.", () -> fsync(member, Timer::getCount));
    gauge(
        "raft_fsync_p50_seconds",
        "Forced write of the log, median of the last minutes.",
        () -> fsync(member, timer -> timer.getSnapshot().getMedian() / NANOS));
    gauge(
        "raft_fsync_p99_seconds",
        "Forced write of the log, 99th percentile of the last minutes.",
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
