package io.rafttsdb.node.rules.state;

import java.util.List;

/** Names a rule group. {@code tenant} is empty for the operator's. */
public record GroupKey(String tenant, String namespace, String name) {
  /** Of the operator. */
  public GroupKey(String namespace, String name) {
    this("", namespace, name);
  }

  public boolean isOfTenant() {
    return !tenant.isEmpty();
  }

  public String slotKey() {
    return KeyKind.SLOTS.key(tenant, namespace, name);
  }

  String alertsKey() {
    return KeyKind.ALERTS.key(tenant, namespace, name);
  }

  String samplesKey() {
    return KeyKind.SAMPLES.key(tenant, namespace, name);
  }

  String fillKey() {
    return KeyKind.FILLS.key(tenant, namespace, name);
  }

  static GroupKey ofSlot(String key) {
    List<String> parts = KeyKind.SLOTS.parts(key);
    return new GroupKey(parts.get(0), parts.get(1), parts.get(2));
  }

  @Override
  public String toString() {
    return namespace + "/" + name + (isOfTenant() ? " of tenant " + tenant : "");
  }
}
