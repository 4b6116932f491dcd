package io.rafttsdb.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/** An Alertmanager on loopback that notes how long after its evaluation was due an alert came. */
final class AlertDelays implements AutoCloseable {

  /** Fires anew in each evaluation. Its group must have no query offset. */
  static final String RULE =
      "{alert: Probe, expr: 'vector(time() * 1000)', labels: {due: '{{ printf \"%.0f\" $value }}'}}";

  private static final Pattern DUE = Pattern.compile("\"due\":\\s*\"(\\d+)\"");

  private record Probe(String tenant, long dueMs) {}

  private final Map<Probe, Long> arrivalsMs = new ConcurrentHashMap<>();
  private final HttpServer server;

  AlertDelays() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            String tenant = String.valueOf(exchange.getRequestHeaders().getFirst("X-Scope-OrgID"));
            long nowMs = InstantSource.system().millis();
            DUE.matcher(new String(exchange.getRequestBody().readAllBytes(), UTF_8))
                .results()
                .map(due -> new Probe(tenant, Long.parseLong(due.group(1))))
                .forEach(probe -> arrivalsMs.putIfAbsent(probe, nowMs));
            exchange.sendResponseHeaders(200, -1);
          }
        });
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** The delays of the alerts that were due after one time, and up to another. */
  LongSummaryStatistics millis(long afterMs, long upToMs) {
    return arrivalsMs.entrySet().stream()
        .filter(each -> each.getKey().dueMs > afterMs && each.getKey().dueMs <= upToMs)
        .mapToLong(each -> each.getValue() - each.getKey().dueMs)
        .summaryStatistics();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
