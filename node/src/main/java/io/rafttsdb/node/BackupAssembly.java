package io.rafttsdb.node;

import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.backup.BackupEndpoints;
import io.rafttsdb.node.backup.BackupSchedule;
import io.rafttsdb.node.backup.Backups;
import io.rafttsdb.node.backup.CommandEndpoints;
import io.rafttsdb.node.backup.LostBlocks;
import io.rafttsdb.node.backup.ShardJobs;
import io.rafttsdb.node.cluster.bootstrap.Bootstrap;
import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.retention.RetentionLoop;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.storage.api.BackgroundWork;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** Builds the parts that make backups, import blocks, and drop blocks that are lost. */
final class BackupAssembly {

  private final ShardJobs jobs;
  private final BackupSchedule schedule;

  /** {@code answering} gives the names of the other members that respond. */
  BackupAssembly(
      NodeConfig config,
      Path directory,
      ShardTable table,
      Bootstrap bootstrap,
      PeerTransport transport,
      PeerClient peers,
      Supplier<Set<String>> answering,
      RetentionLoop retention,
      DiskGauge disk,
      BackgroundWork background,
      InstantSource clock,
      RandomGenerator random,
      Router.Builder router,
      List<MetricSource> metrics)
      throws IOException {
    this.jobs = new ShardJobs(table, transport, answering);
    jobs.endpoint().register(router);
    metrics.add(jobs.endpoint());

    Backups backups = new Backups(directory, table, jobs, peers, disk, clock, background);
    new BackupEndpoints(
            table,
            backups,
            jobs,
            peers,
            retention::freeBytes,
            directory,
            clock,
            disk,
            config.adminApi(),
            config.backups().isApiEnabled() || config.security() != null)
        .register(router);

    this.schedule =
        new BackupSchedule(config.backups(), backups, bootstrap, table, disk, clock, random);
    metrics.add(schedule);

    new CommandEndpoints(table, config.adminApi()).register(router);
    new LostBlocks(table, jobs, peers, config.adminApi()).register(router);
  }

  void start(LoopFailures failures) {
    schedule.start(failures);
  }

  void stop() {
    schedule.close();
    jobs.endpoint().close();
  }
}
