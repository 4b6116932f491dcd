package io.rafttsdb.jepsen.nemesis;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.rafttsdb.jepsen.Cluster;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.history.History.NodeState;
import io.rafttsdb.jepsen.history.Recorder;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/** Polls the status of every node and keeps the answers. */
public final class NodeWatch implements AutoCloseable {

  private static final Duration PERIOD = Duration.ofMillis(250);
  private static final Duration ANSWER_MAX = Duration.ofSeconds(1);

  private final Recorder recorder;
  private final HttpClient http = HttpClient.newBuilder().connectTimeout(ANSWER_MAX).build();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final Map<String, NodeState> latest = new ConcurrentHashMap<>();
  private final Queue<NodeState> states = new ConcurrentLinkedQueue<>();

  public NodeWatch(Cluster cluster, Recorder recorder) {
    this.recorder = recorder;
    cluster.nodes().forEach(this::add);
  }

  void add(NodeProcess node) {
    Future<?> _ =
        threads.submit(() -> {
          while (!stopped.await(PERIOD.toMillis(), TimeUnit.MILLISECONDS)) {
            NodeState state = ask(node);
            latest.put(node.name(), state);
            states.add(state);
          }
          return null;
        });
  }

  private NodeState ask(NodeProcess node) throws InterruptedException {
    if (!node.isRunning()) {
      return NodeState.without(node.name(), recorder.nowNs(), "down");
    }
    HttpRequest request =
        HttpRequest.newBuilder(node.http().resolve("/api/v1/cluster/status"))
            .timeout(ANSWER_MAX)
            .build();
    try {
      HttpResponse<String> answer = http.send(request, BodyHandlers.ofString());
      Config status = ConfigFactory.parseString(answer.body());
      return new NodeState(
          node.name(),
          recorder.nowNs(),
          status.getString("role"),
          status.getLong("term"),
          status.getLong("appliedIndex"),
          status.getBoolean("ready"),
          status.getIsNull("clockOffsetMs") ? 0 : status.getLong("clockOffsetMs"));
    } catch (IOException | ConfigException e) {
      return NodeState.without(node.name(), recorder.nowNs(), "silent");
    }
  }

  /** A node's latest status, or {@code down} before the first poll. */
  public NodeState latest(NodeProcess node) {
    return latest.getOrDefault(node.name(), NodeState.without(node.name(), 0, "down"));
  }

  /** The name of the leader with the highest term, according to the latest answers. */
  public Optional<String> leader() {
    return latest.values().stream()
        .filter(NodeState::leads)
        .max(Comparator.comparingLong(NodeState::term))
        .map(NodeState::node);
  }

  /** All answers so far. */
  public List<NodeState> states() {
    return List.copyOf(states);
  }

  @Override
  public void close() {
    stopped.countDown();
    threads.shutdownNow();
    http.shutdownNow();
  }
}
