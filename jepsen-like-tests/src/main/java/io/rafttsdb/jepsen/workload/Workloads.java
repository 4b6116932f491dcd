package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.jepsen.Cluster;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.history.Action.View;
import io.rafttsdb.jepsen.history.Recorder;
import io.rafttsdb.jepsen.history.TaggedSeries.Kind;
import io.rafttsdb.jepsen.workload.BatchSeries.BatchReader;
import io.rafttsdb.jepsen.workload.BatchSeries.BatchWriter;
import io.rafttsdb.jepsen.workload.RegisterClient.Registers;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** All clients of a run. */
public final class Workloads implements AutoCloseable {

  /**
   * Clients that write batches. One uses the client library; the others send each request to one
   * node.
   */
  private static final int WRITE_CLIENTS = 4;

  private static final int WRITERS_PER_CLIENT = 3;

  /** The number of batch writers, which are numbered from 0. */
  static final int WRITERS = WRITE_CLIENTS * WRITERS_PER_CLIENT;

  /** How far the last write client lags behind, like a sender working off a backlog. */
  private static final Duration BEHIND = Duration.ofSeconds(45);

  private static final int READERS = 3;
  private static final int REGISTER_CLIENTS = 5;
  private static final int DUEL_CLIENTS = 3;
  private static final Duration DUEL_PAUSE = Duration.ofMillis(300);
  private static final Duration BACKUP_PAUSE = Duration.ofSeconds(15);
  private static final Duration WRITE_PAUSE = Duration.ofMillis(40);
  private static final Duration READ_PAUSE = Duration.ofMillis(120);
  private static final Duration TAGGED_PAUSE = Duration.ofMillis(200);
  private static final Duration LIMITED_PAUSE = Duration.ofMillis(700);
  private static final Duration CHURN_PAUSE = Duration.ofMillis(400);
  private static final Duration IMPORT_PAUSE = Duration.ofSeconds(6);
  private static final Duration ALERT_PAUSE = Duration.ofMillis(500);
  private static final Duration FIRST_ALERTS_MAX = Duration.ofMinutes(1);

  /** A node that has failed to fetch a block tries again after 30 s. */
  private static final Duration READABLE_MAX = Duration.ofMinutes(2);

  /** Long, since a change of the limits resets their counts and could hide a wrong one. */
  private static final Duration SETTINGS_PAUSE = Duration.ofSeconds(25);

  /** A request costs an entry or a barrier in each of six shards, and all nodes share a machine. */
  private static final int SCALING_SLOWNESS = 5;

  /** A client that has waited for a dead node must be back soon after the fault. */
  private static final Duration BACK_OFF_MAX = Duration.ofSeconds(3);

  private final Path directory;
  private final boolean isScaling;
  private final int slowness;

  private final Recorder recorder;
  private final InstantSource clock;
  private final SplittableRandom random;
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final List<Future<?>> running = new ArrayList<>();
  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(1))
          .build();
  private final List<NodeClient> nodes = new CopyOnWriteArrayList<>();
  private final List<NodeClient> departed = new ArrayList<>();
  private final RaftTsdbClient library;
  private final Set<Integer> deletable = ConcurrentHashMap.newKeySet();
  private final BackupClient backups;
  private final Observations observations;
  private final SettingsClient settings;
  private boolean hasImportedHistory;
  private boolean isRelabeling;
  private List<Kind> tagged = List.of();
  private @Nullable AlertClient alerts;

  /**
   * Starts the clients that need no particular settings.
   *
   * @param directory receives the copies of backups, and the blocks to import
   * @param isScaling whether to send fewer requests, and to begin with some minutes of samples,
   *     which are counted throughout
   */
  public Workloads(
      Cluster cluster,
      Recorder recorder,
      InstantSource clock,
      Path directory,
      long seed,
      boolean isScaling) {
    this.directory = directory;
    this.isScaling = isScaling;
    this.slowness = isScaling ? SCALING_SLOWNESS : 1;

    this.recorder = recorder;
    this.clock = clock;
    this.random = new SplittableRandom(seed);
    cluster.nodes().forEach(node -> nodes.add(new NodeClient(node.name(), node, http)));
    this.library = cluster.client();
    if (isScaling) {
      FixedCountClient counter = new FixedCountClient(client("history counter"));
      counter.writeHistory();
      start(counter, DUEL_PAUSE.multipliedBy(slowness));
    }
    for (int i = 0; i < WRITE_CLIENTS; i++) {
      start(batchWriter(i), WRITE_PAUSE.multipliedBy(slowness));
    }
    for (int i = 0; i < READERS; i++) {
      start(new BatchReader(client("reader " + i)), READ_PAUSE.multipliedBy(slowness));
    }
    Registers registers = new Registers(clock);
    for (int i = 0; i < REGISTER_CLIENTS; i++) {
      start(
          new RegisterClient(client("register client " + i), registers),
          READ_PAUSE.multipliedBy(slowness));
    }
    for (int i = 0; i < CounterClient.COUNTERS; i++) {
      start(new CounterClient(client("counter client " + i), i), READ_PAUSE.multipliedBy(slowness));
    }
    for (int i = 1; i <= DUEL_CLIENTS; i++) {
      start(new DuelClient(client("rival " + i), i), DUEL_PAUSE.multipliedBy(slowness));
    }
    start(new DeleteClient(client("deleter"), deletable), DUEL_PAUSE.multipliedBy(slowness));
    backups = new BackupClient(client("backups"), directory, deletable);
    start(backups, BACKUP_PAUSE);
    settings = new SettingsClient(client("settings"));
    observations = new Observations(client("observer"));
    for (int i = 0; i < HaSenderClient.SENDERS; i++) {
      start(new HaSenderClient(client("replica " + i), i), READ_PAUSE.multipliedBy(slowness));
    }
  }

  /** Turns on the other replicated features, and starts their clients. Needs 1m blocks. */
  public void addFeatures() {
    addFeatures(Duration.ofMinutes(2));
  }

  /** The same with an out-of-order window of at least this length. */
  public void addFeatures(Duration window) {
    settings.setUp(window);
    tagged = List.of(Kind.values());
    List<Kind> mixed = List.of(Kind.OUT_OF_ORDER, Kind.HISTOGRAM, Kind.EXEMPLAR, Kind.STARTED);
    start(new TaggedWriter(client("feature writer"), mixed), TAGGED_PAUSE.multipliedBy(slowness));
    start(new TaggedWriter(client("limited writer"), List.of(Kind.LIMITED)), LIMITED_PAUSE);
    start(
        new TaggedWriter(client("churning writer"), List.of(Kind.CHURNING)),
        CHURN_PAUSE.multipliedBy(slowness));
    start(new TaggedReader(client("feature reader")), DUEL_PAUSE.multipliedBy(slowness));
    start(new ImportClient(client("importer"), directory.resolve("imports")), IMPORT_PAUSE);
    start(settings, SETTINGS_PAUSE);
    for (int i = 0; i < AgentClient.AGENTS / slowness; i++) {
      start(new AgentClient(client("agent " + i), i), Duration.ZERO);
    }
  }

  /**
   * Turns on relabeling, unless it is on. It comes later than the other features, since followers
   * relay writes unread only without it.
   */
  public void addRelabeling() {
    if (!isRelabeling) {
      isRelabeling = true;
      settings.addRelabeling();
      List<Kind> kinds = List.of(Kind.RELABELED, Kind.DROPPED);
      start(new TaggedWriter(client("relabeled writer"), kinds), TAGGED_PAUSE.multipliedBy(2));
    }
  }

  /** Starts alerting rules, and an Alertmanager that the nodes reach at {@code host}. */
  public void addAlerts(String host) throws IOException {
    alerts = new AlertClient(client("alerts"), host);
    alerts.setUp();
    start(alerts, ALERT_PAUSE);
  }

  /** Prolongs a run that was too short for any alert, and would leave nothing to check. */
  public void awaitFirstAlerts() throws InterruptedException {
    if (alerts != null) {
      alerts.awaitFirstAlerts(FIRST_ALERTS_MAX);
    }
  }

  /** Imports blocks for new members to copy. */
  public void importHistory() throws IOException, InterruptedException {
    ImportedHistory.store(client("history importer"), directory.resolve("imported-history"));
    hasImportedHistory = true;
  }

  /** If history was imported, every node must serve it, and all batches of the small writers. */
  public void readHistory() {
    if (!hasImportedHistory) {
      return;
    }
    Client reader = client("history reader");
    List<BatchSeries> small =
        IntStream.range(0, WRITERS)
            .mapToObj(BatchSeries::new)
            .filter(each -> each.count() == 1)
            .toList();
    for (NodeClient node : nodes) {
      reader.demandRead(node, READABLE_MAX, () -> ImportedHistory.read(node));
      for (BatchSeries series : small) {
        reader.demandRead(
            node,
            READABLE_MAX,
            () -> series.read(node, 0, Metric.END_MS, View.LINEARIZABLE, READABLE_MAX));
      }
    }
  }

  /** Has the clients ask the newest node instead of one that has left the cluster. */
  public void follow(Cluster cluster) {
    for (int i = 0; i < nodes.size(); i++) {
      if (!cluster.nodes().contains(nodes.get(i).process())) {
        NodeProcess newest = cluster.nodes().getLast();
        departed.add(nodes.set(i, new NodeClient(newest.name(), newest, http)));
      }
    }
  }

  private Client client(String name) {
    return new Client(name, nodes, recorder, clock, random.split());
  }

  private Worker batchWriter(int number) {
    List<BatchSeries> writers =
        IntStream.range(number * WRITERS_PER_CLIENT, (number + 1) * WRITERS_PER_CLIENT)
            .mapToObj(BatchSeries::new)
            .toList();
    InstantSource own = number < WRITE_CLIENTS - 1 ? clock : () -> clock.instant().minus(BEHIND);
    return new BatchWriter(
        new Client("writer " + number, nodes, recorder, own, random.split()),
        writers,
        number == 0 ? List.of(new WriteCall.Library(library)) : nodes);
  }

  /** Runs a client, with a pause after each operation, until it is stopped. */
  private void start(Worker worker, Duration pause) {
    running.add(
        threads.submit(() -> {
          long pauseNs;
          do {
            long beginNs = recorder.nowNs();
            worker.step();
            pauseNs = Math.max(pause.toNanos(), backOffNs(recorder.nowNs() - beginNs));
          } while (!stopped.await(pauseNs, TimeUnit.NANOSECONDS));
          return null;
        }));
  }

  /**
   * Six nodes that move shards need most of a slow machine. Without this the clients would take the
   * rest, and the checks' deadlines would measure the wait for CPU time.
   */
  private long backOffNs(long operationNs) {
    return isScaling ? Math.min(2 * operationNs, BACK_OFF_MAX.toNanos()) : 0;
  }

  /** Reads of everything, for when the load has stopped. */
  public LastReads lastReads() {
    return new LastReads(nodes, recorder, deletable, tagged);
  }

  public Observations observations() {
    return observations;
  }

  public Optional<BackupClient.Backup> lastBackup() {
    return backups.last();
  }

  /** Lets every client finish its current operation. Throws if a client has failed. */
  public void stop() throws InterruptedException {
    stopped.countDown();
    for (Future<?> client : running) {
      try {
        client.get();
      } catch (ExecutionException e) {
        throw new IllegalStateException("a client failed", e.getCause());
      }
    }
  }

  @Override
  public void close() {
    stopped.countDown();
    threads.shutdownNow();
    nodes.forEach(NodeClient::close);
    departed.forEach(NodeClient::close);
    library.close();
    if (alerts != null) {
      alerts.close();
    }
    http.shutdownNow();
  }
}
