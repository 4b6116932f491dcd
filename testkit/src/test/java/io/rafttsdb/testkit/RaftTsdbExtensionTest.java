package io.rafttsdb.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.testing.Integration;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Integration
class RaftTsdbExtensionTest {

  @RegisterExtension static final RaftTsdbExtension shared = new RaftTsdbExtension();
  @RegisterExtension final RaftTsdbExtension own = new RaftTsdbExtension();

  @Test
  void aPerTestClusterIsSeparateFromThePerClassOne() throws Exception {
    assertThat(own.address()).isNotEqualTo(shared.address());
    assertThat(own.client().write(anything(), Duration.ofSeconds(10)))
        .isEqualTo(new WriteOutcome.Acknowledged());
  }

  @Test
  void theClusterIsReadyForHttpClients() throws Exception {
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest ready = HttpRequest.newBuilder(shared.address().resolve("/-/ready")).build();
      assertThat(http.send(ready, BodyHandlers.ofString()).statusCode()).isEqualTo(200);
    }
  }

  @Test
  void withoutTheAnnotationItSaysWhatIsMissing() {
    assertThatThrownBy(() -> new RaftTsdbExtension().client())
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("@RegisterExtension");
  }

  @Test
  void afterwardsNothingIsLeft() throws Exception {
    OneNodeCluster cluster = OneNodeCluster.start();
    assertThat(cluster.directory()).isDirectoryContaining("glob:**/data");

    cluster.close();

    assertThat(cluster.directory()).doesNotExist();
  }

  /** JUnit calls the extension for a nested class once more, and at its end. */
  @Nested
  class Inside {

    private final URI before = shared.address();

    @Test
    void aNestedClassHasTheSameCluster() throws Exception {
      assertThat(shared.address()).isEqualTo(before);
      assertThat(shared.client().write(anything(), Duration.ofSeconds(10)))
          .isEqualTo(new WriteOutcome.Acknowledged());
    }
  }

  private static RemoteWriteRequest anything() {
    return RemoteWriteRequest.of(List.of(TimeSeries.of(Map.of("__name__", "up"), 1000, 1)));
  }
}
