package io.rafttsdb.node.settings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.storage.api.ClusterVersions;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class RuleSettingsTest {

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          alertmanagers | http://alert_manager:9093 | http://am:9093/a_b
          external_url | https://my_metrics | https://metrics
          alert_relabel_configs | - {regex: no, action: keep} | - {regex: "no", action: keep}
          receive_relabel_configs | - {regex: 1.10, action: keep} | - {regex: 1.1, action: keep}
          """)
  void settingsThatOlderReleasesCannotReadAreNamed(String name, String newer, String older) {
    SettingsRequest request = SettingsRequest.parse(Map.of(name, List.of(newer)));
    assertThatThrownBy(() -> request.requireKnownAt(ClusterVersions.RECOVERY))
        .hasMessageStartingWith(name);
    assertThat(RuleSettings.unknownToEarlierReleases(Map.of(name, older))).isEmpty();
  }

  @Test
  void anUnderscoreHidesNoCredentials() {
    assertThatThrownBy(() ->
            SettingsRequest.parse(Map.of("alertmanagers", List.of("http://u:p@a_b:9093")))
                .ofRules())
        .hasMessageContaining("expected an address");
  }
}
