package io.rafttsdb.node;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Accepts alerts as an Alertmanager does, on loopback, and remembers them. */
public final class RecordingAlertmanager implements AutoCloseable {

  /** One notification of one alert. {@code tenant} is from the header, or empty. */
  public record Sent(
      String tenant,
      Map<String, String> labels,
      Map<String, String> annotations,
      String link,
      long endsMs) {}

  /** An alert as the API of an Alertmanager takes it. */
  public record Posted(
      Map<String, String> labels,
      Map<String, String> annotations,
      String generatorURL,
      String endsAt) {}

  private final Queue<Sent> sent = new ConcurrentLinkedQueue<>();
  private final Queue<Sent> refused = new ConcurrentLinkedQueue<>();
  private final HttpServer server;
  private volatile boolean refuses;

  public RecordingAlertmanager() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::accept);
    server.start();
  }

  private void accept(HttpExchange exchange) throws IOException {
    String tenant = Objects.toString(exchange.getRequestHeaders().getFirst("X-Scope-OrgID"), "");
    boolean isRefused = refuses;
    Queue<Sent> queue = isRefused ? refused : sent;
    for (Posted each : JsonRecords.read(exchange.getRequestBody().readAllBytes(), Posted[].class)) {
      queue.add(
          new Sent(
              tenant,
              each.labels,
              each.annotations,
              each.generatorURL,
              Instant.parse(each.endsAt).toEpochMilli()));
    }
    exchange.sendResponseHeaders(isRefused ? 500 : 200, -1);
    exchange.close();
  }

  /** Whether to answer with an error from now on. */
  public void refuse(boolean fromNowOn) {
    refuses = fromNowOn;
  }

  /** The notifications that were answered with an error, in order of arrival. */
  public List<Sent> refused() {
    return List.copyOf(refused);
  }

  public String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  /** The notifications of the alerts with this name, in order of arrival. */
  public List<Sent> sent(String name) {
    return sent.stream().filter(each -> name.equals(each.labels.get("alertname"))).toList();
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
