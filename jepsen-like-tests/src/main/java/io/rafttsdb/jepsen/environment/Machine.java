package io.rafttsdb.jepsen.environment;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The capabilities that this machine offers the harness, probed once at startup. */
public final class Machine {

  /** Debian's package for each program, where the names differ. */
  private static final Map<String, String> PACKAGES =
      Map.of(
          "ip", "iproute2",
          "tc", "iproute2",
          "ss", "iproute2",
          "nft", "nftables",
          "nsenter", "util-linux",
          "fsfreeze", "util-linux",
          "umount", "mount",
          "mkfs.xfs", "xfsprogs",
          "xfs_io", "xfsprogs",
          "cc", "gcc");

  private final List<Path> programs;
  private final Map<Means, String> missing = new EnumMap<>(Means.class);

  /** The kind of namespaces that this process was started in. */
  public enum Sandbox {
    /** Root, with private network, mount and PID namespaces. */
    ROOT,
    /** An unprivileged user, mapped to root in a user namespace. */
    USER,
    /** None: nodes are on loopback. */
    NONE
  }

  public Machine(Sandbox sandbox) {
    this(sandbox, System.getenv().getOrDefault("PATH", "") + ":/usr/sbin:/sbin");
  }

  /** Looks for programs in the directories of {@code path}, which are separated by colons. */
  Machine(Sandbox sandbox, String path) {
    this.programs = Stream.of(path.split(":")).map(Path::of).toList();
    if (sandbox == Sandbox.NONE) {
      missing.put(Means.NETWORK, "not started in a network namespace of its own");
    } else {
      needPrograms(Means.NETWORK, "ip", "nft", "nsenter", "tc", "ss");
    }
    if (!has(Means.NETWORK)) {
      missing.put(Means.DETOURS, missing.get(Means.NETWORK));
    } else if (sandbox == Sandbox.ROOT && Files.isWritable(Path.of("/dev/net/tun"))) {
      needPrograms(Means.DETOURS, "cc");
    } else {
      missing.put(Means.DETOURS, "needs root: /dev/net/tun");
    }
    if (sandbox == Sandbox.ROOT) {
      needPrograms(Means.DISKS, "mkfs.xfs", "xfs_io", "fsfreeze", "mount", "umount");
      if (!CpuLimit.isPossible()) {
        missing.put(Means.LIMITS, "needs " + CpuLimit.NEEDS);
      }
    } else {
      missing.put(Means.DISKS, "needs root: loop devices");
      missing.put(Means.LIMITS, "needs root: cgroups");
    }
    if (lyingDisk().isEmpty()) {
      missing.put(Means.LYING_DISK, "no libeatmydata.so (package eatmydata)");
    }
    needPrograms(Means.CLOCKS, "cc");
    needPrograms(Means.TRACER, "strace");
  }

  /** The reason why a capability is missing, or empty if it is available. */
  public Optional<String> lacks(Means means) {
    return Optional.ofNullable(missing.get(means));
  }

  public boolean has(Means means) {
    return !missing.containsKey(means);
  }

  /** The library that turns fsync into a no-op, if it is installed. */
  public static Optional<Path> lyingDisk() {
    return Stream.of("/usr/lib/x86_64-linux-gnu", "/usr/lib/aarch64-linux-gnu", "/usr/lib64")
        .map(directory -> Path.of(directory, "libeatmydata.so"))
        .filter(Files::exists)
        .findFirst();
  }

  private void needPrograms(Means means, String... names) {
    List<String> absent =
        Stream.of(names)
            .filter(name -> programs.stream().noneMatch(at -> Files.isExecutable(at.resolve(name))))
            .toList();
    if (!absent.isEmpty()) {
      List<String> packages =
          absent.stream().map(name -> PACKAGES.getOrDefault(name, name)).distinct().toList();
      missing.put(
          means, "needs " + String.join(", ", absent) + ": install " + String.join(" ", packages));
    }
  }

  /** A capability of the machine that a fault may require. */
  public enum Means {
    /** Sending signals to processes. Always available. */
    PROCESSES("signals"),
    NETWORK("network namespaces and nftables"),
    DETOURS("TAP devices (root) and a C compiler"),
    DISKS("loop mounts whose file system can be shut down (root, xfsprogs)"),
    LIMITS("cgroups of version 1 (root)"),
    TRACER("strace"),
    CLOCKS("a C compiler, for clocks that can be set"),
    LYING_DISK("libeatmydata");

    private final String text;

    Means(String text) {
      this.text = text;
    }

    @Override
    public String toString() {
      return text;
    }
  }
}
