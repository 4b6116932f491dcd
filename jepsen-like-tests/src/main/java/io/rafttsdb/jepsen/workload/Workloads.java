package io.rafttsdb.jepsen.workload;

import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.jepsen.Cluster;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.history.Recorder;
import io.rafttsdb.jepsen.workload.BatchSeries.BatchReader;
import io.rafttsdb.jepsen.workload.BatchSeries.BatchWriter;
import io.rafttsdb.jepsen.workload.RegisterClient.Registers;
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
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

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
  private static final int COUNTER_CLIENTS = 3;
  private static final int DUEL_CLIENTS = 3;
  private static final Duration DUEL_PAUSE = Duration.ofMillis(300);
  private static final Duration BACKUP_PAUSE = Duration.ofSeconds(15);
  private static final Duration WRITE_PAUSE = Duration.ofMillis(40);
  private static final Duration READ_PAUSE = Duration.ofMillis(120);

  private final Cluster cluster;
  private final Recorder recorder;
  private final Load load = new Load();
  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .connectTimeout(Duration.ofSeconds(1))
          .build();
  private final RaftTsdbClient library;
  private final Set<Integer> deletable = ConcurrentHashMap.newKeySet();
  private final BackupClient backups;
  private final Observations observations;

  /**
   * Starts all clients.
   *
   * @param directory receives the copies of backups
   */
  public Workloads(
      Cluster cluster, Recorder recorder, InstantSource clock, Path directory, long seed) {
    this.cluster = cluster;
    this.recorder = recorder;
    this.library = cluster.client();
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < WRITE_CLIENTS; i++) {
      List<BatchWriter.NamedCall> calls =
          i == 0
              ? List.of(new BatchWriter.NamedCall("", WriteCall.of(library)))
              : cluster.nodes().stream()
                  .map(node -> new BatchWriter.NamedCall(node.name(), once(node)))
                  .toList();
      List<BatchSeries> writers =
          IntStream.range(i * WRITERS_PER_CLIENT, (i + 1) * WRITERS_PER_CLIENT)
              .mapToObj(BatchSeries::new)
              .toList();
      InstantSource own = i < WRITE_CLIENTS - 1 ? clock : () -> clock.instant().minus(BEHIND);
      load.start(
          new BatchWriter(
              writers, calls, new ClientRecorder("writer " + i, recorder), own, random.split()),
          WRITE_PAUSE);
    }
    for (int i = 0; i < READERS; i++) {
      load.start(
          new BatchReader(
              WRITERS,
              readers(),
              new ClientRecorder("reader " + i, recorder),
              clock,
              random.split()),
          READ_PAUSE);
    }
    Registers registers = new Registers(clock);
    for (int i = 0; i < REGISTER_CLIENTS; i++) {
      load.start(register("register client " + i, registers, random.split()), READ_PAUSE);
    }
    for (int i = 0; i < COUNTER_CLIENTS; i++) {
      ClientRecorder client = new ClientRecorder("counter client " + i, recorder);
      load.start(
          new CounterClient(i, COUNTER_CLIENTS, https(), client, clock, random.split()),
          READ_PAUSE);
    }
    for (int i = 1; i <= DUEL_CLIENTS; i++) {
      ClientRecorder client = new ClientRecorder("rival " + i, recorder);
      load.start(new DuelClient(i, pairs(), client, clock, random.split()), DUEL_PAUSE);
    }
    load.start(
        new DeleteClient(
            pairs(), deletable, new ClientRecorder("deleter", recorder), clock, random.split()),
        DUEL_PAUSE);
    backups =
        new BackupClient(cluster.nodes(), http, directory, recorder, deletable, random.split());
    load.start(backups, BACKUP_PAUSE);
    observations = new Observations(recorder, http, random.split());
    for (int i = 0; i < ReplicaClient.REPLICAS; i++) {
      ClientRecorder client = new ClientRecorder("replica " + i, recorder);
      load.start(new ReplicaClient(i, https(), client, clock, random.split()), READ_PAUSE);
    }
  }

  private List<NodeHttp> https() {
    return cluster.nodes().stream().map(node -> NodeHttp.of(node, http)).toList();
  }

  private List<DuelClient.Node> pairs() {
    return cluster.nodes().stream()
        .map(node ->
            new DuelClient.Node(NodeHttp.of(node, http), new NodeReader(node.name(), node.http())))
        .toList();
  }

  /** Reads of everything, for when the load has stopped. */
  public LastReads lastReads() {
    return new LastReads(recorder, deletable);
  }

  public Observations observations() {
    return observations;
  }

  public Optional<BackupClient.Backup> lastBackup() {
    return backups.last();
  }

  private RegisterClient register(String name, Registers registers, SplittableRandom random) {
    List<RegisterClient.Node> nodes = new ArrayList<>();
    for (NodeProcess node : cluster.nodes()) {
      nodes.add(new RegisterClient.Node(once(node), new NodeReader(node.name(), node.http())));
    }
    return new RegisterClient(registers, nodes, new ClientRecorder(name, recorder), random);
  }

  private WriteCall once(NodeProcess node) {
    return WriteCall.once(http, node.http());
  }

  private List<NodeReader> readers() {
    return cluster.nodes().stream().map(node -> new NodeReader(node.name(), node.http())).toList();
  }

  /** Lets every client finish its current operation. */
  public void stop() throws InterruptedException {
    load.stop();
  }

  @Override
  public void close() {
    load.close();
    library.close();
    http.shutdownNow();
  }

  /** Runs clients until they are stopped. */
  static final class Load implements AutoCloseable {

    private final CountDownLatch stopped = new CountDownLatch(1);
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final List<Future<?>> clients = new ArrayList<>();

    /** Starts a client that pauses after each operation. */
    void start(Worker worker, Duration pause) {
      clients.add(
          threads.submit(() -> {
            try (worker) {
              do {
                worker.step();
              } while (!stopped.await(pause.toMillis(), TimeUnit.MILLISECONDS));
            }
            return null;
          }));
    }

    /** Lets every client finish its current operation. Throws if a client has failed. */
    void stop() throws InterruptedException {
      stopped.countDown();
      for (Future<?> client : clients) {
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
    }
  }
}
