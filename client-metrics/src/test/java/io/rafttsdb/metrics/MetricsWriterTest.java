package io.rafttsdb.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.RaftTsdbClient;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** What becomes of samples that the cluster does not take. */
final class MetricsWriterTest {

  /** A call gives up at once if its next attempt would come after its deadline. */
  @Test
  void aSampleWaitsForTheClusterUntilTheClientIsClosed() throws Exception {
    HttpServer unavailable =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    unavailable.createContext(
        "/",
        exchange -> {
          exchange.sendResponseHeaders(503, -1);
          exchange.close();
        });
    unavailable.start();
    try {
      URI node = URI.create("http://127.0.0.1:" + unavailable.getAddress().getPort());
      Duration pause = Duration.ofDays(30);
      ClientOptions options =
          new ClientOptions(List.of(node), ClientOptions.ATTEMPT_TIMEOUT_DEFAULT, pause, pause);
      MetricsWriter writer;
      try (RaftTsdbClient client = new RaftTsdbClient(options)) {
        writer = new MetricsWriter(client, 10);
        writer.keepSeriesAtClose();
        Report report = new Report(0);
        report.add("g", Optional.of(List.of(Reading.of("g", Map.of(), 1))));
        writer.write(report);
        writer.stop(1);
        assertThat(writer.count(MetricsWriter.End.UNKNOWN)).isZero();
      }
      writer.close(2);
      assertThat(writer.count(MetricsWriter.End.UNKNOWN)).isEqualTo(1);
    } finally {
      unavailable.stop(0);
    }
  }

  @Test
  void lossesAreReportedBeforeCloseReturns() throws Exception {
    int samples = 10_000;
    try (ServerSocket hung = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      String host = hung.getInetAddress().getHostAddress();
      URI node = new URI("http", null, host, hung.getLocalPort(), null, null, null);
      try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(node)))) {
        MetricsWriter writer = new MetricsWriter(client, samples);
        for (int i = 0; i < samples; i++) {
          Report report = new Report(i);
          report.add("g", Optional.of(List.of(Reading.of("g", Map.of(), 1))));
          writer.write(report);
        }
        Thread.currentThread().interrupt(); // skips the wait for the cluster
        writer.close(samples);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(writer.count(MetricsWriter.End.UNKNOWN)).isEqualTo(samples);
      }
    }
  }
}
