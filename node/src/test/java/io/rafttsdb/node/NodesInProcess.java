package io.rafttsdb.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Credentials;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.cluster.split.ScaleOutEndpoint;
import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.query.LeftoverSeries;
import io.rafttsdb.node.query.RuleQueries;
import io.rafttsdb.node.read.Demand;
import io.rafttsdb.node.read.ShardSet;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.PlacementFormat;
import io.rafttsdb.node.shard.ScaleGoal;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.testing.FreePorts;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Nodes of one cluster in this process, each with a clock that the test sets. */
public final class NodesInProcess implements AutoCloseable {

  public static final Duration LIMIT = Duration.ofSeconds(60);

  /** What a single node says of members, so that it starts without listening for others. */
  public static final String ALONE = "";

  private static final List<String> NOBODY = List.of("nobody");

  private final String host;
  private final Path directory;
  private final int size;
  private final String more;
  private final List<Integer> ports;
  private final @Nullable Node[] nodes;
  private final List<AtomicReference<LongSupplier>> clockSetByMs = new ArrayList<>();
  private final @Nullable SSLContext tls;
  private final String secret;
  private final Credentials credentials;
  private final HttpClient http;
  private final ConcurrentLinkedQueue<String> failures = new ConcurrentLinkedQueue<>();

  /** Nodes that have not begun; {@code more} stands in each one's configuration. */
  public NodesInProcess(Path directory, int size, String more) throws Exception {
    this(directory, size, more, null, "");
  }

  /**
   * The same on another address of loopback.
   *
   * @param host as it stands before the port
   */
  public static NodesInProcess on(String host, Path directory, int size) throws Exception {
    return new NodesInProcess(host, directory, size, "", null, "");
  }

  /**
   * The same of nodes with security.
   *
   * @param more NODE in it stands for each node's name
   * @param tls by which they are asked; null: plain HTTP
   * @param secret of the user who asks, where no other is named
   */
  public NodesInProcess(
      Path directory, int size, String more, @Nullable SSLContext tls, String secret)
      throws Exception {
    this("127.0.0.1", directory, size, more, tls, secret);
  }

  private NodesInProcess(
      String host, Path directory, int size, String more, @Nullable SSLContext tls, String secret)
      throws Exception {
    this.host = host;
    this.tls = tls;
    this.credentials = secret.isEmpty() ? Credentials.NONE : Credentials.bearer(secret);
    this.secret = secret;
    HttpClient.Builder builder = HttpClient.newBuilder();
    this.http = (tls == null ? builder : builder.sslContext(tls)).build();
    this.directory = directory;
    this.size = size;
    this.more = more;
    this.ports = FreePorts.take(2 * size);
    this.nodes = new Node[size];
    for (int i = 0; i < size; i++) {
      clockSetByMs.add(new AtomicReference<>(() -> 0));
    }
  }

  public void startAll() throws Exception {
    for (int i = 0; i < size; i++) {
      start(i);
    }
    await().atMost(LIMIT).until(() -> leader() >= 0);
  }

  public void start(int node) throws Exception {
    startWith(node, "");
  }

  /** Starts a node with configuration that the others don't have. */
  public void startWith(int node, String own) throws Exception {
    List<String> members = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      members.add(member(i));
    }
    start(
        node,
        dataOf(node),
        (size == 1 ? ALONE : "members = [" + String.join(", ", members) + "]\n") + own);
  }

  private String member(int node) {
    return "{ name = n%d, http = \"%s\", raft = \"%s\" }"
        .formatted(node, httpOf(node), raftOf(node));
  }

  /** A node's replica, once it has one. */
  public Optional<ShardReplica> replica(int node) {
    Node running = nodes[node];
    return running == null ? Optional.empty() : running.replica();
  }

  /** Methods and paths that a running node answers. */
  public Set<String> routes(int node) {
    return router(node).routes();
  }

  Router router(int node) {
    return Objects.requireNonNull(nodes[node], "not running").router();
  }

  /** Starts a node on a data directory and with what is said of members. */
  public void start(int node, Path data, String members) throws Exception {
    AtomicReference<LongSupplier> setBy = clockSetByMs.get(node);
    nodes[node] =
        Node.start(
            ConfigReader.read(configuration(node, data, members), Map.of()),
            () ->
                Instant.ofEpochMilli(
                    System.currentTimeMillis() + Objects.requireNonNull(setBy.get()).getAsLong()),
            new SecureRandom(),
            (reason, cause) -> failures.add(reason));
  }

  /** A node's configuration file. */
  public Path configuration(int node, Path data, String members) throws Exception {
    return Files.writeString(
        directory.resolve("n" + node + ".conf"),
        """
        raft-tsdb {
          name = n%d
          http-address = "%s"
          raft-address = "%s"
          %s
          storage.path = "%s"
          self-monitoring.enabled = false
          %s
        }
        """
            .formatted(
                node, httpOf(node), raftOf(node), members, data, more.replace("NODE", "n" + node)));
  }

  /** Says that a node is the only one so far. */
  public String founder(int node) {
    return "members = [" + member(node) + "]";
  }

  public void awaitReady(int node) {
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> assertThat(get(node, "/-/ready").body()).contains("is Ready"));
  }

  /** A copy of a stopped node's data directory. */
  public Path imageOf(int node) throws IOException {
    Path image = Files.createTempDirectory(directory, "image").resolve("data");
    try (Stream<Path> files = Files.walk(dataOf(node))) {
      for (Path file : files.toList()) {
        Files.copy(file, image.resolve(dataOf(node).relativize(file)));
      }
    }
    return image;
  }

  public Path dataOf(int node) {
    return directory.resolve("data" + node);
  }

  public String httpOf(int node) {
    return host + ":" + ports.get(2 * node);
  }

  public String raftOf(int node) {
    return host + ":" + ports.get(2 * node + 1);
  }

  /** As at SIGTERM. */
  public void handOverAndStop(int node) {
    Objects.requireNonNull(nodes[node], "not running").handOverAndClose();
    nodes[node] = null;
  }

  /** To the other nodes this is a death: no shard is handed over. */
  public void stop(int node) {
    Node running = nodes[node];
    if (running != null) {
      running.close();
      nodes[node] = null;
    }
  }

  /** Why a node has ended by itself, as after a refused start; empty while it runs. */
  public Optional<NodeEnd> endOf(int node) {
    return Objects.requireNonNull(nodes[node], "not running").ended();
  }

  public void setClock(int node, Duration ahead) {
    setClock(node, ahead::toMillis);
  }

  /** The offset is asked for at every reading of the clock. */
  public void setClock(int node, LongSupplier aheadMs) {
    clockSetByMs.get(node).set(aheadMs);
  }

  public HttpResponse<String> get(int node, String path, String... headers) throws Exception {
    return send(HttpRequest.newBuilder(uri(node, path)), headers);
  }

  public HttpResponse<String> post(int node, String path, byte[] body, String... headers)
      throws Exception {
    return send(
        HttpRequest.newBuilder(uri(node, path)).POST(HttpRequest.BodyPublishers.ofByteArray(body)),
        headers);
  }

  public HttpResponse<String> put(int node, String path, byte[] body) throws Exception {
    return send(
        HttpRequest.newBuilder(uri(node, path)).PUT(HttpRequest.BodyPublishers.ofByteArray(body)));
  }

  public HttpResponse<String> delete(int node, String path) throws Exception {
    return send(HttpRequest.newBuilder(uri(node, path)).DELETE());
  }

  public HttpResponse<String> options(int node, String path, String... headers) throws Exception {
    return send(
        HttpRequest.newBuilder(uri(node, path))
            .method("OPTIONS", HttpRequest.BodyPublishers.noBody()),
        headers);
  }

  private HttpResponse<String> send(HttpRequest.Builder request, String... headers)
      throws Exception {
    if (!secret.isEmpty()) {
      request.header("Authorization", "Bearer " + secret);
    }
    for (int i = 0; i < headers.length; i += 2) {
      request.setHeader(headers[i], headers[i + 1]);
    }
    return http.send(request.timeout(LIMIT).build(), BodyHandlers.ofString());
  }

  public URI uri(int node, String path) {
    return URI.create((tls == null ? "http://" : "https://") + httpOf(node) + path);
  }

  /** The place of the node that leads and is ready, or -1. */
  public int leader() throws Exception {
    for (int i = 0; i < size; i++) {
      if (nodes[i] != null) {
        String status = get(i, "/api/v1/cluster/status").body();
        if (status.contains("\"role\" : \"leader\"") && status.contains("\"ready\" : true")) {
          return i;
        }
      }
    }
    return -1;
  }

  /** Splits the shards, and waits until every running node has deleted or emptied the parents. */
  public void scaleOut(int shards) {
    startScaleOut("shards=" + shards);
    awaitScaleOut();
  }

  /** Returns once the cluster has accepted these parameters, such as {@code shards=4}. */
  public void startScaleOut(String parameters) {
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          var answer = post(anyRunning(), ScaleOutEndpoint.PATH + "?" + parameters, new byte[0]);
          assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
        });
    changeTable(table ->
        Optional.ofNullable(table.split())
            .filter(split -> split.parent().wanted().equals(NOBODY))
            .map(split ->
                table.withSplit(
                    new ShardSplit(
                        table.row(split.parent().shard()).orElseThrow(), split.children(), false)))
            .orElse(table));
  }

  /**
   * Begins the split of shard 0, and returns once its leader has sealed it. No node forks it until
   * {@link #startScaleOut} or {@link #abortSplit}, since the table names another one for that.
   */
  public void holdSplit(List<Integer> children) {
    changeTable(table -> {
      ShardRow row = table.row(Placement.HOME_SHARD).orElseThrow();
      List<String> holders = Stream.concat(row.holders().stream(), NOBODY.stream()).toList();
      return table
          .withGoal(ScaleGoal.NONE.withPauseMax(ScaleGoal.PAUSE_MAX_LIMIT))
          .withSplit(new ShardSplit(row.withNodes(NOBODY, holders), children, false));
    });
    await("shard 0 is sealed")
        .atMost(LIMIT)
        .ignoreExceptions()
        .until(() -> shards(leader()).home().storage().seal().isPresent());
  }

  public void abortSplit() {
    changeTable(table -> table.withSplit(null));
  }

  /** Stores a changed placement table through whichever node leads shard 0. */
  public void changeTable(UnaryOperator<Placement> change) {
    await("the placement table is changed")
        .atMost(LIMIT)
        .pollDelay(Duration.ZERO)
        .ignoreExceptions()
        .until(() -> {
          ShardMap leading =
              running()
                  .mapToObj(this::shards)
                  .filter(each -> !each.isEmpty() && each.home().isReadyLeader())
                  .findFirst()
                  .orElseThrow();
          Placement table = leading.placement();
          Placement changed = change.apply(table);
          return changed.equals(table)
              || leading.home().proposals().commit(PlacementFormat.update(changed)).get()
                  instanceof Transaction.Outcome.Taken;
        });
  }

  public void awaitScaleOut() {
    await()
        .atMost(LIMIT.multipliedBy(2))
        .pollInterval(Duration.ofMillis(300))
        .untilAsserted(() ->
            assertThat(get(anyRunning(), ScaleOutEndpoint.PATH).body())
                .contains("\"inProgress\" : false", "\"failure\" : \"\""));
    await("no replica is sealed")
        .atMost(LIMIT)
        .until(() ->
            running()
                .mapToObj(this::shards)
                .flatMap(shards -> shards.localReplicas().stream())
                .allMatch(each -> each.storage().seal().isEmpty() || each.storage().isReleased()));
  }

  /** A running node's placement table and replicas. */
  public ShardMap shards(int node) {
    return Objects.requireNonNull(nodes[node]).table().current();
  }

  /** From now on the node answers its peers, but is not ready. */
  public void beginToStop(int node) {
    Objects.requireNonNull(nodes[node]).table().stopping();
  }

  /** Begins a read on a running node: its local replicas have passed their barriers. */
  public ShardSet openRead(int node, Demand demand, Duration timeout) throws Exception {
    return Objects.requireNonNull(nodes[node]).locator().open(shards(node), demand, timeout);
  }

  /** From now on, the shards that this node leads take no step of the cluster's retention. */
  public void stopRetention(int node) {
    Objects.requireNonNull(nodes[node]).retention().close();
  }

  public RuleQueries ruleQueries(int node) {
    return Objects.requireNonNull(nodes[node]).queries().ofRules();
  }

  public LeftoverSeries leftovers(int node) {
    return new LeftoverSeries(
        Objects.requireNonNull(nodes[node]).queries(), () -> shards(node).settings());
  }

  private IntStream running() {
    return IntStream.range(0, size).filter(node -> nodes[node] != null);
  }

  private int anyRunning() {
    return running().findFirst().orElseThrow();
  }

  /** One sample through a node's HTTP port. */
  public WriteOutcome write(int node, String name, long timeMs, double value, Duration limit)
      throws Exception {
    ClientOptions options = ClientOptions.of(List.of(uri(node, ""))).with(credentials);
    try (RaftTsdbClient client = new RaftTsdbClient(tls == null ? options : options.with(tls))) {
      return client.write(
          RemoteWriteRequest.of(List.of(TimeSeries.of(Map.of("__name__", name), timeMs, value))),
          limit);
    }
  }

  @Override
  public void close() {
    // Each takes a second or two, most of which it waits.
    CompletableFuture<?>[] closing =
        IntStream.range(0, size)
            .mapToObj(i -> CompletableFuture.runAsync(() -> stop(i), Thread::startVirtualThread))
            .toArray(CompletableFuture[]::new);
    CompletableFuture.allOf(closing).join();
    http.close();
    assertThat(failures).isEmpty();
  }
}
