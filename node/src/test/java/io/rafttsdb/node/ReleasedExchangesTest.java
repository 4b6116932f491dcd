package io.rafttsdb.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.testing.Integration;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Plays a node of a release: sends its requests to a real node, and expects the replies that the
 * release gave. The head of {@value #SCRIPT} explains the notation.
 */
@Integration
final class ReleasedExchangesTest {

  private static final String SCRIPT = "exchanges.txt";
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{(\\w+)}");

  /** Routes below /api/v1/cluster that no node asks another. */
  private static final Set<String> OF_CLIENTS =
      Set.of(
          "scrub",
          "diagnostics",
          "metrics",
          "placement",
          "scale-out",
          "recover-shard",
          "tenant-rules/{names...}",
          "members/{name}/status",
          "members/{name}/verify/{step}");

  private final Map<String, String> variables = new HashMap<>();

  /** A paragraph of the script. */
  private record Exchange(String text) {

    List<String> lines(String mark) {
      return text.lines()
          .filter(line -> line.startsWith(mark + " "))
          .map(line -> line.substring(mark.length() + 1))
          .toList();
    }

    String joined(String mark) {
      return String.join("\n", lines(mark));
    }

    String requestLine() {
      return lines(">").getFirst();
    }

    Set<String> varying() {
      return Set.of(joined("~").split("\\s", -1));
    }
  }

  @Test
  void aNodeAnswersTheReleasedRequestsAsTheReleaseDid(@TempDir Path directory) throws Exception {
    List<Exchange> exchanges =
        Stream.of(new String(ReleasedMessages.read(SCRIPT), UTF_8).split("\n\n", -1))
            .skip(1)
            .map(Exchange::new)
            .toList();
    try (NodesInProcess node = new NodesInProcess(directory, 1, "admin-api = true");
        HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      node.startAll();
      assertCover(exchanges, node.routes(0));
      takeTheDefaultsOfTheRelease(node.replica(0).orElseThrow());
      node.scaleOut(2);
      variables.put("cluster", node.shards(0).clusterId().toString());
      variables.put("incarnation", node.shards(0).self().incarnation());
      variables.put("http", node.httpOf(0));
      variables.put("raft", node.raftOf(0));
      for (Exchange exchange : exchanges) {
        HttpRequest request = request(exchange, node);
        boolean waits = !exchange.lines("?").isEmpty();
        if (waits) {
          await(exchange.joined("?"))
              .atMost(NodesInProcess.LIMIT)
              .untilAsserted(() -> assertReply(exchange, send(client, request)));
        } else {
          assertReply(exchange, send(client, request));
        }
      }
    }
  }

  /** Not through the API, which would report the settings as ones that a user has chosen. */
  private static void takeTheDefaultsOfTheRelease(ShardReplica replica) {
    SettingsChange change =
        SettingsChange.of(Settings.BLOCK_ENCODING, BlockEncoding.PROMETHEUS)
            .and(Settings.FAILOVER_TIMEOUT, 30_000L);
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() ->
            assertThat(replica.proposals().configure(change)).succeedsWithin(NodesInProcess.LIMIT));
  }

  private static void assertCover(List<Exchange> exchanges, Set<String> routes) {
    for (String route : routes) {
      String[] parts = route.split(" /api/v1/cluster/", 2);
      if (parts.length == 2 && !OF_CLIENTS.contains(parts[1])) {
        String pattern = route.replaceAll("\\{.*?}", "[^/]+") + "(\\?.*)?";
        assertThat(exchanges)
            .withFailMessage("add %s to %s, or to the routes of clients", route, SCRIPT)
            .anyMatch(exchange -> exchange.requestLine().matches(pattern));
      }
    }
  }

  private HttpRequest request(Exchange exchange, NodesInProcess node) throws IOException {
    String[] line = filled(exchange.requestLine()).split(" ", 2);
    HttpRequest.Builder request =
        HttpRequest.newBuilder(node.uri(0, line[1]))
            .method(line[0], HttpRequest.BodyPublishers.ofByteArray(bytes(exchange.joined(">>"))))
            .header("X-Raft-Tsdb-To", self());
    headers(exchange.lines(">")).forEach(request::setHeader);
    return request.build();
  }

  /** A job that takes long is answered with 202, and asked for again. */
  private static HttpResponse<String> send(HttpClient client, HttpRequest request) {
    return await(request.toString())
        .pollDelay(Duration.ZERO)
        .atMost(NodesInProcess.LIMIT)
        .until(
            () -> client.send(request, HttpResponse.BodyHandlers.ofString()),
            reply -> reply.statusCode() != 202);
  }

  private void assertReply(Exchange exchange, HttpResponse<String> reply) throws IOException {
    String shown = exchange.requestLine() + " got " + reply.headers().map() + "\n" + reply.body();
    assertThat(reply.statusCode()).as(shown).hasToString(exchange.lines("<").getFirst());
    for (String line : exchange.lines("=")) {
      String[] capture = line.split(" ", 2);
      var found = Pattern.compile(capture[1]).matcher(reply.body());
      assertThat(found.find()).as("%s in %s", line, shown).isTrue();
      variables.put(capture[0], found.group(1));
    }
    Set<String> varying = exchange.varying();
    assertThat(reply.headers().firstValue("X-Raft-Tsdb-From")).as(shown).contains(self());
    headers(exchange.lines("<"))
        .forEach((name, value) ->
            assertThat(reply.headers().allValues(name))
                .as("%s: %s in %s", name, value, shown)
                .anyMatch(found -> varying.contains(name) || found.equals(value)));
    String released = filled(exchange.joined("<<"));
    if (released.startsWith("{")) {
      assertThat(ReleasedMessages.fields(reply.body(), varying))
          .as(shown)
          .containsAllEntriesOf(ReleasedMessages.fields(released, varying));
    } else if (!varying.contains("body")) {
      assertThat(reply.body().strip()).as(shown).isEqualTo(released);
    }
  }

  private Map<String, String> headers(List<String> head) {
    return head.stream()
        .skip(1)
        .map(line -> filled(line).split(":", 2))
        .collect(Collectors.toMap(header -> header[0], header -> header[1].strip()));
  }

  private byte[] bytes(String body) throws IOException {
    String[] words = body.split(" ", 2);
    return switch (words[0]) {
      case "file" -> ReleasedMessages.read(words[1]);
      case "hex" -> HexFormat.of().parseHex(words[1]);
      default -> filled(body).getBytes(UTF_8);
    };
  }

  private String self() {
    return filled("${cluster} n0 ${incarnation}");
  }

  private String filled(String text) {
    return VARIABLE
        .matcher(text)
        .replaceAll(found -> Objects.requireNonNull(variables.get(found.group(1)), found.group()));
  }
}
