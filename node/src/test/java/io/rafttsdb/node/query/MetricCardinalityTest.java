package io.rafttsdb.node.query;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class MetricCardinalityTest {

  private static final long RANGE_MS = Settings.BLOCK_RANGE_DEFAULT_MS;
  private static final long NOW_MS = ReadServer.NOW_MS;

  private static Shard shard() {
    Shard shard = new Shard();
    shard.configure(new Settings(RANGE_MS, 10 * RANGE_MS));
    shard.publish(1);
    return shard;
  }

  private static Labels m(String... labels) {
    return Labels.of(labels).with("__name__", "m");
  }

  private static SampleBatch batch(long timeMs, List<Labels> series) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    series.forEach(each -> batch.series(each).sample(timeMs, 0));
    return batch.build();
  }

  private static Shard write(Shard shard, long timeMs, Labels... series) {
    shard.append(batch(timeMs, List.of(series)));
    shard.publish(shard.publishedIndex() + 1);
    return shard;
  }

  private static void delete(Shard shard, String id, long minMs, long maxMs) {
    var _ = shard.delete(List.of(new Matcher(Matcher.Type.EQUAL, "id", id)), minMs, maxMs);
    shard.publish(shard.publishedIndex() + 1);
  }

  /** The JSON without its quotes. */
  private static String counted(ShardedStorage storage, int limit) {
    MetricCardinality counts = MetricCardinality.of("m", storage, limit, BudgetScope.unlimited());
    return new String(JsonOutput.bytes(counts::write), UTF_8).replace("\"", "");
  }

  @Test
  void valuesThatShardsShareCountOnceAndTheirSeriesAddUp() {
    // The value b is the largest of neither shard.
    Shard first =
        write(
            shard(),
            NOW_MS,
            m("job", "a", "pod", "1"),
            m("job", "b", "pod", "2"),
            Labels.of("__name__", "other", "job", "c", "zone", "z"));
    Shard second = write(shard(), NOW_MS, m("job", "Z", "pod", "1"), m("job", "b"));

    assertThat(counted(new ShardedStorage(List.of(first, second)), 1))
        .isEqualTo(
            "{series:4,labels:["
                + "{name:job,values:3,series:4,largest:[{value:b,series:2}]},"
                + "{name:pod,values:2,series:3,largest:[{value:1,series:2}]}]}");
  }

  @Test
  void aUserWithALabelCountsOnlyItsSeries() {
    Shard shard = write(shard(), NOW_MS, m("team", "x"), m("team", "y", "secret", "1"), m());

    assertThat(
            counted(new ShardedStorage(List.of(shard)).restrictedTo(UserLabel.parse("team=x")), 8))
        .isEqualTo(
            "{series:1,labels:[{name:team,values:1,series:1,largest:[{value:x,series:1}]}]}");
  }

  @Test
  void onlySeriesWithASampleLeftInTheHeadCount() {
    long cutMs = (NOW_MS / RANGE_MS - 1) * RANGE_MS;
    Shard shard = write(shard(), cutMs - 1, m("id", "ended"), m("id", "back"));
    write(shard, NOW_MS - 1, m("id", "partly"));
    write(shard, NOW_MS, m("id", "partly"), m("id", "deleted"));
    assertThat(shard.cut(cutMs, new Ulid(1, 2))).isInstanceOf(CutResult.Done.class);
    shard.publish(shard.publishedIndex() + 1);
    write(shard, NOW_MS, m("id", "back"));
    write(shard, cutMs - 2, m("id", "late"), m("id", "late and deleted"));
    delete(shard, "partly", NOW_MS, NOW_MS);
    delete(shard, "deleted", NOW_MS, NOW_MS);
    delete(shard, "late and deleted", Long.MIN_VALUE, Long.MAX_VALUE);

    assertThat(counted(new ShardedStorage(List.of(shard)), 8))
        .isEqualTo(
            "{series:3,labels:[{name:id,values:3,series:3,largest:["
                + "{value:back,series:1},{value:late,series:1},{value:partly,series:1}]}]}");
  }

  @Test
  void theRouteCountsMoreSeriesThanItsMemoryCouldList() throws Exception {
    try (ReadServer server = new ReadServer(4 << 20)) {
      server.store(batch(NOW_MS, series(30_000)));

      assertThat(server.get("series", "match[]=m").statusCode()).isEqualTo(422);
      assertThat(server.get("status/cardinality", "metric=m", "limit=2").body().replace("\"", ""))
          .isEqualTo(
              "{status:success,data:{series:30000,labels:["
                  + "{name:id,values:30000,series:30000,largest:[{value:0,series:1},{value:1,series:1}]},"
                  + "{name:group,values:7,series:30000,largest:[{value:0,series:4286},{value:1,series:4286}]}]}}");
      assertThat(server.get("status/cardinality", "metric=m").body().split("\"value\"", -1))
          .hasSize(1 + 8 + 7);
      assertThat(server.get("status/cardinality", "metric=absent").body())
          .contains("{\"series\":0,\"labels\":[]}");
      assertThat(server.get("status/cardinality").body()).contains("bad_data", "name of a metric");
      assertThat(server.get("status/cardinality", "metric=m", "limit=0").statusCode())
          .isEqualTo(400);
    }
  }

  @Test
  void theRouteRefusesWhatItsMemoryCannotCount() throws Exception {
    try (ReadServer server = new ReadServer(1 << 20)) {
      server.store(batch(NOW_MS, series(30_000)));
      server.store(Labels.of("__name__", "small", "id", "1"), 1);

      assertThat(server.get("status/cardinality", "metric=m").statusCode()).isEqualTo(422);
      assertThat(server.get("status/cardinality", "metric=small").body()).contains("\"series\":1");
    }
  }

  private static List<Labels> series(int count) {
    return IntStream.range(0, count).mapToObj(i -> m("id", "" + i, "group", "" + i % 7)).toList();
  }
}
