package io.rafttsdb.node.ingest;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.ingest.RequestSplitter.Destinations;
import io.rafttsdb.storage.model.MetricMetadata.MetricType;
import io.rafttsdb.storage.model.NativeHistogram;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What remote write 2.0 says, in the bytes of 1.0. */
final class Version2TranscoderTest {

  private final Version2Transcoder transcoder = new Version2Transcoder();
  private final Refusals refusals = new Refusals();

  private byte[] transcode(RawRequest2 request) throws BadRequest {
    return transcoder.transcode(request.body(), refusals, RequestBudget.UNLIMITED);
  }

  private static byte[] metadata(int type, String family, String help, String unit) {
    return new RawRequest()
        .varint(1, type)
        .field(2, family.getBytes(UTF_8))
        .field(4, help.getBytes(UTF_8))
        .field(5, unit.getBytes(UTF_8))
        .bytes();
  }

  @Test
  void everyFieldOfASeriesIsTranscoded() throws Exception {
    NativeHistogram histogram = RawHistogram.any(new SplittableRandom(3));
    RawRequest2 request = new RawRequest2();
    request.series(
        request
            .labels("__name__", "requests_total", "job", "api")
            .field(RawRequest2.EXEMPLAR, request.exemplar(17, 0.5, "trace_id", "abc"))
            .field(RawRequest2.SAMPLE, RawRequest.sample(17, 1.5))
            .field(RawRequest2.SAMPLE, RawRequest.sample(18, 2.5))
            .field(RawRequest2.METADATA, request.metadata(1, "How many.", "requests")));
    request.series(
        request
            .labels("__name__", "took_seconds")
            .field(RawRequest2.HISTOGRAM, RawHistogram.of(19, histogram)));

    byte[] expected =
        new RawRequest()
            .field(
                RawRequest.SERIES,
                new RawRequest()
                    .raw(RawRequest.labels("__name__", "requests_total", "job", "api"))
                    .field(
                        RawRequest.EXEMPLAR,
                        new RawRequest()
                            .raw(RawRequest.labels("trace_id", "abc"))
                            .fixed64(2, Double.doubleToRawLongBits(0.5))
                            .varint(3, 17)
                            .bytes())
                    .field(RawRequest.SAMPLE, RawRequest.sample(17, 1.5))
                    .field(RawRequest.SAMPLE, RawRequest.sample(18, 2.5))
                    .bytes())
            .field(
                RawRequest.SERIES,
                new RawRequest()
                    .raw(RawRequest.labels("__name__", "took_seconds"))
                    .field(RawRequest.HISTOGRAM, RawHistogram.of(19, histogram))
                    .bytes())
            .field(3, metadata(1, "requests_total", "How many.", "requests"))
            .bytes();
    assertThat(transcode(request)).isEqualTo(expected);
    assertThat(refusals.isEmpty()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "COUNTER, requests, , true",
    "COUNTER, requests_total, delta, false",
    "COUNTER, requests_total, cumulative, true",
    "HISTOGRAM, took_bucket, , true",
    "SUMMARY, took_sum, , true",
    "SUMMARY, took, , false",
    "GAUGE, memory_total, , false",
    "GAUGEHISTOGRAM, waiting_bucket, , false",
    "INFO, build_info, , false",
    "STATESET, state, , false",
    "UNKNOWN, requests_total, , true",
    "UNKNOWN, t, , false",
  })
  void onlyACounterKeepsItsStartTime(
      MetricType type, String name, @Nullable String temporality, boolean isKept) throws Exception {
    RawRequest2 request = new RawRequest2();
    request.series(
        request
            .labels("__name__", name, "__temporality__", temporality == null ? "" : temporality)
            .field(
                RawRequest2.SAMPLE,
                new RawRequest().varint(3, 9).raw(RawRequest.sample(17, 21.5)).bytes())
            .field(RawRequest2.METADATA, request.metadata(type.number(), "", "")));

    assertThat(MessageText.of(transcode(request)).getFirst())
        .endsWith(isKept ? "} 21.5 @17 from 9" : "} 21.5 @17");
  }

  @ParameterizedTest
  @CsvSource({"HISTOGRAM, @17 from 9", "UNKNOWN, @17 from 9", "GAUGEHISTOGRAM, @17"})
  void aNativeHistogramKeepsItUnlessItIsAGauge(MetricType type, String end) throws Exception {
    RawRequest2 request = new RawRequest2();
    request.series(
        request
            .labels("__name__", "took")
            .field(RawRequest2.HISTOGRAM, new RawRequest().varint(15, 17).varint(17, 9).bytes())
            .field(RawRequest2.METADATA, request.metadata(type.number(), "", "")));

    assertThat(MessageText.of(transcode(request)).getFirst()).endsWith(end);
  }

  /** As each Prometheus sends them. */
  @Test
  void exemplarsAndMetadataNeedNoSampleBesideThem() throws Exception {
    RawRequest2 request = new RawRequest2();
    request.series(
        request
            .labels("__name__", "took_bucket", "le", "1")
            .field(RawRequest2.EXEMPLAR, request.exemplar(17, 0.5, "trace_id", "abc")));
    request.series(
        request
            .labels("__name__", "requests_total")
            .field(RawRequest2.METADATA, request.metadata(1, "How many.", "")));
    assertThat(MessageText.of(transcode(request)))
        .containsExactly(
            "{__name__=\"took_bucket\", le=\"1\"} # {trace_id=abc} 0.5 @17",
            "# COUNTER requests_total [How many.] []");
    assertThat(refusals.isEmpty()).isTrue();
  }

  @Test
  void metadataIsWrittenOncePerFamilyWithoutSuffixes() throws Exception {
    RawRequest2 request = new RawRequest2();
    for (String part : new String[] {"took_bucket", "took_sum", "took_count", "took_sum"}) {
      request.series(
          request
              .labels("__name__", part)
              .field(RawRequest2.SAMPLE, RawRequest.sample(17, 1))
              .field(RawRequest2.METADATA, request.metadata(3, "How long.", "s")));
    }
    byte[] message = transcode(request);
    byte[] family = new RawRequest().field(3, metadata(3, "took", "How long.", "s")).bytes();
    assertThat(new String(message, UTF_8))
        .endsWith(new String(family, UTF_8))
        .containsOnlyOnce("How long.");
  }

  @Test
  void aLongTextOfManyFamiliesIsMadeOnlyUntilTheMessageIsFull() {
    RawRequest2 request = new RawRequest2();
    String help = "x".repeat(1 << 20);
    for (int i = 0; i < 20; i++) {
      request.series(
          request
              .labels("__name__", "m" + i)
              .field(RawRequest2.SAMPLE, RawRequest.sample(17, 1))
              .field(RawRequest2.METADATA, request.metadata(1, help, "")));
    }
    assertThatThrownBy(() -> transcode(request))
        .isInstanceOfSatisfying(BadRequest.class, e -> assertThat(e.status()).isEqualTo(413));
  }

  @Test
  void referencesMayComeOneByOneAndAfterTheSamples() throws Exception {
    RawRequest2 request = new RawRequest2();
    request.series(
        new RawRequest()
            .field(RawRequest2.SAMPLE, RawRequest.sample(17, 1))
            .varint(RawRequest2.REFS, request.symbol("__name__"))
            .varint(RawRequest2.REFS, request.symbol("up")));
    assertThat(transcode(request))
        .isEqualTo(
            new RawRequest()
                .field(
                    RawRequest.SERIES,
                    new RawRequest()
                        .raw(RawRequest.labels("__name__", "up"))
                        .field(RawRequest.SAMPLE, RawRequest.sample(17, 1))
                        .bytes())
                .bytes());
  }

  @Test
  void anInvalidSeriesIsReportedAndLeftOutAndTheOthersStay() throws Exception {
    RawRequest2 request = new RawRequest2();
    byte[] sample = RawRequest.sample(17, 1);
    request.series(
        new RawRequest()
            .field(RawRequest2.REFS, new RawRequest().varint(1).varint(700).bytes())
            .field(RawRequest2.SAMPLE, sample)
            .field(RawRequest2.SAMPLE, sample));
    request.series(
        new RawRequest()
            .field(RawRequest2.REFS, request.refs("__name__", "odd", "job"))
            .field(RawRequest2.SAMPLE, sample));
    request.series(request.labels("__name__", "nothing", "job", "api"));
    request.series(
        request
            .labels("__name__", "up")
            .field(RawRequest2.SAMPLE, sample)
            .field(
                RawRequest2.EXEMPLAR,
                new RawRequest().field(1, new RawRequest().varint(1).bytes()).bytes()));
    byte[] message = transcode(request);
    assertThat(message)
        .isEqualTo(
            new RawRequest()
                .field(
                    RawRequest.SERIES,
                    new RawRequest()
                        .raw(RawRequest.labels("__name__", "up"))
                        .field(RawRequest.SAMPLE, sample)
                        .bytes())
                .bytes());
    assertThat(refusals.text())
        .isEqualTo(
            """
            expected label references below the 7 symbols, found 700 for the labels of a series
            expected label references in pairs, found 3 for the labels of a series
            expected at least one sample or histogram of a series, found none: series={__name__="nothing", job="api"}
            expected label references in pairs, found 1 for the labels of an exemplar
            and 1 more
            all other samples of the request are stored\
            """);
  }

  @Test
  void theFirstSymbolIsEmpty() {
    byte[] sample = RawRequest.sample(17, 1);
    byte[] series =
        new RawRequest()
            .field(RawRequest2.REFS, new RawRequest().varint(0).varint(1).bytes())
            .field(RawRequest2.SAMPLE, sample)
            .bytes();
    RawRequest without = new RawRequest().field(RawRequest2.SERIES, series);
    assertThatThrownBy(
            () -> transcoder.transcode(without.body(), refusals, RequestBudget.UNLIMITED))
        .isInstanceOf(BadRequest.class)
        .hasMessage("expected the first symbol to be empty, found no symbols");
    RawRequest wrong =
        new RawRequest()
            .field(RawRequest2.SYMBOL, "__name__".getBytes(UTF_8))
            .field(RawRequest2.SYMBOL, "up".getBytes(UTF_8))
            .field(RawRequest2.SERIES, series);
    assertThatThrownBy(() -> transcoder.transcode(wrong.body(), refusals, RequestBudget.UNLIMITED))
        .isInstanceOf(BadRequest.class)
        .hasMessage("expected the first symbol to be empty, found \"__name__\"");
  }

  @Test
  void anEmptyRequestIsAnEmptyMessage() throws Exception {
    assertThat(transcoder.transcode(new RawRequest().body(), refusals, RequestBudget.UNLIMITED))
        .isEmpty();
  }

  /** A short request that would be gigabytes long in the other form. */
  @Test
  void oversizedOutputIsRejectedBeforeItIsBuilt() {
    RawRequest2 request = new RawRequest2();
    String longText = "v".repeat(1 << 20);
    for (int i = 0; i < 1000; i++) {
      request.series(
          request
              .labels("__name__", longText, "n", Integer.toString(i))
              .field(RawRequest2.SAMPLE, RawRequest.sample(17, 1)));
    }
    assertThatThrownBy(() -> transcode(request))
        .isInstanceOfSatisfying(BadRequest.class, e -> assertThat(e.status()).isEqualTo(413));
  }

  @Test
  void aCorruptRequestIsEitherParsedOrRejected() throws Exception {
    RawRequest2 request = new RawRequest2();
    request.series(
        request
            .labels("__name__", "requests_total", "job", "api")
            .field(RawRequest2.EXEMPLAR, request.exemplar(17, 0.5, "trace_id", "abc"))
            .field(RawRequest2.SAMPLE, RawRequest.sample(17, 1.5))
            .field(RawRequest2.METADATA, request.metadata(1, "How many.", "requests")));
    byte[] good = request.bytes();
    SplittableRandom random = new SplittableRandom(5);
    int bad = 0;
    for (int i = 0; i < 20_000; i++) {
      byte[] damaged = good.clone();
      for (int change = random.nextInt(1, 4); change > 0; change--) {
        damaged[random.nextInt(damaged.length)] = (byte) random.nextInt();
      }
      try {
        byte[] message =
            transcoder.transcode(
                RawRequest.compress(damaged), new Refusals(), RequestBudget.UNLIMITED);
        new RequestSplitter()
            .split(
                message,
                message.length,
                Destinations.initial(3),
                RequestDecoderTest.NOBODY,
                RequestBudget.UNLIMITED); // a message at any rate
      } catch (BadRequest e) {
        assertThat(e.status()).isEqualTo(400);
        bad++;
      }
    }
    assertThat(bad).isBetween(1_000, 19_000);
  }
}
