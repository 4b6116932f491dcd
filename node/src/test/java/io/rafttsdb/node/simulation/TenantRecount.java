package io.rafttsdb.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.TenantSettings;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** The tenants' counts are a cache that apply reads, so they must always equal a recount. */
final class TenantRecount {
  private TenantRecount() {}

  /** The twin has counted anew at each of its restarts. */
  static void check(Shard steady, Shard twin) {
    TenantSettings tenants = TenantSettings.in(steady.settings());
    if (!tenants.isOn()) {
      return;
    }
    Map<List<String>, Integer> counts = counts(steady);
    assertThat(counts(twin)).as("tenants of the twin").isEqualTo(counts);

    // The API does not tell which series are deleted, only how many.
    Map<List<String>, Integer> uncounted = live(steady, tenants.label());
    counts.forEach((key, count) -> uncounted.merge(key, -count, Integer::sum));
    assertThat(uncounted.values()).allMatch(count -> count >= 0);
    assertThat(sum(uncounted))
        .as("live series that are not counted")
        .isEqualTo(steady.admission().deletedSeries());
  }

  private static Map<List<String>, Integer> counts(Shard shard) {
    Map<List<String>, Integer> counts = new HashMap<>();
    shard
        .admission()
        .tenants()
        .forEach((tenant, series) -> {
          assertThat(series.count()).isEqualTo(sum(series.byMetric()));
          series.byMetric().forEach((metric, count) -> counts.put(List.of(tenant, metric), count));
        });
    return counts;
  }

  private static Map<List<String>, Integer> live(Shard shard, String label) {
    int refMax = 10_000;
    return LongStream.range(1, refMax)
        .mapToObj(ref ->
            Optional.ofNullable(shard.labelsOf(ref)).filter(labels -> shard.refOf(labels) == ref))
        .flatMap(Optional::stream)
        .collect(
            Collectors.toMap(
                labels -> List.of(labels.get(label), labels.metricName()),
                _ -> 1,
                Integer::sum,
                HashMap::new));
  }

  private static long sum(Map<?, Integer> counts) {
    return counts.values().stream().mapToLong(Integer::longValue).sum();
  }
}
