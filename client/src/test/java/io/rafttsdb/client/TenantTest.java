package io.rafttsdb.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A client that has chosen a tenant. */
class TenantTest {

  private static final Duration LONG = Duration.ofSeconds(30);
  private static final String PROBE = "/api/v1/tenant-probe";
  private static final RemoteWriteRequest ONE_SAMPLE =
      RemoteWriteRequest.of(List.of(TimeSeries.of(Map.of("__name__", "up"), 1000, 1)));

  /** As release 0.4.0 words it, without a code. */
  private static final String TWO_TENANTS =
      "expected the header X-Scope-OrgID once, with one tenant of 1 to 128 letters, digits, '-', '_' and '.', got \"shop, shop\"";

  private static RaftTsdbClient client(StubNode node) {
    return new RaftTsdbClient(
        ClientOptions.of(List.of(node.address())).with(Credentials.bearer("s").forTenant("shop")));
  }

  @Test
  void aClusterWithTenantsIsProbedOnceAndThenGetsTheHeader() throws Exception {
    try (StubNode node = new StubNode();
        RaftTsdbClient client = client(node)) {
      node.then(503, "not ready").then(400, TWO_TENANTS).then(204, "").then(204, "");

      assertThat(client.write(ONE_SAMPLE, LONG)).isEqualTo(new WriteOutcome.Acknowledged());
      client.admin().delete(Lookup.of("up"), LONG);

      assertThat(node.asked())
          .map(asked -> asked.uri().getPath() + " " + asked.headers().get("X-Scope-OrgID"))
          .containsExactly(
              PROBE + " [shop, shop]",
              PROBE + " [shop, shop]",
              "/api/v1/write [shop]",
              "/api/v1/admin/tsdb/delete_series [shop]");
      assertThat(node.asked().get(3).headers().get("Authorization")).containsExactly("Bearer s");
    }
  }

  /** Hedges alone would come ever more rarely, and leave their connections open. */
  @Test
  void aProbeThatHangsEndsAfterTheAttemptTimeout() throws Exception {
    Duration pause = Duration.ofDays(30);
    try (StubNode node = new StubNode();
        RaftTsdbClient client =
            new RaftTsdbClient(
                new ClientOptions(List.of(node.address()), Duration.ofMillis(100), pause, pause)
                    .with(Credentials.NONE.forTenant("shop")))) {
      node.thenHang();

      // The call ends with its attempt, since the pause before the next one is beyond the deadline.
      assertTimeoutPreemptively(
          LONG,
          () ->
              assertThatThrownBy(() -> client.checkTenant(Duration.ofDays(1)))
                  .isInstanceOf(ClusterUnavailable.class));
    }
  }

  @Test
  void theCodeProvesTenantsWhateverTheWords() throws Exception {
    try (StubNode node = new StubNode();
        RaftTsdbClient client = client(node)) {
      node.then(400, "other words", "X-Raft-Tsdb-Error", "invalid_tenant").then(204, "");

      assertThat(client.write(ONE_SAMPLE, LONG)).isEqualTo(new WriteOutcome.Acknowledged());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "404, no such path,                     412, the cluster has no tenants",
    "200, a proxy's page,                   412, the cluster has no tenants",
    "400, 'expected HTTPS, got HTTP',       400, expected HTTPS",
    "401, no user has this name and secret, 401, no user has"
  })
  void anyOtherClusterGetsNothingButProbes(int answer, String body, int status, String words)
      throws Exception {
    try (StubNode node = new StubNode();
        RaftTsdbClient client = client(node);
        SampleWriter writer = new SampleWriter(client, WriterOptions.DEFAULT)) {
      for (int call = 0; call < 5; call++) {
        node.then(answer, body);
      }

      assertThatThrownBy(() -> client.admin().delete(Lookup.of("up"), LONG))
          .hasMessageContaining(words)
          .isInstanceOfSatisfying(
              RequestRefused.class, refused -> assertThat(refused.status()).isEqualTo(status));
      assertThatThrownBy(() -> client.admin().backup(node.address(), LONG))
          .hasMessageContaining(words);
      assertThatThrownBy(() -> client.labelNames(Lookup.of("up"), ReadOptions.DEFAULT))
          .hasMessageContaining(words);
      assertThat(client.write(ONE_SAMPLE, LONG))
          .isInstanceOfSatisfying(
              WriteOutcome.Refused.class, refused -> assertThat(refused.text()).contains(words));
      assertThat(writer.write(Series.of("up"), Sample.of(1000, 1)))
          .succeedsWithin(LONG)
          .isInstanceOf(SampleOutcome.Refused.class);

      assertThat(node.asked()).map(asked -> asked.uri().getPath()).hasSize(5).containsOnly(PROBE);
    }
  }

  @Test
  void aNameThatNoClusterTakesIsRefusedAtOnce() {
    for (String name : List.of("", "shop|blog", "a b", "x".repeat(129))) {
      assertThatIllegalArgumentException().isThrownBy(() -> Credentials.NONE.forTenant(name));
    }
  }
}
