package io.rafttsdb.node.ingest.otlp;

import static io.rafttsdb.wire.WireType.LENGTH_DELIMITED;
import static io.rafttsdb.wire.WireType.TYPE_BITS;

import io.rafttsdb.bench.CodecRequests;
import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.node.settings.ProtocolSettings;
import io.rafttsdb.protocol.otlp.Otlp;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoReader;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.infra.Blackhole;

/**
 * Time per point to read an OTLP request, by the server's reader and by generated code, and to
 * transcode it. It is in the server's package because the reader is not public.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@OperationsPerInvocation(CodecRequests.SERIES)
@Fork(
    value = 1,
    jvmArgsAppend = {"-Xms512m", "-Xmx512m"})
@Warmup(iterations = 2, time = 1)
@Measurement(iterations = 4, time = 400, timeUnit = TimeUnit.MILLISECONDS)
public class OtlpCodecBenchmark {

  /** The field numbers that lead from a request to its points. */
  private static final int[] PATH = {
    Otlp.ExportMetricsServiceRequest.RESOURCE_METRICS_FIELD_NUMBER,
    Otlp.ResourceMetrics.SCOPE_METRICS_FIELD_NUMBER,
    Otlp.ScopeMetrics.METRICS_FIELD_NUMBER,
    Otlp.Metric.GAUGE_FIELD_NUMBER,
    Otlp.Gauge.DATA_POINTS_FIELD_NUMBER
  };

  private final byte[] request = CodecRequests.otlp();
  private final Repeats<Attributes.Attribute> attributes = new Repeats<>(BudgetScope.unlimited());
  private final DataPoint point = new DataPoint(BudgetScope.unlimited(), attributes);

  /** Reads every point with its attributes, and holds one at a time. */
  @Benchmark
  public void readByHand(Blackhole sink) throws Exception {
    attributes.moveTo(request, request.length);
    readPoints(new ProtoReader(request, 0, request.length), 0, sink);
  }

  private void readPoints(ProtoReader in, int depth, Blackhole sink) throws Exception {
    while (in.findField(PATH[depth] << TYPE_BITS | LENGTH_DELIMITED)) {
      if (depth < PATH.length - 1) {
        readPoints(in.message(), depth + 1, sink);
      } else {
        point.read(DataPoint.Form.NUMBER, in);
        sink.consume(point);
      }
    }
  }

  /** Holds all points at once. */
  @Benchmark
  public Otlp.ExportMetricsServiceRequest readGenerated() throws IOException {
    return Otlp.ExportMetricsServiceRequest.parseFrom(request);
  }

  /** The whole job, of which reading is a part. */
  @Benchmark
  public void transcodeByHand(Blackhole sink) throws Exception {
    new OtlpTranscoder(
            sink::consume,
            sink::consume,
            new Refusals(),
            CodecRequests.NOW_MS,
            ProtocolSettings.DEFAULT,
            RequestBudget.UNLIMITED)
        .transcode(request, request.length);
  }
}
