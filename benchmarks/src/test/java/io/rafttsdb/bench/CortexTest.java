package io.rafttsdb.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The checks that keep a run with fewer than three copies from being measured. */
final class CortexTest {

  private final Cortex cortex = Cortex.of(new Arguments(Map.of()));
  private final List<HttpServer> started = new ArrayList<>();

  @AfterEach
  void stop() {
    started.forEach(server -> server.stop(0));
  }

  @Test
  void aMissingProgramIsSkipped(@TempDir Path directory) {
    String missing = directory.resolve("cortex").toString();
    IngestOptions options =
        IngestOptions.parse(new String[] {"--systems", "cortex-x3", "--cortex", missing});

    assertThat(options.present()).isEmpty();
    assertThat(options.contenders().getFirst().program().ifMissing()).contains(missing);
  }

  @Test
  void sendersAreSpreadOnceEveryServerKnowsThreeIngesters() throws IOException {
    URI one = server(3, 0);
    URI two = server(3, 0);
    URI three = server(3, 0);

    assertThat(cortex.writeUrls(List.of(one, two, server(2, 0)))).isEmpty();
    assertThat(cortex.writeUrls(List.of(one, two, three)))
        .containsExactly(
            List.of(one.resolve("/api/v1/push")),
            List.of(two.resolve("/api/v1/push")),
            List.of(three.resolve("/api/v1/push")));
  }

  @Test
  void aServerThatLacksSeriesEndsTheRun() throws IOException {
    URI lacking = server(3, 1999);
    List<URI> servers = List.of(server(3, 2000), server(3, 2000), lacking);

    assertThatThrownBy(() -> cortex.checkCopies(servers, 2000, Duration.ZERO))
        .hasMessage("Cortex at " + lacking + " holds 1999 series, expected 2000");
  }

  private URI server(int activeIngesters, int series) throws IOException {
    byte[] metrics =
        """
        cortex_ring_members{name="ingester",state="ACTIVE",zone=""} %d
        cortex_ingester_memory_series %d
        cortex_ingester_ingested_samples_total 0
        cortex_ingester_ingested_samples_failures_total 0
        """
            .formatted(activeIngesters, series)
            .getBytes(UTF_8);
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext(
        "/metrics",
        exchange -> {
          try (exchange) {
            exchange.sendResponseHeaders(200, metrics.length);
            exchange.getResponseBody().write(metrics);
          }
        });
    server.start();
    started.add(server);
    return URI.create("http://127.0.0.1:" + server.getAddress().getPort());
  }
}
