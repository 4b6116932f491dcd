package io.rafttsdb.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleFile.Document;
import io.rafttsdb.node.settings.DeclaredSettings;
import java.util.List;

/** A file of {@code apply}. Its groups reach the cluster as the text that is written for them. */
final class ApplyFileTarget implements FuzzTarget {

  @Override
  public boolean run(byte[] input) {
    List<Document> documents;
    try {
      documents = RuleFile.documents(new String(input, UTF_8), new DeclaredSettings()::takes);
    } catch (IllegalArgumentException e) {
      assertThat(e).hasMessageMatching("(?s)\\d+:.*");
      return false;
    }
    for (Document document : documents) {
      assertThat(RuleFile.parse(RuleFile.write(document.groups()))).isEqualTo(document.groups());
    }
    return true;
  }

  @Override
  public List<byte[]> seeds() {
    return FuzzTarget.texts(
        """
        settings:
          retention_time: 7d
          alertmanagers: [http://a:9093]
          external_labels: {site: north}
          max_series_per_tenant.shop: 1e+06
          receive_relabel_configs:
            - {source_labels: [__name__], regex: a.*, action: drop}
        confirm: {retention_time: 7d}
        ---
        namespace: a
        groups:
        - name: g
          interval: 1m
          labels: &team {team: "007"}
          rules:
          - {record: "a:b", expr: sum(up), labels: *team}
        """,
        """
        apiVersion: v1
        kind: List
        items:
        - apiVersion: monitoring.coreos.com/v1
          kind: PrometheusRule
          metadata: {name: alerts, namespace: shop}
          spec:
            groups:
            - name: g
              rules:
              - alert: Down
                expr: |
                  up == 0
                for: 5m
                annotations: {summary: "{{ $labels.job }} é"}
        """);
  }

  @Override
  public List<String> dictionary() {
    return FuzzTarget.words(
        """
        --- ... <<: &a *a !!binary !!str ~ [] {} >- |+ \\N \\0 \\ud800 limit: query_offset:
        keep_firing_for: partial_response_strategy: PrometheusRuleList retention_size:
        retention_filters: block_range: tenant_label: promote_resource_attributes: 290y
        """);
  }
}
