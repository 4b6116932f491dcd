package io.rafttsdb.jepsen;

import java.nio.file.Path;
import java.util.List;

/** Runs nodes on loopback, with the class path of this process. */
public record LoopbackGround(LoopbackPorts ports) implements Ground {

  /**
   * A JVM-wide proxy, as corporate images often set, on a port where nothing listens. The cluster
   * forms only if members bypass it and call each other directly.
   */
  private static final List<String> DEAD_PROXY =
      List.of(
          "-Dhttp.proxyHost=127.0.0.1",
          "-Dhttp.proxyPort=9",
          "-Dhttps.proxyHost=127.0.0.1",
          "-Dhttps.proxyPort=9",
          "-Dhttp.nonProxyHosts=");

  @Override
  public Member member(int number) {
    return new Member("node" + number, "127.0.0.1", ports.next(), ports.next());
  }

  @Override
  public List<String> command(Member member, Path config) {
    List<String> command = NodeProcess.command(List.of("server", "--config", config.toString()));
    command.addAll(1, DEAD_PROXY);
    return command;
  }
}
