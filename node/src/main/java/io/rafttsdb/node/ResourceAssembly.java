package io.rafttsdb.node;

import io.rafttsdb.node.admission.ClockGauge;
import io.rafttsdb.node.admission.CpuGauge;
import io.rafttsdb.node.admission.DiskGauge;
import io.rafttsdb.node.admission.HeadGauge;
import io.rafttsdb.node.admission.HeapPlan;
import io.rafttsdb.node.admission.HeapTrimmer;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.http.ConnectionLimiter;
import io.rafttsdb.node.http.HttpServer.HttpLimits;
import io.rafttsdb.node.monitor.HostMetrics;
import io.rafttsdb.node.monitor.HostMetrics.HostDevices;
import io.rafttsdb.node.monitor.JvmMetrics;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.monitor.NodeMetrics.DiskSize;
import io.rafttsdb.node.monitor.NodeMetrics.ResourceMetrics;
import io.rafttsdb.node.monitor.ProcessMetrics;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.raft.fault.OpenFiles;
import io.rafttsdb.raft.schedule.LoopFailures;
import io.rafttsdb.storage.api.BackgroundWork;
import io.rafttsdb.storage.api.Refusal;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;

/** Builds the gauges of this node's disk, clock, CPU and memory, and the limit on connections. */
final class ResourceAssembly {

  private static final Path PROC = Path.of("/proc");

  private final DiskGauge disk = new DiskGauge();
  private final CpuGauge cpu = new CpuGauge();
  private final ConnectionLimiter connections =
      new ConnectionLimiter(HttpLimits.DEFAULT.connections(), OpenFiles::left);
  private final ClockGauge clock;
  private final HeadGauge head;
  private final HeapShares heap;
  private final HeapTrimmer trimmer;

  ResourceAssembly(
      NodeConfig config,
      Path directory,
      ShardTable table,
      InstantSource localClock,
      List<MetricSource> metrics) {
    this.clock = new ClockGauge(localClock, System::nanoTime);
    this.head = new HeadGauge(table::localReplicas, config.headBytesMax(), System::nanoTime);
    metrics.add(new ResourceMetrics(disk, clock, cpu, connections, head));

    HeapPlan plan = HeapPlan.ofThisProcess(config.headBytesMax());
    long bytesPerSecond = config.blockPolicy().bytesPerSecond();
    this.heap =
        new HeapShares(
            plan,
            table,
            new BackgroundWork(plan.backgroundJobs(), bytesPerSecond, System::nanoTime));
    metrics.add(heap);
    this.trimmer = new HeapTrimmer(() -> table.current().isSplitting());

    metrics.add(new JvmMetrics());
    metrics.add(new ProcessMetrics(PROC));
    metrics.add(new DiskSize(directory));
    if (config.hostMetrics()) {
      metrics.add(new HostMetrics(PROC));
      metrics.add(new HostDevices(PROC, directory));
    }
  }

  DiskGauge disk() {
    return disk;
  }

  ClockGauge clock() {
    return clock;
  }

  CpuGauge cpu() {
    return cpu;
  }

  HeadGauge head() {
    return head;
  }

  HeapShares heap() {
    return heap;
  }

  ConnectionLimiter connections() {
    return connections;
  }

  /** Why the disk or the clock keeps this node from accepting writes as a leader, if they do. */
  Optional<Refusal> writeRefusal() {
    return disk.refusal().or(clock::refusal);
  }

  void start(LoopFailures failures) {
    cpu.start(failures);
    trimmer.start(failures);
  }

  void stop() {
    cpu.close();
    trimmer.close();
  }
}
