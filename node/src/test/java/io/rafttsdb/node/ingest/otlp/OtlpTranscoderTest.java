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
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.ingest.MessageSink;
import io.rafttsdb.node.ingest.MessageText;
import io.rafttsdb.node.ingest.RawRequest;
import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.node.settings.ProtocolSettings;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoReader.MalformedMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * What OTLP says, as series of Prometheus. Expected is what Prometheus 3.5's sources make of it.
 */
final class OtlpTranscoderTest {

  private static final long T = 1_700_000_000_123L;
  private static final long ARRIVAL = T + 300_000;

  private final Refusals refusals = new Refusals();
  private final ProtocolSettings settings = ProtocolSettings.LEGACY;

  private List<String> transcode(byte[] request) throws Exception {
    List<String> lines = new ArrayList<>();
    MessageSink sink =
        message -> {
          try {
            lines.addAll(MessageText.of(message));
          } catch (MalformedMessage e) {
            throw new AssertionError(e);
          }
        };
    new OtlpTranscoder(sink, sink, refusals, ARRIVAL, settings, RequestBudget.UNLIMITED)
        .transcode(request, request.length);
    return lines;
  }

  @Test
  void aGaugeIsOneSeriesWithJobAndInstanceAndTargetInfoHasTheRest() throws Exception {
    byte[] request =
        OtlpRequest.of(
            resource(
                "service.name", "shop",
                "service.namespace", "web",
                "service.instance.id", "i-1",
                "host.name", "h1"),
            gauge(
                "room.temperature",
                "Cel",
                number(T, 21.5, "room", "a", "room.size", "big"),
                number(T + 200_000, 22, "room", "b")));
    assertThat(transcode(request))
        .containsExactly(
            "{__name__=\"room_temperature_celsius\", instance=\"i-1\", job=\"web/shop\","
                + " room=\"a\", room_size=\"big\"} 21.5 @1700000000123",
            "{__name__=\"room_temperature_celsius\", instance=\"i-1\", job=\"web/shop\","
                + " room=\"b\"} 22.0 @1700000200123",
            "# GAUGE room_temperature_celsius [Help.] [Cel]",
            "{__name__=\"target_info\", host_name=\"h1\", instance=\"i-1\", job=\"web/shop\"}"
                + " 1.0 @1700000000123",
            "{__name__=\"target_info\", host_name=\"h1\", instance=\"i-1\", job=\"web/shop\"}"
                + " 1.0 @1700000150123",
            "{__name__=\"target_info\", host_name=\"h1\", instance=\"i-1\", job=\"web/shop\"}"
                + " 1.0 @1700000200123");
    assertThat(refusals.isEmpty()).isTrue();
  }

  @Test
  void targetInfoNeedsAnIdentityAndOtherAttributes() throws Exception {
    RawRequest metric = gauge("g", "", number(T, 1));
    assertThat(transcode(OtlpRequest.of(resource("service.name", "shop"), metric)))
        .contains("{__name__=\"g\", job=\"shop\"} 1.0 @" + T)
        .noneMatch(line -> line.contains("target_info"));
    assertThat(transcode(OtlpRequest.of(resource("host.name", "h1"), metric)))
        .contains("{__name__=\"g\"} 1.0 @" + T)
        .noneMatch(line -> line.contains("target_info"));
  }

  @Test
  void theTimesOfOneResourceComeInOrderAndOnce() throws Exception {
    RawRequest resource = resource("service.name", "shop", "host.name", "h1");
    byte[] request =
        new RawRequest()
            .field(1, OtlpRequest.resourceMetrics(resource, gauge("g", "", number(T + 5, 1))))
            .field(1, OtlpRequest.resourceMetrics(resource, gauge("g", "", number(T, 2))))
            .field(1, OtlpRequest.resourceMetrics(resource, gauge("h", "", number(T, 2))))
            .bytes();
    assertThat(transcode(request))
        .filteredOn(line -> line.contains("target_info"))
        .extracting(line -> line.substring(line.indexOf('@')))
        .containsExactly("@" + T, "@" + (T + 5));
  }

  /** One wrong time is decades from the others. */
  @Test
  void aTargetInfoOfYearsIsBoundedAndTakesNothingFromOtherTargets() throws Exception {
    RawRequest years = resource("service.name", "shop", "host.name", "h1");
    RawRequest minutes = resource("service.name", "web", "host.name", "h1");
    byte[] request =
        new RawRequest()
            .field(
                1,
                OtlpRequest.resourceMetrics(years, gauge("g", "", number(T / 2, 1), number(T, 2))))
            .field(
                1,
                OtlpRequest.resourceMetrics(
                    minutes, gauge("g", "", number(T - 600_000, 1), number(T, 2))))
            .bytes();
    List<String> lines = transcode(request);
    assertThat(lines)
        .hasSizeBetween(TargetInfoSeries.SAMPLES_MAX / 2, TargetInfoSeries.SAMPLES_MAX + 10);
    assertThat(targetTimes(lines, "web"))
        .containsExactly(T - 600_000, T - 450_000, T - 300_000, T - 150_000, T);
    assertThat(targetTimes(lines, "shop")).endsWith(T - 300_000, T - 150_000, T);
  }

  private static List<Long> targetTimes(List<String> lines, String job) {
    return lines.stream()
        .filter(line -> line.contains("target_info") && line.contains("job=\"" + job + "\""))
        .map(line -> Long.valueOf(line.substring(line.indexOf('@') + 1)))
        .toList();
  }

  @Test
  void futurePointsProduceNoTargetInfo() throws Exception {
    byte[] request =
        OtlpRequest.of(
            resource("service.name", "shop", "host.name", "h1"),
            gauge("g", "", number(T, 1), number(ARRIVAL + 3_600_000, 2)));
    assertThat(targetTimes(transcode(request), "shop")).containsExactly(T);
  }

  @Test
  void aPointWithoutATimeHasThatOfItsArrival() throws Exception {
    byte[] request =
        OtlpRequest.of(
            resource("service.name", "shop", "host.name", "h1"), gauge("g", "", number(0, 1)));
    assertThat(transcode(request))
        .containsExactly(
            "{__name__=\"g\", job=\"shop\"} 1.0 @" + ARRIVAL,
            "# GAUGE g [Help.] []",
            "{__name__=\"target_info\", host_name=\"h1\", job=\"shop\"} 1.0 @" + ARRIVAL);
  }

  /** As people write it by hand. */
  @Test
  void aTimeInAnotherUnitIsReportedAsSuch() throws Exception {
    RawRequest inMs = number(0, 1).fixed64(3, T);
    assertThat(transcode(OtlpRequest.of(resource(), gauge("g", "", inMs, number(T, 1)))))
        .containsExactly("{__name__=\"g\"} 1.0 @" + T, "# GAUGE g [Help.] []");
    assertThat(refusals.text())
        .startsWith("expected a time in nanoseconds since 1970, found " + T + " in \"g\"\n");
  }

  @Test
  void aPointWithoutAValueIsRejectedNotStoredAsZero() throws Exception {
    RawRequest none = new RawRequest().fixed64(3, T * OtlpRequest.MS);
    assertThat(transcode(OtlpRequest.of(resource(), gauge("g", "", none, number(T, 1)))))
        .containsExactly("{__name__=\"g\"} 1.0 @" + T, "# GAUGE g [Help.] []");
    assertThat(refusals.text())
        .startsWith("expected a point with a value, found one without in \"g\"\n");
  }

  @Test
  void monotonicSumsAreCountersWithExemplars() throws Exception {
    RawRequest point =
        number(T, 7, "path", "/")
            .field(5, exemplar(T - 10, 3, "0af7651916cd43dd8448eb211c80319c", "user", "u"));
    byte[] request =
        OtlpRequest.of(
            resource(),
            sum("requests", "1", 2, true, point),
            sum("queue", "{items}", 2, false, number(T, -3)));
    assertThat(transcode(request))
        .containsExactly(
            "{__name__=\"requests_total\", path=\"/\"} 7.0 @" + T,
            "{__name__=\"requests_total\", path=\"/\"}"
                + " # {trace_id=0af7651916cd43dd8448eb211c80319c,user=u} 3.0 @"
                + (T - 10),
            "{__name__=\"queue\"} -3.0 @" + T,
            "# COUNTER requests_total [Help.] [1]",
            "# GAUGE queue [Help.] [{items}]");
  }

  @Test
  void gaugesKeepTheirExemplars() throws Exception {
    RawRequest point = number(T, 7).field(5, exemplar(T, 3, "01"));
    byte[] request =
        OtlpRequest.of(resource(), gauge("g", "", point), sum("queue", "", 2, false, point));
    assertThat(transcode(request))
        .contains(
            "{__name__=\"g\"} # {trace_id=01} 3.0 @" + T,
            "{__name__=\"queue\"} # {trace_id=01} 3.0 @" + T);
  }

  @Test
  void cumulativeMetricsOfAnSdkCarryTheirStartTime() throws Exception {
    long start = (T - 60_000) * OtlpRequest.MS;
    RawRequest quantile = new RawRequest().fixed64(1, Double.doubleToRawLongBits(0.5));
    byte[] request =
        OtlpRequest.of(
            resource("telemetry.sdk.name", "opentelemetry"),
            sum("requests", "", 2, true, number(T, 7).fixed64(2, start)),
            sum("queue", "", 2, false, number(T, 7).fixed64(2, start)),
            gauge("g", "", number(T, 7).fixed64(2, start)),
            histogram(
                "took",
                "",
                2,
                histogramPoint(T, new long[] {1}, new double[] {}, 1).fixed64(2, start)),
            exponential(
                "exp", 2, new RawRequest().fixed64(3, T * OtlpRequest.MS).fixed64(2, start)),
            summary("sizes", number(T, 1).fixed64(2, start).field(6, quantile.bytes())));
    assertThat(transcode(request))
        .filteredOn(line -> line.endsWith(" from " + (T - 60_000)))
        .extracting(line -> line.replaceAll(".*__name__=\"([a-z_]+)\".*", "$1"))
        .containsExactly(
            "requests_total",
            "took_sum",
            "took_count",
            "took_bucket",
            "exp",
            "sizes_sum",
            "sizes_count");
    assertThat(transcode(request)).filteredOn(line -> line.contains(" from ")).hasSize(7);
  }

  /** A Collector gives its own start to the counters of nginx, which has counted for a year. */
  @Test
  void otherResourcesHaveNoStartTime() throws Exception {
    long start = (T - 60_000) * OtlpRequest.MS;
    RawRequest[] metrics = {
      sum("requests", "", 2, true, number(T, 5e6).fixed64(2, start)),
      histogram(
          "took", "", 2, histogramPoint(T, new long[] {1}, new double[] {}, 1).fixed64(2, start)),
      exponential("exp", 2, new RawRequest().fixed64(3, T * OtlpRequest.MS).fixed64(2, start)),
      summary("sizes", number(T, 1).fixed64(2, start))
    };
    byte[] request =
        new RawRequest()
            .raw(OtlpRequest.of(resource("telemetry.sdk.name", "opentelemetry")))
            .raw(OtlpRequest.of(resource("host.name", "web1"), metrics))
            .bytes();

    assertThat(transcode(request)).hasSize(11).noneMatch(line -> line.contains(" from "));
  }

  @Test
  void anUnknownTemporalityIsRefusedPointByPoint() throws Exception {
    byte[] request =
        OtlpRequest.of(
            resource(),
            sum("requests", "", 0, true, number(T, 7), number(T, 8, "path", "/")),
            histogram("took", "s", 0, histogramPoint(T, new long[] {1}, new double[] {}, 1)),
            exponential("exp", 3, new RawRequest().fixed64(3, T)),
            gauge("g", "", number(T, 1)));
    assertThat(transcode(request))
        .containsExactly("{__name__=\"g\"} 1.0 @" + T, "# GAUGE g [Help.] []");
    assertThat(refusals.count()).isEqualTo(4);
    assertThat(refusals.text())
        .startsWith(
            "invalid temporality and type combination for metric \"requests\": expected cumulative")
        .contains("for metric \"took\"", "for metric \"exp\"");
  }

  @Test
  void aHistogramHasCumulativeBucketsWithExemplarsEachInItsOwn() throws Exception {
    RawRequest point =
        histogramPoint(T, new long[] {2, 0, 3, 1}, new double[] {0.005, 1, 10}, 31.5, "p", "x")
            .field(8, exemplar(T, 0.001, "01"))
            .field(8, exemplar(T, 1, "02"))
            .field(8, exemplar(T, 99, "03"));
    assertThat(transcode(OtlpRequest.of(resource(), histogram("took", "s", 2, point))))
        .containsExactly(
            "{__name__=\"took_seconds_sum\", p=\"x\"} 31.5 @" + T,
            "{__name__=\"took_seconds_count\", p=\"x\"} 6.0 @" + T,
            "{__name__=\"took_seconds_bucket\", le=\"0.005\", p=\"x\"} # {trace_id=01} 0.001 @" + T,
            "{__name__=\"took_seconds_bucket\", le=\"0.005\", p=\"x\"} 2.0 @" + T,
            "{__name__=\"took_seconds_bucket\", le=\"1\", p=\"x\"} # {trace_id=02} 1.0 @" + T,
            "{__name__=\"took_seconds_bucket\", le=\"1\", p=\"x\"} 2.0 @" + T,
            "{__name__=\"took_seconds_bucket\", le=\"10\", p=\"x\"} 5.0 @" + T,
            "{__name__=\"took_seconds_bucket\", le=\"+Inf\", p=\"x\"} # {trace_id=03} 99.0 @" + T,
            "{__name__=\"took_seconds_bucket\", le=\"+Inf\", p=\"x\"} 6.0 @" + T,
            "# HISTOGRAM took_seconds [Help.] [s]");
  }

  /** Some write the last bound too, with a bucket beyond it or without. */
  @Test
  void infinityIsOneBucket() throws Exception {
    double[] bounds = {1, Double.POSITIVE_INFINITY};
    for (long[] counts : List.of(new long[] {5, 3, 0}, new long[] {5, 3}, new long[] {5, 1, 2})) {
      RawRequest point = histogramPoint(T, counts, bounds, 31.5);
      assertThat(transcode(OtlpRequest.of(resource(), histogram("took", "", 2, point))))
          .containsExactly(
              "{__name__=\"took_sum\"} 31.5 @" + T,
              "{__name__=\"took_count\"} 8.0 @" + T,
              "{__name__=\"took_bucket\", le=\"1\"} 5.0 @" + T,
              "{__name__=\"took_bucket\", le=\"+Inf\"} 8.0 @" + T,
              "# HISTOGRAM took [Help.] []");
    }
  }

  @Test
  void aHistogramWithoutASumHasNoSumSeries() throws Exception {
    RawRequest point = new RawRequest().fixed64(3, T * OtlpRequest.MS).fixed64(4, 3);
    assertThat(transcode(OtlpRequest.of(resource(), histogram("took", "", 2, point))))
        .containsExactly(
            "{__name__=\"took_count\"} 3.0 @" + T,
            "{__name__=\"took_bucket\", le=\"+Inf\"} 3.0 @" + T,
            "# HISTOGRAM took [Help.] []");
  }

  @Test
  void anExponentialHistogramIsNative() throws Exception {
    RawRequest point =
        new RawRequest()
            .fixed64(3, T * OtlpRequest.MS)
            .fixed64(4, 17)
            .fixed64(5, Double.doubleToRawLongBits(42))
            .varint(6, 2) // scale 1
            .fixed64(7, 2)
            .field(8, buckets(3, 1, 0, 2, 0, 0, 0, 5))
            .field(9, buckets(-2, 3, 4));
    List<String> lines = transcode(OtlpRequest.of(resource(), exponential("exp", 2, point)));
    assertThat(lines).hasSize(2).last().isEqualTo("# HISTOGRAM exp [Help.] []");
    assertThat(lines.getFirst()).isEqualTo(NATIVE);
  }

  @Test
  void theZeroBucketIsAsWideAsItWasSent() throws Exception {
    long threshold = Double.doubleToRawLongBits(0.02);
    RawRequest point = new RawRequest().fixed64(3, T * OtlpRequest.MS).fixed64(14, threshold);
    assertThat(transcode(OtlpRequest.of(resource(), exponential("exp", 2, point))).getFirst())
        .contains("zeroThresholdBits=" + threshold + ",");
  }

  /** Bucket i of scale s is (base^i, base^(i+1)], which Prometheus calls i + 1. */
  private static final String NATIVE =
      "{__name__=\"exp\"} IntegerHistogram[BucketLayout[schema=1,"
          + " zeroThresholdBits="
          + Double.doubleToRawLongBits(1e-128)
          + ", positive=[4+3 3+1], negative=[-1+2]] UNKNOWN, count 17, zero 2,"
          + " sum 4045000000000000, positive [1, -1, 2, 3], negative [3, 1]] @"
          + T;

  @Test
  void tooFineBucketsAreMergedAndTooCoarseOnesRefused() throws Exception {
    RawRequest fine =
        new RawRequest()
            .fixed64(3, T * OtlpRequest.MS)
            .fixed64(4, 10)
            .varint(6, 20) // scale 10
            .field(8, buckets(-3, 1, 2, 3, 4));
    RawRequest merged =
        new RawRequest()
            .fixed64(3, T * OtlpRequest.MS)
            .fixed64(4, 10)
            .varint(6, 16) // scale 8: -3 to -1 are -1, and 0 is 0
            .field(8, buckets(-1, 6, 4));
    assertThat(transcode(OtlpRequest.of(resource(), exponential("exp", 2, fine))))
        .isEqualTo(transcode(OtlpRequest.of(resource(), exponential("exp", 2, merged))));
    RawRequest coarse = new RawRequest().fixed64(3, T * OtlpRequest.MS).varint(6, 9); // scale -5
    assertThat(transcode(OtlpRequest.of(resource(), exponential("exp", 2, coarse)))).hasSize(1);
    assertThat(refusals.text()).contains("expected a histogram of scale -4 or more").contains("-5");
  }

  @Test
  void aSummaryHasQuantiles() throws Exception {
    RawRequest quantile =
        new RawRequest()
            .fixed64(1, Double.doubleToRawLongBits(0.99))
            .fixed64(2, Double.doubleToRawLongBits(7));
    RawRequest point =
        OtlpRequest.attributes(7, "p", "x")
            .fixed64(3, T * OtlpRequest.MS)
            .fixed64(4, 3)
            .fixed64(5, Double.doubleToRawLongBits(9))
            .field(6, quantile.bytes());
    assertThat(transcode(OtlpRequest.of(resource(), summary("s", point))))
        .containsExactly(
            "{__name__=\"s_sum\", p=\"x\"} 9.0 @" + T,
            "{__name__=\"s_count\", p=\"x\"} 3.0 @" + T,
            "{__name__=\"s\", p=\"x\", quantile=\"0.99\"} 7.0 @" + T,
            "# SUMMARY s [Help.] []");
  }

  @Test
  void noRecordedValueIsTheStaleMarkerInEverySeries() throws Exception {
    byte[] request =
        OtlpRequest.of(
            resource(),
            gauge("g", "", number(T, 1).varint(8, 1)),
            histogram(
                "h",
                "",
                2,
                histogramPoint(T, new long[] {1, 1}, new double[] {1}, 1).varint(10, 1)),
            exponential("e", 2, new RawRequest().fixed64(3, T * OtlpRequest.MS).varint(10, 1)));
    List<String> lines = transcode(request);
    assertThat(lines).filteredOn(line -> line.endsWith(" stale @" + T)).hasSize(5);
    assertThat(lines)
        .anyMatch(
            line -> line.startsWith("{__name__=\"e\"}") && line.contains("sum 7ff0000000000002"));
  }

  @Test
  void valuesOfAllKindsAreTexts() throws Exception {
    RawRequest list =
        new RawRequest()
            .field(1, OtlpRequest.text("<a&\"b\"\n"))
            .field(1, new RawRequest().varint(3, 7).bytes())
            .field(1, new RawRequest().bytes());
    RawRequest map =
        new RawRequest()
            .field(1, attribute("z", new RawRequest().varint(2, 1).bytes()))
            .field(1, attribute("a", fixed(1e-7)));
    RawRequest point =
        new RawRequest()
            .fixed64(3, T * OtlpRequest.MS)
            .fixed64(6, 12) // a whole number
            .field(7, attribute("bool", new RawRequest().varint(2, 1).bytes()))
            .field(7, attribute("int", new RawRequest().varint(3, -5).bytes()))
            .field(7, attribute("double", fixed(1.5e21)))
            .field(7, attribute("inf", fixed(Double.NEGATIVE_INFINITY)))
            .field(7, attribute("bytes", new RawRequest().field(7, new byte[] {1, 2}).bytes()))
            .field(7, attribute("none", new byte[0]))
            .field(7, attribute("list", new RawRequest().field(5, list.bytes()).bytes()))
            .field(7, attribute("map", new RawRequest().field(6, map.bytes()).bytes()))
            .field(7, attribute("a.b", OtlpRequest.text("1")))
            .field(7, attribute("a_b", OtlpRequest.text("2")));
    assertThat(transcode(OtlpRequest.of(resource(), gauge("g", "", point))).getFirst())
        .isEqualTo(
            "{__name__=\"g\", a_b=\"1;2\", bool=\"true\", bytes=\"AQI=\", double=\"1.5e+21\","
                + " inf=\"json: unsupported value: -Inf\", int=\"-5\","
                + " list=\"[\\\"\\\\u003ca\\\\u0026\\\\\\\"b\\\\\\\"\\\\n\\\",7,null]\","
                + " map=\"{\\\"a\\\":1e-7,\\\"z\\\":true}\"} 12.0 @"
                + T);
  }

  /** What looks at all of them for each one takes hours. */
  @Test
  void manyFieldsAndAttributesAreReadOnce() throws Exception {
    RawRequest lists = new RawRequest();
    RawRequest point = number(T, 1);
    for (int i = 0; i < 200_000; i++) {
      lists.field(5, new byte[0]);
      point.field(7, attribute("a", OtlpRequest.text("1")));
    }
    point.field(7, attribute("list", lists.bytes()));
    String line = transcode(OtlpRequest.of(resource(), gauge("g", "", point))).getFirst();
    assertThat(line).startsWith("{__name__=\"g\", a=\"1;1;1;").contains("1\", list=\"[]\"}");
  }

  private static byte[] fixed(double value) {
    return new RawRequest().fixed64(4, Double.doubleToRawLongBits(value)).bytes();
  }

  @Test
  void anAttributeNamedLikeAHistogramLabelIsADuplicate() throws Exception {
    RawRequest point = histogramPoint(T, new long[] {1}, new double[] {}, 1, "le", "x");
    assertThat(transcode(OtlpRequest.of(resource(), histogram("h", "", 2, point))))
        .contains("duplicate label name 1.0 @" + T);
  }

  @Test
  void aLargeRequestBecomesSeveralMessages() throws Exception {
    RawRequest[] points = new RawRequest[40_000];
    for (int i = 0; i < points.length; i++) {
      points[i] = number(T, i, "n", Integer.toString(i));
    }
    List<Integer> sizes = new ArrayList<>();
    byte[] request = OtlpRequest.of(resource(), gauge("g", "", points));
    MessageSink sink = message -> sizes.add(message.length);
    new OtlpTranscoder(sink, sink, refusals, ARRIVAL, settings, RequestBudget.UNLIMITED)
        .transcode(request, request.length);
    assertThat(sizes).hasSizeGreaterThan(1).allMatch(size -> size < (1 << 20) + 1000);
  }

  @Test
  void aCorruptRequestIsEitherParsedOrRejected() throws Exception {
    byte[] good =
        OtlpRequest.of(
            resource("service.name", "shop", "host.name", "h1"),
            sum("requests", "1", 2, true, number(T, 7).field(5, exemplar(T, 3, "01", "u", "v"))),
            histogram("h", "s", 2, histogramPoint(T, new long[] {1, 2}, new double[] {1}, 1)),
            exponential(
                "e",
                2,
                new RawRequest()
                    .fixed64(3, T * OtlpRequest.MS)
                    .varint(6, 4)
                    .field(8, buckets(3, 1, 0, 2))));
    SplittableRandom random = new SplittableRandom(5);
    int bad = 0;
    for (int i = 0; i < 5_000; i++) {
      byte[] damaged = good.clone();
      for (int change = random.nextInt(1, 4); change > 0; change--) {
        damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
      }
      try {
        new OtlpTranscoder(
                MessageText::check,
                MessageText::check,
                new Refusals(),
                ARRIVAL,
                settings,
                RequestBudget.UNLIMITED)
            .transcode(damaged, damaged.length);
      } catch (MalformedMessage e) {
        assertThat(e.getMessage()).isNotEmpty();
        bad++;
      }
    }
    assertThat(bad).isBetween(200, 4_800);
  }
}
