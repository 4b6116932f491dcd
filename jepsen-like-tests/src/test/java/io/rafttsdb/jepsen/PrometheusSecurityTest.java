package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Credentials;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.node.security.Authorities;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.PrometheusProcess;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A real Prometheus writes to nodes with TLS and users, and scrapes them, with nothing but what the
 * commands have made: as docs/security.md says it.
 */
@Nightly
class PrometheusSecurityTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  @RegisterExtension final Workshop workshop = new Workshop();

  @Test
  void itWritesAndScrapesAsAUser() throws Exception {
    Path program = PrometheusProcess.PROGRAM.orSkip();
    Launcher launcher = new Launcher(workshop);
    Path made = workshop.directory().resolve("made");
    Path authority = made.resolve("authority.crt");
    Path users = workshop.directory().resolve("users");
    launcher.run(0, "certificates", "--out", made.toString(), "node=127.0.0.1");
    String secret =
        launcher
            .run(0, "user", "prometheus", "--may", "read,write", "--users", users.toString())
            .strip();
    Cluster cluster =
        workshop.cluster(
            3,
            "security {",
            "  certificate = \"" + made.resolve("node.crt") + "\"",
            "  private-key = \"" + made.resolve("node.key") + "\"",
            "  node-authorities = \"" + authority + "\"",
            "  users = \"" + users + "\"",
            "}");
    cluster.start();
    URI node = URI.create("https://" + cluster.node(2).http().getAuthority());

    workshop.use(
        Prometheus.startSecured(
            workshop,
            program,
            node,
            List.of(
                "basic_auth: { username: prometheus, password: \"" + secret + "\" }",
                "tls_config: { ca_file: \"" + authority + "\" }")));

    ClientOptions options =
        ClientOptions.of(
                cluster.nodes().stream()
                    .map(each -> URI.create("https://" + each.http().getAuthority()))
                    .toList())
            .with(Credentials.basic("prometheus", secret))
            .with(Authorities.client(authority));
    try (RaftTsdbClient client = new RaftTsdbClient(options)) {
      Awaitility.await()
          .atMost(LIMIT)
          .pollInterval(Duration.ofSeconds(1))
          .untilAsserted(() ->
              assertThat(Stored.read(client, "up", Consistency.LINEARIZABLE).series())
                  .singleElement()
                  .extracting(TimeSeries::samples)
                  .satisfies(samples ->
                      assertThat(samples)
                          .as("the node was scraped")
                          .extracting(Sample::value)
                          .contains(1.0)));
    }
  }
}
