package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.promql.RandomData;
import io.rafttsdb.promql.RandomQueries;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Seeds;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Floats, stale markers and native histograms in three nodes with two shards, in the Head, in
 * blocks of both encodings, out of order and partly deleted; and a Prometheus that has nothing by
 * itself. It answers queries by remote read as a node answers them, whether it gets chunks or
 * samples.
 */
@Nightly
class RemoteReadTest {

  private static final long DATA_SEED = 20_261_125;
  private static final long BEGIN_MS = 1_700_000_100_000L;
  private static final long MINUTE_MS = 60_000;
  private static final int QUERIES = 60;

  /** Of a series with more bytes of chunks than a frame of the stream has. */
  private static final long LONG_INTERVAL_MS = 8;

  private static final Duration SETTLED_MAX = Duration.ofSeconds(60);

  /** Where equal values leave a choice, or a label is made of a number's last digits. */
  private static final String KNOWN = ".*(topk|bottomk|count_values|limitk|limit_ratio).*";

  /**
   * Series that are asked for by chunks alone: of samples Prometheus's reader loses the bounds of
   * custom buckets, and takes float histograms for others, and fails.
   */
  private static final String CHUNKED = "{__name__=~\"chunked.+\"}";

  private static final String ALL = "{__name__=~\".+\",__name__!~\"chunk.+|long\"}";

  @RegisterExtension final Workshop workshop = new Workshop();

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @Test
  void aPrometheusAnswersByRemoteReadLikeANode() throws Exception {
    Path program = Prometheus.programOrSkip();
    Cluster cluster =
        workshop
            .cluster(
                3,
                "shards = 2",
                "storage.min-block-duration = 5m",
                "storage.out-of-order-window = 20m",
                "admin-api = true",
                "enable-feature = promql-experimental-functions")
            .start();
    BlockEncodings.set(cluster.node(1), BlockEncoding.DENSE);
    store(cluster.node(1).http());
    awaitBlocks(cluster);
    for (int shard = 0; shard < cluster.shards(); shard++) {
      BlockEncodings.awaitMix(cluster.node(3), shard);
    }
    delete(cluster.node(2).http());
    URI node = cluster.node(3).http();
    SamplesOnlyProxy proxy = workshop.use(new SamplesOnlyProxy(cluster.node(2).http()));
    URI byChunks = workshop.use(Prometheus.startAsReader(workshop, program, "chunks", node)).http();
    URI bySamples =
        workshop.use(Prometheus.startAsReader(workshop, program, "samples", proxy.http())).http();

    List<String> differences = new ArrayList<>();
    int withResult = 0;
    List<Map<String, String>> questions = questions();
    for (Map<String, String> question : questions) {
      String path =
          question.containsKey("match[]")
              ? "/api/v1/series"
              : question.containsKey("step") ? "/api/v1/query_range" : "/api/v1/query";
      ApiAnswer expected = ApiAnswer.of(client, node, path, question);
      withResult += expected.hasResult() ? 1 : 0;
      List<URI> able =
          question.toString().contains("chunked")
              ? List.of(byChunks)
              : List.of(byChunks, bySamples);
      for (URI prometheus : able) {
        ApiAnswer actual = ApiAnswer.of(client, prometheus, path, question);
        if (!Agreement.of(Oracle.at(client, prometheus), question, actual, expected).agrees()) {
          differences.add(
              "%s %s %s%n  node        %s%n  by remote read %s"
                  .formatted(
                      prometheus.equals(byChunks) ? "chunks" : "samples",
                      path,
                      question,
                      expected,
                      actual));
        }
      }
    }
    System.out.printf(
        "%d questions, %d with a result, %d reads of samples%n",
        questions.size(), withResult, proxy.answered());
    assertThat(differences.stream().limit(10)).as("%d differ", differences.size()).isEmpty();
    assertThat(withResult).isGreaterThan(questions.size() / 3);
    assertThat(proxy.answered()).isGreaterThan(questions.size() / 2);
  }

  private static List<Map<String, String>> questions() {
    List<Map<String, String>> all = new ArrayList<>();
    for (long seed : Seeds.take(QUERIES).toArray()) {
      String query = RandomQueries.comparable(seed, BEGIN_MS / 1000).query(1 + (int) (seed % 3));
      if (!query.matches(KNOWN)) {
        all.add(seed % 2 == 0 ? instant(query, seed) : range(query, seed));
      }
    }
    for (String query :
        List.of(
            ALL,
            "hist",
            "rate(hist[5m])",
            "histogram_quantile(0.9, sum (rate(hist[3m])))",
            "resets(hist[30m])",
            "changes(hist[30m]) + histogram_count(hist)",
            "sum by (__name__) (last_over_time(" + ALL + "[7m])) or late",
            "avg_over_time(late[10m])",
            "count_over_time(late[20m])",
            "sum_over_time(long[40m])",
            CHUNKED,
            "rate(chunked_floats[4m])",
            "histogram_fraction(0, 1.2, sum(rate(chunked_floats[4m])))",
            "histogram_quantile(0.3, sum(rate(chunked_bounds[5m])))",
            "resets(chunked_bounds[30m])")) {
      all.add(instant(query, 17));
      all.add(range(query, 3));
      all.add(range(query, 11));
    }
    all.add(instant("sum_over_time(long[40m])", 39));
    all.add(instant(ALL + "[40m]", 20));
    all.add(instant("hist[12m] offset 5m", 20));
    all.add(instant(CHUNKED + "[40m]", 20));
    for (String selector : List.of(ALL, CHUNKED, "hist", "{a=\"1\",b!=\"x\"}")) {
      Map<String, String> series = new LinkedHashMap<>();
      series.put("match[]", selector);
      series.put("start", String.valueOf(BEGIN_MS / 1000));
      series.put("end", String.valueOf((BEGIN_MS + RandomData.LENGTH_MS) / 1000));
      all.add(series);
    }
    return all;
  }

  private static Map<String, String> instant(String query, long minute) {
    Map<String, String> question = new LinkedHashMap<>();
    question.put("query", query);
    question.put("time", String.valueOf((BEGIN_MS + minute % 40 * MINUTE_MS) / 1000));
    return question;
  }

  private static Map<String, String> range(String query, long minute) {
    Map<String, String> question = new LinkedHashMap<>();
    question.put("query", query);
    question.put("start", String.valueOf((BEGIN_MS + minute % 30 * MINUTE_MS) / 1000));
    question.put("end", String.valueOf((BEGIN_MS + (minute % 30 + 12) * MINUTE_MS) / 1000));
    question.put("step", "37s");
    return question;
  }

  /** Minute by minute, since the Head is cut meanwhile; some series with samples out of order. */
  private void store(URI node) throws Exception {
    Map<Long, WriteBody> minutes = new TreeMap<>();
    RandomData.fill(
        DATA_SEED,
        new RandomData.Sink() {
          @Override
          public void add(Labels labels, long timeMs, long valueBits) {
            Map<String, String> map = new LinkedHashMap<>();
            labels.forEach(map::put);
            minute(minutes, timeMs).sample(map, BEGIN_MS + timeMs, valueBits);
          }

          @Override
          public void add(Labels labels, long timeMs, NativeHistogram histogram) {
            // Those of HistogramSeries are sent.
          }
        });
    for (HistogramSeries.Kind kind : HistogramSeries.Kind.values()) {
      for (int n = 0; n < 2; n++) {
        HistogramSeries histograms = new HistogramSeries(kind, DATA_SEED + n);
        Map<String, String> labels = new LinkedHashMap<>();
        labels.put("__name__", kind.metric());
        labels.put("n", String.valueOf(n));
        for (long timeMs = 0; timeMs < RandomData.LENGTH_MS; timeMs += 15_000) {
          minute(minutes, timeMs).histogram(labels, histograms.next(BEGIN_MS + timeMs));
        }
      }
    }
    for (int n = 0; n < 4; n++) {
      Map<String, String> labels = Map.of("__name__", "late", "n", String.valueOf(n));
      Map<String, String> sorted = new TreeMap<>(labels);
      for (long timeMs = 0; timeMs < RandomData.LENGTH_MS; timeMs += 20_000) {
        long sentMs = timeMs / 20_000 % 3 == n ? timeMs + 7 * MINUTE_MS : timeMs;
        if (sentMs < RandomData.LENGTH_MS) {
          minute(minutes, sentMs)
              .sample(sorted, BEGIN_MS + timeMs, Double.doubleToRawLongBits((double) (timeMs + n)));
        }
      }
    }
    SplittableRandom random = new SplittableRandom(DATA_SEED);
    Map<String, String> labels = Map.of("__name__", "long");
    for (long timeMs = 0; timeMs < RandomData.LENGTH_MS; timeMs += LONG_INTERVAL_MS) {
      minute(minutes, timeMs)
          .sample(labels, BEGIN_MS + timeMs, Double.doubleToRawLongBits(random.nextDouble()));
    }
    for (WriteBody body : minutes.values()) {
      var answer = body.send(client, node);
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(204);
    }
  }

  private static WriteBody minute(Map<Long, WriteBody> minutes, long timeMs) {
    return minutes.computeIfAbsent(timeMs / MINUTE_MS, _ -> new WriteBody());
  }

  /** Until some blocks are there, on all nodes, of both shards. */
  private static void awaitBlocks(Cluster cluster) {
    Awaitility.await("blocks of both shards on all nodes")
        .atMost(SETTLED_MAX)
        .pollInterval(Duration.ofMillis(250))
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> {
          for (NodeProcess node : cluster.nodes()) {
            for (int shard = 0; shard < cluster.shards(); shard++) {
              String blocks = node.get("/api/v1/cluster/blocks?shard=" + shard).body();
              if (!blocks.contains("\"checksum\"") || blocks.contains("\"here\":false")) {
                return false;
              }
            }
          }
          return true;
        });
  }

  private void delete(URI node) throws IOException, InterruptedException {
    String form =
        "match%5B%5D="
            + URLEncoder.encode(
                "{__name__=~\"g|late|hist|chunked_floats\",n!=\"1\"}", StandardCharsets.UTF_8)
            + "&start="
            + (BEGIN_MS + 4 * MINUTE_MS) / 1000
            + "&end="
            + (BEGIN_MS + 6 * MINUTE_MS) / 1000;
    var answer =
        client.send(
            HttpRequest.newBuilder(node.resolve("/api/v1/admin/tsdb/delete_series"))
                .header("Content-Type", "application/x-www-form-urlencoded")
                .POST(BodyPublishers.ofString(form))
                .build(),
            BodyHandlers.ofString());
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(204);
  }
}
