package io.rafttsdb.node.rules.state;

public record GroupKey(String namespace, String name) {
  private static final String FILLS = "rule-fills/";
  private static final String ALERTS = "rule-alerts/";
  static final String SAMPLES = "rule-samples/";

  public String slotKey() {
    return RuleStore.SLOTS + RuleStore.encoded(namespace) + "/" + RuleStore.encoded(name);
  }

  String alertsKey() {
    return ALERTS + RuleStore.encoded(namespace) + "/" + RuleStore.encoded(name);
  }

  String samplesKey() {
    return SAMPLES + RuleStore.encoded(namespace) + "/" + RuleStore.encoded(name);
  }

  String fillKey() {
    return FILLS + RuleStore.encoded(namespace) + "/" + RuleStore.encoded(name);
  }

  static GroupKey ofSlot(String key) {
    String[] parts = key.substring(RuleStore.SLOTS.length()).split("/", -1);
    return new GroupKey(RuleStore.decoded(parts[0]), RuleStore.decoded(parts[1]));
  }

  @Override
  public String toString() {
    return namespace + "/" + name;
  }
}
