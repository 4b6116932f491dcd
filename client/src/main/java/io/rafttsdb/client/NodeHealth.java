package io.rafttsdb.client;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What all calls of a client have seen of the nodes. Thread-safe. */
final class NodeHealth {

  /** For this long, calls begin elsewhere even if the other nodes name a hung one as the leader. */
  private static final Duration AVOIDED = Duration.ofSeconds(30);

  private final List<URI> nodes;
  private final Set<Integer> failing = ConcurrentHashMap.newKeySet();
  private final Map<Integer, Long> timedOutAtNanos = new ConcurrentHashMap<>();

  NodeHealth(List<URI> nodes) {
    this.nodes = nodes;
  }

  /** Logs once when a node begins to fail, and once when it answers again. */
  void failed(int node, String error) {
    if (failing.add(node)) {
      log().warn("a request to {} failed: {}", nodes.get(node), error);
    }
  }

  void timedOut(int node) {
    timedOutAtNanos.put(node, System.nanoTime());
  }

  void answered(int node) {
    timedOutAtNanos.remove(node);
    if (failing.remove(node)) {
      log().info("{} is reachable again", nodes.get(node));
    }
  }

  boolean hasJustTimedOut(int node) {
    Long atNanos = timedOutAtNanos.get(node);
    return atNanos != null && System.nanoTime() - atNanos < AVOIDED.toNanos();
  }

  /** Looked up lazily: slf4j warns at the first lookup if the application has no binding. */
  private static Logger log() {
    return LoggerFactory.getLogger(NodeHealth.class);
  }
}
