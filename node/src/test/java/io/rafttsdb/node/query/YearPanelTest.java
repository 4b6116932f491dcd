package io.rafttsdb.node.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.api.JsonOutput;
import io.rafttsdb.node.query.QueryEndpoint.Query;
import io.rafttsdb.node.query.ShardedStorage.Querier;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.CutResult;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.block.BlockDirectory;
import io.rafttsdb.storage.file.LocalDisk;
import io.rafttsdb.storage.manifest.Expiry;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.compact.Compactor;
import io.rafttsdb.storage.shard.compact.PacedDisk.Pace;
import io.rafttsdb.storage.shard.part.PartBuilder;
import io.rafttsdb.storage.shard.part.PartStore;
import io.rafttsdb.testing.SeededTest;
import io.rafttsdb.testing.Slow;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.io.TempDir;

/** A year's panels are opened every morning, while the shard does all that it does in a day. */
@Slow
final class YearPanelTest {

  private static final long DAY_MS = 86_400_000;
  private static final long STEP_MS = DAY_MS / 2;
  private static final long YEAR_MS = 365 * DAY_MS;
  private static final long START_MS = 19_000 * DAY_MS;
  private static final int MORNINGS = 5;
  private static final RetentionFilter FILTER =
      new RetentionFilter(
          "{app='a1'}", List.of(new Matcher(Matcher.Type.EQUAL, "app", "a1")), 2 * DAY_MS);
  private static final List<String> PANELS =
      List.of(
          "sum by (app) (rate(c_total[13h]))",
          "avg(c_total)",
          "topk(2, max_over_time(c_total[1d] offset 1d))",
          "max_over_time(sum(c_total)[1d:3h])");

  @TempDir private Path directory;
  private final PromQl engine = new PromQl(QueryLimits.DEFAULT);
  private final RangeCache cache = new RangeCache(engine, 8 << 20);
  private long nowMs = START_MS;
  private long evaluatedSteps;

  @SeededTest(2)
  void onlyTheStepsAtBothEndsAreEvaluated(long seed) throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    LocalDisk disk = new LocalDisk();
    try (PartStore store =
        PartStore.open(new BlockDirectory(directory, disk), Runnable::run, _ -> {})) {
      ShardState state = ShardState.empty(store);
      PartBuilder builder =
          new PartBuilder(
              store, new Compactor(disk, directory, Pace.UNBOUNDED), _ -> {}, () -> DAY_MS);
      try (Shard shard = new Shard(state)) {
        History history = new History(shard, state, builder);
        writeYear(history, random);
        PANELS.forEach(panel -> check(panel, shard));
        for (int morning = 0; morning < MORNINGS; morning++) {
          write(history, DAY_MS, 15_000, random);
          history.cut(nowMs - DAY_MS);
          history.mergeNewest();
          history.expire();
          history.apply(shard.drop(List.of(shard.manifest().parts().getFirst().ulid())));
          for (String panel : PANELS) {
            check(panel, shard);
            assertThat(evaluatedSteps).as("of 731 in %s", panel).isBetween(3L, 16L);
          }
        }
      }
    }
  }

  /** Its first blocks have a day each, for retention to drop. */
  private void writeYear(History history, SplittableRandom random) throws Exception {
    for (int version = 1; version <= ClusterVersions.KNOWN; version++) {
      assertThat(history.shard.raiseClusterVersion(version)).isTrue();
    }
    history.shard.configure(
        new Settings(DAY_MS, 0, YEAR_MS, Settings.UNLIMITED, 2).withFilters(List.of(FILTER)));
    write(history, YEAR_MS, DAY_MS / 8, random);
    for (int day = 1; day <= MORNINGS; day++) {
      history.cut(START_MS + day * DAY_MS);
    }
    history.cut(nowMs - 2 * DAY_MS);
    history.cut(nowMs - DAY_MS);
    history.expire();
  }

  /** Each app has one pod at a time, for a few days. */
  private void write(History history, long durationMs, long intervalMs, SplittableRandom random) {
    for (long endMs = nowMs + durationMs; nowMs < endMs; nowMs += intervalMs) {
      SampleBatch.Builder batch = new SampleBatch.Builder();
      for (int app = 1; app <= 3; app++) {
        String pod = Long.toString(nowMs / (3 * DAY_MS * app));
        batch
            .series(Labels.of("__name__", "c_total", "app", "a" + app, "pod", pod))
            .sample(nowMs - random.nextInt(1_000), Double.doubleToRawLongBits(random.nextDouble()));
      }
      var _ = history.shard.append(batch.build());
      history.publish();
    }
  }

  private void check(String panel, Shard shard) {
    Query query =
        new Query(
            panel, engine.parse(panel), nowMs - YEAR_MS, nowMs, STEP_MS, QueryLimits.DEFAULT, null);
    String uncached = answer(new RangeCache(engine, 0), query, shard);
    assertThat(answer(cache, query, shard)).as(panel).isEqualTo(uncached);
  }

  private String answer(RangeCache from, Query query, Shard shard) {
    ShardedStorage storage = new ShardedStorage(List.of(shard));
    evaluatedSteps = 0;
    RangeCache.Answer answer =
        from.evaluate(
            query,
            Long.MAX_VALUE,
            storage,
            RequestBudget.UNLIMITED,
            (startMs, endMs) -> {
              evaluatedSteps += (endMs - startMs) / STEP_MS + 1;
              try (Querier series = storage.querier(RequestBudget.UNLIMITED)) {
                return engine.range(query.expr(), startMs, endMs, STEP_MS, series);
              }
            });
    ResultJson json =
        new ResultJson(query, answer, Integer.MAX_VALUE, null, ResultJson.HistogramForm.BUCKETS);
    return new String(JsonOutput.bytes(json::write), StandardCharsets.UTF_8)
        + json.warnings()
        + json.infos();
  }

  /** Does what the leader orders, and what the background work then does. */
  private record History(Shard shard, ShardState state, PartBuilder builder) {

    void publish() {
      shard.publish(shard.publishedIndex() + 1);
    }

    void apply(ManifestChange change) {
      assertThat(change).isInstanceOf(ManifestChange.Accepted.class);
      publish();
    }

    void cut(long upToMs) throws Exception {
      Ulid ulid = new Ulid(shard.publishedIndex(), 0);
      assertThat(shard.cut(upToMs, ulid)).isInstanceOf(CutResult.Done.class);
      publish();
      apply(
          shard.built(ulid, builder.build(shard.manifest(), state.published().parts().getFirst())));
      state.head().forget(ulid);
      publish();
    }

    void mergeNewest() throws Exception {
      List<Ulid> all = shard.manifest().parts().stream().map(ManifestPart::ulid).toList();
      Ulid ulid = new Ulid(shard.publishedIndex(), 0);
      apply(shard.compact(ulid, all.subList(all.size() - 2, all.size())));
      apply(
          shard.built(
              ulid,
              builder.build(shard.manifest(), shard.manifest().compaction(ulid).orElseThrow())));
    }

    void expire() {
      long fromMs = shard.manifest().markMs(FILTER.matchers());
      long upToMs = FILTER.keptFromMs(shard.manifest().newestBlockEndMs());
      apply(shard.expire(new Expiry(FILTER, fromMs, upToMs, List.of())));
    }
  }
}
