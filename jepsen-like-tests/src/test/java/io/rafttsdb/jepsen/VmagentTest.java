package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.testing.Executable;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.ServerProcess;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A real vmagent scrapes a target and writes to a cluster. It begins with a protocol of its own,
 * compressed by zstd, which is refused so that it goes on with remote write, and loses nothing.
 */
@Nightly
class VmagentTest {

  private static final long SEED = 20_261_221;
  private static final int SCRAPES = 20;
  private static final Duration LIMIT = Duration.ofSeconds(60);

  @RegisterExtension final Workshop workshop = new Workshop();

  private final HttpClient client = HttpClient.newHttpClient();

  /** The program, in VICTORIAMETRICS_HOME or on the PATH; without one the test is skipped. */
  static Path programOrSkip(String name) {
    return Executable.named(name, "VICTORIAMETRICS_HOME")
        .from("Debian: victoria-metrics, from version 1.100 on")
        .orSkip();
  }

  @Test
  void everyScrapeIsOnEveryNode() throws Exception {
    Path program = programOrSkip("vmagent");
    Cluster cluster = workshop.cluster(3).start();
    NodeProcess leader = cluster.awaitLeader();
    NodeProcess receiver =
        cluster.nodes().stream().filter(node -> node != leader).findFirst().orElseThrow();
    LiveTarget target = workshop.use(new LiveTarget(SEED));
    URI own = start(program, target, receiver.http());
    target.awaitScrapes(SCRAPES);

    List<String> expected =
        IntStream.rangeClosed(1, SCRAPES)
            .filter(scrape -> scrape % LiveTarget.FAILS_EVERY != 0)
            .mapToObj(Integer::toString)
            .toList();
    for (NodeProcess node : cluster.nodes()) {
      Awaitility.await(node.name() + " has every scrape")
          .atMost(LIMIT)
          .untilAsserted(() ->
              assertThat(Stored.read(node, "live_once", Consistency.LINEARIZABLE).series())
                  .extracting((TimeSeries each) -> each.labels().get("scrape"))
                  .containsAll(expected));
    }

    String metrics =
        client
            .send(HttpRequest.newBuilder(own.resolve("/metrics")).build(), BodyHandlers.ofString())
            .body();
    assertThat(metrics.lines().filter(line -> line.startsWith("vmagent_remotewrite_packets_drop")))
        .isNotEmpty()
        .allMatch(line -> line.endsWith(" 0"));
    assertThat(metrics.lines().filter(line -> line.startsWith("vmagent_remotewrite_requests_tot")))
        .anyMatch(line -> line.contains("status_code=\"2XX\""))
        .allMatch(line -> line.matches(".*status_code=\"(2XX|415)\".*"));
  }

  private URI start(Path program, LiveTarget target, URI node) throws Exception {
    URI own = URI.create("http://127.0.0.1:" + workshop.ports().next());
    Path config = workshop.directory().resolve("vmagent.yml");
    Files.writeString(
        config,
        """
        global: { scrape_interval: 1s, scrape_timeout: 900ms }
        scrape_configs: [ { job_name: live, static_configs: [ { targets: [ "TARGET" ] } ] } ]
        """
            .replace("TARGET", target.address()));
    ServerProcess process =
        workshop.process(
            "vmagent",
            List.of(
                program.toString(),
                "-httpListenAddr=" + own.getAuthority(),
                "-promscrape.config=" + config,
                "-remoteWrite.url=" + node.resolve("/api/v1/write"),
                "-remoteWrite.tmpDataPath=" + workshop.directory().resolve("queue"),
                "-remoteWrite.flushInterval=1s"));
    process.start();
    return own;
  }
}
