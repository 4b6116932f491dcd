package io.rafttsdb.jepsen.environment;

import io.rafttsdb.jepsen.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Delays, reorders and sometimes duplicates the frames that one node sends. The kernel redirects
 * them to {@code detour.c}, which passes them on to the bridge.
 */
public final class Detour implements AutoCloseable {

  private static final String DEVICE = "detour";
  private static final Duration SEEN_MAX = Duration.ofSeconds(20);

  private final String port;
  private final ServerProcess program;

  /**
   * Starts the detour and waits until frames pass through it.
   *
   * @param port the bridge port on which the node's frames arrive
   */
  Detour(String port, String bridge, Path directory, long seed) throws IOException {
    this.port = port;
    Path compiled = Compiler.compile("detour.c", Files.createDirectories(directory), DEVICE);
    Path log = directory.resolve("detour.log");
    Files.deleteIfExists(log);
    this.program =
        new ServerProcess(DEVICE, List.of(compiled.toString(), DEVICE, Long.toString(seed)), log);
    program.start();
    try {
      program.awaitOutput("device", SEEN_MAX);
      // Frames to the node still go through its own port.
      Network.ip("link set " + DEVICE + " master " + bridge);
      Network.ip(
          "link set "
              + DEVICE
              + " type bridge_slave learning off flood off mcast_flood off bcast_flood off");
      Network.ip("link set " + DEVICE + " up");
      tc("qdisc add dev " + port + " clsact");
      tc(
          "filter add dev "
              + port
              + " ingress protocol all u32 match u32 0 0 action mirred egress redirect dev "
              + DEVICE);
      program.awaitOutput("frames", SEEN_MAX);
    } catch (AssertionError | IllegalStateException e) {
      close();
      throw e;
    }
  }

  private static void tc(String arguments) {
    Shell.run("", Network.command("tc", arguments));
  }

  /** Restores the direct path. Frames in flight are lost. */
  @Override
  public void close() {
    Shell.attempt("", Network.command("tc", "qdisc del dev " + port + " clsact"));
    program.close();
  }
}
