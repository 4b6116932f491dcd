package io.rafttsdb.node.deploy;

import static io.rafttsdb.node.deploy.DeployFiles.at;
import static io.rafttsdb.node.deploy.DeployFiles.list;
import static io.rafttsdb.node.deploy.DeployFiles.string;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A panel or a row of the bundled dashboard. */
record Panel(Object json) {

  static final String GRAY = "#8e8e8e";

  /** Also those in folded rows. */
  static List<Panel> all() {
    return list(DeployFiles.yaml("grafana/raft-tsdb.json").getFirst(), "panels").stream()
        .map(Panel::new)
        .flatMap(each ->
            each.is("row")
                ? Stream.concat(Stream.of(each), list(each.json, "panels").stream().map(Panel::new))
                : Stream.of(each))
        .toList();
  }

  boolean is(String type) {
    return string(json, "type").equals(type);
  }

  String title() {
    return string(json, "title");
  }

  List<?> targets() {
    return is("row") ? List.of() : list(json, "targets");
  }

  static String query(Object target) {
    return string(target, "expr").replace("$__rate_interval", "1m");
  }

  /** The color that a stat gives a value. Grafana shows no data in that of negative infinity. */
  String colorOf(double value) {
    String color = "";
    for (Object step : list(json, "fieldConfig.defaults.thresholds.steps")) {
      if (!(((Map<?, ?>) step).get("value") instanceof Number from)
          || value >= from.doubleValue()) {
        color = (String) at(step, "color");
      }
    }
    return color;
  }
}
