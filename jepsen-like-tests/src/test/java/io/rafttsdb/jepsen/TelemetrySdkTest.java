package io.rafttsdb.jepsen;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.opentelemetry.api.common.AttributeKey;
import io.opentelemetry.api.common.Attributes;
import io.opentelemetry.api.metrics.DoubleHistogram;
import io.opentelemetry.api.metrics.Meter;
import io.opentelemetry.exporter.otlp.http.metrics.OtlpHttpMetricExporter;
import io.opentelemetry.sdk.metrics.Aggregation;
import io.opentelemetry.sdk.metrics.InstrumentSelector;
import io.opentelemetry.sdk.metrics.SdkMeterProvider;
import io.opentelemetry.sdk.metrics.View;
import io.opentelemetry.sdk.metrics.export.PeriodicMetricReader;
import io.opentelemetry.sdk.resources.Resource;
import io.rafttsdb.testing.Nightly;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * What OpenTelemetry's own SDKs send, a node understands: Java's in protobuf, JavaScript's in JSON
 * and protobuf. JavaScript's needs npm, which brings it.
 */
@Nightly
class TelemetrySdkTest {

  private static final String PATH = "/api/v1/otlp/v1/metrics";
  private static final Duration PROGRAM_MAX = Duration.ofMinutes(5);
  private static final Pattern VALUE = Pattern.compile("\"value\":\\[[^,]+,\"([^\"]*)\"]");

  @RegisterExtension final Workshop workshop = new Workshop();

  private final HttpClient client = HttpClient.newHttpClient();

  @Test
  void acceptsTheJavaSdk() throws Exception {
    URI node = workshop.cluster(1).start().node(1).http();
    OtlpHttpMetricExporter exporter =
        OtlpHttpMetricExporter.builder()
            .setEndpoint(node.resolve(PATH).toString())
            .setCompression("gzip")
            .build();
    try (SdkMeterProvider provider =
        SdkMeterProvider.builder()
            .setResource(
                Resource.getDefault()
                    .merge(
                        Resource.create(
                            Attributes.of(
                                AttributeKey.stringKey("service.name"), "java",
                                AttributeKey.stringKey("service.instance.id"), "http/protobuf",
                                AttributeKey.stringKey("host.name"), "h1"))))
            .registerView(
                InstrumentSelector.builder().setName("sizes").build(),
                View.builder()
                    .setAggregation(Aggregation.base2ExponentialBucketHistogram())
                    .build())
            .registerMetricReader(
                PeriodicMetricReader.builder(exporter).setInterval(Duration.ofHours(1)).build())
            .build()) {
      count(provider.get("senders"));
      assertThat(provider.forceFlush().join(20, TimeUnit.SECONDS).isSuccess()).isTrue();
    }
    assertUnderstood(node, "java", "http/protobuf");
  }

  private static void count(Meter meter) {
    meter
        .counterBuilder("requests")
        .build()
        .add(5, Attributes.of(AttributeKey.stringKey("path"), "/a"));
    meter.upDownCounterBuilder("queue").build().add(-2);
    var _ = meter.gaugeBuilder("temperature").setUnit("Cel").buildWithCallback(g -> g.record(21.5));
    DoubleHistogram took =
        meter
            .histogramBuilder("took")
            .setUnit("s")
            .setExplicitBucketBoundariesAdvice(List.of(0.1, 1.0))
            .build();
    DoubleHistogram sizes = meter.histogramBuilder("sizes").setUnit("By").build();
    for (double value : List.of(0.05, 0.5, 5.0)) {
      took.record(value);
      sizes.record(value);
    }
  }

  @Test
  void acceptsTheJavaScriptSdkInBothFormats() throws Exception {
    Path senders = installed();
    URI node = workshop.cluster(1).start().node(1).http();
    for (String protocol : List.of("http/json", "http/protobuf")) {
      for (String compression : List.of("none", "gzip")) {
        run(senders, "node", "send.js", node.resolve(PATH).toString(), protocol, compression);
      }
      assertUnderstood(node, "js", protocol);
    }
  }

  /** The SDK in a directory of its own, or no test where there is no npm. */
  private Path installed() throws Exception {
    Path senders = Files.createDirectories(workshop.directory().resolve("senders"));
    for (String file : List.of("package.json", "package-lock.json", "send.js")) {
      Files.copy(Path.of("src", "test", "senders", file), senders.resolve(file));
    }
    try {
      run(senders, "npm", "ci", "--no-audit", "--no-fund");
      return senders;
    } catch (IOException e) {
      return abort("npm does not start, which brings OpenTelemetry's SDK: " + e);
    }
  }

  private static void run(Path directory, String... command) throws Exception {
    Path said = Files.createTempFile(directory, "said", ".txt");
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(said.toFile())
            .start();
    try {
      assertThat(process.waitFor(PROGRAM_MAX.toSeconds(), TimeUnit.SECONDS)).isTrue();
      assertThat(process.exitValue()).as(Files.readString(said)).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  private void assertUnderstood(URI node, String job, String instance) throws Exception {
    String of = "job=\"" + job + "\",instance=\"" + instance + "\"";
    Awaitility.await().until(() -> !value(node, "queue{" + of + "}").isEmpty());
    assertThat(value(node, "queue{" + of + "}")).isEqualTo("-2");
    assertThat(value(node, "requests_total{path=\"/a\"," + of + "}")).isEqualTo("5");
    assertThat(value(node, "min_over_time(requests_total{" + of + "}[5m])"))
        .as("what a counter began with")
        .isEqualTo("0");
    assertThat(value(node, "temperature_celsius{" + of + "}")).isEqualTo("21.5");
    assertThat(value(node, "took_seconds_bucket{le=\"1\"," + of + "}")).isEqualTo("2");
    assertThat(value(node, "took_seconds_sum{" + of + "}")).isEqualTo("5.55");
    assertThat(value(node, "histogram_count(sizes_bytes{" + of + "})")).isEqualTo("3");
    assertThat(value(node, "target_info{host_name=\"h1\"," + of + "}")).isEqualTo("1");
  }

  private String value(URI node, String query) throws Exception {
    URI uri = node.resolve("/api/v1/query?query=" + URLEncoder.encode(query, UTF_8));
    String answer =
        client.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body();
    Matcher value = VALUE.matcher(answer);
    return value.find() ? value.group(1) : "";
  }
}
