package io.rafttsdb.node.config;

import java.util.Set;

/** Recognizes a {@code prometheus.yml} that was given as a node's configuration. */
public final class PrometheusConfig {

  /** What to do instead. Several lines, the last of which can be pasted. */
  public static final String ADVICE =
      """
      raft-tsdb does not scrape and does not read prometheus.yml. Keep Prometheus running,
      and add this to its prometheus.yml, with a node's address for HOST:PORT:

      remote_write:
        - url: http://HOST:PORT/api/v1/write
          send_native_histograms: true
          send_exemplars: true
      """;

  /** Top-level keys that only Prometheus has. */
  private static final Set<String> SECTIONS =
      Set.of(
          "global",
          "scrape_configs",
          "scrape_config_files",
          "alerting",
          "remote_write",
          "remote_read");

  private PrometheusConfig() {}

  /** Whether a line of the text begins one of Prometheus's sections. */
  static boolean matches(String text) {
    return text.lines().anyMatch(line -> SECTIONS.contains(line.split(":", 2)[0]));
  }
}
