package io.rafttsdb.jepsen.environment;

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
