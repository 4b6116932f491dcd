package io.rafttsdb.node.query;

import static io.rafttsdb.node.ReleasedMessages.assertWritten;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.ReleasedMessages;
import io.rafttsdb.node.read.ShardOperation;
import io.rafttsdb.node.read.ShardView;
import io.rafttsdb.node.read.WireReader;
import io.rafttsdb.node.read.WireWriter;
import io.rafttsdb.node.usage.TenantReport;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.ShardedSource;
import io.rafttsdb.promql.value.QueryResult;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.HeadStats;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.LabelTally;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import io.rafttsdb.storage.model.Ulid;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The released arguments and results of the operations that this package runs on other nodes. */
final class ReleasedQueryMessagesTest {

  private final PromQl engine = new PromQl(QueryLimits.DEFAULT);

  @Test
  void theSummaryOfAHead() throws IOException {
    SummarizeHead head = new SummarizeHead(10);
    SummarizeHead.Summary summary =
        new SummarizeHead.Summary(
            new HeadStats(1, 2, 3, 4, 5, 6, 7),
            List.of(new Cardinality.Count("m", 8)),
            List.of(new Cardinality.Count("id=1", 9)),
            List.of(new LabelSummary("id", 10, 11, List.of(12L, 13L))));
    assertThat(SummarizeHead.readRequest(sent("head", head))).isEqualTo(head);
    assertThat(answered("head", head, summary)).isEqualTo(summary);
  }

  @Test
  void blocks() throws IOException {
    List<ListBlocks.Block> blocks =
        List.of(new ListBlocks.Block(new Ulid(1, 2), 3, 4, 5, 6, 7, 8, List.of(new Ulid(9, 10))));
    sent("blocks", new ListBlocks());
    assertThat(answered("blocks", new ListBlocks(), blocks)).isEqualTo(blocks);
  }

  @Test
  void tenants() throws IOException {
    CountTenants count = new CountTenants(200);
    List<TenantReport.Metric> metrics = List.of(new TenantReport.Metric("m", 2));
    List<TenantReport.Tenant> tenants =
        List.of(new TenantReport.Tenant("a", 3, 0, metrics, TenantReport.Requests.NONE));
    assertThat(sent("tenants", count).number()).isEqualTo(200);
    assertThat(answered("tenants", count, tenants)).isEqualTo(tenants);
  }

  @Test
  void theLabelsOfAMetric() throws IOException {
    CountLabels count = new CountLabels(List.of(new Matcher(Matcher.Type.EQUAL, "__name__", "m")));
    LabelTally tally = new LabelTally(BudgetScope.unlimited());
    tally.add(Labels.of("id", "é").canonical(), 3);
    assertThat(CountLabels.readRequest(sent("cardinality", count))).isEqualTo(count);
    List<String> read = new ArrayList<>();
    answered("cardinality", count, tally)
        .forEach((label, series) -> read.add(Labels.ofCanonical(label).get("id") + series));
    assertThat(read).containsExactly("é3");
  }

  @Test
  void metrics() throws IOException {
    List<TenantReport.Metric> metrics = List.of(new TenantReport.Metric("m", 2));
    sent("metrics", new CountMetrics());
    assertThat(answered("metrics", new CountMetrics(), metrics)).isEqualTo(metrics);
  }

  /** The rate of a gauge adds an annotation to the answer. */
  @Test
  void everyAggregationThatIsPushedDown() {
    String query =
        "sum by (job) (m) + avg without (id) (m) + min by (job) (m) + max by (job) (rate(m[2m]))"
            + " + count by (job) (m) + group by (job) (m)";
    Shard shard = new Shard();
    shard.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int id = 0; id < 4; id++) {
      batch.series(Labels.of("__name__", "m", "id", "" + id, "job", "j" + id % 2));
      batch.sample(0, 0).sample(60_000, Double.doubleToRawLongBits(id + 0.5));
    }
    shard.append(batch.build());
    shard.publish(1);
    OtherNode other = new OtherNode("aggregations", query, shard, 0);
    QueryResult pushed = engine.range(engine.parse(query), 30_000, 90_000, 30_000, other);
    @SuppressWarnings("UnnecessaryMethodReference") // it hides that the source can aggregate
    QueryResult local = engine.range(engine.parse(query), 30_000, 90_000, 30_000, other::select);
    assertThat(other.hasAggregated).isTrue();
    assertThat(pushed.value()).usingRecursiveComparison().isEqualTo(local.value());
    assertThat(pushed.infos()).isNotEmpty().isEqualTo(local.infos());
  }

  @Test
  void columnsBesideChunksAndAnAggregation() {
    Shard shard = new Shard();
    shard.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
    SampleBatch.Builder batch = new SampleBatch.Builder();
    for (int count : new int[] {2, 120}) {
      batch.series(Labels.of("__name__", "m", "samples", "" + count));
      for (int i = 0; i < count; i++) {
        batch.sample(i * 1000L, Double.doubleToRawLongBits(i));
      }
    }
    shard.append(batch.build());
    shard.publish(1);
    String query = "rate(m[2m]) / on () group_left max(m)";
    OtherNode other = new OtherNode("evaluate", query, shard, 1);
    QueryResult pushed = engine.range(engine.parse(query), 0, 36_000_000, 60_000, other);
    @SuppressWarnings("UnnecessaryMethodReference") // it hides that the source can aggregate
    QueryResult local = engine.range(engine.parse(query), 0, 36_000_000, 60_000, other::select);
    assertThat(other.hasAggregated).isTrue();
    assertThat(pushed.value()).usingRecursiveComparison().isEqualTo(local.value());
  }

  /** Release 0.4.0 writes version 1 for shards that it expects to be local, and then asks again. */
  @Test
  void aQueryOfAnotherVersionIsDeclined() throws IOException {
    WireReader in =
        new WireReader(
            ReleasedMessages.read("read/aggregate-arguments.bin"), RequestBudget.UNLIMITED);
    assertThat(in.text()).isEqualTo(AggregateSeries.NAME);
    Shard shard = new Shard();
    shard.publish(1);

    byte[] answer =
        AggregateSeries.readRequest(engine, in)
            .run(new ShardView(shard, null), RequestBudget.UNLIMITED)
            .aggregates();

    assertThat(answer).startsWith(1).asString(UTF_8).contains("does not know this version");
  }

  /** Asks and answers through the golden files. */
  private final class OtherNode implements ShardedSource {
    private final String query;
    private final ShardView shard;
    private final String files;
    private final int replacedCount;
    private boolean hasAggregated;

    OtherNode(String files, String query, Shard shard, int replacedCount) {
      this.files = files;
      this.query = query;
      this.shard = new ShardView(shard, null);
      this.replacedCount = replacedCount;
    }

    @Override
    public boolean pushesColumns() {
      return true;
    }

    private Selected evaluate(EvaluateSeries asked) throws IOException {
      EvaluateSeries received =
          new EvaluateSeries(AggregateSeries.readRequest(engine, sent(files, asked)));
      EvaluateSeries.Result result =
          answered(files, asked, received.run(shard, RequestBudget.UNLIMITED));
      AggregateSeries.Result rest = result.rest();
      assertThat(result.seriesCount() - ShardedStorage.count(rest.plain()))
          .isEqualTo(replacedCount);
      return new Selected(
          rest.plain().series(), List.of(rest.aggregates()), result.rows(), replacedCount);
    }

    @Override
    public String queryText() {
      return query;
    }

    @Override
    public boolean isStored(Selection selection) {
      return true;
    }

    @Override
    public List<List<SeriesView>> select(List<Selection> selections) {
      return shard.select(selections, Integer.MAX_VALUE, RequestBudget.UNLIMITED).series();
    }

    @Override
    public Selected selectAndAggregate(List<Selection> selections, int plainCount, byte[] request) {
      hasAggregated = true;
      request[0] = 2; // release 0.4.0 asks for max(rate()) with this version too
      try {
        return evaluate(
            new EvaluateSeries(new AggregateSeries(engine, selections, plainCount, request)));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static WireReader sent(String name, ShardOperation<?> operation) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    operation.writeRequest(new WireWriter(bytes).text(operation.name()));
    WireReader in = released(name + "-arguments.bin", bytes);
    assertThat(in.text()).isEqualTo(operation.name());
    return in;
  }

  private static <T> T answered(String name, ShardOperation<T> operation, T result)
      throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    operation.writeResult(result, new WireWriter(bytes));
    return operation.readResult(released(name + "-result.bin", bytes));
  }

  private static WireReader released(String file, ByteArrayOutputStream written)
      throws IOException {
    return new WireReader(
        assertWritten("read/" + file, written.toByteArray()), RequestBudget.UNLIMITED);
  }
}
