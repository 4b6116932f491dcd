package io.rafttsdb.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.BucketLayout;
import io.rafttsdb.client.BucketLayout.Span;
import io.rafttsdb.client.ClientOptions;
import io.rafttsdb.client.ClusterAdmin;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.CounterReset;
import io.rafttsdb.client.Exemplar;
import io.rafttsdb.client.HistogramSample;
import io.rafttsdb.client.Lookup;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.Meter;
import io.rafttsdb.client.MetricMetadata;
import io.rafttsdb.client.NativeHistogram;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RequestRefused;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.SampleOutcome;
import io.rafttsdb.client.SampleStream;
import io.rafttsdb.client.SampleWriter;
import io.rafttsdb.client.Series;
import io.rafttsdb.client.WriterOptions;
import io.rafttsdb.testing.Integration;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the client writes, reads and asks for, with a node that is one. */
@Integration
final class ClientTest {

  private static final ReadOptions STALE =
      new ReadOptions(Consistency.STALE, ReadOptions.DEADLINE_DEFAULT);

  private final long nowMs = System.currentTimeMillis();

  @TempDir Path directory;

  @Test
  void everyKindOfCallIsUnderstood() throws Exception {
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "shards = 2\nadmin-api = true")) {
      nodes.startAll();
      await()
          .atMost(NodesInProcess.LIMIT)
          .until(() -> nodes.get(0, "/-/ready").statusCode() == 200);
      URI node = URI.create("http://" + nodes.httpOf(0));
      try (RaftTsdbClient client = new RaftTsdbClient(ClientOptions.of(List.of(node)))) {
        writeAndRead(client);
        assertThat(nodes.get(0, "/api/v1/metadata").body()).contains("How long it takes");
        assertThat(nodes.get(0, "/api/v1/query_exemplars?query=floats").body()).contains("4711");
        administer(client.admin(), node);
        client.admin().delete(Lookup.of("floats"), NodesInProcess.LIMIT);
        assertThat(client.labelValues("__name__", Lookup.ALL, ReadOptions.DEFAULT))
            .containsExactly("histograms");
      }
    }
  }

  private void writeAndRead(RaftTsdbClient client) throws Exception {
    HistogramSample histogram =
        new HistogramSample(
            nowMs,
            new NativeHistogram.Integers(
                new BucketLayout(3, 0x1p-128, List.of(new Span(-1, 2)), List.of(), List.of()),
                CounterReset.UNKNOWN,
                9,
                1,
                Double.doubleToRawLongBits(5),
                new long[] {3, 5},
                new long[0]));
    HistogramSample bounded =
        new HistogramSample(
            nowMs,
            new NativeHistogram.Floats(
                new BucketLayout(
                    BucketLayout.CUSTOM_BOUNDS,
                    0,
                    List.of(new Span(0, 2)),
                    List.of(),
                    List.of(0.005, 1.0 / 3)),
                CounterReset.GAUGE,
                3.5,
                0,
                Double.doubleToRawLongBits(0.7),
                new double[] {1.5, 2},
                new double[0]));
    Exemplar exemplar = new Exemplar(Map.of("trace_id", "4711"), nowMs, 1);
    List<CompletableFuture<SampleOutcome>> outcomes;
    try (SampleWriter writer = new SampleWriter(client, WriterOptions.DEFAULT)) {
      outcomes =
          List.of(
              writer.write(Series.of("floats", "a", "ä"), Sample.of(nowMs, -0.0), exemplar),
              writer.write(Series.of("histograms"), histogram),
              writer.write(Series.of("histograms", "bounds", "own"), bounded),
              writer.describe(
                  new MetricMetadata(
                      "histograms", MetricMetadata.Type.HISTOGRAM, "How long it takes", "")));
      writer.flush();
      assertThat(writer.meters())
          .filteredOn(meter -> meter.labels().containsValue("stored"))
          .map(Meter::value)
          .allSatisfy(stored -> assertThat(stored.getAsDouble()).isEqualTo(1));
    }
    assertThat(outcomes)
        .allSatisfy(
            each -> assertThat(each).isCompletedWithValue(new SampleOutcome.Acknowledged()));

    ReadOptions own = STALE.after(client.token());
    assertThat(client.token().indexes()).isNotEmpty();
    assertThat(client.series(Lookup.of("floats"), own))
        .containsExactly(Map.of("__name__", "floats", "a", "ä"));
    assertThat(client.labelNames(Lookup.ALL, own)).containsExactly("__name__", "a", "bounds");
    assertThatThrownBy(() -> client.series(Lookup.of("{"), own)).isInstanceOf(RequestRefused.class);
    ReadQuery all = new ReadQuery(0, nowMs, List.of(Matcher.regex("__name__", ".+")));
    try (SampleStream stream = client.stream(all, own)) {
      assertThat(stream.nextSeries()).isTrue();
      assertThat(stream.next()).isTrue();
      assertThat(stream.valueBits()).isEqualTo(Double.doubleToRawLongBits(-0.0));
      assertThat(stream.nextSeries()).isTrue();
      assertThat(stream.next()).isTrue();
      assertThat(stream.histogram()).isEqualTo(histogram.histogram());
      assertThat(stream.nextSeries()).isTrue();
      assertThat(stream.next()).isTrue();
      assertThat(stream.histogram()).isEqualTo(bounded.histogram());
      assertThat(stream.nextSeries()).isFalse();
    }
  }

  private void administer(ClusterAdmin admin, URI node) throws Exception {
    assertThat(admin.status(node, NodesInProcess.LIMIT))
        .satisfies(status -> {
          assertThat(status.name()).isEqualTo("n0");
          assertThat(status.ready()).isTrue();
          assertThat(status.series()).isEqualTo(3);
          assertThat(status.shards()).hasSize(2);
          assertThat(status.shards().getFirst().leader()).isEqualTo("n0");
        });
    assertThat(admin.members(NodesInProcess.LIMIT).members())
        .singleElement()
        .satisfies(member -> assertThat(member.isLeader()).isTrue());
    assertThat(admin.moveLeader("n0", 0, NodesInProcess.LIMIT).isDone()).isTrue();
    assertThatThrownBy(() -> admin.removeNode("n0", NodesInProcess.LIMIT))
        .isInstanceOf(RequestRefused.class);
    assertThat(admin.changeSettings(Map.of("retention_time", "30d"), NodesInProcess.LIMIT))
        .containsEntry("retention_time", "30d");
    assertThat(admin.settings(NodesInProcess.LIMIT)).containsEntry("retention_time", "30d");
    assertThat(admin.blocks(0, NodesInProcess.LIMIT)).isEmpty();
    String backup = admin.backup(node, NodesInProcess.LIMIT);
    assertThat(directory.resolve("data0/backups").resolve(backup)).isDirectory();
  }
}
