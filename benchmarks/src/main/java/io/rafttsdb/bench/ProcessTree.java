package io.rafttsdb.bench;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;

/** What processes and their descendants have used so far, from /proc. */
record ProcessTree(List<ProcessHandle> roots) {

  /** USER_HZ of every Linux that Java runs on. */
  private static final double TICKS_PER_SECOND = 100;

  double cpuSeconds() throws IOException {
    double seconds = 0;
    for (long pid : pids()) {
      seconds += cpuSeconds(Path.of("/proc", Long.toString(pid)));
    }
    return seconds;
  }

  /** By thread id. */
  Map<String, Double> threadCpuSeconds() throws IOException {
    Map<String, Double> seconds = new HashMap<>();
    for (long pid : pids()) {
      try (DirectoryStream<Path> threads =
          Files.newDirectoryStream(Path.of("/proc", Long.toString(pid), "task"))) {
        for (Path thread : threads) {
          try {
            seconds.put(thread.getFileName().toString(), cpuSeconds(thread));
          } catch (IOException e) {
            // it has just ended
          }
        }
      }
    }
    return seconds;
  }

  private static double cpuSeconds(Path processOrThread) throws IOException {
    String stat = Files.readString(processOrThread.resolve("stat"));
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    return (Long.parseLong(fields[11]) + Long.parseLong(fields[12])) / TICKS_PER_SECOND;
  }

  /** The sum of the servers' peak resident sizes, without the demo that only starts them. */
  double peakRssMib() throws IOException {
    double kib = 0;
    for (ProcessHandle server :
        all().filter(each -> each.children().findAny().isEmpty()).toList()) {
      kib += figure(server.pid(), "status", "VmHWM:");
    }
    return kib / 1024;
  }

  /** The present resident size of all processes together. */
  double rssMib() throws IOException {
    double kib = 0;
    for (long pid : pids()) {
      kib += figure(pid, "status", "VmRSS:");
    }
    return kib / 1024;
  }

  private List<Long> pids() {
    return all().map(ProcessHandle::pid).toList();
  }

  Stream<ProcessHandle> all() {
    return roots.stream().flatMap(root -> Stream.concat(Stream.of(root), root.descendants()));
  }

  private static long figure(long pid, String file, String name) throws IOException {
    for (String line : Files.readAllLines(Path.of("/proc", Long.toString(pid), file))) {
      if (line.startsWith(name)) {
        String figure = line.substring(name.length()).strip();
        return Long.parseLong(figure.toLowerCase(Locale.ROOT).replace(" kb", ""));
      }
    }
    throw new IOException("no " + name + " in /proc/" + pid + "/" + file);
  }
}
