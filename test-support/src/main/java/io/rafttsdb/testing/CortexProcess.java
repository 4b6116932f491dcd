package io.rafttsdb.testing;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * A real Cortex on loopback: distributor, ingester, querier and store gateway in one process, with
 * the HA tracker, and a directory as its bucket. Every request needs {@code X-Scope-OrgID}.
 */
public final class CortexProcess extends ServerProcess {

  public static final Executable PROGRAM = Executable.named("cortex", "CORTEX_HOME");
  public static final String WRITE_PATH = "/api/v1/push";
  public static final String QUERY_PREFIX = "/prometheus";

  private static final Duration READY_MAX = Duration.ofMinutes(2);

  /** The other modules are left out, as the Alertmanager would listen on all interfaces. */
  private static final String FLAGS =
      """
      -target=distributor,ingester,querier,store-gateway
      -server.http-listen-address=127.0.0.1
      -server.grpc-listen-address=127.0.0.1
      -memberlist.bind-addr=127.0.0.1
      -memberlist.advertise-addr=127.0.0.1
      -memberlist.abort-if-join-fails=false
      -ring.store=memberlist
      -ingester.lifecycler.addr=127.0.0.1
      -ingester.min-ready-duration=0s
      -ingester.final-sleep=0s
      -distributor.shard-by-all-labels=true
      -distributor.ring.store=memberlist
      -distributor.ring.instance-addr=127.0.0.1
      -distributor.ha-tracker.enable=true
      -distributor.ha-tracker.enable-for-all-users=true
      -distributor.ha-tracker.store=memberlist
      -blocks-storage.backend=filesystem
      """;

  /** The ports on which one server listens. */
  public record Ports(int http, int grpc, int gossip) {}

  private final URI http;
  private final int servers;

  private CortexProcess(List<String> command, Path home, int port, int servers) {
    super(String.valueOf(home.getFileName()), command, home.resolve("cortex.log"));
    this.http = URI.create("http://127.0.0.1:" + port);
    this.servers = servers;
  }

  /**
   * Servers that find each other by gossip and keep up to three copies of each series. Start them
   * all, and then call {@link #awaitReady} on each.
   *
   * @param directory gets a directory for each server, and their {@link #bucket}
   */
  public static List<CortexProcess> cluster(Path program, Path directory, int size)
      throws IOException {
    List<Ports> all = new ArrayList<>();
    while (all.size() < size) {
      all.add(new Ports(FreePorts.next(), FreePorts.next(), FreePorts.next()));
    }
    List<CortexProcess> servers = new ArrayList<>();
    for (int i = 0; i < size; i++) {
      List<String> command = command(program, directory, all, i, List.of());
      servers.add(new CortexProcess(command, directory.resolve(name(i)), all.get(i).http, size));
    }
    return List.copyOf(servers);
  }

  /**
   * The command line of one server of a {@link #cluster}, whose directory it makes.
   *
   * @param index its place in {@code all}
   * @param flags come last, and so override the others
   */
  public static List<String> command(
      Path program, Path directory, List<Ports> all, int index, List<String> flags)
      throws IOException {
    String name = name(index);
    Ports own = all.get(index);
    Path home = Files.createDirectories(directory.resolve(name)).toAbsolutePath();
    List<String> command = new ArrayList<>(List.of(program.toAbsolutePath().toString()));
    command.addAll(FLAGS.lines().toList());
    command.addAll(
        List.of(
            "-server.http-listen-port=" + own.http,
            "-server.grpc-listen-port=" + own.grpc,
            "-querier.store-gateway-addresses=127.0.0.1:" + own.grpc,
            "-querier.active-query-tracker-dir=" + home.resolve("active-query-tracker"),
            "-memberlist.nodename=" + name,
            "-memberlist.bind-port=" + own.gossip,
            "-memberlist.advertise-port=" + own.gossip,
            "-ingester.lifecycler.ID=" + name,
            "-distributor.ring.instance-id=" + name,
            "-distributor.replication-factor=" + Math.min(all.size(), 3),
            "-blocks-storage.tsdb.dir=" + home.resolve("tsdb"),
            "-blocks-storage.bucket-store.sync-dir=" + home.resolve("tsdb-sync"),
            "-blocks-storage.filesystem.dir=" + bucket(directory)));
    all.forEach(each -> command.add("-memberlist.join=127.0.0.1:" + each.gossip));
    command.addAll(flags);
    return List.copyOf(command);
  }

  private static String name(int index) {
    return "cortex-" + (index + 1);
  }

  public static Path bucket(Path directory) {
    return directory.resolve("cortex-bucket").toAbsolutePath();
  }

  /** Waits until it is ready, and knows the ingesters of all servers. */
  public void awaitReady() {
    await(
        "it is ready, and knows " + servers + " active ingesters",
        READY_MAX,
        () -> get("/ready").contains("ready") && hasActiveIngesters(get("/metrics"), servers));
  }

  /** Whether the server with these metrics sees that many active ingesters in its ring. */
  public static boolean hasActiveIngesters(String metrics, int count) {
    return metrics.contains(
        "cortex_ring_members{name=\"ingester\",state=\"ACTIVE\",zone=\"\"} " + count + "\n");
  }

  /** Throws for a status such as 503. */
  private String get(String path) throws IOException {
    try (InputStream body = http.resolve(path).toURL().openStream()) {
      return new String(body.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  public URI http() {
    return http;
  }
}
