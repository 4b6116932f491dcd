package io.rafttsdb.node.monitor;

import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** CPU, memory and load from Linux's /proc, under node_exporter's names. */
public final class HostMetrics implements MetricSource {

  /** The unit of /proc/stat, the same on every architecture that Java runs on. */
  private static final double TICKS_PER_SECOND = 100;

  private static final double KIB = 1024;
  private static final String[] CPU_MODES = {
    "user", "nice", "system", "idle", "iowait", "irq", "softirq", "steal"
  };
  private static final Map<String, String> COUNTERS_OF_STAT =
      Map.of(
          "ctxt", "node_context_switches_total",
          "intr", "node_intr_total",
          "processes", "node_forks_total");
  private static final Map<String, String> GAUGES_OF_STAT =
      Map.of(
          "btime", "node_boot_time_seconds",
          "procs_running", "node_procs_running",
          "procs_blocked", "node_procs_blocked");
  private static final Set<String> VMSTAT =
      Set.of("oom_kill", "pgfault", "pgmajfault", "pgpgin", "pgpgout", "pswpin", "pswpout");
  private static final double MICROSECONDS = 1e6;

  private final ProcFiles proc;

  public HostMetrics(Path proc) {
    this.proc = new ProcFiles(proc);
  }

  @Override
  public void collect(MetricSink sink) {
    proc.rows("stat", 2).forEach(fields -> stat(sink, fields));
    proc.rows("meminfo", 2).forEach(fields -> memory(sink, fields));
    proc.rows("loadavg", 1).stream().limit(1).forEach(fields -> load(sink, fields));
    for (String[] fields : proc.rows("vmstat", 2)) {
      if (fields.length == 2 && VMSTAT.contains(fields[0])) {
        sink.counter(
            "node_vmstat_" + fields[0],
            "/proc/vmstat information field " + fields[0] + ".",
            ProcFiles.number(fields[1]));
      }
    }
    for (String resource : List.of("cpu", "memory", "io")) {
      proc.lines("pressure/" + resource).forEach(line -> pressure(sink, resource, line));
    }
    uname(sink);
  }

  private static void stat(MetricSink sink, String[] fields) {
    if (fields[0].startsWith("cpu") && fields[0].length() > 3) {
      for (int i = 0; i < CPU_MODES.length && i + 1 < fields.length; i++) {
        sink.with("cpu", fields[0].substring(3), "mode", CPU_MODES[i])
            .counter(
                "node_cpu_seconds_total",
                "Seconds the CPUs spent in each mode.",
                ProcFiles.number(fields[i + 1]) / TICKS_PER_SECOND);
      }
    }
    String counter = COUNTERS_OF_STAT.get(fields[0]);
    if (counter != null) {
      sink.counter(counter, "Field " + fields[0] + " of /proc/stat.", ProcFiles.number(fields[1]));
    }
    String gauge = GAUGES_OF_STAT.get(fields[0]);
    if (gauge != null) {
      sink.gauge(gauge, "Field " + fields[0] + " of /proc/stat.", ProcFiles.number(fields[1]));
    }
  }

  /** {@code Active(anon): 1616 kB}: node_memory_Active_anon_bytes. */
  private static void memory(MetricSink sink, String[] fields) {
    if (!fields[0].endsWith(":")) {
      return;
    }
    String field = fields[0].substring(0, fields[0].length() - 1);
    String name = "node_memory_" + field.replace('(', '_').replace(")", "");
    String help = "Memory information field " + field + ".";
    double value = ProcFiles.number(fields[1]);
    if (fields.length > 2) {
      sink.gauge(name + "_bytes", help, value * KIB);
    } else {
      sink.gauge(name, help, value);
    }
  }

  private static void load(MetricSink sink, String[] fields) {
    String[] minutes = {"1", "5", "15"};
    for (int i = 0; i < minutes.length && i < fields.length; i++) {
      sink.gauge(
          "node_load" + minutes[i], minutes[i] + "m load average.", ProcFiles.number(fields[i]));
    }
  }

  /** {@code some avg10=0.00 avg60=0.00 avg300=0.00 total=12142704}, in microseconds. */
  private static void pressure(MetricSink sink, String resource, String line) {
    int total = line.indexOf("total=");
    if (total < 0) {
      return;
    }
    boolean some = line.startsWith("some");
    if (resource.equals("cpu") && !some) {
      return; // "full" is undefined for CPU at the system level
    }
    sink.counter(
        "node_pressure_" + resource + (some ? "_waiting" : "_stalled") + "_seconds_total",
        "Time in which "
            + (some ? "at least one process" : "all non-idle processes")
            + " waited for "
            + resource
            + ".",
        ProcFiles.number(line.substring(total + "total=".length())) / MICROSECONDS);
  }

  private void uname(MetricSink sink) {
    List<String> name = proc.lines("sys/kernel/hostname");
    List<String> release = proc.lines("sys/kernel/osrelease");
    List<String> system = proc.lines("sys/kernel/ostype");
    if (!name.isEmpty() && !release.isEmpty() && !system.isEmpty()) {
      sink.gauge(
          "node_uname_info",
          "System information from uname; the value is always 1.",
          1,
          "machine",
          System.getProperty("os.arch", ""),
          "nodename",
          name.getFirst(),
          "release",
          release.getFirst(),
          "sysname",
          system.getFirst());
    }
  }

  /**
   * Disks, network interfaces and the data directory's file system, under node_exporter's names.
   */
  public static final class HostDevices implements MetricSource {

    private static final double SECTOR_BYTES = 512;
    private static final double MILLISECONDS = 1e3;
    private static final int DEVICES_MAX = 256;

    /** Partitions and virtual devices, which node_exporter ignores too. */
    private static final Pattern IGNORED_DISK =
        Pattern.compile("(z?ram|loop|fd|(h|s|v|xv)d[a-z])\\d+|nvme\\d+n\\d+p\\d+");

    private static final String[] NETWORK_FIELDS = {
      "bytes", "packets", "errs", "drop", "fifo", "frame", "compressed", "multicast"
    };
    private static final String[] NETWORK_FIELDS_OUT = {
      "bytes", "packets", "errs", "drop", "fifo", "colls", "carrier", "compressed"
    };

    private final ProcFiles proc;
    private final Path dataDirectory;

    public HostDevices(Path proc, Path dataDirectory) {
      this.proc = new ProcFiles(proc);
      this.dataDirectory = dataDirectory;
    }

    @Override
    public void collect(MetricSink sink) {
      proc.rows("diskstats", 14).stream()
          .filter(fields -> !IGNORED_DISK.matcher(fields[2]).matches())
          .limit(DEVICES_MAX)
          .forEach(fields -> disk(sink, fields));
      proc.lines("net/dev").stream()
          .filter(line -> line.contains(":"))
          .limit(DEVICES_MAX)
          .forEach(line -> network(sink, line));
      filesystem(sink);
    }

    /** Fields from the fourth on, see the kernel's Documentation/admin-guide/iostats.rst. */
    private static void disk(MetricSink all, String[] fields) {
      MetricSink sink = all.with("device", fields[2]);
      disk(sink, fields[3], "reads_completed_total", "Reads completed.", 1);
      disk(sink, fields[4], "reads_merged_total", "Reads merged.", 1);
      disk(sink, fields[5], "read_bytes_total", "Bytes read.", SECTOR_BYTES);
      disk(
          sink,
          fields[6],
          "read_time_seconds_total",
          "Total time spent on reads.",
          1 / MILLISECONDS);
      disk(sink, fields[7], "writes_completed_total", "Writes completed.", 1);
      disk(sink, fields[8], "writes_merged_total", "Writes merged.", 1);
      disk(sink, fields[9], "written_bytes_total", "Bytes written.", SECTOR_BYTES);
      disk(
          sink,
          fields[10],
          "write_time_seconds_total",
          "Total time spent on writes.",
          1 / MILLISECONDS);
      double now = ProcFiles.number(fields[11]);
      sink.gauge("node_disk_io_now", "I/O operations in progress.", now);
      disk(sink, fields[12], "io_time_seconds_total", "Time doing I/O.", 1 / MILLISECONDS);
      String weighted = "Time spent on I/O, weighted by the number of operations in progress.";
      disk(sink, fields[13], "io_time_weighted_seconds_total", weighted, 1 / MILLISECONDS);
    }

    private static void disk(MetricSink sink, String field, String name, String help, double unit) {
      sink.counter("node_disk_" + name, help, ProcFiles.number(field) * unit);
    }

    private static void network(MetricSink all, String line) {
      int colon = line.indexOf(':');
      MetricSink sink = all.with("device", line.substring(0, colon).strip());
      String[] values = ProcFiles.fields(line.substring(colon + 1));
      int in = NETWORK_FIELDS.length;
      for (int i = 0; i < values.length && i < in + NETWORK_FIELDS_OUT.length; i++) {
        String field =
            i < in ? "receive_" + NETWORK_FIELDS[i] : "transmit_" + NETWORK_FIELDS_OUT[i - in];
        String help = "Network device statistic " + field + ".";
        sink.counter("node_network_" + field + "_total", help, ProcFiles.number(values[i]));
      }
    }

    private void filesystem(MetricSink all) {
      try {
        FileStore store = Files.getFileStore(dataDirectory);
        MetricSink sink =
            all.with("device", store.name(), "fstype", store.type(), "mountpoint", mountPoint());
        long free = store.getUnallocatedSpace();
        long available = store.getUsableSpace();
        sink.gauge("node_filesystem_size_bytes", "Size of the file system.", store.getTotalSpace());
        sink.gauge(
            "node_filesystem_free_bytes", "Free bytes, including those reserved for root.", free);
        sink.gauge(
            "node_filesystem_avail_bytes", "Bytes that this process may still write.", available);
      } catch (IOException e) {
        return; // the directory is going away, or its file system is not there
      }
    }

    /** The longest mount point that contains the directory, or the root. */
    private String mountPoint() throws IOException {
      Path directory = dataDirectory.toRealPath();
      String longest = "/";
      for (String[] mount : proc.rows("self/mounts", 2)) {
        if (mount[1].length() > longest.length() && directory.startsWith(Path.of(mount[1]))) {
          longest = mount[1];
        }
      }
      return longest;
    }
  }
}
