package io.rafttsdb.jepsen;

import static io.rafttsdb.jepsen.RandomAlertGroup.EDIT_STEP;
import static io.rafttsdb.jepsen.RandomAlertGroup.LAST_STEP;
import static io.rafttsdb.jepsen.RandomAlertGroup.SETTLING_STEPS;
import static io.rafttsdb.jepsen.RandomAlertGroup.STEP_MS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.jepsen.RandomAlertGroup.Reader;
import io.rafttsdb.jepsen.StandInAlertmanager.Notice;
import io.rafttsdb.jepsen.nemesis.Scene;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Seeds;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A node and a real Prometheus get the same {@link RandomAlertGroup}s, and must tell their
 * Alertmanagers of the same episodes.
 */
@Nightly
class PrometheusAlertsTest {

  private static final long SEED = Seeds.first();
  private static final int GROUPS = 60;
  private static final int DIFFERENCES_SHOWN = 10;
  private static final Duration LIMIT = Duration.ofSeconds(30);

  /** For the series to be stored, and for a Prometheus to begin writing ALERTS. */
  private static final long LEAD_MS = 5 * STEP_MS;

  /** The end of an episode that nobody has resolved, as of a rule that was removed. */
  private static final long OPEN = Long.MAX_VALUE;

  @RegisterExtension final Workshop workshop = new Workshop();

  private final HttpClient http = workshop.use(HttpClient.newHttpClient());
  private final Queue<Notice> here = new ConcurrentLinkedQueue<>();
  private final Queue<Notice> there = new ConcurrentLinkedQueue<>();
  private final SplittableRandom random = new SplittableRandom(SEED);
  private final List<RandomAlertGroup> groups =
      IntStream.range(0, GROUPS).mapToObj(i -> new RandomAlertGroup(i, random.split())).toList();

  private long beginMs;

  /** How long it took until both had the edited rules. */
  private long editingMs;

  /** A time in which an alert fired, counted from step 0. */
  private record Episode(long startMs, long endMs) {}

  @Test
  void bothNotifyOfTheSameEpisodes() throws Exception {
    Path program = Prometheus.programOrSkip();
    System.out.println("seed " + SEED + "; the rules are in " + workshop.directory());
    NodeProcess node = workshop.cluster(1).start().node(1);
    String settings = "/api/v1/cluster/settings?alertmanagers=" + alertmanager(here);
    assertThat(node.post(settings).statusCode()).isEqualTo(200);
    Path file = rules(Reader.PROMETHEUS, false);
    Prometheus prometheus =
        workshop.use(Prometheus.startAlerting(workshop, program, file, alertmanager(there)));
    put(node, rules(Reader.CLUSTER, false));

    // All samples are stored ahead of their time, so that no evaluation races with a write.
    beginMs = System.currentTimeMillis() + LEAD_MS;
    write(List.of(node.http(), prometheus.http()));
    assumeTrue(System.currentTimeMillis() < beginMs, "too busy to store the series in time");
    awaitStep(EDIT_STEP);
    rules(Reader.PROMETHEUS, true);
    prometheus.reload();
    put(node, rules(Reader.CLUSTER, true));
    editingMs = System.currentTimeMillis() - beginMs - EDIT_STEP * STEP_MS;
    awaitStep(LAST_STEP + SETTLING_STEPS + 1);

    assumeTrue(
        prometheus.ownMetric("prometheus_rule_group_iterations_missed_total") == 0,
        "too busy: the Prometheus has skipped evaluations, and is no oracle");
    await().atMost(LIMIT).untilAsserted(this::assertNoDifferences);
    int episodes = episodes(there).values().stream().mapToInt(List::size).sum();
    double failures = prometheus.ownMetric("prometheus_rule_evaluation_failures_total");
    assertThat(episodes).isGreaterThan(GROUPS);
    assertThat(failures).isPositive();
    System.out.println(episodes + " episodes alike, through " + (long) failures + " failures");
  }

  private URI alertmanager(Queue<Notice> heard) throws IOException {
    return workshop
        .use(new StandInAlertmanager("127.0.0.1", InstantSource.system(), heard::add))
        .address();
  }

  /** Writes the reader's rule file. */
  private Path rules(Reader reader, boolean isEdited) throws IOException {
    String text =
        groups.stream()
            .map(group -> group.yaml(reader, isEdited))
            .collect(Collectors.joining("", "groups:\n", ""));
    Files.writeString(
        workshop.directory().resolve(reader + (isEdited ? "-edited" : "-first") + ".yml"), text);
    return Files.writeString(workshop.directory().resolve(reader + ".yml"), text);
  }

  private void put(NodeProcess node, Path rules) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(node.http().resolve("/config/v1/rules/random"))
            .PUT(BodyPublishers.ofFile(rules))
            .build();
    HttpResponse<String> answer = http.send(request, BodyHandlers.ofString());
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(202);
  }

  private void write(List<URI> receivers) throws InterruptedException {
    RemoteWriteRequest request =
        RemoteWriteRequest.of(
            groups.stream().flatMap(group -> group.series(beginMs).stream()).toList());
    for (URI receiver : receivers) {
      try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(receiver)))) {
        assertThat(client.write(request, LIMIT)).isInstanceOf(WriteOutcome.Acknowledged.class);
      }
    }
  }

  private void awaitStep(int step) {
    Scene.pause(beginMs + step * STEP_MS - System.currentTimeMillis());
  }

  private void assertNoDifferences() throws IOException {
    List<String> differences = differences();
    Path all = Files.write(workshop.directory().resolve("differences.txt"), differences);
    assertThat(differences.stream().limit(DIFFERENCES_SHOWN))
        .as("seed %d: %d alerts differ, see %s", SEED, differences.size(), all)
        .isEmpty();
  }

  private List<String> differences() {
    Map<String, List<Episode>> ours = episodes(here);
    Map<String, List<Episode>> theirs = episodes(there);
    Set<String> alerts = new TreeSet<>(ours.keySet());
    alerts.addAll(theirs.keySet());
    List<String> differences = new ArrayList<>();
    for (String alert : alerts) {
      List<Episode> found = ours.getOrDefault(alert, List.of());
      List<Episode> expected = theirs.getOrDefault(alert, List.of());
      if (found.size() != expected.size()
          || !IntStream.range(0, found.size())
              .allMatch(i -> areAlike(found.get(i), expected.get(i)))) {
        differences.add("\n" + alert + "\n  here       " + found + "\n  Prometheus " + expected);
      }
    }
    return differences;
  }

  private boolean areAlike(Episode one, Episode other) {
    return areAlike(one.startMs, other.startMs) && areAlike(one.endMs, other.endMs);
  }

  /** Within one interval; what the edit causes may also differ by the time that it took. */
  private boolean areAlike(long oneMs, long otherMs) {
    long step = Math.min(oneMs, otherMs) / STEP_MS;
    boolean followsEdit = step >= EDIT_STEP && step <= EDIT_STEP + SETTLING_STEPS;
    return Math.abs(oneMs - otherMs) <= STEP_MS + (followsEdit ? editingMs : 0);
  }

  /** By the alert's labels, in order. */
  private Map<String, List<Episode>> episodes(Queue<Notice> notices) {
    Map<String, Map<Long, Long>> ends = new TreeMap<>();
    for (Notice notice : notices) {
      long endMs = notice.isFiring() ? OPEN : notice.endsAt().toEpochMilli() - beginMs;
      ends.computeIfAbsent(notice.labels().toString(), _ -> new TreeMap<>())
          .merge(notice.startsAt().toEpochMilli() - beginMs, endMs, Math::min);
    }
    Map<String, List<Episode>> episodes = new TreeMap<>();
    ends.forEach((alert, byStart) ->
        episodes.put(
            alert,
            byStart.entrySet().stream()
                .map(each -> new Episode(each.getKey(), each.getValue()))
                .toList()));
    return episodes;
  }
}
