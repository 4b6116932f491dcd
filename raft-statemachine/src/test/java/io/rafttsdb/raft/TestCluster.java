package io.rafttsdb.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.command.Stamp;
import io.rafttsdb.raft.ReplicaConfig.FirstRole;
import io.rafttsdb.raft.check.DigestReport;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.storage.ServedFiles;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.BlockPolicy;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Replicas in this JVM, on loopback ports that were free a moment ago. For one test thread. */
final class TestCluster implements AutoCloseable {
  /** More than an install takes that failed five times: it is tried again after up to 30 s. */
  static final Duration PATIENCE = Duration.ofMinutes(2);

  static final Settings SETTINGS = new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0);
  static final long START_MS = 1_700_000_000_000L;

  static final String HOST = "127.0.0.1";

  final UUID clusterId = new UUID(1, 2);
  final Path root;
  final List<Member> members = new ArrayList<>();
  private final int founders;

  /** Founders whose replica is now a copy, and so starts as a listener. */
  final Set<Integer> copied = new HashSet<>();

  private final Map<Integer, String> listenAddresses = new HashMap<>();
  @Nullable ShardReplica[] replicas;
  final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();

  /** Without comparisons, so that a test knows every entry. */
  ReplicaLimits limits = TestLimits.withCheckInterval(ReplicaLimits.DEFAULT, Duration.ofDays(1));

  volatile boolean withholdSnapshots;
  volatile boolean withholdDigests;
  volatile boolean isShortOfCpu;

  /** What the apply thread of a node does after a change of the placement table. */
  final Map<Member, Runnable> onPlacementChange = new ConcurrentHashMap<>();

  /** The node that each member was last started as. */
  final Map<Member, RaftNode> nodes = new ConcurrentHashMap<>();

  /** As long as a test has it, who asks another node for files waits. */
  final Semaphore answers = new Semaphore(1);

  Settings settings = SETTINGS;
  SettingsChange configured = SettingsChange.NONE;
  BlockPolicy policy = BlockPolicy.DEFAULT;

  /** The cluster version that others answer to know; null: they don't answer. */
  volatile @Nullable Integer knownVersion = ClusterVersions.KNOWN;

  volatile int foundersVersion = ClusterVersions.NONE;

  TestCluster(Path root, int size) throws IOException {
    this.root = root;
    this.founders = size;
    this.replicas = new ShardReplica[size];
    addMembers(size);
  }

  private void addMembers(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      String raft = HOST + ":" + FreePorts.next();
      String http = HOST + ":" + FreePorts.next();
      int number = members.size();
      members.add(new Member("node" + (number + 1), "abc" + number, raft, http));
    }
  }

  /** Starts a further replica, which is no member yet; gives its place. */
  int startStranger() throws IOException, DirectoryRefused {
    addMembers(1);
    return startLast();
  }

  /** Starts a replica with the name and addresses of a stopped one, on an empty disk. */
  int startWiped(int i) throws IOException, DirectoryRefused {
    Member old = members.get(i);
    members.add(
        new Member(old.name(), "abc" + members.size(), old.raftAddress(), old.httpAddress()));
    return startLast();
  }

  private int startLast() throws IOException, DirectoryRefused {
    replicas = Arrays.copyOf(replicas, members.size());
    start(members.size() - 1);
    return members.size() - 1;
  }

  /** Before a member starts: the others reach it through the relay, which the caller closes. */
  Relay putRelayBefore(int i) throws IOException {
    InetSocketAddress target = new InetSocketAddress(InetAddress.ofLiteral(HOST), FreePorts.next());
    listenAddresses.put(i, HOST + ":" + target.getPort());
    int port = Integer.parseInt(members.get(i).raftAddress().substring(HOST.length() + 1));
    return new Relay(new InetSocketAddress(InetAddress.ofLiteral(HOST), port), target);
  }

  TestCluster startAll() throws IOException, DirectoryRefused {
    for (int i = 0; i < replicas.length; i++) {
      start(i);
    }
    return this;
  }

  ReplicaConfig config(int i) {
    Member self = members.get(i);
    boolean isFounder = i < founders && !copied.contains(i);
    return new ReplicaConfig(
        clusterId,
        0,
        self,
        listenAddresses.getOrDefault(i, self.raftAddress()),
        isFounder ? members.subList(0, founders) : List.of(self),
        directory(i),
        settings,
        configured,
        policy,
        limits,
        isFounder ? FirstRole.VOTER : FirstRole.LISTENER);
  }

  Path directory(int i) {
    return root.resolve(members.get(i).id());
  }

  /** Where Ratis keeps the log of a replica. */
  Path log(int i) {
    return directory(i).resolve("raft").resolve(clusterId.toString()).resolve("current");
  }

  ReplicaSetup setup(int i) {
    return new ReplicaSetup(
        config(i), new PeersInProcess(this::replicaOf), new Reports(), () -> Long.MAX_VALUE);
  }

  ShardReplica start(int i) throws IOException, DirectoryRefused {
    RaftNode node =
        RaftNode.start(
            List.of(StartupCheck.of(setup(i))),
            names(),
            (reason, cause) -> failures.add(reason + ": " + cause),
            null,
            () -> isShortOfCpu,
            () -> onPlacementChange.getOrDefault(members.get(i), () -> {}).run());
    ShardReplica replica = node.shards().getFirst();
    nodes.put(replica.self(), node);
    replicas[i] = replica;
    return replica;
  }

  static UlidSource names() {
    return new UlidSource(InstantSource.system(), new SecureRandom(), () -> true);
  }

  void stop(int i) throws IOException {
    replica(i).stopNode();
    replicas[i] = null;
  }

  ShardReplica replica(int i) {
    ShardReplica replica = replicas[i];
    if (replica == null) {
      throw new IllegalStateException(members.get(i).name() + " is stopped");
    }
    return replica;
  }

  List<ShardReplica> running() {
    List<ShardReplica> running = new ArrayList<>();
    for (ShardReplica replica : replicas) {
      if (replica != null) {
        running.add(replica);
      }
    }
    return running;
  }

  private ServedFiles replicaOf(Member member) throws IOException {
    if (withholdSnapshots) {
      throw new IOException("withheld by the test");
    }
    try {
      answers.acquire();
      answers.release();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
    return runningReplica(member).servedFiles();
  }

  private final class Reports extends ReportsInProcess {
    Reports() {
      super(TestCluster.this::runningReplica);
    }

    @Override
    public DigestReport digestReport(Member member, Stamp own) throws IOException {
      if (withholdDigests) {
        throw new IOException("withheld by the test");
      }
      return super.digestReport(member, own);
    }

    @Override
    public int foundersVersion() {
      return foundersVersion;
    }

    @Override
    public int knownVersion(Member member) throws IOException {
      Integer known = knownVersion;
      if (known == null) {
        throw new IOException(member.name() + " does not answer");
      }
      return known;
    }
  }

  private ShardReplica runningReplica(Member member) throws IOException {
    ShardReplica replica = replicas[members.indexOf(member)];
    if (replica == null) {
      throw new IOException(member.name() + " is stopped");
    }
    return replica;
  }

  int leaderIndex() {
    int found = presentLeader();
    if (found < 0) {
      await().atMost(PATIENCE).until(() -> presentLeader() >= 0);
      return leaderIndex();
    }
    return found;
  }

  private int presentLeader() {
    for (int i = 0; i < replicas.length; i++) {
      ShardReplica replica = replicas[i];
      if (replica != null) {
        if (replica.status().ready() && replica.takesWrites()) {
          return i;
        }
      }
    }
    return -1;
  }

  ShardReplica leader() {
    return replica(leaderIndex());
  }

  void awaitReady() {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(running())
                .allSatisfy(r -> assertThat(r.status().reason()).as("%s", r.status()).isEmpty()));
  }

  static SampleBatch batch(String series, long offsetMs, double value) {
    return new SampleBatch.Builder()
        .series(Labels.of("__name__", series))
        .sample(START_MS + offsetMs, Double.doubleToRawLongBits(value))
        .build();
  }

  static CompletableFuture<AppendResult> append(ShardReplica replica, SampleBatch batch) {
    return replica.append(batch, System.nanoTime() + PATIENCE.toNanos());
  }

  /** Writes by the present leader until it is stored, as a patient client does. */
  AppendResult write(SampleBatch batch) {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      try {
        return append(leader(), batch).get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof ReplicaFailure) || System.nanoTime() > deadline) {
          throw new AssertionError(e);
        }
      } catch (InterruptedException | TimeoutException e) {
        throw new AssertionError(e);
      }
    }
  }

  /** Waits until all running replicas have applied the same and compares their states. */
  void assertEqualStates() {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() ->
            assertThat(running())
                .allSatisfy(r ->
                    assertThat(r.status().appliedIndex())
                        .isEqualTo(leader().status().commitIndex())));
    List<String> hashes = running().stream().map(TestCluster::stateHash).distinct().toList();
    assertThat(hashes).hasSize(1);
  }

  /** No entry may be under way: only the apply thread may freeze. */
  static String stateHash(ShardReplica replica) {
    try (ShardSnapshot snapshot = replica.loaded().storage.snapshot()) {
      return HexFormat.of().formatHex(snapshot.stateHash());
    }
  }

  static long samples(ShardReplica replica) {
    return replica.storage().stats().sampleCount();
  }

  @Override
  public void close() throws IOException {
    closeAtOnce(running());
  }

  void stopAtOnce(int... places) {
    closeAtOnce(Arrays.stream(places).mapToObj(this::replica).toList());
    Arrays.stream(places).forEach(i -> replicas[i] = null);
  }

  /** Each takes a second or two, most of which it waits. */
  private static void closeAtOnce(List<ShardReplica> stopped) {
    CompletableFuture<?>[] closing =
        stopped.stream()
            .map(replica ->
                CompletableFuture.runAsync(
                    () -> {
                      try {
                        replica.stopNode();
                      } catch (IOException e) {
                        throw new UncheckedIOException(e);
                      }
                    },
                    Thread::startVirtualThread))
            .toArray(CompletableFuture[]::new);
    CompletableFuture.allOf(closing).join();
  }
}
