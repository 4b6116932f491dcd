package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.Program.Run;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Gives a cluster a bit of everything, and remembers its samples: blocks of both encodings older
 * than the configured retention, a longer retention, a pending delete, a retention filter with its
 * mark, a rule, and full chunks in the Head.
 */
final class KnownHistory {

  static final String CONFIGURATION = "admin-api = true\nstorage.retention-time = 15d";

  static final int BLOCK_SERIES = 40;

  private static final long DAY_MS = Duration.ofDays(1).toMillis();
  private static final int LIVE_SERIES = 3;

  /** A sample's value is its series' number, so a query's answer needs no labels. */
  private static final Pattern POINT = Pattern.compile("\\[(\\d+),\"([^\"]+)\"]");

  record Point(long timestampMs, String value) {}

  final Set<Point> samples = new HashSet<>();
  final Set<Point> deleted = new HashSet<>();

  /** Of the first sample in the Head: an hour ago, in whole seconds. */
  final long liveFromMs = (System.currentTimeMillis() / 1000 - 3600) * 1000;

  private final NodesInProcess nodes;
  private final Path directory;
  private long nextMs = liveFromMs;

  KnownHistory(NodesInProcess nodes, Path directory) {
    this.nodes = nodes;
    this.directory = directory;
  }

  void begin() throws Exception {
    Path rules =
        Files.writeString(
            directory.resolve("kept.yaml"),
            "groups:\n- name: g\n  interval: 1d\n  rules:\n  - alert: KeptRule\n    expr: never > 0\n");
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> run(0, "rules", "load", rules.toString()).exitCode() == 0);
    succeed(0, "settings", "retention_time=100d");
    succeed(0, "settings", "block_encoding=dense");
    importBlock(80);
    succeed(0, "settings", "block_encoding=prometheus");
    succeed(0, "settings", "--yes", "retention_filter=never{}:10d");
    importBlock(60);
    String delete = "/api/v1/admin/tsdb/delete_series?match%5B%5D=m%7Bn%3D%2210%22%7D";
    assertThat(nodes.post(0, delete, new byte[0]).statusCode()).isEqualTo(204);
    samples.stream().filter(point -> point.value.equals("10")).forEach(deleted::add);
    samples.removeAll(deleted);
    write(0, 400);
  }

  /** Blocks this far apart are never merged. */
  void importBlock(int daysAgo) throws Exception {
    long startMs = (liveFromMs / DAY_MS - daysAgo) * DAY_MS;
    List<String> lines = new ArrayList<>();
    for (int series = 10; series < 10 + BLOCK_SERIES; series++) {
      for (long timeMs = startMs; timeMs < startMs + 5000; timeMs += 1000) {
        lines.add("m{n=\"" + series + "\"} " + series + " " + timeMs);
        samples.add(new Point(timeMs, Integer.toString(series)));
      }
    }
    succeed(0, "import", Files.write(directory.resolve(daysAgo + ".prom"), lines).toString());
  }

  /** Writes one log entry with this many samples of each live series. */
  void write(int node, int count) throws Exception {
    List<TimeSeries> request = new ArrayList<>();
    for (int series = 0; series < LIVE_SERIES; series++) {
      List<Sample> written = new ArrayList<>();
      for (int i = 0; i < count; i++) {
        written.add(Sample.of(nextMs + 1000L * i, series));
        samples.add(new Point(nextMs + 1000L * i, Integer.toString(series)));
      }
      request.add(new TimeSeries(Map.of("__name__", "m", "n", "" + series), written));
    }
    nextMs += 1000L * count;
    try (RaftTsdbClient client =
        new RaftTsdbClient(ClientOptions.of(List.of(nodes.uri(node, ""))))) {
      assertThat(client.write(RemoteWriteRequest.of(request), NodesInProcess.LIMIT))
          .isEqualTo(new WriteOutcome.Acknowledged());
    }
  }

  /** All samples that a node has; empty if it answers with 503. */
  Optional<Set<Point>> query(int node) throws Exception {
    HttpResponse<String> answer =
        nodes.get(node, "/api/v1/query?query=m%5B100d%5D&time=" + nextMs / 1000);
    if (answer.statusCode() == 503) {
      return Optional.empty();
    }
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    Set<Point> found = new HashSet<>();
    POINT
        .matcher(answer.body())
        .results()
        .forEach(each -> found.add(new Point(Long.parseLong(each.group(1)) * 1000, each.group(2))));
    return Optional.of(found);
  }

  void assertRuleAndSettingsKept(int node) {
    assertThat(succeed(node, "settings")).contains("100d");
    assertThat(succeed(node, "rules", "list", "--json")).contains("KeptRule");
  }

  Run run(int node, String... command) {
    List<String> words = new ArrayList<>(List.of(command));
    words.addAll(List.of("--url", nodes.uri(node, "").toString()));
    return Program.run(words.toArray(String[]::new));
  }

  String succeed(int node, String... command) {
    Run run = run(node, command);
    assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
    return run.out();
  }
}
