package io.rafttsdb.jepsen;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Instant;
import java.time.InstantSource;
import java.time.OffsetDateTime;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/** Takes alerts as an Alertmanager does, and passes each on with the time of its arrival. */
public final class StandInAlertmanager implements AutoCloseable {

  /**
   * One alert of one request.
   *
   * @param arrived by the receiver's clock, by which an Alertmanager also judges {@code endsAt}
   */
  public record Notice(
      Map<String, String> labels, Instant startsAt, Instant endsAt, Instant arrived) {

    public boolean isFiring() {
      return endsAt.isAfter(arrived);
    }
  }

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final HttpServer server;
  private final URI address;
  private final InstantSource clock;
  private final Consumer<Notice> taker;

  /** Listens on a free port of {@code host}. The taker is called by several threads. */
  public StandInAlertmanager(String host, InstantSource clock, Consumer<Notice> taker)
      throws IOException {
    this.clock = clock;
    this.taker = taker;
    this.server = HttpServer.create(new InetSocketAddress(host, 0), 0);
    this.address = URI.create("http://" + host + ":" + server.getAddress().getPort());
    server.setExecutor(threads);
    server.createContext("/api/v2/alerts", this::take);
    server.start();
  }

  public URI address() {
    return address;
  }

  private void take(HttpExchange exchange) throws IOException {
    try (exchange) {
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      Instant arrived = clock.instant();
      Config request = ConfigFactory.parseString("{\"alerts\":" + body + "}");
      for (Config alert : request.getConfigList("alerts")) {
        Map<String, String> labels = new TreeMap<>();
        alert
            .getObject("labels")
            .unwrapped()
            .forEach((name, value) -> labels.put(name, String.valueOf(value)));
        taker.accept(new Notice(labels, time(alert, "startsAt"), time(alert, "endsAt"), arrived));
      }
      exchange.sendResponseHeaders(200, -1);
    }
  }

  private static Instant time(Config alert, String field) {
    return OffsetDateTime.parse(alert.getString(field)).toInstant();
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
