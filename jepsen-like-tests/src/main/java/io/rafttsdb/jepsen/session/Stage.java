package io.rafttsdb.jepsen.session;

import io.rafttsdb.jepsen.Cluster;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.environment.Site;
import io.rafttsdb.jepsen.history.Recorder;
import io.rafttsdb.jepsen.nemesis.Healings;
import io.rafttsdb.jepsen.nemesis.NodeWatch;
import io.rafttsdb.jepsen.nemesis.Scene;
import io.rafttsdb.jepsen.workload.Workloads;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A cluster in its own directory, with its status poller and history recorder. */
record Stage(
    Path directory,
    Site site,
    Cluster cluster,
    Recorder recorder,
    NodeWatch watch,
    Healings healings)
    implements AutoCloseable {

  static final Duration RECOVERY_MAX = Duration.ofMinutes(5);

  /** Starts the nodes of a run for the first time, and waits until they serve. */
  static Stage start(Run run, List<String> settings) throws IOException {
    return start(run, settings, null);
  }

  /** The same with the launcher of an earlier version, unless that is null. */
  static Stage start(Run run, List<String> settings, @Nullable Path earlier) throws IOException {
    Path directory = Files.createDirectories(run.directory());
    Cluster cluster = new Cluster(directory, run.nodes(), run.site(), settings);
    Recorder recorder = new Recorder(directory.resolve("history.txt"));
    Stage stage =
        new Stage(
            directory,
            run.site(),
            cluster,
            recorder,
            new NodeWatch(cluster, recorder),
            new Healings(cluster));
    try {
      for (NodeProcess node : cluster.nodes()) {
        run.site().addDisk(node);
        run.site().install(node, earlier);
      }
      stage.startNodes();
    } catch (IOException | RuntimeException | Error e) {
      try (stage) { // else its nodes and mounts would disturb the runs that follow
        throw e;
      }
    }
    return stage;
  }

  /** Starts all nodes, and waits until they serve. */
  void startNodes() {
    cluster.nodes().forEach(NodeProcess::start);
    awaitRecovery();
  }

  /** Restarts one node after the other with the program under test. */
  void upgrade() {
    for (NodeProcess node : cluster.nodes()) {
      int _ = node.terminate();
      site.install(node, null);
      node.start();
      awaitRecovery();
    }
  }

  Scene scene() {
    return new Scene(site, cluster, watch, healings);
  }

  /** Starts the clients that need no particular settings. */
  Workloads load(long seed) {
    return new Workloads(cluster, recorder, InstantSource.system(), directory, seed, false);
  }

  /** The same after some minutes of history, so that there are blocks from the start. */
  Workloads loadWithHistory(long seed) {
    return new Workloads(cluster, recorder, InstantSource.system(), directory, seed, true);
  }

  /** Waits until every node has recovered unaided and reports ready after this call began. */
  void awaitRecovery() {
    long sinceNs = recorder.nowNs();
    Scene scene = scene();
    Scene.await(
        "every node is ready and one leads, or a process has ended",
        RECOVERY_MAX,
        () -> scene.ended().isPresent() || (watch.leader().isPresent() && allReady(sinceNs)));
    Optional<NodeProcess> ended = scene.ended();
    if (ended.isPresent()) {
      NodeProcess node = ended.get();
      throw new AssertionError(
          node.name()
              + " exited unexpectedly with code "
              + node.awaitExit()
              + "\n"
              + node.describe());
    }
    healings.demandNoOthers();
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
