package io.rafttsdb.bench;

import com.typesafe.config.Config;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.SampleStream;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.testing.LiveFiles;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * {@code benchmarks/run disk}: the bytes per sample of each data set as one XOR block, as one dense
 * block, and in VictoriaMetrics. Fails unless a node returns every sample bit for bit.
 */
final class DiskBenchmark {

  /**
   * The next 21 days are in one of VictoriaMetrics's partitions, and in one of our longest blocks.
   */
  private static final long START_MS = Instant.parse("2026-01-06T00:00:00Z").toEpochMilli();

  /** Between the data sets in a node: their blocks never merge, and are all aligned alike. */
  private static final long DISTANCE_MS = Duration.ofDays(128).toMillis();

  private static final int GENERATED_SERIES = 200;
  private static final int GENERATED_STEPS =
      (int) (Duration.ofDays(1).toMillis() / Workload.STEP_MS);
  private static final int SERIES_PER_REQUEST = 50;
  private static final int MERGE_ATTEMPTS_MAX = 30;

  /** Longer than VictoriaMetrics caches its metrics. */
  private static final int MERGE_PAUSE_SECONDS = 2;

  private DiskBenchmark() {}

  /** Bytes on disk; the total includes the index. */
  private record Size(long total, long index) {}

  public static void main(String[] arguments) throws Exception {
    Arguments given = Arguments.parse(arguments, "--data-sets", "--data");
    Path data = given.path("--data", "data");
    Optional<Path> recorded = given.text("--data-sets").map(Path::of);
    List<SampleSet> sets = new ArrayList<>();
    if (recorded.isPresent()) {
      sets.addAll(load(recorded.get()));
    } else {
      System.out.println("Measuring only the generated set; --data-sets DIR adds recorded ones.");
    }
    sets.add(SampleSet.generate(GENERATED_SERIES, GENERATED_STEPS, START_MS));
    Contender peer = new Contender.VictoriaMetrics(1);
    boolean hasPeer = peer.takesPart();
    System.out.println("| data set | series | samples | XOR | dense | VictoriaMetrics |");
    System.out.println("|---|---:|---:|---:|---:|---:|");
    try (RunningContender xor = startNode(BlockEncoding.PROMETHEUS, data);
        RunningContender dense = startNode(BlockEncoding.DENSE, data)) {
      for (int i = 0; i < sets.size(); i++) {
        SampleSet set = sets.get(i);
        SampleSet apart = set.startingOn(START_MS - i * DISTANCE_MS);
        Path blocks = apart.writeBlock(data.resolve("import"));
        System.out.printf(
            Locale.ROOT,
            "| `%s` | %,d | %,d | %s | %s | %s |%n",
            set.name(),
            set.series().size(),
            set.sampleCount(),
            cell(set, inNode(apart, blocks, xor, BlockEncoding.PROMETHEUS)),
            cell(set, inNode(apart, blocks, dense, BlockEncoding.DENSE)),
            hasPeer ? cell(set, inVictoriaMetrics(set, peer, data)) : "");
      }
    }
    System.out.println("Bytes per sample with the index; in brackets the index alone.");
    System.out.println("raft-tsdb returned every sample bit for bit, from both encodings.");
  }

  private static List<SampleSet> load(Path directory) throws IOException {
    List<SampleSet> sets = new ArrayList<>();
    if (Files.isDirectory(directory)) {
      try (Stream<Path> files = Files.list(directory)) {
        for (Path file : files.sorted().toList()) {
          if (file.toString().endsWith(SampleSet.SUFFIX)) {
            sets.add(SampleSet.read(file).startingOn(START_MS));
          }
        }
      }
    }
    if (sets.isEmpty()) {
      throw new IllegalArgumentException(
          "--data-sets: found no *"
              + SampleSet.SUFFIX
              + " in "
              + directory
              + "; name a directory of recorded sets, or leave the option out");
    }
    return sets;
  }

  private static String cell(SampleSet set, Size size) {
    double samples = (double) set.sampleCount();
    return String.format(Locale.ROOT, "%.3f (%.3f)", size.total / samples, size.index / samples);
  }

  private static RunningContender startNode(BlockEncoding encoding, Path data)
      throws IOException, InterruptedException {
    return RunningContender.start(
        new Contender.RaftTsdb(1, /* isBaseline= */ false, encoding, 1, /* hasTenants= */ false),
        data);
  }

  /** The set must be older than all that the node has. */
  private static Size inNode(
      SampleSet set, Path source, RunningContender node, BlockEncoding encoding)
      throws IOException, InterruptedException {
    NodeBlocks blocks = new NodeBlocks(node.url());
    List<? extends Config> before = blocks.list();
    blocks.importFrom(source);
    List<? extends Config> added =
        blocks.list().stream().filter(block -> !before.contains(block)).toList();
    if (added.size() != 1 || !added.getFirst().getString("encoding").equals(encoding.toString())) {
      throw new IllegalStateException(
          set.name() + ": expected one " + encoding + " block, got " + added);
    }
    checkSamples(set, node.url().resolve("/"), added.getFirst().getLong("maxTimeMs"));
    Path block =
        node.data().resolve("node1/shard-0/blocks").resolve(added.getFirst().getString("ulid"));
    return new Size(bytes(block, _ -> true), Files.size(block.resolve("index")));
  }

  private static void checkSamples(SampleSet set, URI node, long endMs)
      throws IOException, InterruptedException {
    Map<Map<String, String>, SampleSet.Series> missing = new HashMap<>();
    set.series().forEach(series -> missing.put(series.labels(), series));
    ReadQuery all = new ReadQuery(0, endMs, List.of(Matcher.regex(TimeSeries.METRIC_NAME, ".+")));
    ReadOptions patient = new ReadOptions(Consistency.LINEARIZABLE, Duration.ofMinutes(2));
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(node)));
        SampleStream stream = client.stream(all, patient)) {
      while (stream.nextSeries()) {
        SampleSet.Series expected = missing.remove(stream.labels());
        List<Sample> samples = new ArrayList<>();
        while (stream.next()) {
          samples.add(Sample.ofBits(stream.timestampMs(), stream.valueBits()));
        }
        if (expected == null || !samples.equals(expected.samples())) {
          throw new IllegalStateException(set.name() + ": wrong samples in " + stream.labels());
        }
      }
    }
    if (!missing.isEmpty()) {
      throw new IllegalStateException(set.name() + ": " + missing.size() + " series are missing");
    }
  }

  private static Size inVictoriaMetrics(SampleSet set, Contender peer, Path data)
      throws IOException, InterruptedException {
    RunningContender server = RunningContender.start(peer, data);
    try (server;
        HttpConnection connection = new HttpConnection(server.url())) {
      for (List<SampleSet.Series> batch :
          set.series().stream().gather(Gatherers.windowFixed(SERIES_PER_REQUEST)).toList()) {
        List<TimeSeries> series =
            batch.stream().map(each -> new TimeSeries(each.labels(), each.samples())).toList();
        byte[] body = RemoteWriteRequest.of(series).body();
        connection.send(body);
        int _ = connection.awaitStored(body);
      }
      forceMerge(server.url());
    }
    // Stopping it has flushed the index. Its caches and JSON files are not counted.
    Predicate<String> isPart = file -> file.endsWith(".bin") && !file.contains("/cache/");
    return new Size(
        bytes(server.data(), isPart),
        bytes(server.data(), isPart.and(file -> file.contains("/indexdb/"))));
  }

  private static void forceMerge(URI server) throws IOException, InterruptedException {
    for (int attempt = 0; attempt < MERGE_ATTEMPTS_MAX; attempt++) {
      String _ = HttpConnection.get(server, "/internal/force_flush");
      String _ = HttpConnection.get(server, "/internal/force_merge");
      TimeUnit.SECONDS.sleep(MERGE_PAUSE_SECONDS);
      RunningContender.Scrape metrics = RunningContender.Scrape.of(server);
      if (metrics.value("vm_active_force_merges") == 0
          && metrics.value("vm_parts\\{type=\"storage/\\w+\"}") == 1) {
        return;
      }
    }
    throw new IOException(
        "VictoriaMetrics did not merge into one part; is the data set longer than a month?");
  }

  private static long bytes(Path top, Predicate<String> isCounted) throws IOException {
    return LiveFiles.below(top).stream()
        .filter(file -> isCounted.test(top.relativize(file).toString()))
        .mapToLong(file -> file.toFile().length())
        .sum();
  }
}
