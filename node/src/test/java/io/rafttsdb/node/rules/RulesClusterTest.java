package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.SlotPlan;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.testing.Slow;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes that evaluate rules, as their users see them. */
@Slow
final class RulesClusterTest {

  private static final String RULES =
      """
      groups:
        - name: fast
          interval: 1s
          query_offset: 1s
          rules:
            - record: job:m:double
              expr: 2 * m
            - record: job:m:triple
              expr: job:m:double + on () m
              labels: {by: rule}
            - record: job:m:none
              expr: m > 1e9
      """;

  private static final Pattern SAMPLE = Pattern.compile("\\[([0-9.]+),\"([^\"]+)\"]");

  @TempDir Path directory;

  /** Of two shards, so that some of what is recorded lies in another one than the rules. */
  @Test
  void eachSlotIsRecordedOnceWhateverNodeStops() throws Exception {
    Path file = Files.writeString(directory.resolve("fast.yml"), RULES);
    String more = "shards = 2\nrule_files = [\"" + file + "\"]";
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, more)) {
      nodes.startAll();
      AtomicBoolean isOver = new AtomicBoolean();
      Thread sender = Thread.startVirtualThread(() -> write(nodes, isOver));
      await("the first slots")
          .atMost(NodesInProcess.LIMIT)
          .until(() -> samples(nodes, 0, "job:m:triple").size() >= 3);
      for (int stopped = 0; stopped < 2; stopped++) {
        nodes.stop(stopped);
        int before = samples(nodes, 2, "job:m:triple").size();
        await("slots without node " + stopped)
            .atMost(NodesInProcess.LIMIT)
            .until(() -> samples(nodes, 2, "job:m:triple").size() >= before + 6);
        nodes.start(stopped);
        await().atMost(NodesInProcess.LIMIT).until(() -> nodes.leader() >= 0);
      }
      isOver.set(true);
      sender.join();

      List<Sample> twice = samples(nodes, 1, "job:m:double");
      List<Sample> thrice = samples(nodes, 1, "job:m:triple");
      int count = Math.min(twice.size(), thrice.size()); // the last slot may come between them
      assertThat(count).isGreaterThan(12);
      for (int i = 0; i < count; i++) {
        Sample sample = thrice.get(i);
        assertThat(sample.timeMs).isEqualTo(thrice.getFirst().timeMs + i * 1000L);
        assertThat(twice.get(i)).isEqualTo(new Sample(sample.timeMs, sample.value / 3 * 2));
      }
      assertThat(samples(nodes, 1, "job:m:none")).isEmpty();
    }
  }

  /** Otherwise each slot would be overdue before another node took it over. */
  @Test
  void aGroupIsNotLeftToANodeThatAnswersButIsNotReady() throws Exception {
    Path file = Files.writeString(directory.resolve("fast.yml"), RULES);
    try (NodesInProcess nodes =
        new NodesInProcess(directory, 3, "rule_files = [\"" + file + "\"]")) {
      nodes.startAll();
      GroupKey key = new GroupKey("fast", "fast");
      String first = new SlotPlan(key, 1000, 0, 0).order(List.of("n0", "n1", "n2")).getFirst();
      String leftToFirst = "\"next\":\"" + first + "\"";
      int unready = Integer.parseInt(first.substring(1));
      ShardReader storage = nodes.replica(unready).orElseThrow().storage();
      Callable<List<String>> slot =
          () -> storage.keyValues(key.slotKey()).stream().map(KeyValue::value).toList();
      await()
          .atMost(NodesInProcess.LIMIT)
          .untilAsserted(
              () -> assertThat(slot.call()).singleElement().asString().contains(leftToFirst));

      nodes.beginToStop(unready);
      await()
          .atMost(NodesInProcess.LIMIT)
          .untilAsserted(
              () -> assertThat(slot.call()).singleElement().asString().doesNotContain(leftToFirst));
    }
  }

  @Test
  void rulesAreChangedAndReadOnAnyNode() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 3, "")) {
      nodes.startAll();
      await("a cluster that knows rules")
          .atMost(NodesInProcess.LIMIT)
          .until(() -> post(nodes, 0, "a: b").statusCode() == 400);
      String group =
          """
          name: g
          interval: 1s
          rules:
          - {record: one, expr: vector(1)}
          - {alert: Mistyped, expr: upp == 0}
          """;
      assertThat(post(nodes, 1, group).statusCode()).isEqualTo(202);
      for (int node = 0; node < 3; node++) {
        assertThat(nodes.get(node, "/prometheus/config/v1/rules").body())
            .startsWith("ns:\n- name: g\n");
        int asked = node;
        await("its health")
            .atMost(NodesInProcess.LIMIT)
            .until(() -> nodes.get(asked, "/api/v1/rules").body().contains("\"health\":\"ok\""));
      }
      await().atMost(NodesInProcess.LIMIT).until(() -> !samples(nodes, 0, "one").isEmpty());
      assertThat(nodes.get(0, "/api/v1/rules?type=alert").body())
          .contains("\"lastSeriesFetched\":0", "\"lastQueryTime\":\"20");
      assertThat(nodes.get(0, "/api/v1/rules?type=record").body())
          .as("it reads no series")
          .doesNotContain("lastSeriesFetched");

      assertThat(delete(nodes, 2).statusCode()).isEqualTo(202);
      await("the series ends")
          .atMost(NodesInProcess.LIMIT)
          .until(() -> nodes.get(0, "/api/v1/query?query=one").body().contains("\"result\":[]"));
      assertThat(nodes.get(0, "/config/v1/rules").body()).isEqualTo("{}\n");
      assertThat(nodes.get(0, "/config/v1/rules/ns/g"))
          .extracting(HttpResponse::statusCode, HttpResponse::body)
          .containsExactly(404, "group does not exist\n");
    }
  }

  /** As teams do who take rules from the same source; of many groups, some meet. */
  @Test
  void groupsThatRecordTheSameMetricAtTheSameTimeKeepTheirSeries() throws Exception {
    String first = "g0";
    String second =
        IntStream.range(1, 100_000)
            .mapToObj(i -> "g" + i)
            .filter(name -> slotMs(name) == slotMs(first))
            .findFirst()
            .orElseThrow();
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.startAll();
      for (String name : List.of(first, second)) {
        String group =
            """
            name: NAME
            interval: 1s
            rules: [ { record: both, expr: vector(1), labels: { by: NAME } } ]
            """
                .replace("NAME", name);
        await("a cluster that knows rules")
            .atMost(NodesInProcess.LIMIT)
            .until(() -> post(nodes, 0, group).statusCode() == 202);
      }
      for (String name : List.of(first, second)) {
        String metric = "both%7Bby=%22" + name + "%22%7D";
        await(name).atMost(NodesInProcess.LIMIT).until(() -> samples(nodes, 0, metric).size() >= 6);
        List<Sample> samples = samples(nodes, 0, metric);
        assertThat(samples.getLast().timeMs - samples.getFirst().timeMs)
            .isEqualTo((samples.size() - 1) * 1000L);
      }
    }
  }

  private static long slotMs(String group) {
    return new SlotPlan(new GroupKey("ns", group), 1000, 0, 0).next(null, 1_000_000).slotMs();
  }

  private static HttpResponse<String> post(NodesInProcess nodes, int node, String group)
      throws Exception {
    return nodes.post(
        node, "/config/v1/rules/ns", group.getBytes(UTF_8), "Content-Type", "application/yaml");
  }

  private static HttpResponse<String> delete(NodesInProcess nodes, int node) throws Exception {
    return nodes.delete(node, "/config/v1/rules/ns/g");
  }

  /** The value is that of the second, as a counter would have it. */
  private static void write(NodesInProcess nodes, AtomicBoolean isOver) {
    long first = System.currentTimeMillis() / 1000;
    for (long each = first; !isOver.get(); each++) {
      long second = each;
      await("second " + second)
          .atMost(NodesInProcess.LIMIT)
          .ignoreExceptions() // of a stopped node
          .until(() -> isOver.get() || (isDue(second) && isWritten(nodes, second)));
    }
  }

  private static boolean isDue(long second) {
    return System.currentTimeMillis() >= second * 1000;
  }

  private static boolean isWritten(NodesInProcess nodes, long second) throws Exception {
    int node = nodes.leader();
    return node >= 0
        && nodes.write(node, "m", second * 1000, (int) (second % 1000), Duration.ofSeconds(5))
            instanceof WriteOutcome.Acknowledged;
  }

  private record Sample(long timeMs, double value) {}

  private static List<Sample> samples(NodesInProcess nodes, int node, String metric)
      throws Exception {
    HttpResponse<String> answer =
        await("an answer of node " + node + ", which may be starting")
            .atMost(NodesInProcess.LIMIT)
            .until(
                () -> nodes.get(node, "/api/v1/query?query=" + metric + "%5B10m%5D"),
                each -> each.statusCode() == 200);
    List<Sample> samples = new ArrayList<>();
    Matcher each = SAMPLE.matcher(answer.body());
    while (each.find()) {
      samples.add(
          new Sample(
              Math.round(Double.parseDouble(each.group(1)) * 1000),
              Double.parseDouble(each.group(2))));
    }
    return samples;
  }
}
