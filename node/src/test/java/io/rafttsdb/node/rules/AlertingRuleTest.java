package io.rafttsdb.node.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.node.config.RuleSettings;
import io.rafttsdb.node.rules.Rule.RuleFailure;
import io.rafttsdb.promql.value.Value.Element;
import io.rafttsdb.storage.model.Labels;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Alerts from slot to slot, a minute each. */
final class AlertingRuleTest {

  private static final long MINUTE_MS = 60_000;
  private static final Labels SERIES = Labels.of("__name__", "up", "job", "db");

  private static RuleGroup group(int forMinutes, int keepMinutes) {
    Rule rule =
        new Rule(
            true,
            "Down",
            "up == 0",
            forMinutes * MINUTE_MS,
            keepMinutes * MINUTE_MS,
            new TreeMap<>(Map.of("severity", "{{ if eq $value 0.0 }}page{{ end }}")),
            new TreeMap<>(Map.of("text", "{{ $labels.job }} is {{ $value }}")));
    return new RuleGroup("g", 0, -1, 1, new TreeMap<>(Map.of("team", "a")), List.of(rule));
  }

  private static List<Alert> next(
      RuleGroup group, List<Alert> before, long minute, double... values) throws RuleFailure {
    List<Element> found = new ArrayList<>();
    for (double value : values) {
      found.add(new Element(SERIES, value));
    }
    return new AlertingRule(group, 0, RuleSettings.DEFAULT, expr -> List.of(), minute * MINUTE_MS)
        .next(before, found, labels -> minute * MINUTE_MS);
  }

  /** A digit for each minute in which the condition holds, and the state that follows from it. */
  @ParameterizedTest
  @CsvSource({
    "0, 0, 11.1.., FFIFII",
    "2, 0, 1111.., PPFFII",
    "2, 0, 11.111, PP-PPF",
    "0, 2, 1..1...., FFFFFFII",
    "1, 2, 11..., PFFFI",
  })
  void statesFollowTheCondition(int forMinutes, int keepMinutes, String holds, String states)
      throws RuleFailure {
    List<Alert> alerts = List.of();
    StringBuilder seen = new StringBuilder();
    for (int i = 0; i < holds.length(); i++) {
      alerts =
          holds.charAt(i) == '1'
              ? next(group(forMinutes, keepMinutes), alerts, i + 1, 0)
              : next(group(forMinutes, keepMinutes), alerts, i + 1);
      seen.append(alerts.isEmpty() ? '-' : alerts.getFirst().state().name().charAt(0));
    }
    assertThat(seen.toString()).isEqualTo(states);
  }

  @Test
  void labelsAndTextsAreExpanded() throws RuleFailure {
    Alert alert = next(group(0, 0), List.of(), 1, 0).getFirst();
    assertThat(alert.labels())
        .isEqualTo(Map.of("alertname", "Down", "job", "db", "severity", "page", "team", "a"));
    assertThat(alert.annotations()).isEqualTo(Map.of("text", "db is 0"));
    assertThat(next(group(0, 0), List.of(), 1, 1).getFirst().labels())
        .doesNotContainKey("severity");
    assertThat(alert.series().toString())
        .contains("__name__=\"ALERTS\"", "alertstate=\"firing\"", "ALERTS_FOR_STATE");
  }

  @Test
  void aResolvedOneIsForgottenAfterAWhile() throws RuleFailure {
    List<Alert> alerts = next(group(0, 0), next(group(0, 0), List.of(), 1, 0), 2);
    assertThat(next(group(0, 0), alerts, 17)).hasSize(1);
    assertThat(next(group(0, 0), alerts, 18)).isEmpty();
  }

  @Test
  void twoOfEqualLabelsAreAnError() {
    assertThatThrownBy(() -> next(group(0, 0), List.of(), 1, 1, 2))
        .isInstanceOf(RuleFailure.class)
        .hasMessageContaining("same labelset");
  }

  @Test
  void alertmanagersAreToldAgainAndOfTheEnd() throws RuleFailure {
    Alert firing = next(group(0, 0), List.of(), 10, 0).getFirst();
    long tenMs = 10 * MINUTE_MS;
    assertThat(firing.isToBeSent(tenMs, false)).isTrue();
    Alert sent = firing.sent(tenMs);
    assertThat(sent.isToBeSent(tenMs + 30_000, false)).isFalse();
    assertThat(sent.isToBeSent(tenMs + 30_000, true)).isTrue();
    assertThat(sent.isToBeSent(tenMs + MINUTE_MS, false)).isTrue();
    Alert resolved = next(group(0, 0), List.of(sent), 11).getFirst();
    assertThat(resolved.isToBeSent(11 * MINUTE_MS, false)).isTrue();
    Alert unknown = next(group(0, 0), List.of(firing), 11).getFirst();
    assertThat(unknown.isToBeSent(11 * MINUTE_MS, true)).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "1, 1e+00", "0, 0e+00", "-0.5, -5e-01", "12345.678, 1.2345678e+04", "1e300, 1e+300",
    "0.1, 1e-01", "NaN, NaN", "Infinity, +Inf", "-Infinity, -Inf", "100, 1e+02",
    "4.9e-324, 5e-324", "-0.0, -0e+00"
  })
  void valuesAreWrittenAsGoDoes(double value, String text) throws RuleFailure {
    assertThat(next(group(0, 0), List.of(), 1, value).getFirst().valueText()).isEqualTo(text);
  }
}
