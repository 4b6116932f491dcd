package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.config.NodeConfig.QueryPolicy;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.PlainServer;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.read.Consistency;
import io.rafttsdb.node.read.Demand;
import io.rafttsdb.promql.value.QueryException.QueryCanceled;
import io.rafttsdb.storage.Shard;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** Reads that compute for long, as many as there are cores. */
final class LongReadsTest {

  private static final int READS =
      (int)
          Math.min(
              Runtime.getRuntime().availableProcessors(), QueryPolicy.DEFAULT.concurrencyMax());
  private static final Duration LIMIT = Duration.ofSeconds(20);

  private final CountDownLatch begun = new CountDownLatch(READS);
  private final AtomicBoolean isOver = new AtomicBoolean();

  private HttpReply spin() {
    begun.countDown();
    while (!isOver.get()) {
      Thread.onSpinWait();
    }
    throw new QueryCanceled();
  }

  @Test
  void probesAndWritesAreAnsweredMeanwhile() throws Exception {
    Reads reads =
        ReadServer.reads(
            (demand, timeout) ->
                new Reads.View(
                    new ShardedStorage(List.of(new Shard())), demand.consistency(), 0, null),
            1 << 30,
            QueryPolicy.DEFAULT);
    Demand demand = new Demand(Consistency.STALE, null, "", null);
    Router router =
        Router.builder()
            .get(
                "/long",
                Access.ANYONE,
                PrometheusApi.handler(request ->
                    reads.answer(
                        Reads.Kind.QUERY,
                        request,
                        demand,
                        LIMIT,
                        _ -> read -> read.call(this::spin))))
            .get("/-/healthy", Access.ANYONE, _ -> HttpReply.text(200, "healthy"))
            .post("/write", Access.ANYONE, _ -> HttpReply.noContent())
            .build();
    try (HttpServer server = PlainServer.start(router);
        HttpClient client = HttpClient.newHttpClient()) {
      try {
        URI node = URI.create("http://localhost:" + server.address().getPort());
        for (int i = 0; i < READS; i++) {
          var _ =
              client.sendAsync(
                  HttpRequest.newBuilder(node.resolve("/long")).build(), BodyHandlers.discarding());
        }
        assertThat(begun.await(LIMIT.toSeconds(), TimeUnit.SECONDS)).isTrue();
        HttpRequest.Builder probe = HttpRequest.newBuilder(node.resolve("/-/healthy"));
        assertThat(status(client, probe)).isEqualTo(200);
        HttpRequest.Builder write = HttpRequest.newBuilder(node.resolve("/write"));
        assertThat(status(client, write.POST(BodyPublishers.ofString("a")))).isEqualTo(204);
      } finally {
        isOver.set(true);
      }
    }
  }

  private static int status(HttpClient client, HttpRequest.Builder request) throws Exception {
    return client.send(request.timeout(LIMIT).build(), BodyHandlers.discarding()).statusCode();
  }
}
