package io.rafttsdb.jepsen.environment;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;

/** A cgroup that limits a process to a fraction of one core. */
public record CpuLimit(Path group) implements AutoCloseable {

  /** The prerequisite, for the message when it is missing. */
  public static final String NEEDS = "/sys/fs/cgroup/cpu, version 1, that can be written";

  private static final Path ROOT = Path.of("/sys/fs/cgroup/cpu");
  private static final String PROCESSES = "cgroup.procs";
  private static final int PERIOD_MICROS = 100_000;

  /** Whether this machine has the prerequisite. */
  public static boolean isPossible() {
    return Files.isWritable(ROOT.resolve(PROCESSES));
  }

  /** Moves a process into a new cgroup limited to {@code percent} of one core. */
  public static CpuLimit of(long pid, int percent) {
    String name = "raft-tsdb-faults-" + Long.toHexString(ThreadLocalRandom.current().nextLong());
    try {
      Path group = Files.createDirectory(ROOT.resolve(name));
      write(group.resolve("cpu.cfs_period_us"), PERIOD_MICROS);
      write(group.resolve("cpu.cfs_quota_us"), (long) PERIOD_MICROS * percent / 100);
      write(group.resolve(PROCESSES), pid);
      return new CpuLimit(group);
    } catch (IOException e) {
      throw new UncheckedIOException("limiting process " + pid, e);
    }
  }

  /** Moves the processes back to the root cgroup and deletes this one. */
  @Override
  public void close() throws IOException {
    for (String pid : Files.readAllLines(group.resolve(PROCESSES))) {
      write(ROOT.resolve(PROCESSES), Long.parseLong(pid));
    }
    Files.delete(group);
  }

  private static void write(Path file, long value) throws IOException {
    Files.writeString(file, Long.toString(value));
  }
}
