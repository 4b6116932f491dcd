package io.rafttsdb.jepsen.session;

import io.rafttsdb.jepsen.Cluster;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Machine;
import io.rafttsdb.jepsen.environment.Network;
import io.rafttsdb.jepsen.environment.Program;
import io.rafttsdb.jepsen.environment.Site;
import io.rafttsdb.jepsen.history.Recorder;
import io.rafttsdb.jepsen.nemesis.NodeWatch;
import io.rafttsdb.jepsen.nemesis.Scene;
import io.rafttsdb.jepsen.workload.Workloads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A cluster in its own directory, with its status poller and history recorder. */
final class Stage implements AutoCloseable {

  private static final Duration RECOVERY_MAX = Duration.ofMinutes(5);

  private final Path directory;
  private final Site site;
  private final Cluster cluster;
  private final Recorder recorder;
  private final NodeWatch watch;

  /**
   * Prepares the cluster but starts nothing.
   *
   * @param network null if the machine has no network namespaces
   */
  Stage(
      Machine machine,
      @Nullable Network network,
      Program program,
      Path directory,
      int nodes,
      List<String> settings)
      throws IOException {
    this.directory = Files.createDirectories(directory);
    this.site = new Site(machine, network, program);
    this.cluster = new Cluster(directory, nodes, site, settings);
    this.recorder = new Recorder(directory.resolve("history.txt"));
    this.watch = new NodeWatch(cluster, recorder);
  }

  /** Starts all nodes for the first time, and waits until they serve. */
  Stage start() throws IOException {
    site.addDisks(cluster);
    cluster.nodes().forEach(NodeProcess::start);
    awaitRecovery();
    return this;
  }

  Scene scene() {
    return new Scene(site, cluster, watch);
  }

  Cluster cluster() {
    return cluster;
  }

  Recorder recorder() {
    return recorder;
  }

  NodeWatch watch() {
    return watch;
  }

  /** Starts all clients. */
  Workloads load(long seed) {
    return new Workloads(cluster, recorder, InstantSource.system(), directory, seed);
  }

  /** Waits until every node has recovered unaided and reports ready after this call began. */
  void awaitRecovery() {
    long sinceNs = recorder.nowNs();
    Scene scene = scene();
    Scene.await(
        "every node is ready and one leads, or a process has ended",
        RECOVERY_MAX,
        () -> scene.ended().isPresent() || (watch.leader().isPresent() && allReady(sinceNs)));
    scene
        .ended()
        .ifPresent(node -> {
          throw new AssertionError(
              node.name()
                  + " ended by itself with code "
                  + node.awaitExit()
                  + "\n"
                  + node.describe());
        });
  }

  private boolean allReady(long sinceNs) {
    return cluster.nodes().stream()
        .map(watch::latest)
        .allMatch(state -> state.ready() && state.atNs() > sinceNs);
  }

  @Override
  public void close() throws IOException {
    watch.close();
    recorder.close();
    cluster.close();
    site.close();
  }
}
