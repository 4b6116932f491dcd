package io.rafttsdb.node.activity;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.activity.ActivityTracker.Activity;
import io.rafttsdb.node.activity.ActivityTracker.Unfinished;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.ConnectionLimiter;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.HttpServer.HttpLimits;
import io.rafttsdb.node.http.HttpServer.NodeHooks;
import io.rafttsdb.node.http.OtherSites;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.raft.schedule.LoopFailures;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reading the file while the tracker is open shows what a crash would leave behind. */
final class ActivityTrackerTest {

  private static final Instant NOW = Instant.parse("2026-01-02T03:04:05Z");

  @TempDir Path directory;

  private ActivityTracker open() {
    ActivityTracker tracker = ActivityTracker.open(directory, InstantSource.fixed(NOW));
    tracker.start(new LoopFailures());
    return tracker;
  }

  private Path file() {
    return directory.resolve(ActivityTracker.FILE_NAME);
  }

  private List<String> unfinished() throws IOException {
    return ActivityTracker.read(file()).stream().map(Unfinished::text).toList();
  }

  private List<String> awaitUnfinished(int count) {
    return await().until(this::unfinished, texts -> texts.size() == count);
  }

  /** A request is recorded once before its parameters are known. */
  private String awaitQuery() {
    return await().until(() -> unfinished().toString(), text -> text.contains("query="));
  }

  @Test
  void onlyUnfinishedWorkIsLeftBehind() throws IOException {
    Activity late;
    try (ActivityTracker tracker = open()) {
      Activity first = tracker.begin("the first, which is longer than the third");
      late = tracker.begin("sum(\n  größe)");
      first.close();
      Activity _ = tracker.begin("third");
      await()
          .untilAsserted(() ->
              assertThat(ActivityTracker.read(file()))
                  .containsExactly(
                      new Unfinished(NOW, "third"), new Unfinished(NOW, "sum(   größe)")));
    }
    late.close();
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void longTextsAreTruncatedAndWorkBeyondTheCapacityIsNotRecorded() throws IOException {
    try (ActivityTracker tracker = open()) {
      List<Activity> all = new ArrayList<>();
      for (int i = 0; i <= ActivityTracker.CELLS; i++) {
        all.add(tracker.begin("é".repeat(5000)));
      }
      assertThat(awaitUnfinished(ActivityTracker.CELLS))
          .containsOnly("é".repeat(ActivityTracker.TEXT_BYTES_MAX / 2));
      all.forEach(Activity::close);
      Activity _ = tracker.begin("next");
      await().untilAsserted(() -> assertThat(unfinished()).containsExactly("next"));
    }
  }

  @Test
  void aDamagedFileIsReadAsFarAsItIsIntactAndThenReplaced() throws IOException {
    byte[] left;
    try (ActivityTracker tracker = open()) {
      List.of("damaged", "intact", "cut off").forEach(tracker::begin);
      assertThat(awaitUnfinished(3)).endsWith("cut off");
      left = Files.readAllBytes(file());
    }
    left[18] ^= 1;
    Files.write(file(), Arrays.copyOf(left, 2 * ActivityTracker.CELL_BYTES + 20));
    assertThat(unfinished()).containsExactly("intact");
    try (ActivityTracker _ = open()) {
      assertThat(unfinished()).isEmpty();
    }
  }

  @Test
  void aFileThatCannotBeCreatedFailsNothing() throws IOException {
    Files.createDirectories(file().resolve("in the way"));
    try (ActivityTracker tracker = open()) {
      assertThat(tracker.begin("work")).isSameAs(Activity.NONE);
    }
  }

  @Test
  void aRequestIsRecordedWithItsQueryAndNoSecretUntilItsReplyIsWritten() throws Exception {
    Router router =
        Router.builder()
            .post(
                "/api/v1/query",
                Access.ANYONE,
                _ ->
                    HttpReply.streamed(
                        200,
                        HttpReply.TEXT,
                        out -> out.write(awaitQuery().getBytes(StandardCharsets.UTF_8))))
            .build();
    ConnectionLimiter limiter = new ConnectionLimiter(10, () -> Long.MAX_VALUE);
    try (ActivityTracker tracker = open();
        HttpServer server =
            new HttpServer(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                router,
                HttpLimits.DEFAULT,
                _ -> {},
                null,
                new NodeHooks(
                    null,
                    limiter,
                    () -> false,
                    tracker,
                    OtherSites.NONE,
                    new TenantCheck(() -> ""),
                    Optional::empty));
        HttpClient client = HttpClient.newHttpClient()) {
      String url = "http://127.0.0.1:" + server.address().getPort() + "/api/v1/query";
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(url + "?time=7&p=secret"))
              .header("Authorization", "Bearer secret")
              .header("Content-Type", "application/x-www-form-urlencoded")
              .POST(BodyPublishers.ofString("query=sum%28up%29&token=secret"))
              .build();
      assertThat(client.send(request, BodyHandlers.ofString()).body())
          .isEqualTo(
              "[POST /api/v1/query from 127.0.0.1 with a body of 30 bytes, time=7, query=sum(up)]");
      await().until(() -> unfinished().isEmpty());
    }
  }
}
