package io.rafttsdb.node.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.diagnosis.Overview.Problem;
import io.rafttsdb.node.monitor.NodeMetrics;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class CheckupTest {

  private static List<Problem> problems(String gauge, String label, String text, long value) {
    NodeMetrics metrics =
        new NodeMetrics(
            List.of(sink -> sink.with(label, text).gauge("raft_tsdb_" + gauge, "", value)));
    Checkup checkup = new Checkup("n0", new Gauges(metrics.collect()), 0);
    checkup.ofMetadata();
    checkup.ofRules();
    return checkup.problems();
  }

  @ParameterizedTest
  @CsvSource({
    "rule_groups, health, err, Rules fail",
    "tenant_rule_groups_failing, tenant_name, shop, rules that fail: shop",
    "metadata_full, shard, 0, metadata is full",
    "alertmanager_tenants_refused, alertmanager, http://am, http://am refuses"
  })
  void aGaugeAboveZeroIsAWarning(String gauge, String label, String text, String expected) {
    assertThat(problems(gauge, label, text, 0)).isEmpty();
    assertThat(problems(gauge, label, text, 1))
        .singleElement()
        .matches(problem -> !problem.critical() && problem.text().contains(expected));
  }

  @Test
  void failingRulesNameTheTenantWhosePageShowsThem() {
    assertThat(
            problems("tenant_rule_groups_failing", "tenant_name", "shop", 1).getFirst().tenants())
        .containsExactly("shop");
    assertThat(problems("rule_groups", "health", "err", 1).getFirst().tenants()).isNull();
  }

  @ParameterizedTest
  @CsvSource({"ok", "unknown", "late"})
  void groupsThatDoNotFailAreNoProblem(String health) {
    assertThat(problems("rule_groups", "health", health, 1)).isEmpty();
  }
}
