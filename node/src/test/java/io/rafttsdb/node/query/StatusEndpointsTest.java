package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.PlainServer;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.query.ServerStatusEndpoints.FeaturesEndpoint;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.Set;
import org.junit.jupiter.api.Test;

class StatusEndpointsTest {

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;

  @Test
  void listedBlocksMatchTheirFiles() throws Exception {
    try (ReadServer server = new ReadServer()) {
      assertThat(server.get("status/tsdb/blocks").body()).contains("{\"blocks\":[]}");

      long endMs = (ReadServer.NOW_MS / RANGE_MS - 1) * RANGE_MS;
      server.store(
          new SampleBatch.Builder()
              .series(Labels.of("__name__", "up"))
              .sample(endMs - 1, 0)
              .sample(ReadServer.NOW_MS, 0)
              .build());
      Ulid ulid = new Ulid(1, 2);
      server.cut(endMs, ulid, new BlockFacts(new Digest(1, 2, 3, 4), 100, 5, 6, 7));

      assertThat(server.get("status/tsdb/blocks").body())
          .isEqualTo(
              "{\"status\":\"success\",\"data\":{\"blocks\":[{\"ulid\":\"%s\",\"minTime\":%d,\"maxTime\":%d,"
                      .formatted(ulid, endMs - RANGE_MS, endMs)
                  + "\"stats\":{\"numSamples\":7,\"numSeries\":5,\"numChunks\":6},"
                  + "\"compaction\":{\"level\":1,\"sources\":[\"%s\"]},\"version\":1}]}}"
                      .formatted(ulid));
    }
  }

  @Test
  void featuresAreOnAsConfigured() throws Exception {
    Router.Builder router = Router.builder();
    new FeaturesEndpoint(Set.of(Feature.FILL_MODIFIERS), true).register(router);
    try (HttpServer server = PlainServer.start(router.build());
        HttpClient client = HttpClient.newHttpClient()) {
      URI uri = URI.create("http://localhost:" + server.address().getPort() + "/api/v1/features");
      String body =
          client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body();
      assertThat(body)
          .startsWith("{\"status\":\"success\",\"data\":{\"api\":{\"admin\":true,")
          .contains(
              "\"fill\":true",
              "\"anchored\":false",
              "\"rate\":true",
              "\"info\":true",
              "\"sort_by_label\":false")
          .contains("\"promql_operators\":{", "\">=\":true", "\"</\":true", "\"limitk\":false");
    }
  }
}
