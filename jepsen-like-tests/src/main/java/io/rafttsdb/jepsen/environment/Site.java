package io.rafttsdb.jepsen.environment;

import io.rafttsdb.jepsen.Ground;
import io.rafttsdb.jepsen.LoopbackPorts;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Machine.Means;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/** Hosts the nodes of a run, each with its own address, clock and disk if the machine allows. */
public final class Site implements Ground, AutoCloseable {

  static final int HTTP_PORT = 9090;
  static final int RAFT_PORT = 10090;
  private static final String LAUNCHER = "raft-tsdb";

  private final Machine machine;
  private final Program program;
  private final LoopbackPorts ports = new LoopbackPorts(new SplittableRandom());
  private final @Nullable Network network;
  private final @Nullable Disks disks;

  /**
   * Creates a site without nodes.
   *
   * @param network null if the machine has no network namespaces
   */
  public Site(Machine machine, @Nullable Network network, Program program) {
    this.machine = machine;
    this.network = network;
    this.program = program;
    this.disks = machine.has(Means.DISKS) ? new Disks() : null;
  }

  public Network network() {
    return Optional.ofNullable(network).orElseThrow(() -> missing(Means.NETWORK));
  }

  public Disks disks() {
    return Optional.ofNullable(disks).orElseThrow(() -> missing(Means.DISKS));
  }

  private IllegalStateException missing(Means means) {
    return new IllegalStateException(
        "no " + means + " here: " + machine.lacks(means).orElse("not asked for"));
  }

  /** An address of this process that every node reaches under every fault. */
  public String alertmanagerHost() {
    return network == null ? "127.0.0.1" : Network.ALERTMANAGER;
  }

  @Override
  public Member member(int number) {
    String name = "node" + number;
    return network == null
        ? new Member(name, "127.0.0.1", ports.next(), ports.next())
        : new Member(name, network.place(name, number), HTTP_PORT, RAFT_PORT);
  }

  @Override
  public List<String> command(Member member, Path config) {
    Path clock = config.resolveSibling("clock");
    ClockShim.set(clock, 0);
    List<String> command = new ArrayList<>();
    if (network != null) {
      command.addAll(Network.at(member.name()));
    }
    Path launcher = config.resolveSibling(LAUNCHER);
    link(launcher, program.launcher());
    command.addAll(program.server(launcher, config, clock));
    return command;
  }

  /** The command line that runs a raft-tsdb subcommand in the clients' namespace. */
  public List<String> tool(String... arguments) {
    return program.tool(arguments);
  }

  /** Shifts a node's wall clock, with immediate effect. */
  public void setClock(NodeProcess node, long offsetMs) {
    ClockShim.set(node.data().resolveSibling("clock"), offsetMs);
  }

  public boolean hasDisks() {
    return disks != null;
  }

  /** Gives a node its own disk if the machine allows. Call before its first start. */
  public void addDisk(NodeProcess node) throws IOException {
    if (disks != null) {
      disks.add(node.name(), node.data().resolveSibling("disk.img"), node.data());
    }
  }

  /** Has a node use this launcher from its next start on; null for the program under test. */
  public void install(NodeProcess node, @Nullable Path launcher) {
    link(node.data().resolveSibling(LAUNCHER), launcher == null ? program.launcher() : launcher);
  }

  private static void link(Path link, Path launcher) {
    Shell.run("ln", "-sfn", launcher.toAbsolutePath().toString(), link.toString());
  }

  /** Unmounts the disks but keeps their images for inspection. */
  @Override
  public void close() {
    if (disks != null) {
      disks.close();
    }
  }
}
