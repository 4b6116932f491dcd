package io.rafttsdb.node.monitor;

import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;

/** Process metrics, under the names that every Prometheus client uses. */
public final class ProcessMetrics implements MetricSource {

  private static final double KIB = 1024;

  private final ProcFiles self;
  private final double startTimeSeconds;

  public ProcessMetrics(Path proc) {
    this.self = new ProcFiles(proc.resolve("self"));
    this.startTimeSeconds = ManagementFactory.getRuntimeMXBean().getStartTime() / 1e3;
  }

  @Override
  public void collect(MetricSink sink) {
    if (ManagementFactory.getOperatingSystemMXBean()
        instanceof com.sun.management.OperatingSystemMXBean system) {
      sink.counter(
          "process_cpu_seconds_total",
          "User and system CPU time spent.",
          system.getProcessCpuTime() / 1e9);
    }
    sink.gauge(
        "process_start_time_seconds",
        "Start time of the process, in seconds since the Unix epoch.",
        startTimeSeconds);
    self.numberAfter("status", "VmSize:")
        .ifPresent(kib -> sink.gauge("process_virtual_memory_bytes", "Virtual memory.", kib * KIB));
    self.numberAfter("status", "VmRSS:")
        .ifPresent(
            kib -> sink.gauge("process_resident_memory_bytes", "Resident memory.", kib * KIB));
    long files = self.count("fd");
    if (files > 0) {
      sink.gauge("process_open_fds", "Open file descriptors.", files);
    }
    self.numberAfter("limits", "Max open files")
        .ifPresent(soft -> sink.gauge("process_max_fds", "Limit on open file descriptors.", soft));
    io(sink, "read_bytes:", "process_io_storage_read_bytes_total", "read");
    io(sink, "write_bytes:", "process_io_storage_written_bytes_total", "write");
  }

  private void io(MetricSink sink, String field, String name, String verb) {
    String help = "Bytes that this process caused the disk to " + verb + ".";
    self.numberAfter("io", field).ifPresent(bytes -> sink.counter(name, help, bytes));
  }
}
