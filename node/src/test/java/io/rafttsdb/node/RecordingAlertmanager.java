package io.rafttsdb.node;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.rafttsdb.node.text.JsonObject;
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

  private final Queue<Sent> sent = new ConcurrentLinkedQueue<>();
  private final HttpServer server;

  public RecordingAlertmanager() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::accept);
    server.start();
  }

  private void accept(HttpExchange exchange) throws IOException {
    String all = "{\"all\":" + new String(exchange.getRequestBody().readAllBytes(), UTF_8) + "}";
    sent.addAll(
        JsonObject.parse(all.getBytes(UTF_8))
            .list(
                "all",
                each ->
                    new Sent(
                        Objects.toString(
                            exchange.getRequestHeaders().getFirst("X-Scope-OrgID"), ""),
                        each.object("labels").texts(),
                        each.object("annotations").texts(),
                        each.text("generatorURL"),
                        Instant.parse(each.text("endsAt")).toEpochMilli())));
    exchange.sendResponseHeaders(200, -1);
    exchange.close();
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
