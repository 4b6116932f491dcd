package io.rafttsdb.node.ingest.otlp;

import static io.rafttsdb.node.ingest.otlp.OtlpRequest.attribute;
import static io.rafttsdb.node.ingest.otlp.OtlpRequest.buckets;
import static io.rafttsdb.node.ingest.otlp.OtlpRequest.exemplar;
import static io.rafttsdb.node.ingest.otlp.OtlpRequest.exponential;
import static io.rafttsdb.node.ingest.otlp.OtlpRequest.gauge;
import static io.rafttsdb.node.ingest.otlp.OtlpRequest.histogram;
import static io.rafttsdb.node.ingest.otlp.OtlpRequest.histogramPoint;
import static io.rafttsdb.node.ingest.otlp.OtlpRequest.number;
import static io.rafttsdb.node.ingest.otlp.OtlpRequest.resource;
import static io.rafttsdb.node.ingest.otlp.OtlpRequest.sum;
import static io.rafttsdb.node.ingest.otlp.OtlpRequest.summary;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.rafttsdb.node.ingest.BadRequest;
import io.rafttsdb.node.ingest.MessageSink;
import io.rafttsdb.node.ingest.MessageText;
import io.rafttsdb.node.ingest.RawRequest;
import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.node.settings.ProtocolSettings;
import io.rafttsdb.protocol.otlp.Otlp;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import io.rafttsdb.wire.ProtoWriter;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** A request in JSON says the same as one in protobuf. */
final class JsonRequestTest {

  private static final long T = 1_700_000_000_123L;
  private static final int BYTES_MAX = 1 << 20;

  private static final String WHOLE =
      """
      {"resourceMetrics": [{
        "resource": {"attributes": [
          {"key": "service.name", "value": {"stringValue": "shop"}},
          {"key": "cores", "value": {"intValue": "8"}}, {"key": "ratio", "value": {"doubleValue": 0.5}},
          {"key": "is.big", "value": {"boolValue": true}}, {"key": "raw", "value": {"bytesValue": "AQI="}},
          {"key": "list", "value": {"arrayValue": {"values": [{"intValue": 7}, {"stringValue": "x"}]}}},
          {"key": "map", "value": {"kvlistValue": {"values": [{"key": "a", "value": {"boolValue": false}}]}}}],
          "droppedAttributesCount": 0},
        "scopeMetrics": [{"scope": {"name": "a.scope"}, "metrics": [
          {"name": "temperature", "description": "Help.", "unit": "Cel",
           "gauge": {"dataPoints": [{"asDouble": 21.5, "timeUnixNano": "1700000000123000000",
             "attributes": [{"key": "room", "value": {"stringValue": "a"}}]}]}},
          {"name": "requests", "description": "Help.", "unit": "",
           "sum": {"aggregationTemporality": 2, "isMonotonic": true, "dataPoints": [
             {"asInt": "-7", "timeUnixNano": 1700000000123000000, "exemplars": [{"timeUnixNano": "1700000000123000000",
              "asDouble": 3, "traceId": "0af7651916cd43dd8448eb211c80319c", "filteredAttributes": []}]}]}},
          {"name": "took", "description": "Help.", "unit": "s",
           "histogram": {"aggregationTemporality": 2, "dataPoints": [{"timeUnixNano": "1700000000123000000",
             "count": "6", "sum": 31.5, "bucketCounts": ["2", "4"], "explicitBounds": [0.005], "min": 1, "max": 9}]}},
          {"name": "exp", "description": "Help.", "unit": "",
           "exponentialHistogram": {"aggregationTemporality": 2, "dataPoints": [{"timeUnixNano": "1700000000123000000",
             "count": 6, "sum": 42, "scale": -1, "zeroCount": "1", "zeroThreshold": 0.25,
             "positive": {"offset": -3, "bucketCounts": ["1", 0, 2]}, "negative": {"offset": 2, "bucketCounts": [2]}}]}},
          {"name": "sizes", "description": "Help.", "unit": "",
           "summary": {"dataPoints": [{"timeUnixNano": "1700000000123000000", "count": "3", "sum": 9,
             "quantileValues": [{"quantile": 0.5, "value": "NaN"}]}]}}
        ]}], "schemaUrl": ""}]}
      """;

  private static byte[] whole() {
    RawRequest list = new RawRequest().field(1, new RawRequest().varint(3, 7).bytes());
    list.field(1, OtlpRequest.text("x"));
    byte[] no = new RawRequest().varint(2, 0).bytes();
    RawRequest exp =
        new RawRequest()
            .fixed64(3, T * OtlpRequest.MS)
            .fixed64(4, 6)
            .fixed64(5, Double.doubleToRawLongBits(42))
            .varint(6, 1)
            .fixed64(7, 1)
            .field(8, buckets(-3, 1, 0, 2))
            .field(9, buckets(2, 2))
            .fixed64(14, Double.doubleToRawLongBits(0.25));
    RawRequest median =
        new RawRequest()
            .fixed64(1, Double.doubleToRawLongBits(0.5))
            .fixed64(2, Double.doubleToRawLongBits(Double.NaN));
    return OtlpRequest.of(
        resource("service.name", "shop")
            .field(1, attribute("cores", new RawRequest().varint(3, 8).bytes()))
            .field(
                1,
                attribute(
                    "ratio", new RawRequest().fixed64(4, Double.doubleToRawLongBits(0.5)).bytes()))
            .field(1, attribute("is.big", new RawRequest().varint(2, 1).bytes()))
            .field(1, attribute("raw", new RawRequest().field(7, new byte[] {1, 2}).bytes()))
            .field(1, attribute("list", new RawRequest().field(5, list.bytes()).bytes()))
            .field(
                1,
                attribute(
                    "map",
                    new RawRequest()
                        .field(6, new RawRequest().field(1, attribute("a", no)).bytes())
                        .bytes())),
        gauge("temperature", "Cel", number(T, 21.5, "room", "a")),
        sum(
            "requests",
            "",
            2,
            true,
            number(T, -7).field(5, exemplar(T, 3, "0af7651916cd43dd8448eb211c80319c"))),
        histogram("took", "s", 2, histogramPoint(T, new long[] {2, 4}, new double[] {0.005}, 31.5)),
        exponential("exp", 2, exp),
        summary(
            "sizes",
            new RawRequest()
                .fixed64(3, T * OtlpRequest.MS)
                .fixed64(4, 3)
                .fixed64(5, Double.doubleToRawLongBits(9))
                .field(6, median.bytes())));
  }

  private static List<String> lines(byte[] request, int length) throws Exception {
    List<String> lines = new ArrayList<>();
    MessageSink sink =
        message -> {
          try {
            lines.addAll(MessageText.of(message));
          } catch (MalformedMessage e) {
            throw new AssertionError(e);
          }
        };
    Refusals refusals = new Refusals();
    new OtlpTranscoder(sink, sink, refusals, T, ProtocolSettings.DEFAULT, RequestBudget.UNLIMITED)
        .transcode(request, length);
    assertThat(refusals.isEmpty()).isTrue();
    return lines;
  }

  private static ProtoWriter read(String json) throws Exception {
    return JsonRequest.read(
        new ByteArrayInputStream(json.getBytes(UTF_8)), BYTES_MAX, RequestBudget.UNLIMITED);
  }

  private static List<String> lines(String json) throws Exception {
    ProtoWriter made = read(json);
    return lines(made.bytes(), made.length());
  }

  @Test
  void allKindsOfMetricsAndValuesAreWhatTheyAreInProtobuf() throws Exception {
    byte[] same = whole();
    assertThat(lines(WHOLE)).hasSizeGreaterThan(12).isEqualTo(lines(same, same.length));
  }

  /** As generic libraries of protobuf write it, and as people do. */
  @Test
  void equivalentJsonFormsAreAccepted() throws Exception {
    String other =
        WHOLE
            .replaceAll("\"resourceMetrics\"", "\"resource_metrics\"")
            .replaceAll("\"timeUnixNano\"", "\"time_unix_nano\"")
            .replaceAll(
                "\"aggregationTemporality\": 2",
                "\"aggregationTemporality\": \"AGGREGATION_TEMPORALITY_CUMULATIVE\"")
            .replaceAll("\"1700000000123000000\"", "1.700000000123e18")
            .replaceAll("\"asDouble\": 21.5", "\"asInt\": null, \"asDouble\": \"21.5\"")
            .replaceAll("\"schemaUrl\": \"\"", "\"unknown\": {\"a\": [{}, 1]}");
    assertThat(lines(other)).isEqualTo(lines(WHOLE));
  }

  @Test
  void randomNumbersAndTextsArriveAsTheyWereWritten() throws Exception {
    SplittableRandom random = new SplittableRandom(1);
    for (int i = 0; i < 500; i++) {
      long time = random.nextLong() >>> random.nextInt(Long.SIZE);
      long whole = random.nextLong() >> random.nextInt(Long.SIZE);
      double decimal =
          random.nextBoolean() ? Double.longBitsToDouble(random.nextLong()) : whole / 8.0;
      String name =
          "x".repeat(random.nextInt(300))
              + (random.nextBoolean() ? "" : (char) random.nextInt(0x7e, 0x180));
      String json =
          """
          {"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"name":"%s","gauge":{"dataPoints":[
            {"timeUnixNano":%s,"asInt":"%d"},{"asDouble":"%s"}]}}]}]}]}
          """
              .formatted(name, Long.toUnsignedString(time), whole, decimal);
      Otlp.Metric metric =
          Otlp.ExportMetricsServiceRequest.parseFrom(read(json).copy())
              .getResourceMetrics(0)
              .getScopeMetrics(0)
              .getMetrics(0);
      assertThat(metric.getName()).isEqualTo(name);
      assertThat(metric.getGauge().getDataPoints(0).getTimeUnixNano()).isEqualTo(time);
      assertThat(metric.getGauge().getDataPoints(0).getAsInt()).isEqualTo(whole);
      assertThat(Double.doubleToLongBits(metric.getGauge().getDataPoints(1).getAsDouble()))
          .isEqualTo(Double.doubleToLongBits(decimal));
    }
  }

  private static BadRequest refused(String json) {
    return catchThrowableOfType(BadRequest.class, () -> read(json));
  }

  @Test
  void everyLineOfAFileIsRead() throws Exception {
    String line =
        """
        {"resourceMetrics":[{"scopeMetrics":[{"metrics":[{"name":"m","gauge":{"dataPoints":[{"asInt":%d}]}}]}]}]}
        """;
    assertThat(lines(line.formatted(1) + line.formatted(2) + "\n" + line.formatted(3)))
        .filteredOn(each -> each.startsWith("{"))
        .containsExactly(
            "{__name__=\"m\"} 1.0 @" + T,
            "{__name__=\"m\"} 2.0 @" + T,
            "{__name__=\"m\"} 3.0 @" + T);
    String first = line.formatted(1);
    assertThat(refused(first + "[]")).hasMessage("expected an object in line 2, found [");
    assertThat(refused(first + "rest")).hasMessageContaining("error in line 2");
    assertThat(refused(first + first.substring(0, 20))).hasMessageContaining("end-of-input");
    assertThat(refused(first + "{\"resourceLogs\":[]}"))
        .hasMessage("expected only metrics at /resourceLogs in line 2, found resourceLogs");
  }

  @Test
  void anErrorReportsItsLocation() {
    assertThat(refused(WHOLE.replace("\"-7\"", "\"seven\"")))
        .hasMessage(
            "expected a whole number at"
                + " /resourceMetrics/0/scopeMetrics/0/metrics/1/sum/dataPoints/0/asInt, found"
                + " seven");
    assertThat(refused(WHOLE.replace("\"-7\"", "1e999999999")))
        .hasMessageContaining("whole number");
    assertThat(refused(WHOLE.replace("\"-7\"", "100e2147483647")))
        .hasMessageContaining("whole number");
    assertThat(refused(WHOLE.replace("\"-7\"", "1e-999999999")))
        .hasMessageContaining("whole number");
    assertThat(refused("{\"resourceMetrics\": {}}"))
        .hasMessage("expected a list at /resourceMetrics, found {");
    assertThat(refused("[]")).hasMessage("expected an object, found [");
    assertThat(refused("")).hasMessage("expected an object, found nothing");
    assertThat(refused("{\"resourceMetrics\": [}"))
        .hasMessageStartingWith("expected OTLP in JSON, found an error in line 1, column 2");
    assertThat(refused("{\"resourceMetrics\": [{")).hasMessageContaining("end-of-input");
  }

  /** Jackson alone would take leading zero bytes for a sign of UTF-32. */
  @Test
  void invalidTextEncodingIsRejected() {
    for (String body : List.of("\0\0\0\0text", "\0\1\0\0", "{\0\0\0\0")) {
      assertThat(refused(body)).hasMessageStartingWith("expected OTLP in JSON");
    }
  }

  @Test
  void oversizedOrDeeplyNestedJsonIsRejected() {
    assertThat(refused("{\"a\": \"" + "x".repeat(BYTES_MAX + 20_000) + "\"}").status())
        .isEqualTo(413);
    assertThat(refused(" ".repeat(BYTES_MAX + 20_000)).status()).isEqualTo(413);
    assertThat(refused("{\"a\": " + "[".repeat(1000) + "]".repeat(1000) + "}"))
        .hasMessageStartingWith("expected at most 200 levels of nested objects at /a/0/0");
  }

  @Test
  void aCorruptRequestIsEitherParsedOrRejected() throws Exception {
    byte[] good = WHOLE.getBytes(UTF_8);
    SplittableRandom random = new SplittableRandom(5);
    int bad = 0;
    for (int i = 0; i < 5_000; i++) {
      byte[] damaged = good.clone();
      for (int change = random.nextInt(1, 4); change > 0; change--) {
        damaged[random.nextInt(damaged.length)] = good[random.nextInt(good.length)];
      }
      try {
        ProtoWriter made =
            JsonRequest.read(new ByteArrayInputStream(damaged), BYTES_MAX, RequestBudget.UNLIMITED);
        new OtlpTranscoder(
                MessageText::check,
                MessageText::check,
                new Refusals(),
                T,
                ProtocolSettings.DEFAULT,
                RequestBudget.UNLIMITED)
            .transcode(made.bytes(), made.length());
      } catch (BadRequest e) {
        assertThat(e.status()).isEqualTo(400);
        assertThat(e.getMessage()).isNotEmpty();
        bad++;
      } catch (MalformedMessage e) {
        assertThat(e.getMessage()).isNotEmpty();
        bad++;
      }
    }
    assertThat(bad).isBetween(200, 4_800);
  }
}
