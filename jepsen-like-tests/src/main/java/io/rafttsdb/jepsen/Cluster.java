package io.rafttsdb.jepsen;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.jepsen.Ground.Member;
import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/** A cluster of node processes. Self-monitoring is off, so that only the test writes. */
public final class Cluster implements AutoCloseable {
  private static final Pattern SHARDS = Pattern.compile("shards = (\\d+)");

  private static final String CONFIG = "node.conf";
  private static final Duration LEADER_MAX = Duration.ofSeconds(60);

  private final Path directory;
  private final Ground ground;
  private final List<String> settings;
  private final List<NodeProcess> nodes = new ArrayList<>();
  private final List<NodeProcess> retired = new ArrayList<>();
  private HttpClient http = httpClient().build();

  /**
   * Writes the configuration files but starts nothing. The directory must be empty or new.
   *
   * @param settings extra configuration lines for every node
   */
  public Cluster(Path directory, int size, Ground ground, List<String> settings)
      throws IOException {
    List<Member> members = new ArrayList<>();
    for (int i = 1; i <= size; i++) {
      members.add(ground.member(i));
    }
    this.directory = directory;
    this.ground = ground;
    this.settings = settings;
    for (Member member : members) {
      // With a list of members, a single node would listen for others at each start.
      nodes.add(node(member, size == 1 ? List.of() : members, settings));
    }
  }

  private static HttpClient.Builder httpClient() {
    return HttpClient.newBuilder()
        .version(HttpClient.Version.HTTP_1_1)
        .connectTimeout(Duration.ofSeconds(2));
  }

  /** Has each of {@link #nodes} asked over TLS, with a user's secret. Call before they start. */
  public void secure(SSLContext tls, String secret) {
    http.shutdownNow();
    http = httpClient().sslContext(tls).build();
    nodes.forEach(node -> node.secure(http, secret));
  }

  /** How many shards the nodes are configured to have. */
  public int shards() {
    return settings.stream()
        .map(SHARDS::matcher)
        .filter(Matcher::find)
        .findFirst()
        .map(found -> Integer.parseInt(found.group(1)))
        .orElse(1);
  }

  private NodeProcess node(Member member, List<Member> members, List<String> lines)
      throws IOException {
    Path home = Files.createDirectories(directory.resolve(member.name())).toAbsolutePath();
    Path data = home.resolve("data");
    Path config = home.resolve(CONFIG);
    Files.writeString(config, configuration(member, members, data, lines));
    return new NodeProcess(
        member, ground.command(member, config), data, home.resolve("node.log"), http);
  }

  /** Configures an extra node that waits to be added to the cluster. Does not start it. */
  public NodeProcess stranger() throws IOException {
    Member member = ground.member(nodes.size() + retired.size() + 1);
    List<String> lines = new ArrayList<>(settings);
    lines.add("join = true");
    NodeProcess node = node(member, List.of(), lines);
    nodes.add(node);
    return node;
  }

  /** Overrides a key of the node's configuration from its next start on. */
  public void configure(NodeProcess node, String line) throws IOException {
    Files.writeString(
        node.data().resolveSibling(CONFIG), "raft-tsdb." + line + "\n", StandardOpenOption.APPEND);
  }

  private static String configuration(
      Member self, List<Member> members, Path data, List<String> settings) {
    StringBuilder text = new StringBuilder("raft-tsdb {\n");
    text.append("  name = ").append(self.name()).append('\n');
    text.append("  http-address = ").append(self.http()).append('\n');
    text.append("  raft-address = ").append(self.raft()).append('\n');
    text.append("  members = [\n");
    for (Member member : members) {
      text.append("    { name = ").append(member.name());
      text.append(", http = ").append(member.http());
      text.append(", raft = ").append(member.raft()).append(" }\n");
    }
    text.append("  ]\n");
    text.append("  storage.path = \"").append(data).append("\"\n");
    settings.forEach(line -> text.append("  ").append(line).append('\n'));
    text.append("  self-monitoring.enabled = false\n}\n");
    return text.toString();
  }

  /** Starts all nodes and waits until each is ready. */
  public Cluster start() {
    nodes.forEach(NodeProcess::start);
    nodes.forEach(NodeProcess::awaitReady);
    return this;
  }

  public List<NodeProcess> nodes() {
    return nodes;
  }

  /** Kills a node that was removed from the cluster, and takes it out of {@link #nodes}. */
  public void retire(NodeProcess node) {
    node.kill();
    nodes.remove(node);
    retired.add(node);
  }

  public List<NodeProcess> presentAndRetired() {
    return Stream.concat(nodes.stream(), retired.stream()).toList();
  }

  /** The node with the given number, counting from 1. */
  public NodeProcess node(int number) {
    return nodes.get(number - 1);
  }

  public List<NodeProcess> others(NodeProcess node) {
    return nodes.stream().filter(Predicate.not(node::equals)).toList();
  }

  /** Waits until a running node is the leader and is ready. */
  public NodeProcess awaitLeader() {
    try {
      return Awaitility.await()
          .atMost(LEADER_MAX)
          .pollInterval(Duration.ofMillis(50))
          .until(
              () -> nodes.stream().filter(n -> n.isRunning() && n.isLeader()).findFirst(),
              Optional::isPresent)
          .orElseThrow();
    } catch (ConditionTimeoutException e) {
      throw new AssertionError("no leader within " + LEADER_MAX + "\n" + describe(), e);
    }
  }

  /** Sends SIGKILL to all nodes in quick succession and waits for them to exit. */
  public void killAll() {
    nodes.stream().filter(ServerProcess::isRunning).forEach(node -> node.signal("KILL"));
    nodes.forEach(ServerProcess::awaitExit);
  }

  /** A client that knows all nodes. */
  public RaftTsdbClient client() {
    return new RaftTsdbClient(ClientOptions.of(nodes.stream().map(NodeProcess::http).toList()));
  }

  public String describe() {
    return String.join("\n", nodes.stream().map(ServerProcess::describe).toList());
  }

  @Override
  public void close() {
    nodes.forEach(ServerProcess::close);
    http.shutdownNow();
  }
}
