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

  private static final List<Path> PROGRAMS =
      Stream.of("/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin")
          .map(Path::of)
          .toList();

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
    if (sandbox == Sandbox.NONE) {
      missing.put(Means.NETWORK, "not started in a network namespace of its own");
    } else {
      needPrograms(Means.NETWORK, "ip", "nft", "nsenter", "tc", "ss");
    }
    if (sandbox == Sandbox.ROOT && Files.isWritable(Path.of("/dev/net/tun"))) {
      needPrograms(Means.DETOURS, "ip", "tc", "cc");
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
    for (String name : names) {
      if (PROGRAMS.stream().noneMatch(directory -> Files.exists(directory.resolve(name)))) {
        missing.put(means, "no program " + name);
        return;
      }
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
