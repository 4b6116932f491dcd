package io.rafttsdb.jepsen;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Nodes on loopback, each started through a link of its own to the version that it has: to point
 * the link at another one is to install that.
 */
final class LinkedGround implements Ground {

  private static final String JAVA_OPTIONS =
      "-ea -Xmx256m -XX:MaxDirectMemorySize=192m -XX:+UseSerialGC -XX:TieredStopAtLevel=1";
  private static final String LINK = "raft-tsdb";

  /** That of {@code raft-tsdb init}, so that its files can configure these nodes. */
  private static final int RAFT_PORT_DISTANCE = 1000;

  private final LoopbackPorts ports;
  private final Path first;

  /**
   * A ground without nodes yet.
   *
   * @param first the launcher of the version that each node has at first
   */
  LinkedGround(LoopbackPorts ports, Path first) {
    this.ports = ports;
    this.first = first;
  }

  @Override
  public Member member(int number) {
    int httpPort = ports.nextWith(RAFT_PORT_DISTANCE);
    return new Member("node" + number, "127.0.0.1", httpPort, httpPort + RAFT_PORT_DISTANCE);
  }

  @Override
  public List<String> command(Member member, Path config) {
    Path link = config.resolveSibling(LINK);
    point(link, first);
    return List.of(
        "env",
        "RAFT_TSDB_JAVA_OPTS=" + JAVA_OPTIONS,
        link.toString(),
        "server",
        "--config",
        config.toString());
  }

  /** From its next start on a node has another version. */
  static void install(NodeProcess node, Path launcher) {
    point(node.data().resolveSibling(LINK), launcher);
  }

  private static void point(Path link, Path launcher) {
    try {
      Files.deleteIfExists(link);
      Files.createSymbolicLink(link, launcher);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
