package io.rafttsdb.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Series, labels, and what a read is told of earlier ones. */
class LookupTest {

  private static final String CLUSTER = "0a1b2c3d-0000-4000-8000-123456789abc";

  private StubNode node;
  private RaftTsdbClient client;

  @BeforeEach
  void start() throws Exception {
    node = new StubNode();
    client = new RaftTsdbClient(ClientOptions.of(List.of(node.address())));
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  @Test
  void seriesAndLabelsAreListed() throws Exception {
    node.then(200, "{\"data\":[{\"__name__\":\"up\",\"job\":\"a\"},{\"__name__\":\"up\"}]}")
        .then(200, "{\"data\":[\"__name__\",\"job\"]}")
        .then(200, "{\"data\":[\"a\",\"b\"]}");
    Lookup lookup =
        new Lookup(
            List.of("up", "x{a=\"b\"}"),
            Optional.of(Instant.ofEpochMilli(1500)),
            Optional.empty(),
            7);
    assertThat(client.series(lookup, ReadOptions.DEFAULT))
        .containsExactly(Map.of("__name__", "up", "job", "a"), Map.of("__name__", "up"));
    assertThat(client.labelNames(Lookup.ALL, ReadOptions.DEFAULT))
        .containsExactly("__name__", "job");
    ReadOptions recent = ReadOptions.DEFAULT.notOlderThan(Duration.ofMillis(2500));
    assertThat(client.labelValues("a b/c", Lookup.of("up"), recent)).containsExactly("a", "b");
    assertThat(node.asked().get(0).body().toStringUtf8())
        .isEqualTo(
            "match%5B%5D=up&match%5B%5D=x%7Ba%3D%22b%22%7D&start=1.500&limit=7"
                + "&consistency=linearizable");
    assertThat(node.asked().get(1).body().toStringUtf8()).isEqualTo("consistency=linearizable");
    assertThat(node.asked().get(2).uri())
        .hasToString(
            "/api/v1/label/a%20b%2Fc/values?match%5B%5D=up&consistency=stale&max_staleness=2.500");
  }

  @Test
  void aReadAfterAWriteCarriesItsToken() throws Exception {
    assertThat(client.token()).isEqualTo(ReadToken.NONE);
    node.then(204, "", ReadToken.HEADER, CLUSTER + ";0:7,1:3")
        .then(204, "", ReadToken.HEADER, CLUSTER + ";1:9")
        .then(204, "", ReadToken.HEADER, "nonsense")
        .then(200, "{\"data\":[]}")
        .then(200, "{\"data\":[]}");
    RemoteWriteRequest request = RemoteWriteRequest.of(List.of());
    for (int i = 0; i < 3; i++) {
      client.write(request, Duration.ofSeconds(30));
    }
    assertThat(client.token()).hasToString(CLUSTER + ";0:7,1:9");
    client.labelNames(Lookup.ALL, ReadOptions.DEFAULT.after(client.token()));
    client.labelNames(Lookup.ALL, ReadOptions.DEFAULT);
    assertThat(node.asked().get(3).headers().getFirst(ReadToken.HEADER))
        .isEqualTo(CLUSTER + ";0:7,1:9");
    assertThat(node.asked().get(4).headers()).doesNotContainKey(ReadToken.HEADER);
  }

  @Test
  void aTokenRoundTripsAsTextAndBelongsToOneCluster() {
    ReadToken token = ReadToken.parse(CLUSTER + ";0:7");
    assertThat(ReadToken.parse(token.toString())).isEqualTo(token);
    assertThat(ReadToken.parse(ReadToken.NONE.toString())).isEqualTo(ReadToken.NONE);
    assertThat(token.with(ReadToken.NONE)).isEqualTo(token);
    ReadToken other = ReadToken.parse(CLUSTER.replace('0', '1') + ";0:1");
    assertThat(token.with(other)).isEqualTo(other);
    assertThatThrownBy(() -> ReadToken.parse("0:7")).hasMessageContaining("got \"0:7\"");
  }
}
