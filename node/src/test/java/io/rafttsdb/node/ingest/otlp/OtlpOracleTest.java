package io.rafttsdb.node.ingest.otlp;

import static java.lang.Double.doubleToRawLongBits;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.rafttsdb.node.ingest.Refusals;
import io.rafttsdb.node.settings.ProtocolSettings;
import io.rafttsdb.protocol.otlp.Otlp;
import io.rafttsdb.protocol.prometheus.RemoteWrite;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.wire.ProtoReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The hand-written OTLP readers, on random messages from generated code. */
final class OtlpOracleTest {

  private static final int ROUNDS = 100;
  private static final long NOW_MS = 1_700_000_000_000L;

  private final SplittableRandom random = new SplittableRandom(1);
  private final Repeats<Attributes.Attribute> attributes = new Repeats<>(BudgetScope.unlimited());
  private final DataPoint point = new DataPoint(BudgetScope.unlimited(), attributes);

  @Test
  void gaugesBecomeSeries() throws Exception {
    var request = Otlp.ExportMetricsServiceRequest.newBuilder();
    var scope = request.addResourceMetricsBuilder().addScopeMetricsBuilder();
    var expected = RemoteWrite.WriteRequest.newBuilder();
    for (int i = 0; i < ROUNDS; i++) {
      long timestampMs = NOW_MS - random.nextInt(1_000_000);
      int value = random.nextInt(-5, 5);
      long id = random.nextLong();
      var sent =
          scope.addMetricsBuilder().setName("m" + i).getGaugeBuilder().addDataPointsBuilder();
      var attribute =
          sent.setTimeUnixNano(timestampMs * 1_000_000)
              .addAttributesBuilder()
              .setKey("id")
              .getValueBuilder();
      if (random.nextBoolean()) {
        sent.setAsInt(value);
        attribute.setIntValue(id);
      } else {
        sent.setAsDouble(value);
        attribute.setStringValue(Long.toString(id));
      }
      var series = expected.addTimeseriesBuilder();
      series.addLabelsBuilder().setName("__name__").setValue("m" + i);
      series.addLabelsBuilder().setName("id").setValue(Long.toString(id));
      series.addSamplesBuilder().setTimestamp(timestampMs).setValue(value);
    }
    byte[] bytes = request.build().toByteArray();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new OtlpTranscoder(
            out::writeBytes,
            out::writeBytes,
            new Refusals(),
            NOW_MS,
            ProtocolSettings.DEFAULT,
            RequestBudget.UNLIMITED)
        .transcode(bytes, bytes.length);
    var found = RemoteWrite.WriteRequest.parseFrom(out.toByteArray()).toBuilder();
    for (var series : found.getTimeseriesBuilderList()) { // only nodes know a sample's source
      series.getSamplesBuilder(0).setUnknownFields(UnknownFieldSet.getDefaultInstance());
    }
    assertThat(found.getTimeseriesList()).isEqualTo(expected.getTimeseriesList());
  }

  @Test
  void readsHistogramPoints() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      var sent =
          Otlp.HistogramDataPoint.newBuilder()
              .setCount(random.nextLong())
              .setSum(random.nextGaussian())
              .addAllBucketCounts(counts())
              .addAllExplicitBounds(random.doubles(random.nextInt(40)).boxed().toList());
      read(DataPoint.Form.HISTOGRAM, sent.build());
      assertThat(point.count).isEqualTo(sent.getCount());
      assertThat(point.sumBits()).isEqualTo(doubleToRawLongBits(sent.getSum()));
      assertThat(list(point.bucketCounts)).isEqualTo(sent.getBucketCountsList());
      assertThat(list(point.boundBits))
          .map(Double::longBitsToDouble)
          .isEqualTo(sent.getExplicitBoundsList());
    }
  }

  @Test
  void readsExponentialHistogramPoints() throws Exception {
    for (int round = 0; round < ROUNDS; round++) {
      var sent =
          Otlp.ExponentialHistogramDataPoint.newBuilder()
              .setScale(random.nextInt(-10, 21))
              .setZeroCount(random.nextLong())
              .setZeroThreshold(random.nextDouble())
              .setFlags(random.nextInt(2))
              .setPositive(buckets(random.nextInt(), counts()))
              .setNegative(buckets(random.nextInt(), counts()));
      read(DataPoint.Form.EXPONENTIAL, sent.build());
      assertThat(point.scale).isEqualTo(sent.getScale());
      assertThat(point.zeroCount).isEqualTo(sent.getZeroCount());
      assertThat(point.zeroThreshold).isEqualTo(sent.getZeroThreshold());
      assertThat(point.isStale()).isEqualTo(sent.getFlags() == 1);
      assertThat(buckets(point.positive.offset, list(point.positive.counts)))
          .isEqualTo(sent.getPositive());
      assertThat(buckets(point.negative.offset, list(point.negative.counts)))
          .isEqualTo(sent.getNegative());
    }
  }

  @Test
  void readsSummaryPoints() throws Exception {
    var sent = Otlp.SummaryDataPoint.newBuilder();
    List<DataPoint.Quantile> expected = new ArrayList<>();
    for (int i = 0; i < ROUNDS; i++) {
      var quantile =
          sent.addQuantileValuesBuilder()
              .setQuantile((double) i / ROUNDS)
              .setValue(random.nextInt(-5, 5));
      expected.add(
          new DataPoint.Quantile(
              doubleToRawLongBits(quantile.getQuantile()),
              doubleToRawLongBits(quantile.getValue())));
    }
    read(DataPoint.Form.SUMMARY, sent.build());
    assertThat(point.quantiles).isEqualTo(expected);
  }

  private void read(DataPoint.Form form, Message message) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    message.writeDelimitedTo(out);
    byte[] bytes = out.toByteArray();
    attributes.moveTo(bytes, bytes.length);
    point.read(form, new ProtoReader(bytes, 0, bytes.length));
  }

  private List<Long> counts() {
    return random.longs(random.nextInt(40)).mapToObj(n -> n >>> random.nextInt(64)).toList();
  }

  private static Otlp.Buckets buckets(int offset, List<Long> counts) {
    return Otlp.Buckets.newBuilder().setOffset(offset).addAllBucketCounts(counts).build();
  }

  private static List<Long> list(DataPoint.Numbers numbers) {
    return IntStream.range(0, numbers.count).mapToObj(numbers::get).toList();
  }
}
