package io.rafttsdb.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.Program;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.SampleWriter;
import io.rafttsdb.client.WriterOptions;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.testing.Integration;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which demos have the simulated shop, and what it leaves in a cluster. */
@Integration
final class DemoShopTest {

  @TempDir Path directory;

  @Test
  void theQueryShowsEveryPageAndTheAlertComesAndGoes() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      Instant start = Instant.ofEpochMilli(System.currentTimeMillis()).minusSeconds(400);
      try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(nodes.uri(0, ""))));
          SampleWriter writer = new SampleWriter(client, WriterOptions.DEFAULT)) {
        DemoShop.Server server = new DemoShop.Server(1);
        for (int second = 0; second < 400; second++) {
          server.report(writer, second, start.plusSeconds(second).toEpochMilli());
        }
        writer.flush();

        assertThat(writer.refused() + writer.unknown()).isZero();
        assertThat(series(client, DemoShop.QUERY + " > 1", start.plusSeconds(60))).isEqualTo(5);
        assertThat(List.of(10, 55, 80, 120, 160, 350, 390))
            .map(second -> series(client, DemoShop.ALERT_CONDITION, start.plusSeconds(second)))
            .containsExactly(0, 0, 1, 1, 0, 0, 1);
      }
    }
  }

  private static int series(RaftTsdbClient client, String query, Instant time) throws Exception {
    return ((QueryResult.Vector) client.query(query, time, ReadOptions.DEFAULT).value())
        .series()
        .size();
  }

  @Test
  void aNewDemoHasTheShopAtEveryStart() throws Exception {
    DemoLayout layout = DemoLayout.of(directory, 3, 1, 19_090);

    assertThat(layout.prepare(DemoContent.SHOP)).isEqualTo(DemoContent.SHOP);
    assertThat(layout.prepare(DemoContent.SHOP)).isEqualTo(DemoContent.SHOP);

    assertThat(directory.resolve("node1/node.conf")).content().contains("shop.yaml");
    assertThat(Program.run("rules", "check", directory + "/shop.yaml").exitCode()).isZero();
  }

  @Test
  void aClusterThatBeganWithoutTheShopNeverGetsIt() throws Exception {
    DemoLayout layout = DemoLayout.of(directory, 3, 1, 19_090);
    layout.writeConfigurations(true); // all that release 0.3.0 wrote

    assertThat(layout.prepare(DemoContent.SHOP)).isEqualTo(DemoContent.OWN_METRICS);

    assertThat(directory.resolve("node1/node.conf")).content().doesNotContain("shop.yaml");
  }

  @Test
  void withoutSelfMonitoringThereIsNoShopAndNoRule() throws Exception {
    DemoLayout layout = DemoLayout.of(directory, 3, 1, 19_090);
    DemoCommand command =
        (DemoCommand)
            Program.parse(List.of("demo", "--no-self-monitoring")).commandSpec().userObject();

    assertThat(layout.prepare(command.content())).isEqualTo(DemoContent.NOTHING);

    assertThat(directory.resolve("node1/node.conf")).content().doesNotContain("rule_files");
  }
}
