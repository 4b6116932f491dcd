package io.rafttsdb.cli.rules;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleFiles;
import io.rafttsdb.node.rules.file.RuleGroup;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class BackfillOrderTest {

  /** Each rule is its name, a space and its expression. */
  private static BackfillOrder order(String... rules) {
    List<String> texts =
        List.of(rules).stream()
            .map(each -> "{record: " + each.replaceFirst(" ", ", expr: '") + "'}")
            .toList();
    return BackfillOrder.of(
        RuleFile.parse("groups: [{name: g, rules: " + texts + "}]").getFirst(), "tenant");
  }

  @Test
  void rulesThatReadLaterResultsAreLeftOutWithTheirReaders() {
    BackfillOrder order = order("change m - previous", "previous m", "z change", "d previous");

    assertThat(order.steps()).map(step -> step.rule().name()).containsExactly("previous", "d");
    assertThat(order.leftOut()).map(Rule::name).containsExactly("change", "z");
  }

  @Test
  void aRuleKnowsTheLaterOnesThatMayRecordItsSeries() {
    BackfillOrder order = order("a n", "a m", "b n");

    assertThat(order.steps().getFirst().laterSiblings()).map(Rule::expr).containsExactly("m");
  }

  @Test
  void aRuleIsLeftOutIfOneThatWouldWinItsSeriesIs() {
    assertThat(order("a b", "a m", "b n").leftOut()).map(Rule::expr).containsExactly("b", "m");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "count({job=\"x\"})",
        "2 * sum by (instance) (rate({job=~\"x.*\"}[5m]))",
        "sum without (job) ({job=\"x\"})",
        "count_values(\"value\", {job=\"x\"})",
        "up{job=\"y\"} / scalar(count({job=\"x\"}))",
        "count({job=\"x\", __name__!=\"r\"}) by (job)"
      })
  void aSelectorWithoutANameNeedNotMatchTheResults(String expr) {
    assertThat(order("r " + expr).leftOut()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "count by (job) ({job=\"x\"})",
        "count without (instance) ({job=\"x\"})",
        "topk(1, {job=\"x\"})",
        "absent({job=\"x\"})",
        "count_values(\"job\", {job=\"1\"})",
        "label_replace(count({job=\"x\"}), \"job\", \"x\", \"\", \"\")",
        "count({job=\"x\"}) * on () group_left (job) up",
        "count({__name__=~\".+\", job!=\"x\"})",
        "count({tenant=\"shop\"})"
      })
  void aRuleWhoseResultsMayMatchItsSelectorIsLeftOut(String expr) {
    assertThat(order("r " + expr).leftOut()).hasSize(1);
  }

  @Test
  void onlyOneGroupOfKubePrometheusReadsLaterResults() throws Exception {
    List<RuleGroup> groups =
        RuleFiles.groups(RuleFiles.find(List.of("src/test/resources/kube-prometheus")))
            .values()
            .stream()
            .flatMap(List::stream)
            .toList();

    assertThat(groups)
        .filteredOn(each -> !BackfillOrder.of(each, "").leftOut().isEmpty())
        .map(RuleGroup::name)
        .containsExactly("kube-apiserver-availability.rules");
  }
}
