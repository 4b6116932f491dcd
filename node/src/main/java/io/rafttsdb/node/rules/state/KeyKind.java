package io.rafttsdb.node.rules.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The keys of rules and their state (docs/format/rules.md). The operator's tenant is empty. */
enum KeyKind {
  RULES("rules/"),
  SLOTS("rule-slots/"),
  ALERTS("rule-alerts/"),
  SAMPLES("rule-samples/"),
  FILLS("rule-fills/");

  private final String ofOperator;
  private final String ofTenants;

  KeyKind(String ofOperator) {
    this.ofOperator = ofOperator;
    this.ofTenants = "tenant-" + ofOperator;
  }

  String prefix(String tenant) {
    return tenant.isEmpty() ? ofOperator : ofTenants + tenant + "/";
  }

  String prefixOfAllTenants() {
    return ofTenants;
  }

  String key(String tenant, String... names) {
    return Stream.of(names)
        .map(name -> URLEncoder.encode(name, UTF_8))
        .collect(Collectors.joining("/", prefix(tenant), ""));
  }

  /** The tenant and the names that were given to {@link #key}. */
  List<String> parts(String key) {
    boolean isOfOperator = key.startsWith(ofOperator);
    String rest =
        isOfOperator ? "/" + key.substring(ofOperator.length()) : key.substring(ofTenants.length());
    List<String> parts = new ArrayList<>();
    for (String each : rest.split("/", this == RULES ? 2 : -1)) {
      parts.add(URLDecoder.decode(each, UTF_8));
    }
    return parts;
  }
}
