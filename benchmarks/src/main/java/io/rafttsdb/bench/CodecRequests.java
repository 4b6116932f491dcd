package io.rafttsdb.bench;

import io.rafttsdb.protocol.otlp.Otlp;
import io.rafttsdb.protocol.prometheus.RemoteWrite;
import io.rafttsdb.protocol.prometheus.RemoteWrite2;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.wire.Snappy;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;

/** The same samples as an uncompressed request of each protocol: one a series, with six labels. */
public final class CodecRequests {

  public static final int SERIES = 2_000;
  public static final long NOW_MS = 1_700_000_000_000L;

  private static final int SERIES_PER_METRIC = 20;

  private CodecRequests() {}

  private static Labels labels(int series) {
    return Labels.of(
        Labels.METRIC_NAME,
        "http_open_requests_" + series / SERIES_PER_METRIC,
        "handler",
        "/api/items/" + series % SERIES_PER_METRIC,
        "host",
        "host-" + series % 7,
        "method",
        "GET",
        "region",
        "eu-west-1",
        "service",
        "checkout");
  }

  private static RemoteWrite.Sample sample(int series) {
    return RemoteWrite.Sample.newBuilder().setTimestamp(NOW_MS).setValue(series * 0.01).build();
  }

  public static byte[] remoteWrite1() {
    var request = RemoteWrite.WriteRequest.newBuilder();
    for (int i = 0; i < SERIES; i++) {
      var series = request.addTimeseriesBuilder().addSamples(sample(i));
      labels(i).forEach((name, value) -> series.addLabelsBuilder().setName(name).setValue(value));
    }
    return request.build().toByteArray();
  }

  public static byte[] remoteWrite2() {
    var request = RemoteWrite2.Request.newBuilder().addSymbols("");
    Map<String, Integer> refs = new HashMap<>();
    Function<String, Integer> add = symbol -> request.addSymbols(symbol).getSymbolsCount() - 1;
    for (int i = 0; i < SERIES; i++) {
      var series = request.addTimeseriesBuilder().addSamples(sample(i));
      labels(i)
          .forEach((name, value) ->
              series
                  .addLabelsRefs(refs.computeIfAbsent(name, add))
                  .addLabelsRefs(refs.computeIfAbsent(value, add)));
    }
    return request.build().toByteArray();
  }

  public static byte[] otlp() {
    var request = Otlp.ExportMetricsServiceRequest.newBuilder();
    var scope = request.addResourceMetricsBuilder().addScopeMetricsBuilder();
    for (int first = 0; first < SERIES; first += SERIES_PER_METRIC) {
      var gauge = scope.addMetricsBuilder().setName(labels(first).metricName()).getGaugeBuilder();
      for (int i = first; i < first + SERIES_PER_METRIC; i++) {
        var point =
            gauge
                .addDataPointsBuilder()
                .setTimeUnixNano(NOW_MS * 1_000_000)
                .setAsDouble(sample(i).getValue());
        labels(i)
            .without(Labels.METRIC_NAME)
            .forEach((name, value) ->
                point.addAttributesBuilder().setKey(name).getValueBuilder().setStringValue(value));
      }
    }
    return request.build().toByteArray();
  }

  public static byte[] compressed(byte[] request) {
    return new Snappy().compress(request, request.length);
  }
}
