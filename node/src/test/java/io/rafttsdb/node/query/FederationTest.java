package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.promql.ast.NumberText;
import io.rafttsdb.promql.ast.Quoting;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Samples;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.StringJoiner;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code /federate}, byte for byte. */
class FederationTest {

  private final ReadServer server = open();
  private final HttpClient client = HttpClient.newHttpClient();

  private static ReadServer open() {
    try {
      return new ReadServer();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @AfterEach
  void close() {
    client.close();
    server.close();
  }

  private HttpResponse<String> federate(String query, String accept) throws Exception {
    URI uri = server.request("x").build().uri().resolve("/federate?" + query);
    HttpRequest.Builder request = HttpRequest.newBuilder(uri).header("Accept", accept);
    return client.send(request.build(), BodyHandlers.ofString());
  }

  @Test
  void theNewestSamplesAreSortedByName() throws Exception {
    server.store(Labels.of("__name__", "up", "instance", "h:1", "z", "q\"\\\n"), 0, 1);
    server.store(Labels.of("A", "before", "__name__", "load"), 1, 1e-7);
    server.store(Labels.of("__name__", "load", "a", "x"), 1e21);
    server.store(Labels.of("__name__", "ended"), 1, Double.longBitsToDouble(Samples.STALE));
    server.store(Labels.of("__name__", "räd.ius", "b.c", "1"), -0.0);

    HttpResponse<String> answer =
        federate(
            "match[]=%7B__name__=~%22.%2B%22%7D&match[]=up".replace("[", "%5B").replace("]", "%5D"),
            "*/*");

    assertThat(answer.statusCode()).isEqualTo(200);
    assertThat(answer.headers().firstValue("Content-Type"))
        .contains("text/plain; version=0.0.4; charset=utf-8; escaping=underscores");
    assertThat(answer.body())
        .isEqualTo(
            """
            # TYPE load untyped
            load{A="before",instance=""} 1e-07 1700000000000
            load{a="x",instance=""} 1e+21 1700000000000
            # TYPE r_d_ius untyped
            r_d_ius{b_c="1",instance=""} -0 1700000000000
            # TYPE up untyped
            up{instance="h:1",z="q\\"\\\\\\n"} 1 1700000000000
            """);

    HttpResponse<String> anyName =
        federate(
            "match%5B%5D=%7B%22r%C3%A4d.ius%22%7D",
            "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.6,*/*;q=0.2");
    assertThat(anyName.headers().firstValue("Content-Type"))
        .contains("text/plain; version=0.0.4; charset=utf-8; escaping=allow-utf-8");
    assertThat(anyName.body())
        .isEqualTo(
            """
            # TYPE "räd.ius" untyped
            {"räd.ius","b.c"="1",instance=""} -0 1700000000000
            """);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "PROTOBUF | application/vnd.google.protobuf",
        "PROTOBUF;q=0.6, application/openmetrics-text;q=0.7, text/plain;q=0.3 | application/vnd.google.protobuf",
        "PROTOBUF;q=0.2, text/plain;version=0.0.4;q=0.3 | text/plain",
        "PROTOBUF;q=0 | text/plain",
        "application/vnd.google.protobuf;encoding=text | text/plain"
      })
  void theScraperChoosesTheFormat(String accept, String type) throws Exception {
    String protobuf =
        "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited";
    assertThat(
            federate("match%5B%5D=m", accept.replace("PROTOBUF", protobuf))
                .headers()
                .firstValue("Content-Type")
                .orElseThrow())
        .startsWith(type + ";");
  }

  @Test
  void aColonIsPlainInAMetricNameAlone() throws Exception {
    server.store(Labels.of("__name__", "job:up", "a:b", "x"), 1);
    assertThat(federate("match%5B%5D=job:up", "*/*").body())
        .contains("\njob:up{a_b=\"x\",instance=\"\"} 1 ");
    assertThat(federate("match%5B%5D=job:up", "*/*;escaping=allow-utf-8").body())
        .contains("\njob:up{\"a:b\"=\"x\",instance=\"\"} 1 ");
  }

  @Test
  void labelsThatGetTheSameNameAreJoined() throws Exception {
    server.store(Labels.of("__name__", "m", "a.b", "1", "a:b", "2", "aZ", "3", "a_b", "4"), 1);

    assertThat(federate("match%5B%5D=m", "*/*").body())
        .contains("\nm{a_b=\"1;2;4\",aZ=\"3\",instance=\"\"} 1 ");
    assertThat(federate("match%5B%5D=m", "*/*;escaping=allow-utf-8").body())
        .contains("\nm{\"a.b\"=\"1\",\"a:b\"=\"2\",aZ=\"3\",a_b=\"4\",instance=\"\"} 1 ");
  }

  @Test
  void noLabelBecomesASecondMetricName() throws Exception {
    server.store(Labels.of("..name..", "x", "__name__", "m"), 1);

    assertThat(federate("match%5B%5D=m", "*/*").body())
        .contains("\nm{exported___name__=\"x\",instance=\"\"} 1 ");
  }

  @Test
  void metricsThatGetTheSameNameAreOneFamily() throws Exception {
    for (String name : List.of("a.b", "a:b", "a_b")) {
      server.store(Labels.of("__name__", name, "instance", name), 1);
    }

    assertThat(federate("match%5B%5D=%7B__name__=~%22a.b%22%7D", "*/*").body())
        .isEqualTo(
            """
            # TYPE a_b untyped
            a_b{instance="a.b"} 1 1700000000000
            a_b{instance="a_b"} 1 1700000000000
            # TYPE a:b untyped
            a:b{instance="a:b"} 1 1700000000000
            """);
  }

  @Test
  void seriesThatWouldGetTheSameNamesAreKeptApart() throws Exception {
    server.store(Labels.of("__name__", "a.b"), 1);
    server.store(Labels.of("__name__", "a_b"), 2);
    server.store(Labels.of("__name__", "a-b", "x.y", "1", "xZ", "2"), 3);
    server.store(Labels.of("__name__", "a.b", "xZ", "2", "x_y", "1"), 4);
    String all = "match%5B%5D=%7B__name__=~%22a.b%22%7D";

    assertThat(federate(all, "*/*").body())
        .isEqualTo(
            """
            # TYPE a_b untyped
            a_b{x_y="1",xZ="2",instance=""} 3 1700000000000
            a_b{instance=""} 2 1700000000000
            # TYPE U__a_2e_b untyped
            U__a_2e_b{instance=""} 1 1700000000000
            U__a_2e_b{xZ="2",x_y="1",instance=""} 4 1700000000000
            """);
    assertThat(federate(all, "*/*;escaping=allow-utf-8").body().lines())
        .filteredOn(line -> !line.startsWith("#"))
        .hasSize(4);
  }

  @Test
  void aStaleSeriesKeepsItsNameFromOthers() throws Exception {
    double stale = Double.longBitsToDouble(Samples.STALE);
    server.store(Labels.of("__name__", "a_b"), 1, stale);
    server.store(Labels.of("__name__", "a.b"), 2);
    server.store(Labels.of("__name__", "c-d"), 3, stale);
    server.store(Labels.of("__name__", "c.d"), 4);

    assertThat(federate("match%5B%5D=%7B__name__=~%22.%2B%22%7D", "*/*").body())
        .isEqualTo(
            """
            # TYPE U__a_2e_b untyped
            U__a_2e_b{instance=""} 2 1700000000000
            # TYPE U__c_2e_d untyped
            U__c_2e_d{instance=""} 4 1700000000000
            """);
  }

  @Test
  void joinedLabelsMergeNoSeries() throws Exception {
    server.store(Labels.of("__name__", "m", "a_b", "1;2"), 1);
    server.store(Labels.of("__name__", "m", "a:b", "1", "a_b", "2"), 2);

    assertThat(federate("match%5B%5D=m", "*/*").body())
        .isEqualTo(
            """
            # TYPE m untyped
            m{U__a_3a_b="1",a_b="2",instance=""} 2 1700000000000
            m{a_b="1;2",instance=""} 1 1700000000000
            """);
  }

  @Test
  void aStoredNameThatLooksEscapedHidesNoOther() throws Exception {
    server.store(Labels.of("__name__", "1😀"), 1);
    server.store(Labels.of("__name__", "__"), 2);
    server.store(Labels.of("__name__", "U___31__1f600_"), 3);
    server.store(Labels.of("__name__", "m", "U__a_2e_", "x", "a.", "y"), 4);
    server.store(Labels.of("__name__", "m", "U__a_2e_", "x", "a_", "y"), 5);

    assertThat(federate("match%5B%5D=%7B__name__=~%22.%2B%22%7D", "*/*").body().lines())
        .filteredOn(line -> !line.startsWith("#"))
        .containsExactlyInAnyOrder(
            "U__U______31____1f600__{instance=\"\"} 1 1700000000000",
            "__{instance=\"\"} 2 1700000000000",
            "U___31__1f600_{instance=\"\"} 3 1700000000000",
            "m{U__U____a__2e__=\"y\",U__a_2e_=\"x\",instance=\"\"} 4 1700000000000",
            "m{U__a_2e_=\"x\",a_=\"y\",instance=\"\"} 5 1700000000000");
  }

  @Test
  void randomSeriesAreWrittenAsTheirStringsWouldBe() throws Exception {
    SplittableRandom random = new SplittableRandom(106);
    String[] names = {
      "A", "a", "instance", "instancf", "z9", "9z", "a.b", "a_b", "ä", "n".repeat(130)
    };
    String[] values = {"v", "\"", "a\\b", "\n", "größe", "v".repeat(200)};
    Map<Labels, Double> stored = new TreeMap<>();
    for (int i = 0; i < 300; i++) {
      Labels.Builder labels = new Labels.Builder().set("__name__", "m").set("i", "" + i);
      random
          .ints(random.nextInt(4), 0, names.length)
          .forEach(name -> labels.set(names[name], values[random.nextInt(values.length)]));
      double value =
          random.nextBoolean()
              ? Double.longBitsToDouble(random.nextLong())
              : random.nextInt(-999, 1000) * Math.pow(10, random.nextInt(-8, 8));
      stored.put(labels.build(), value);
      server.store(labels.build(), 1, value);
    }
    for (boolean isAnyRead : new boolean[] {false, true}) {
      StringBuilder expected = new StringBuilder("# TYPE m untyped\n");
      stored.forEach((labels, value) -> {
        StringJoiner series = new StringJoiner(",", "m{", "} ");
        new FederatedNames(isAnyRead)
            .labels(labels)
            .forEach((name, text) ->
                series.add(
                    (name.matches("[a-zA-Z_]\\w*") ? name : Quoting.exposition(name))
                        + "="
                        + Quoting.exposition(text)));
        expected.append(series).append(NumberText.general(value)).append(" 1700000000000\n");
      });
      assertThat(federate("match%5B%5D=m", isAnyRead ? "*/*;escaping=allow-utf-8" : "*/*").body())
          .isEqualTo(expected.toString());
    }
  }

  @Test
  void samplesOlderThanFiveMinutesAreOmitted() throws Exception {
    double[] old = new double[25];
    old[3] = 3; // 315 s ago
    server.store(Labels.of("__name__", "m", "n", "all"), old);
    assertThat(federate("match%5B%5D=m", "*/*").body())
        .contains("m{n=\"all\",instance=\"\"} 0 1700000000000");
    assertThat(federate("", "*/*").body()).isEmpty();
    assertThat(federate("match%5B%5D=nothing", "*/*").body()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "up%7B,1:4: parse error",
    "rate(up%5B5m%5D),expected a series",
    "up%5B5m%5D,expected"
  })
  void anInvalidSelectorIsRejectedInPlainText(String selector, String words) throws Exception {
    HttpResponse<String> answer = federate("match%5B%5D=" + selector, "*/*");
    assertThat(answer.statusCode()).isEqualTo(400);
    assertThat(answer.headers().firstValue("Content-Type")).contains("text/plain; charset=utf-8");
    assertThat(answer.body()).startsWith(words);
  }

  @ParameterizedTest
  @CsvSource({
    "0,0", "1,1", "-12.5,-12.5", "123456,123456", "1234567,1.234567e+06", "1e6,1e+06",
    "0.0001,0.0001", "0.00001,1e-05", "1e100,1e+100", "Infinity,+Inf", "-Infinity,-Inf", "NaN,NaN",
    "4.9e-324,5e-324", "0.1,0.1"
  })
  void numbersAreThoseOfGo(double value, String text) {
    assertThat(NumberText.general(value)).isEqualTo(text);
  }
}
