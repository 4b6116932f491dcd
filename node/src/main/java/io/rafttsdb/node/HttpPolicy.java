package io.rafttsdb.node;

import io.rafttsdb.node.admission.HeapPlan;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.http.HttpServer.HttpLimits;
import io.rafttsdb.node.http.OtherSites;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Derives from the configuration what the HTTP server accepts. */
final class HttpPolicy {

  private HttpPolicy() {}

  /** The default limits, with those on request bodies fitted to the heap. */
  static HttpLimits limits(NodeConfig config) {
    HttpLimits defaults = HttpLimits.DEFAULT;
    HeapPlan heap = HeapPlan.ofThisProcess(config.headBytesMax());
    int bodyBytes = heap.bodyBytesEach(defaults.bodyBytes());
    return new HttpLimits(
        defaults.connections(),
        defaults.requestsInFlight(),
        heap.bodyBytes(defaults.bodyBytesInFlight(), bodyBytes),
        bodyBytes,
        defaults.lineBytes(),
        defaults.headerBytes(),
        defaults.idle());
  }

  /**
   * The Host header is checked only on loopback without TLS. With TLS, the certificate already
   * names the hosts. Beyond loopback, the node can't know all the names by which it is reached.
   */
  static OtherSites otherSites(NodeConfig config, Supplier<List<String>> ownHosts) {
    if (config.security() != null || !config.httpBind().resolvesToLoopback()) {
      return new OtherSites(config.allowedOrigins(), null);
    }
    List<String> configured = List.of(config.httpBind().host(), config.self().http().host());
    return new OtherSites(
        config.allowedOrigins(),
        () -> Stream.concat(configured.stream(), ownHosts.get().stream()).toList());
  }
}
