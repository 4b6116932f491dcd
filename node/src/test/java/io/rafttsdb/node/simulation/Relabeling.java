package io.rafttsdb.node.simulation;

import io.rafttsdb.storage.api.IngestSettings;
import io.rafttsdb.storage.model.Labels;
import java.util.Arrays;
import java.util.Optional;

/** Relabeling rules, each with its effect written out, so that the product is not its own judge. */
enum Relabeling {
  NONE(""),
  /** Merges series. */
  DROP_LABEL("- action: labeldrop\n  regex: pod\n"),
  DROP_METRIC("- action: drop\n  source_labels: [__name__]\n  regex: temp.*\n"),
  /** Moves series to other shards. */
  ADD_LABEL("- source_labels: [instance]\n  target_label: zone\n  replacement: zone-$1\n");

  final String rules;

  Relabeling(String rules) {
    this.rules = rules;
  }

  /** The labels under which a series is to be stored; empty if it is dropped. */
  static Optional<Labels> stored(Labels sent, IngestSettings settings) {
    return Arrays.stream(values())
        .filter(each -> each.rules.equals(settings.relabelConfigs()))
        .findFirst()
        .orElseThrow()
        .apply(sent)
        .map(labels -> labels.without(settings.replicaLabel()));
  }

  private Optional<Labels> apply(Labels sent) {
    return switch (this) {
      case NONE -> Optional.of(sent);
      case DROP_LABEL -> Optional.of(sent.without("pod"));
      case DROP_METRIC -> Optional.of(sent).filter(_ -> !sent.metricName().startsWith("temp"));
      case ADD_LABEL ->
          Optional.of(sent.toBuilder().set("zone", "zone-" + sent.get("instance")).build());
    };
  }
}
