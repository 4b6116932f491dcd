package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Disks;
import io.rafttsdb.jepsen.environment.Machine.Means;
import io.rafttsdb.jepsen.environment.Shell;
import io.rafttsdb.jepsen.nemesis.Fault.Group;
import io.rafttsdb.jepsen.nemesis.Fault.Remedy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/** Disks that fail, are slow or full. */
final class DiskFaults {

  private static final int STOPPED_BY_FAILURE = 4;
  private static final int STOPPED_BY_FULL_DISK = 6;
  private static final Duration SEEN_MAX = Duration.ofSeconds(30);

  /** Less than half of the smallest reserve that a node has with the settings of a run. */
  private static final long LEFT_BYTES = 16 << 20;

  private static final Pattern LOG_SYNC_FAILED = Pattern.compile("fdatasync.*INJECTED");

  private DiskFaults() {}

  static List<Fault> all() {
    return List.of(
        fault(
            "disk-fails-under-leader", Means.DISKS, (scene, random) -> fail(scene, scene.leader())),
        fault(
            "disk-fails-under-follower",
            Means.DISKS,
            (scene, random) -> fail(scene, scene.follower(random))),
        fault("one-fsync-fails", Means.TRACER, DiskFaults::failOneForce),
        fault("disk-of-leader-stands-still", Means.DISKS, DiskFaults::freeze),
        fault("slow-disks", Means.DISKS, DiskFaults::slow),
        fault("disk-full", Means.DISKS, DiskFaults::fill));
  }

  private static Fault fault(String name, Means means, Fault.Injection injection) {
    return new Fault(name, Group.DISK, means, 1, injection);
  }

  /** Fails all further I/O. The node must exit rather than keep running without a log. */
  private static Remedy fail(Scene scene, NodeProcess node) {
    Disks disks = scene.site().disks();
    disks.cutPower(node.data());
    scene.demandExit(node, STOPPED_BY_FAILURE);
    return () -> {
      disks.restorePower(node.name(), node.data());
      node.start();
    };
  }

  /**
   * Linux may report an fsync failure only once and let the next fsync succeed although the data is
   * lost. So a single failure in the log, which uses fdatasync, must stop the node. One in another
   * file may only fail its request, such as an import.
   */
  private static Remedy failOneForce(Scene scene, RandomGenerator random) throws Exception {
    NodeProcess node = random.nextBoolean() ? scene.leader() : scene.follower(random);
    Path trace = node.data().resolveSibling("trace.txt");
    Files.deleteIfExists(trace);
    Process tracer =
        new ProcessBuilder(
                "strace",
                "-f",
                "-qq",
                "-o",
                trace.toString(),
                "-e",
                "trace=fdatasync,fsync",
                "-e",
                "inject=fdatasync,fsync:error=EIO:when=1",
                "-p",
                Long.toString(node.pid()))
            .redirectErrorStream(true)
            .redirectOutput(node.data().resolveSibling("tracer.txt").toFile())
            .start();
    try {
      Scene.await(
          "an fsync on " + node.name() + " fails",
          SEEN_MAX,
          () -> !node.isRunning() || LOG_SYNC_FAILED.matcher(Files.readString(trace)).find());
    } finally {
      tracer.destroy();
      tracer.waitFor();
    }
    scene.demandExit(node, STOPPED_BY_FAILURE);
    return node::start;
  }

  private static Remedy freeze(Scene scene, RandomGenerator random) {
    Disks disks = scene.site().disks();
    NodeProcess node = scene.leader();
    disks.freeze(node.data());
    return () -> disks.thaw(node.data());
  }

  /** Repeatedly stalls every disk for 100 ms. */
  private static Remedy slow(Scene scene, RandomGenerator random) {
    Disks disks = scene.site().disks();
    List<NodeProcess> nodes = List.copyOf(scene.cluster().nodes());
    return Fault.pulse(
        100,
        100,
        isOn -> {
          for (NodeProcess node : nodes) {
            if (isOn) {
              disks.freeze(node.data());
            } else {
              disks.thaw(node.data());
            }
          }
        });
  }

  /** A follower must stop before log writes can fail. A leader must transfer leadership first. */
  private static Remedy fill(Scene scene, RandomGenerator random) throws Exception {
    NodeProcess node = random.nextBoolean() ? scene.leader() : scene.follower(random);
    Path filler = node.data().resolve("filler");
    long free = Files.getFileStore(node.data()).getUsableSpace();
    Shell.run("fallocate", "-l", Long.toString(free - LEFT_BYTES), filler.toString());
    scene.demandExit(node, STOPPED_BY_FULL_DISK);
    return () -> {
      Files.delete(filler);
      node.start();
    };
  }
}
