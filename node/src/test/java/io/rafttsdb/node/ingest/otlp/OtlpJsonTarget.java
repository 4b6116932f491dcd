package io.rafttsdb.node.ingest.otlp;

import io.rafttsdb.fuzz.FuzzTarget;
import io.rafttsdb.node.ingest.BadRequest;
import io.rafttsdb.node.ingest.CheckedWrite;
import io.rafttsdb.node.settings.ProtocolSettings;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoWriter;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.stream.Stream;

/** OTLP in JSON, converted to protobuf and then into {@link CheckedWrite}. */
public final class OtlpJsonTarget implements FuzzTarget {

  /** Attributes and units with a meaning to the transcoder. */
  static final List<String> NAMES =
      FuzzTarget.words(
          """
          service.name service.namespace service.instance.id job instance le quantile __replica__
          target_info _total By/s {items} % ratio host.name container.name process.pid
          """);

  private static final String REQUEST =
      """
      {"resourceMetrics":[{"resource":{"attributes":[
      {"key":"service.name","value":{"stringValue":"shop"}},{"key":"n","value":{"intValue":"8"}}]},
      "scopeMetrics":[{"metrics":[{"name":"a.b","description":"Help.","unit":"By/s",%s}]}]}]}
      """;

  @Override
  public boolean run(byte[] input) throws Exception {
    return CheckedWrite.transcode((messages, refusals) -> {
      ProtoWriter request = toProtobuf(input);
      new OtlpTranscoder(
              messages,
              messages,
              refusals,
              NOW_MS,
              ProtocolSettings.DEFAULT,
              RequestBudget.UNLIMITED)
          .transcode(request.bytes(), request.length());
    });
  }

  static ProtoWriter toProtobuf(byte[] json) throws BadRequest, IOException {
    return JsonRequest.read(
        new ByteArrayInputStream(json), OtlpEndpoint.REQUEST_BYTES_MAX, RequestBudget.UNLIMITED);
  }

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.texts(
        Stream.of(
                """
                "gauge":{"dataPoints":[{"asDouble":21.5,"attributes":[
                {"key":"l","value":{"arrayValue":{"values":[{"doubleValue":0.5},{"bytesValue":"AQI="}]}}},
                {"key":"m","value":{"kvlistValue":{"values":[{"key":"a","value":{"boolValue":true}}]}}}]}]}
                """,
                """
                "sum":{"aggregationTemporality":2,"isMonotonic":true,"data_points":[{"asInt":"7",
                "startTimeUnixNano":1.6e18,"timeUnixNano":"1699999999000000000","exemplars":[{"asDouble":3,
                "traceId":"0af7651916cd43dd8448eb211c80319c","spanId":"b7ad6b7169203331"}]}]}
                """,
                """
                "histogram":{"aggregationTemporality":"AGGREGATION_TEMPORALITY_CUMULATIVE","dataPoints":[
                {"count":"6","sum":31.5,"bucketCounts":["2",4],"explicitBounds":[0.005],"flags":0}]}
                """,
                """
                "exponentialHistogram":{"aggregationTemporality":2,"dataPoints":[{"count":6,"sum":42,
                "scale":10,"zeroCount":"1","zeroThreshold":0.25,"positive":{"offset":-3,
                "bucketCounts":["1",0,2]},"negative":{"offset":2,"bucketCounts":[2]}}]}
                """,
                """
                "summary":{"dataPoints":[{"count":"3","sum":9,"quantileValues":[{"quantile":0.5,"value":"NaN"}]}]}
                """)
            .map(metric -> REQUEST.replace("%s", metric))
            .flatMap(request -> Stream.of(request, request + request.replace("a.b", "a.c")))
            .toArray(String[]::new));
  }

  @Override
  public List<String> dictionary() {
    List<String> syntax =
        FuzzTarget.words(
            """
            null {} [] "flags":1, "exemplars":[ "filteredAttributes":[ "attributes":[ \\ud800 \\u0000
            "Infinity" 2147483647 -2147483648 18446744073709551615 e2147483647 e-2147483647
            """);
    return Stream.concat(NAMES.stream(), syntax.stream()).toList();
  }
}
