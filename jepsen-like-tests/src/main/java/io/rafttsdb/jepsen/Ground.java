package io.rafttsdb.jepsen;

import java.nio.file.Path;
import java.util.List;

/** Where the nodes of a cluster run. */
public interface Ground {

  /** Allocates the addresses of a node; numbers count from 1. Called once per node. */
  Member member(int number);

  /** The command line that starts the node. */
  List<String> command(Member member, Path config);

  /** A node's name and the addresses at which clients and other nodes reach it. */
  record Member(String name, String host, int httpPort, int raftPort) {

    String http() {
      return "\"" + host + ":" + httpPort + "\"";
    }

    String raft() {
      return "\"" + host + ":" + raftPort + "\"";
    }
  }

  /** Runs nodes on loopback, with the class path of this process. */
  record Loopback(LoopbackPorts ports) implements Ground {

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
}
