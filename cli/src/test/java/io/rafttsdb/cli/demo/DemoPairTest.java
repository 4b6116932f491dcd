package io.rafttsdb.cli.demo;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.Program;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.QueryResult.Matrix;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.testing.Integration;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the senders of {@code raft-tsdb demo --ha-pair} leave in a cluster. */
@Integration
final class DemoPairTest {

  /** Both of them pause once. */
  private static final int SCRAPES = 29;

  @Test
  void noScrapeIsMissingWhoeverPauses(@TempDir Path directory) throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      URI node = nodes.uri(0, "");
      List<String> events = new ArrayList<>();
      DemoPair pair = new DemoPair(List.of(node), InstantSource.system(), events::add);
      long scrapeMs = DemoPair.SCRAPE.toMillis();
      long startMs = (System.currentTimeMillis() / scrapeMs - SCRAPES) * scrapeMs;
      try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(node)))) {
        for (int scrape = 1; scrape <= SCRAPES; scrape++) {
          pair.scrape(client, startMs + 100, scrape);
        }
        QueryResult answer =
            client.queryRange(
                DemoPair.QUERY,
                Instant.ofEpochMilli(startMs + 80_000), // the first whole minute ends
                Instant.ofEpochMilli(startMs + SCRAPES * scrapeMs + 15_000),
                Duration.ofSeconds(1),
                new ReadOptions(Consistency.LINEARIZABLE, NodesInProcess.LIMIT));
        assertThat(answer.value()).isInstanceOf(Matrix.class);
        assertThat(((Matrix) answer.value()).series())
            .hasSize(3)
            .allSatisfy(series ->
                assertThat(series.samples())
                    .hasSizeGreaterThan(80)
                    .allMatch(each -> each.value() == DemoPair.SCRAPES_A_MINUTE));
      }
      assertThat(events)
          .containsExactly(
              "a and b are running: a writes, and the duplicates from b are dropped.",
              "a pauses for half a minute, and b writes alone.",
              "a and b are running: b writes, and the duplicates from a are dropped.",
              "b pauses for half a minute, and a writes alone.",
              "a and b are running: a writes, and the duplicates from b are dropped.");
      assertThat(Program.run("ha", "--url", node.toString()).out())
          .containsPattern("demo +a .* 3 .* 3 late\n")
          .containsPattern("demo +b .* 0 .* 3 late\n");
    }
  }
}
