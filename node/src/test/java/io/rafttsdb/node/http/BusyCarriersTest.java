package io.rafttsdb.node.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Requests are answered while computing virtual threads hold all carrier threads. */
final class BusyCarriersTest {

  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final int CARRIERS = Runtime.getRuntime().availableProcessors();

  private volatile boolean isOver;

  @AfterEach
  void stopComputing() {
    isOver = true;
  }

  @Test
  void probesAreAnsweredWhateverOtherRequestsDo() throws Exception {
    try (HttpServer server = start()) {
      compute(CARRIERS, () -> Thread::onSpinWait);
      assertThat(status(server, "/-/healthy")).isEqualTo(200);
      assertThat(status(server, "/-/ready")).isEqualTo(200);
    }
  }

  @Test
  void computationsWithATimeSliceLetOtherRequestsRun() throws Exception {
    try (HttpServer server = start()) {
      compute(4 * CARRIERS, () -> new CpuTurn()::yieldIfDue);
      assertThat(status(server, "/other")).isEqualTo(200);
    }
  }

  private static HttpServer start() throws Exception {
    Router.Handler ok = _ -> HttpReply.text(200, "ok");
    return PlainServer.start(
        Router.builder()
            .get("/-/healthy", Access.ANYONE, ok)
            .get("/-/ready", Access.ANYONE, ok)
            .get("/other", Access.ANYONE, ok)
            .build());
  }

  private void compute(int threads, Supplier<Runnable> steps) throws InterruptedException {
    CountDownLatch running = new CountDownLatch(threads);
    for (int i = 0; i < threads; i++) {
      Runnable step = steps.get();
      Thread.startVirtualThread(() -> {
        running.countDown();
        while (!isOver) {
          step.run();
        }
      });
    }
    assertThat(running.await(LIMIT.toSeconds(), TimeUnit.SECONDS)).as("all have run").isTrue();
  }

  private static int status(HttpServer server, String path) throws Exception {
    URI uri = URI.create("http://127.0.0.1:" + server.address().getPort() + path);
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client
          .send(HttpRequest.newBuilder(uri).timeout(LIMIT).build(), BodyHandlers.discarding())
          .statusCode();
    }
  }
}
