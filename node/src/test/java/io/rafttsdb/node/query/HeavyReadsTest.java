package io.rafttsdb.node.query;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.Slow;
import java.io.BufferedReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Several reads at a time that each want most of a small heap, or more than there is. */
@Slow
final class HeavyReadsTest {

  private static final Duration LIMIT = Duration.ofMinutes(2);
  private static final long NOW_S = ReadServer.NOW_MS / 1000;

  private final HttpClient client = HttpClient.newHttpClient();
  private Process process;
  private String api;

  @BeforeEach
  void start() throws Exception {
    process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                SmallServer.HEAP,
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:+ExitOnOutOfMemoryError",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-cp",
                System.getProperty("java.class.path"),
                SmallServer.class.getName())
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    BufferedReader output = process.inputReader(UTF_8);
    String line = output.readLine();
    while (line != null && !line.matches("[0-9]+")) {
      line = output.readLine();
    }
    assertThat(line).as("the port that it listens on").isNotNull();
    api = "http://localhost:" + line + "/api/v1/";
  }

  @AfterEach
  void stop() {
    client.close();
    process.destroyForcibly();
  }

  private CompletableFuture<HttpResponse<String>> range(String query, int steps) {
    long startS = NOW_S - 600;
    String question =
        ReadServer.encoded(
            "query=" + query, "start=" + startS, "end=" + NOW_S, "step=" + (600.0 / (steps - 1)));
    URI uri = URI.create(api + "query_range?" + question);
    HttpRequest request = HttpRequest.newBuilder(uri).timeout(LIMIT).build();
    return client.sendAsync(request, BodyHandlers.ofString(UTF_8));
  }

  @Test
  void allAreAnsweredAndTheProcessLives() throws Exception {
    List<CompletableFuture<HttpResponse<String>>> large = new ArrayList<>();
    for (String query : List.of("m * 2", "sort(m) + on (id) m", "quantile by (x) (0.9, m)", "m")) {
      large.add(range(query, 10_900));
      large.add(range(query, 400));
    }
    Set<Integer> statuses = new TreeSet<>();
    for (CompletableFuture<HttpResponse<String>> each : large) {
      HttpResponse<String> response = each.get(LIMIT.toSeconds(), TimeUnit.SECONDS);
      statuses.add(response.statusCode());
    }
    assertThat(statuses).isSubsetOf(200, 422, 503).contains(200);
    HttpResponse<String> alone = range("m * 2", 10_900).get();
    assertThat(alone.statusCode()).isEqualTo(422);
    assertThat(alone.body()).contains("0 steps of 3000 series", "249 MiB", "-Xmx");
    assertThat(range("count(m)", 2).get().body()).contains("\"" + SmallServer.SERIES + "\"");
    assertThat(process.isAlive()).isTrue();
  }
}
