package io.rafttsdb.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which node a call reaches and how long it waits, when nodes hang or are slow. */
class FailoverTest {

  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();
  private static final Duration PAUSE = Duration.ofMillis(1);

  /** Below the default attempt timeout. */
  private static final Duration SHORT = Duration.ofSeconds(4);

  private static final String SEVEN = "{\"data\":{\"resultType\":\"scalar\",\"result\":[1,\"7\"]}}";
  private static final RemoteWriteRequest SAMPLE =
      RemoteWriteRequest.of(List.of(TimeSeries.of(Map.of("__name__", "up"), 1000, 1)));

  private StubNode one;
  private StubNode two;

  @BeforeEach
  void start() throws Exception {
    one = new StubNode();
    two = new StubNode();
  }

  @AfterEach
  void stop() {
    one.close();
    two.close();
  }

  private RaftTsdbClient client(Duration attemptTimeout) {
    return new RaftTsdbClient(
        new ClientOptions(List.of(one.address(), two.address()), attemptTimeout, PAUSE, PAUSE));
  }

  private static double query(RaftTsdbClient client, Duration deadline) throws Exception {
    return client
        .query("7", Instant.EPOCH, new ReadOptions(Consistency.STALE, deadline))
        .onlyValue();
  }

  @Test
  void aQueryLeavesAHungNodeAndLaterCallsAvoidIt() throws Exception {
    one.thenHang();
    two.then(200, SEVEN)
        .then(204, "", "X-Raft-Tsdb-Leader", one.address().getAuthority())
        .then(204, "");
    try (RaftTsdbClient client = client(ClientOptions.ATTEMPT_TIMEOUT_DEFAULT)) {
      assertThat(query(client, SHORT)).isEqualTo(7);
      assertThat(client.write(SAMPLE, FOREVER)).isEqualTo(new WriteOutcome.Acknowledged());
      assertThat(client.write(SAMPLE, FOREVER)).isEqualTo(new WriteOutcome.Acknowledged());
    }
    assertThat(one.asked()).hasSize(1);
  }

  @Test
  void aWriteLeavesAHungNodeWhichMayHaveStoredIt() throws Exception {
    one.thenHang();
    two.then(400, "out of bounds");
    try (RaftTsdbClient client = client(ClientOptions.ATTEMPT_TIMEOUT_DEFAULT)) {
      assertThat(client.write(SAMPLE, SHORT))
          .isInstanceOfSatisfying(
              WriteOutcome.Unknown.class,
              unknown -> assertThat(unknown.lastError()).startsWith("out of bounds"));
    }
  }

  @Test
  void aQueryOutlastsTheAttemptTimeout() throws Exception {
    CompletableFuture<Boolean> hedged = new CompletableFuture<>();
    one.then(exchange -> {
      hedged.join();
      StubNode.send(exchange, 200, SEVEN);
    });
    two.then(exchange -> hedged.complete(true));
    try (RaftTsdbClient client = client(Duration.ofMillis(500))) {
      assertThat(query(client, Duration.ofSeconds(30))).isEqualTo(7);
    }
    assertThat(one.asked()).hasSize(1);
  }

  /** As after a firewall has forgotten all pooled connections. */
  @Test
  void aQueryRetriesWhenAllItsConnectionsAreDead() throws Exception {
    one.thenHang().then(200, SEVEN);
    two.thenHang().then(200, SEVEN);
    try (RaftTsdbClient client = client(Duration.ofMillis(250))) {
      assertThat(query(client, Duration.ofSeconds(30))).isEqualTo(7);
    }
  }

  @Test
  void anAdministrativeReadLeavesAHungNode() throws Exception {
    one.thenHang();
    two.then(200, "{\"settings\":{}}");
    try (RaftTsdbClient client = client(ClientOptions.ATTEMPT_TIMEOUT_DEFAULT)) {
      assertThat(client.admin().settings(SHORT)).isEmpty();
    }
  }

  @Test
  void aChangeThatTimesOutOnEveryNodeIsRepeated() throws Exception {
    String timeout = "{\"errorType\":\"timeout\",\"error\":\"the same may be asked again\"}";
    one.then(503, timeout).then(204, "");
    two.then(503, timeout).then(204, "");
    try (RaftTsdbClient client = client(FOREVER)) {
      assertThat(client.admin().removeNode("n4", FOREVER).isDone()).isTrue();
    }
  }

  @Test
  void aQueryThatTimesOutOnEveryNodeIsNotRepeatedForever() {
    String timeout =
        "{\"status\":\"error\",\"errorType\":\"timeout\",\"error\":\"query timed out\"}";
    one.then(503, timeout);
    two.then(503, timeout);
    try (RaftTsdbClient client = client(FOREVER)) {
      assertThatThrownBy(() -> query(client, Duration.ofSeconds(30)))
          .isInstanceOf(ClusterUnavailable.class)
          .hasMessageContaining("query timed out");
    }
  }

  @Test
  void aChangeReturnsItsProgressIfTheLastPollMissesTheDeadline() throws Exception {
    one.then(202, "10 of 90").thenHang();
    try (RaftTsdbClient client = client(FOREVER)) {
      assertThat(client.admin().addNode("n4", "h:1", "h:2", Duration.ofSeconds(3)))
          .isEqualTo(new Change(false, "10 of 90"));
    }
  }

  @Test
  void everyDurationMayBeForever() throws Exception {
    one.then(503, "no leader").then(200, SEVEN).then(200, "done");
    two.then(204, "");
    List<URI> nodes = List.of(one.address(), two.address());
    WriterOptions options =
        new WriterOptions(1, 9, FOREVER, 9, WriterOptions.WhenFull.FAIL, FOREVER);
    try (RaftTsdbClient client =
        new RaftTsdbClient(new ClientOptions(nodes, FOREVER, FOREVER, FOREVER))) {
      SampleWriter writer = new SampleWriter(client, options);
      CompletableFuture<SampleOutcome> outcome = writer.write(Series.of("up"), Sample.of(1, 1));
      writer.close();
      assertThat(outcome).isCompletedWithValue(new SampleOutcome.Acknowledged());
      ReadOptions any = new ReadOptions(Consistency.STALE, FOREVER).notOlderThan(FOREVER);
      assertThat(client.query("7", Instant.EPOCH, any).onlyValue()).isEqualTo(7);
      assertThat(client.admin().removeNode("n4", FOREVER).isDone()).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "/,''",
    "/tsdb,/tsdb",
    "/a%20b/c/,/a%20b/c",
    "/api/v1/write,''",
    "/tsdb/graph,/tsdb",
    "//x,/x"
  })
  void routesAreBelowThePathOfAnAddress(String path, String prefix) throws Exception {
    one.then(204, "").then(200, SEVEN).then(200, "{\"settings\":{}}");
    try (RaftTsdbClient client =
        new RaftTsdbClient(ClientOptions.of(List.of(URI.create(one.address() + path))))) {
      client.write(SAMPLE, FOREVER);
      assertThat(query(client, FOREVER)).isEqualTo(7);
      assertThat(client.admin().settings(FOREVER)).isEmpty();
    }
    assertThat(one.asked())
        .map(asked -> asked.uri().getRawPath())
        .containsExactly(
            prefix + "/api/v1/write",
            prefix + "/api/v1/query",
            prefix + "/api/v1/cluster/settings");
  }
}
