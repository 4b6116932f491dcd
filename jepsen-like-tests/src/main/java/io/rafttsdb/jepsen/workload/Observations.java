package io.rafttsdb.jepsen.workload;

import com.typesafe.config.Config;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.jepsen.NodeProcess;
import io.rafttsdb.jepsen.RaftLogFile;
import io.rafttsdb.jepsen.RaftLogFiles;
import io.rafttsdb.jepsen.history.Action;
import io.rafttsdb.jepsen.history.History.Operation;
import io.rafttsdb.jepsen.history.History.Operation.Outcome;
import io.rafttsdb.jepsen.history.Recorder;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Records what must be equal on all nodes (state hashes, block files, log entries and query
 * results) and the nodes' resource usage.
 */
public final class Observations {

  private static final Duration DEADLINE = Duration.ofSeconds(30);
  private static final Duration SETTLED_MAX = Duration.ofSeconds(90);
  private static final Duration QUIET = Duration.ofSeconds(3);
  private static final String BLOCKS = "/api/v1/cluster/blocks";
  private static final String NOTHING_UNDER_WAY = "\"compactions\" : [ ]";
  private static final String ULID_LETTERS = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
  private static final int ENTRIES_TOGETHER = 100;

  private final Recorder recorder;
  private final HttpClient http;
  private final RandomGenerator random;

  Observations(Recorder recorder, HttpClient http, RandomGenerator random) {
    this.recorder = recorder;
    this.http = http;
    this.random = random;
  }

  private void add(String node, String subject, String value) {
    long nowNs = recorder.nowNs();
    Action observed = new Action.Observed(subject, value);
    recorder.add(new Operation("observer", observed, Outcome.OK, nowNs, nowNs, node, ""));
  }

  /** Has all nodes hash their state at the same log index. */
  public void states(List<NodeProcess> nodes) throws IOException, InterruptedException {
    String name = "01" + letters(24);
    for (NodeProcess node : nodes) { // only the leader accepts it
      NodeHttp.of(node, http).post("/api/v1/cluster/freeze?name=" + name, DEADLINE);
    }
    for (NodeProcess node : nodes) {
      try {
        Awaitility.await().atMost(DEADLINE).until(() -> hash(node, name).isPresent());
      } catch (ConditionTimeoutException e) {
        continue; // it was still hashing another state, and skips this one
      }
      add(node.name(), "the state at " + name, hash(node, name).orElseThrow());
    }
  }

  private Optional<String> hash(NodeProcess node, String name)
      throws IOException, InterruptedException {
    return NodeHttp.of(node, http)
        .get("/api/v1/cluster/check", "", DEADLINE)
        .body()
        .lines()
        .filter(line -> line.contains(name))
        .findFirst();
  }

  private String letters(int count) {
    StringBuilder text = new StringBuilder();
    for (int i = 0; i < count; i++) {
      text.append(ULID_LETTERS.charAt(random.nextInt(ULID_LETTERS.length())));
    }
    return text.toString();
  }

  /** Records the resource usage of the node processes. */
  public void hygiene(List<NodeProcess> nodes) throws IOException {
    new Usage(recorder).measure(nodes);
  }

  /**
   * Waits until no block is being cut, built, merged or dropped, and all nodes list the same
   * blocks.
   */
  public void awaitSettledBlocks(List<NodeProcess> nodes) {
    Awaitility.await("all nodes have the same blocks")
        .atMost(SETTLED_MAX)
        .pollInterval(Duration.ofMillis(250))
        .during(QUIET)
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> {
          Set<String> answers = new HashSet<>();
          for (NodeProcess node : nodes) {
            answers.add(NodeHttp.of(node, http).get(BLOCKS, "", DEADLINE).body());
          }
          return answers.size() == 1 && answers.iterator().next().contains(NOTHING_UNDER_WAY);
        });
  }

  /** Hashes the on-disk files of each block that a majority has certified. */
  public void blocks(List<NodeProcess> nodes) throws IOException, InterruptedException {
    for (NodeProcess node : nodes) {
      Config listed = NodeHttp.of(node, http).get(BLOCKS, "", DEADLINE).json();
      for (Config block : listed.getConfigList("blocks")) {
        String ulid = block.getString("ulid");
        Path directory = node.data().resolve("shard-0/blocks").resolve(ulid);
        if (block.getBoolean("here") && block.hasPath("checksum") && Files.exists(directory)) {
          add(node.name(), "block " + ulid, hash(directory));
        }
      }
    }
  }

  private static String hash(Path block) throws IOException {
    MessageDigest digest = sha256();
    try (Stream<Path> files = Files.walk(block)) {
      for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
        if (file.endsWith("index") || file.startsWith(block.resolve("chunks"))) {
          digest.update(Files.readAllBytes(file));
        }
      }
    }
    return HexFormat.of().formatHex(digest.digest());
  }

  /** Hashes the committed entries in the logs of stopped nodes, in fixed-size groups. */
  public void logs(List<NodeProcess> nodes) throws IOException {
    for (NodeProcess node : nodes) {
      RaftLogFiles files = new RaftLogFiles(node.data());
      long committed = files.commitMark();
      Map<Long, MessageDigest> digests = new HashMap<>();
      Map<Long, Integer> counts = new HashMap<>();
      for (Path segment : files.segments()) {
        RaftLogFile log = RaftLogFile.read(segment);
        for (RaftLogFile.LogRecord each : log.records()) {
          if (each.index() <= committed) {
            long group = each.index() / ENTRIES_TOGETHER;
            digests.computeIfAbsent(group, g -> sha256()).update(log.bytes(each));
            counts.merge(group, 1, Integer::sum);
          }
        }
      }
      new TreeMap<>(digests)
          .forEach((group, digest) -> {
            if (counts.getOrDefault(group, 0) == ENTRIES_TOGETHER) {
              String from = Long.toString(group * ENTRIES_TOGETHER);
              add(
                  node.name(),
                  ENTRIES_TOGETHER + " log entries from " + from,
                  HexFormat.of().formatHex(digest.digest()));
            }
          });
    }
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Evaluates PromQL on each node, and with a model over the raw samples of the first node. */
  public void queries(List<NodeProcess> nodes) throws IOException, InterruptedException {
    List<TimeSeries> samples;
    try (NodeReader reader = new NodeReader("model", nodes.getFirst().http())) {
      samples = reader.read(CounterClient.query(), Consistency.LINEARIZABLE, DEADLINE).series();
    }
    long endMs =
        samples.stream()
            .flatMap(series -> series.samples().stream())
            .mapToLong(Sample::timestampMs)
            .max()
            .orElse(0);
    for (QueryModel model : QueryModel.ALL) {
      add("model", model.query(), text(model.evaluate(samples)));
      for (NodeProcess node : nodes) {
        NodeHttp.Answer answer =
            NodeHttp.of(node, http)
                .get(
                    String.format(
                        Locale.ROOT,
                        "/api/v1/query?time=%d&query=%s",
                        endMs / 1000 + 1,
                        NodeHttp.encoded(model.query())),
                    "",
                    DEADLINE);
        if (!answer.isOk()) {
          throw new IOException(node.name() + ": " + answer.status() + " " + answer.body());
        }
        SortedMap<String, Double> found = new TreeMap<>();
        for (Config each : answer.json().getConfigList("data.result")) {
          String key = each.hasPath("metric.key") ? each.getString("metric.key") : "";
          found.put(key, Double.valueOf(each.getStringList("value").get(1)));
        }
        add(node.name(), model.query(), text(found));
      }
    }
  }

  private static String text(Map<String, Double> values) {
    StringBuilder text = new StringBuilder();
    values.forEach((key, value) -> text.append(String.format(Locale.ROOT, "%s=%s ", key, value)));
    return text.toString();
  }

  /**
   * A query with an exact result, and an independent way to compute it from each series' raw
   * samples. Relies on counter values ascending.
   */
  record QueryModel(String query, ToDoubleFunction<List<Sample>> function) {

    static final List<QueryModel> ALL =
        List.of(
            new QueryModel("count_over_time(jepsen_counter[1d])", List::size),
            new QueryModel(
                "last_over_time(jepsen_counter[1d])", samples -> samples.getLast().value()),
            new QueryModel(
                "max by (key) (max_over_time(jepsen_counter[1d]))",
                samples -> samples.stream().mapToDouble(Sample::value).max().orElse(0)),
            new QueryModel(
                "sum by (key) (changes(jepsen_counter[1d]))", samples -> samples.size() - 1),
            new QueryModel(
                "max_over_time(jepsen_counter[1d]) - min_over_time(jepsen_counter[1d])",
                samples -> samples.getLast().value() - samples.getFirst().value()));

    /** The value of each series, by its key. */
    SortedMap<String, Double> evaluate(List<TimeSeries> all) {
      SortedMap<String, Double> values = new TreeMap<>();
      for (TimeSeries series : all) {
        if (!series.samples().isEmpty()) {
          values.put(
              series.labels().getOrDefault("key", ""), function.applyAsDouble(series.samples()));
        }
      }
      return values;
    }
  }

  /** Measures the resource usage of node processes through {@code /proc}. */
  record Usage(Recorder recorder) {

    private static final int DESCRIPTORS_MAX = 600;
    private static final int LINES_PER_MINUTE_MAX = 600;

    /** The nodes' heap and direct memory limits, plus 256 MiB for everything else. */
    private static final int MEMORY_MAX_MIB = 320 + 192 + 256;

    /** How long an aborted query or transfer may keep a file open. */
    private static final Duration RELEASE_MAX = Duration.ofSeconds(60);

    private static final double NS_PER_MINUTE = 60e9;

    void measure(List<NodeProcess> nodes) throws IOException {
      for (NodeProcess node : nodes) {
        Path process = Path.of("/proc", Long.toString(node.pid()));
        add(node, "deleted files still in use", awaitFewestDeleted(process), 0);
        add(node, "open files and connections", descriptors(process).size(), DESCRIPTORS_MAX);
        add(node, "MiB of memory", anonymousMib(process), MEMORY_MAX_MIB);
        double minutes = recorder.nowNs() / NS_PER_MINUTE;
        long lines = (long) (node.output().lines().count() / Math.max(1, minutes));
        add(node, "lines logged a minute", lines, LINES_PER_MINUTE_MAX);
      }
    }

    private void add(NodeProcess node, String subject, long value, long max) {
      long nowNs = recorder.nowNs();
      Action measured = new Action.Measured(subject, value, max);
      recorder.add(new Operation("observer", measured, Outcome.OK, nowNs, nowNs, node.name(), ""));
    }

    private static long awaitFewestDeleted(Path process) throws IOException {
      try {
        Awaitility.await().atMost(RELEASE_MAX).until(() -> deleted(process).isEmpty());
      } catch (ConditionTimeoutException e) {
        System.out.println("deleted, and still in use: " + deleted(process));
      }
      return deleted(process).size();
    }

    /** Deleted data files that the node still has open or mapped. */
    private static List<String> deleted(Path process) throws IOException {
      try (Stream<String> maps = Files.lines(process.resolve("maps"))) {
        return Stream.concat(descriptors(process).stream(), maps)
            .filter(line -> line.contains("/data/") && line.endsWith("(deleted)"))
            .toList();
      }
    }

    private static List<String> descriptors(Path process) throws IOException {
      try (Stream<Path> open = Files.list(process.resolve("fd"))) {
        return open.map(Usage::target).toList();
      }
    }

    private static String target(Path descriptor) {
      try {
        return Files.readSymbolicLink(descriptor).toString();
      } catch (IOException e) {
        return "closed meanwhile";
      }
    }

    private static long anonymousMib(Path process) throws IOException {
      try (Stream<String> status = Files.lines(process.resolve("status"))) {
        String line = status.filter(each -> each.startsWith("RssAnon:")).findFirst().orElseThrow();
        return Long.parseLong(line.replaceAll("\\D", "")) >> 10;
      }
    }
  }
}
