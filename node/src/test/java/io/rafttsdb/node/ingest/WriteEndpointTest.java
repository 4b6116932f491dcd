package io.rafttsdb.node.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.TimeSeries;
import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.Node;
import io.rafttsdb.node.config.ConfigReader;
import io.rafttsdb.node.http.PeerName;
import io.rafttsdb.node.shard.LeaderHints;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.Slow;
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
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Writes into a cluster of three nodes in this process, over real HTTP, and reads them back. */
@Integration
final class WriteEndpointTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final int NODES = 3;
  private static final long NOW = 1_700_000_000_000L;

  private static final String VERSION_2 =
      "application/x-protobuf;proto=io.prometheus.write.v2.Request";

  @TempDir static Path directory;

  private static final List<Node> nodes = new ArrayList<>();
  private static final List<URI> addresses = new ArrayList<>();
  private static final HttpClient http = HttpClient.newHttpClient();

  @BeforeAll
  static void start() throws Exception {
    List<Integer> ports = FreePorts.take(2 * NODES);
    List<String> members = new ArrayList<>();
    for (int i = 0; i < NODES; i++) {
      members.add(
          "{ name = n%d, http = \"127.0.0.1:%d\", raft = \"127.0.0.1:%d\" }"
              .formatted(i, ports.get(2 * i), ports.get(2 * i + 1)));
    }
    for (int i = 0; i < NODES; i++) {
      Path file = directory.resolve("n" + i + ".conf");
      Files.writeString(
          file,
          """
          raft-tsdb {
            name = n%d
            http-address = "127.0.0.1:%d"
            raft-address = "127.0.0.1:%d"
            members = [%s]
            storage.path = "%s"
            self-monitoring.enabled = false
          }
          """
              .formatted(
                  i,
                  ports.get(2 * i),
                  ports.get(2 * i + 1),
                  String.join(", ", members),
                  directory.resolve("data" + i)));
      nodes.add(
          Node.start(
              ConfigReader.read(file, Map.of()),
              InstantSource.fixed(java.time.Instant.ofEpochMilli(NOW)),
              new java.util.Random(i),
              (message, cause) -> {
                throw new AssertionError(message, cause);
              }));
      addresses.add(URI.create("http://127.0.0.1:" + ports.get(2 * i)));
    }
    for (URI address : addresses) {
      await()
          .atMost(LIMIT)
          .ignoreExceptions()
          .until(() -> get(address, "/-/ready").statusCode() == 200);
    }
  }

  @AfterAll
  static void stop() {
    nodes.forEach(Node::close);
    http.close();
  }

  private static HttpResponse<String> get(URI node, String path) throws Exception {
    return http.send(
        HttpRequest.newBuilder(node.resolve(path)).build(), BodyHandlers.ofString(UTF_8));
  }

  private static HttpResponse<String> write(URI node, byte[] body, String... headers)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(node.resolve("/api/v1/write"))
            .POST(BodyPublishers.ofByteArray(body));
    if (headers.length > 0) {
      request.headers(headers);
    }
    return http.send(request.build(), BodyHandlers.ofString(UTF_8));
  }

  private static byte[] request(String metric, int series, long timestampMs, double value) {
    List<TimeSeries> all = new ArrayList<>();
    for (int i = 0; i < series; i++) {
      all.add(
          TimeSeries.of(Map.of("__name__", metric, "n", Integer.toString(i)), timestampMs, value));
    }
    return RemoteWriteRequest.of(all).body();
  }

  private static Map<Map<String, String>, List<Sample>> read(URI node, String metric)
      throws Exception {
    try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(node)))) {
      return client
          .remoteRead(
              new ReadQuery(0, Long.MAX_VALUE, List.of(Matcher.equal("__name__", metric))),
              ReadOptions.DEFAULT)
          .series()
          .stream()
          .collect(Collectors.toMap(TimeSeries::labels, TimeSeries::samples));
    }
  }

  @Test
  void acknowledgedWritesAreReadableOnEveryNodeAtOnce() throws Exception {
    SplittableRandom random = new SplittableRandom(7);
    for (int round = 0; round < 30; round++) {
      URI node = addresses.get(round % NODES);
      double value = random.nextDouble();
      HttpResponse<String> answer = write(node, request("each", 20, NOW + round, value));
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(204);
      for (URI reader : addresses) {
        assertThat(read(reader, "each"))
            .hasSize(20)
            .allSatisfy((labels, samples) ->
                assertThat(samples.getLast())
                    .isEqualTo(Sample.of(NOW + samples.size() - 1, value)));
      }
    }
  }

  @Test
  void aRepeatChangesNothingAndADifferentValueIsRefusedWithTheRestStored() throws Exception {
    byte[] first = request("repeat", 3, NOW, 1);
    for (URI node : addresses) {
      assertThat(write(node, first).statusCode()).isEqualTo(204);
    }
    List<TimeSeries> mixed =
        List.of(
            TimeSeries.of(Map.of("__name__", "repeat", "n", "0"), NOW, 2),
            TimeSeries.of(Map.of("__name__", "repeat", "n", "1"), NOW + 1, 2),
            TimeSeries.of(Map.of("__name__", "repeat", "n", "new"), NOW, 2));
    for (URI node : addresses) {
      HttpResponse<String> answer = write(node, RemoteWriteRequest.of(mixed).body());
      assertThat(answer.statusCode()).isEqualTo(400);
      assertThat(answer.body())
          .contains("duplicate sample for timestamp: series={__name__=\"repeat\", n=\"0\"}");
    }
    assertThat(read(addresses.getFirst(), "repeat"))
        .containsEntry(Map.of("__name__", "repeat", "n", "0"), List.of(Sample.of(NOW, 1)))
        .containsEntry(
            Map.of("__name__", "repeat", "n", "1"),
            List.of(Sample.of(NOW, 1), Sample.of(NOW + 1, 2)))
        .containsEntry(Map.of("__name__", "repeat", "n", "new"), List.of(Sample.of(NOW, 2)));
  }

  @Test
  void aRejectionWithLongLabelsIsReportedByEveryNode() throws Exception {
    Map<String, String> labels = Map.of("__name__", "long", "text", "x".repeat(70_000));
    RemoteWriteRequest first = RemoteWriteRequest.of(List.of(TimeSeries.of(labels, NOW, 1)));
    RemoteWriteRequest other = RemoteWriteRequest.of(List.of(TimeSeries.of(labels, NOW, 2)));
    assertThat(write(addresses.getFirst(), first.body()).statusCode()).isEqualTo(204);
    for (URI node : addresses) {
      HttpResponse<String> answer = write(node, other.body());
      assertThat(answer.statusCode()).isEqualTo(400);
      assertThat(answer.body()).contains("duplicate sample for timestamp: series={__name__=");
    }
  }

  @Test
  void histogramsAreReadBackFromEveryNodeAndAWrongOneLeavesTheRest() throws Exception {
    SplittableRandom random = new SplittableRandom(11);
    List<NativeHistogram> sent = new ArrayList<>();
    RawRequest series = new RawRequest().raw(RawRequest.labels("__name__", "histogram"));
    series.field(RawRequest.SAMPLE, RawRequest.sample(NOW - 1, 7));
    for (int i = 0; i < 50; i++) {
      sent.add(RawHistogram.any(random));
      series.field(RawRequest.HISTOGRAM, RawHistogram.of(NOW + i, sent.getLast()));
    }
    byte[] good = new RawRequest().field(RawRequest.SERIES, series.bytes()).body();
    for (URI node : addresses) {
      assertThat(write(node, good).statusCode()).isEqualTo(204);
    }
    byte[] wrong = new RawRequest().varint(15, NOW + 50).varint(1, 5).bytes();
    series.field(RawRequest.HISTOGRAM, wrong);
    series.field(RawRequest.HISTOGRAM, RawHistogram.of(NOW + 49, sent.getFirst()));
    byte[] bad = new RawRequest().field(RawRequest.SERIES, series.bytes()).body();
    for (URI node : addresses) {
      HttpResponse<String> answer = write(node, bad);
      assertThat(answer.statusCode()).isEqualTo(400);
      assertThat(answer.body())
          .contains("but the Count field is 5: histogram's observation count should equal")
          .contains("duplicate sample for timestamp: series={__name__=\"histogram\"}");
      List<NativeHistogram> stored = ReadHistograms.of(http, node, "histogram", NOW);
      assertThat(stored).hasSameSizeAs(sent);
      for (int i = 0; i < stored.size(); i++) {
        assertThat(stored.get(i).sameSample(sent.get(i))).as("%s", stored.get(i)).isTrue();
      }
      assertThat(get(node, "/api/v1/query?query=histogram&time=" + (NOW / 1000 + 1)).body())
          .contains("{\"metric\":{\"__name__\":\"histogram\"},\"histogram\":[")
          .contains(",{\"count\":\"");
    }
  }

  /** Whichever node takes the request; and a refusal of an exemplar is none of the request. */
  @Test
  void exemplarsAndMetadataAreAnsweredByEveryNodeAtOnce() throws Exception {
    List<String> traces = new ArrayList<>();
    for (int i = 0; i < NODES; i++) {
      String trace = "t" + i;
      traces.add(trace);
      byte[] series =
          new RawRequest()
              .raw(RawRequest.labels("__name__", "traced"))
              .field(RawRequest.SAMPLE, RawRequest.sample(NOW + i, 1))
              .field(RawRequest.EXEMPLAR, RawRequest.exemplar(NOW - i, 1, "trace_id", "late"))
              .field(RawRequest.EXEMPLAR, RawRequest.exemplar(NOW + i, 1, "trace_id", trace))
              .bytes();
      byte[] about = RawRequest.metadata(1, "traced", "As of " + trace, "");
      byte[] body =
          new RawRequest()
              .field(RawRequest.SERIES, series)
              .field(RawRequest.METADATA, about)
              .body();
      byte[] alone = new RawRequest().field(RawRequest.METADATA, about).body();
      URI writer = addresses.get(i);
      HttpResponse<String> answer = write(writer, body);
      assertThat(answer.statusCode()).isEqualTo(204);
      assertThat(answer.headers().firstValue("X-Raft-Tsdb-Exemplars-Written"))
          .contains(i == 0 ? "2" : "1");
      assertThat(write(writer, alone).statusCode()).isEqualTo(204);
      for (URI reader : addresses) {
        String exemplars = get(reader, "/api/v1/query_exemplars?query=traced").body();
        assertThat(exemplars.split("trace_id", -1)).hasSize(traces.size() + 2);
        assertThat(exemplars).contains(traces).contains("late");
        assertThat(get(reader, "/api/v1/metadata?metric=traced").body())
            .contains("\"help\":\"As of " + trace + "\"");
      }
    }
    for (URI node : addresses) {
      assertThat(get(node, "/metrics").body())
          .contains("raft_tsdb_exemplars_out_of_order_total{shard=\"0\"} 2")
          .contains("raft_tsdb_exemplars{shard=\"0\"} 4");
    }
  }

  /** Writes until it is no longer answered 503, as senders do: a slow machine may need that. */
  private static HttpResponse<String> writeAgain(URI node, byte[] body) {
    return await()
        .atMost(LIMIT)
        .until(() -> write(node, body), answer -> answer.statusCode() != 503);
  }

  private static String query(URI node, String query) throws Exception {
    return get(node, "/api/v1/query?time=" + (NOW / 1000 + 1) + "&query=" + query).body();
  }

  /** As vmagent's blocks after a restart: up to 10,000 series that nobody knows yet, and 8 MiB. */
  private static RawRequest largeBlock(String metric, int series) {
    RawRequest request = new RawRequest();
    String text = "x".repeat(800);
    for (int i = 0; i < series; i++) {
      byte[] labels = RawRequest.labels("__name__", metric, "n", Integer.toString(i), "text", text);
      request.field(
          RawRequest.SERIES,
          new RawRequest().raw(labels).field(RawRequest.SAMPLE, RawRequest.sample(NOW, i)).bytes());
    }
    return request;
  }

  @Test
  @Slow
  void moreNewLabelsThanAnEntryTakesAreStoredThroughAnyNode() throws Exception {
    int series = 10_000;
    for (int i = 0; i < NODES; i++) {
      String metric = "large_" + i;
      HttpResponse<String> answer = writeAgain(addresses.get(i), largeBlock(metric, series).body());
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(204);
      for (URI reader : addresses) {
        assertThat(query(reader, "count(" + metric + ")")).contains("\"" + series + "\"]");
      }
    }
  }

  /** What is refused of any part is told as of one request, and all the rest is stored. */
  @Test
  @Slow
  void oneSeriesMayHaveMoreSamplesThanAnEntryTakes() throws Exception {
    int samples = 530_000;
    RawRequest series = new RawRequest().raw(RawRequest.labels("__name__", "long_series"));
    for (int i = 0; i < samples; i++) {
      series.field(RawRequest.SAMPLE, RawRequest.sample(NOW - samples + i, i % 7));
    }
    byte[] first = RawRequest.sample(NOW, 1);
    byte[] other = RawRequest.sample(NOW, 2);
    String tooLong = "x".repeat(RequestDecoder.LABELS_BYTES_MAX);
    byte[] body =
        new RawRequest()
            .field(RawRequest.SERIES, series("before_long", first, other))
            .field(RawRequest.SERIES, series.bytes())
            .field(
                RawRequest.SERIES,
                new RawRequest()
                    .raw(RawRequest.labels("__name__", "too_long", "text", tooLong))
                    .field(RawRequest.SAMPLE, first)
                    .bytes())
            .field(RawRequest.SERIES, series("after_long", first, other))
            .body();
    HttpResponse<String> answer = writeAgain(addresses.getFirst(), body);
    assertThat(answer.statusCode()).isEqualTo(400);
    assertThat(answer.body().lines())
        .satisfiesExactlyInAnyOrder(
            line -> assertThat(line).contains("duplicate sample", "before_long"),
            line -> assertThat(line).contains("expected at most 3670016: metric too_long"),
            line -> assertThat(line).contains("duplicate sample", "after_long"),
            line -> assertThat(line).isEqualTo(Refusals.END));
    for (URI node : addresses) {
      assertThat(query(node, "count_over_time(long_series[20m])")).contains("\"" + samples + "\"]");
      assertThat(query(node, "after_long")).contains("\"1\"]");
    }
  }

  private static byte[] series(String metric, byte[]... samples) {
    RawRequest series = new RawRequest().raw(RawRequest.labels("__name__", metric));
    for (byte[] sample : samples) {
      series.field(RawRequest.SAMPLE, sample);
    }
    return series.bytes();
  }

  @Test
  void aMalformedRequestStoresNothingWhereverTheErrorIs() throws Exception {
    byte[] body =
        largeBlock("malformed", 8_000)
            .field(RawRequest.SERIES, series("malformed", new byte[] {0x09, 1}))
            .body();
    for (URI node : addresses) {
      assertThat(write(node, body).statusCode()).isEqualTo(400);
      assertThat(query(node, "malformed")).contains("\"result\":[]");
    }
  }

  @Test
  void aSampleFarAheadOfTheClockIsRefused() throws Exception {
    // The agreed time runs on between comparisons, although this test's clock stands still.
    long aheadMs = NOW + LogAppender.FUTURE_MAX.plusMinutes(1).toMillis();
    for (URI node : addresses) {
      assertThat(write(node, request("ahead", 1, aheadMs, 1)).body()).contains("out of bounds");
    }
    assertThat(read(addresses.getFirst(), "ahead")).isEmpty();
  }

  @Test
  void otherMediaTypesForProtobufAreAccepted() throws Exception {
    for (String type : List.of("protobuf", "vnd.google.protobuf", "octet-stream")) {
      for (URI node : addresses) {
        byte[] body = request("media_type", 1, NOW, 1);
        assertThat(write(node, body, "Content-Type", "application/" + type).statusCode())
            .isEqualTo(204);
      }
    }
  }

  @Test
  void refusedSamplesAreNamedByPositionOnRequest() throws Exception {
    RawRequest series = new RawRequest().raw(RawRequest.labels("__name__", "positions"));
    long[] timesMs = {NOW, 2 * NOW, NOW, NOW - 1};
    for (int i = 0; i < timesMs.length; i++) {
      series.field(RawRequest.SAMPLE, RawRequest.sample(timesMs[i], i));
    }
    byte[] body = new RawRequest().field(RawRequest.SERIES, series.bytes()).body();
    for (URI node : addresses) {
      HttpResponse<String> response = write(node, body, "X-Raft-Tsdb-Refusals", "positions");
      assertThat(response.statusCode()).isEqualTo(400);
      assertThat(response.body())
          .contains("{\"reason\":\"out of bounds\",\"positions\":[1],\"code\":\"too_new\"}")
          .contains(
              "{\"reason\":\"duplicate sample for timestamp\",\"positions\":[2],\"code\":\"conflicting\"}");
      HttpResponse<String> plain = write(node, body);
      assertThat(plain.body()).startsWith("out of bounds: series=");
      assertThat(plain.headers().allValues("X-Raft-Tsdb-Refused"))
          .containsExactly("too_new,conflicting");
    }
  }

  @Test
  void eachNodeAnswersBadInputAlike() throws Exception {
    for (URI node : addresses) {
      byte[] good = request("bad_input", 1, NOW, 1);
      assertThat(write(node, new byte[] {1, 2, 3}).statusCode()).isEqualTo(400);
      assertThat(write(node, good, "Content-Type", "text/plain").statusCode()).isEqualTo(415);
      assertThat(
              write(
                      node,
                      good,
                      "Content-Type",
                      "application/x-protobuf;proto=io.prometheus.write.v3.Request")
                  .statusCode())
          .isEqualTo(415);
      HttpResponse<String> otherVersion = write(node, good, "Content-Type", VERSION_2);
      assertThat(otherVersion.statusCode()).isEqualTo(400);
      assertThat(otherVersion.body()).contains("found series of 1.0");
      assertThat(write(node, good, "Content-Encoding", "zstd").statusCode()).isEqualTo(415);
      assertThat(get(node, "/api/v1/write").statusCode()).isEqualTo(405);
    }
    assertThat(read(addresses.getFirst(), "bad_input")).isEmpty();
  }

  private static List<String> written(HttpResponse<String> answer) {
    return Stream.of("Samples", "Histograms", "Exemplars")
        .map(kind -> "X-Prometheus-Remote-Write-" + kind + "-Written")
        .map(header -> answer.headers().firstValue(header).orElse("no " + header))
        .toList();
  }

  @Test
  void version2ReportsHowMuchIsStoredOnAnyNodeAndWhateverTheAnswer() throws Exception {
    NativeHistogram histogram = RawHistogram.any(new SplittableRandom(17));
    RawRequest2 request = new RawRequest2();
    request.series(
        request
            .labels("__name__", "version_2", "n", "0")
            .field(RawRequest2.SAMPLE, RawRequest.sample(NOW, 1))
            .field(RawRequest2.SAMPLE, RawRequest.sample(NOW + 1, 2))
            .field(RawRequest2.METADATA, request.metadata(1, "Help.", "")));
    request.series(
        request
            .labels("__name__", "version_2", "n", "1")
            .field(RawRequest2.SAMPLE, RawRequest.sample(NOW, 3)));
    request.series(
        request
            .labels("__name__", "version_2_histogram")
            .field(RawRequest2.HISTOGRAM, RawHistogram.of(NOW, histogram)));
    for (URI node : addresses) { // twice a repeat
      HttpResponse<String> answer = write(node, request.body(), "Content-Type", VERSION_2);
      assertThat(answer.statusCode()).as(answer.body()).isEqualTo(204);
      assertThat(written(answer)).containsExactly("3", "1", "0");
      assertThat(answer.headers().firstValue("X-Raft-Tsdb-Token")).isPresent();
    }
    assertThat(read(addresses.getFirst(), "version_2"))
        .containsEntry(
            Map.of("__name__", "version_2", "n", "0"),
            List.of(Sample.of(NOW, 1), Sample.of(NOW + 1, 2)))
        .containsEntry(Map.of("__name__", "version_2", "n", "1"), List.of(Sample.of(NOW, 3)));
    assertThat(ReadHistograms.of(http, addresses.getFirst(), "version_2_histogram", NOW))
        .singleElement()
        .matches(stored -> stored.sameSample(histogram));

    RawRequest2 mixed = new RawRequest2();
    for (int i = 0; i < 20; i++) { // more than the log's answer tells one by one
      mixed.series(
          mixed
              .labels("__name__", "version_2", "n", "0")
              .field(RawRequest2.SAMPLE, RawRequest.sample(NOW, 7)));
    }
    mixed.series(
        mixed
            .labels("__name__", "version_2_histogram")
            .field(
                RawRequest2.HISTOGRAM,
                RawHistogram.of(NOW, RawHistogram.any(new SplittableRandom(18))))
            .field(RawRequest2.HISTOGRAM, RawHistogram.of(NOW, histogram)));
    mixed.series(
        mixed
            .labels("__name__", "version_2", "n", "1", "n", "2")
            .field(RawRequest2.SAMPLE, RawRequest.sample(NOW, 8)));
    mixed.series(mixed.labels("__name__", "version_2", "n", "nothing"));
    mixed.series(
        mixed
            .labels("__name__", "version_2", "n", "good")
            .field(RawRequest2.SAMPLE, RawRequest.sample(NOW, 9)));
    for (URI node : addresses) {
      HttpResponse<String> answer = write(node, mixed.body(), "Content-Type", VERSION_2);
      assertThat(answer.statusCode()).isEqualTo(400);
      assertThat(answer.body())
          .contains("duplicate sample for timestamp: series={__name__=\"version_2\", n=\"0\"}")
          .contains("duplicate label name")
          .contains("expected at least one sample or histogram of a series, found none")
          .contains("and 13 more")
          .endsWith("all other samples of the request are stored\n");
      assertThat(written(answer)).containsExactly("1", "1", "0");
    }
    for (URI node : addresses) {
      HttpResponse<String> bad = write(node, new byte[] {1, 2}, "Content-Type", VERSION_2);
      assertThat(bad.statusCode()).isEqualTo(400);
      assertThat(written(bad)).containsExactly("0", "0", "0");
      HttpResponse<String> other =
          write(node, request.body(), "Content-Type", VERSION_2, "Content-Encoding", "zstd");
      assertThat(other.statusCode()).isEqualTo(415);
      assertThat(written(other)).containsExactly("0", "0", "0");
      HttpResponse<String> version1 = write(node, request("version_1", 1, NOW, 1));
      assertThat(version1.headers().map().keySet())
          .as("as Prometheus 3.5.3 answers 1.0")
          .noneMatch(name -> name.toLowerCase(Locale.ROOT).contains("remote-write"));
    }
  }

  private static HttpResponse<String> writeForwarded(URI node, byte[] body, String msLeft)
      throws Exception {
    String anybody = new PeerName("", "", "").toString();
    return write(
        node,
        body,
        LeaderForwarder.LEFT_HEADER,
        msLeft,
        LeaderForwarder.RULES_HEADER,
        LeaderForwarder.checksum("", ""),
        "X-Raft-Tsdb-To",
        anybody);
  }

  @Test
  void aForwardedRequestIsNotForwardedAgainAndItsTimeCounts() throws Exception {
    byte[] body = request("forwarded", 1, NOW, 1);
    int stored = 0;
    for (URI node : addresses) {
      HttpResponse<String> answer = writeForwarded(node, body, "5000");
      if (answer.statusCode() == 204) {
        stored++;
      } else {
        assertThat(answer.statusCode()).isEqualTo(421);
        assertThat(answer.headers().firstValue(LeaderHints.HEADER).orElseThrow()).isNotEmpty();
        assertThat(answer.body()).contains("no longer the leader");
      }
      assertThat(writeForwarded(node, body, "0").statusCode())
          .isEqualTo(answer.statusCode() == 204 ? 503 : 421);
    }
    assertThat(stored).isEqualTo(1);
  }

  @Test
  void aForwardingNodeReportsTheLeadersAddress() throws Exception {
    List<String> told = new ArrayList<>();
    List<URI> leaders = new ArrayList<>();
    for (URI node : addresses) {
      HttpResponse<String> answer = write(node, request("told", 1, NOW, 1));
      answer
          .headers()
          .firstValue("X-Raft-Tsdb-Leader")
          .ifPresentOrElse(told::add, () -> leaders.add(node));
    }
    assertThat(leaders).hasSize(1);
    assertThat(told).hasSize(NODES - 1).containsOnly(leaders.getFirst().getAuthority());
  }

  @Test
  void aRequestIsDecidedBeforeTheClientContinues() {
    assertThat(WriteEndpoint.DEADLINE.plus(LogAppender.GRACE).plusSeconds(2))
        .as("with time for the answer to arrive")
        .isLessThan(ClientOptions.ATTEMPT_TIMEOUT_DEFAULT);
  }

  @Test
  void theClientWritesThroughAnyNode() throws Exception {
    for (URI node : addresses) {
      try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(node)))) {
        WriteOutcome outcome =
            client.write(
                RemoteWriteRequest.of(List.of(TimeSeries.of(Map.of("__name__", "client"), NOW, 1))),
                LIMIT);
        assertThat(outcome).isEqualTo(new WriteOutcome.Acknowledged());
      }
    }
  }
}
