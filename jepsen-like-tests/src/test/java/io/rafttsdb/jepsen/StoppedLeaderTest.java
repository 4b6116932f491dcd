package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.testing.Nightly;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Writes that wait for a leader whose process stands still go to the next leader. */
@Nightly
class StoppedLeaderTest {

  @RegisterExtension final Workshop workshop = new Workshop();

  @Test
  void forwardedWritesAreStoredByTheNextLeader() throws Exception {
    Cluster cluster = workshop.cluster(3, "").start();
    NodeProcess stopped = cluster.awaitLeader();
    List<NodeProcess> others = cluster.others(stopped);
    others.forEach(NodeProcess::awaitReady);
    HttpClient http = workshop.use(HttpClient.newHttpClient());

    stopped.signal("STOP");
    List<CompletableFuture<HttpResponse<String>>> answers =
        others.stream().map(node -> http.sendAsync(write(node), BodyHandlers.ofString())).toList();
    for (CompletableFuture<HttpResponse<String>> answer : answers) { // one request each
      assertThat(answer.join().statusCode()).as(answer.join().body()).isEqualTo(204);
    }
    stopped.signal("CONT");
  }

  private static HttpRequest write(NodeProcess node) {
    TimeSeries series =
        TimeSeries.of(
            Map.of("__name__", "passed_on", "by", node.name()), System.currentTimeMillis(), 1);
    return HttpRequest.newBuilder(node.http().resolve("/api/v1/write"))
        .POST(BodyPublishers.ofByteArray(RemoteWriteRequest.of(List.of(series)).body()))
        .build();
  }
}
