package io.rafttsdb.node.rules.state;

import io.rafttsdb.node.admission.PerTenant;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.OwnedRules.Size;
import io.rafttsdb.promql.ast.DurationText;

/**
 * Refuses changes of rules with an IllegalArgumentException. Only growth is refused, so rules can
 * always be deleted or shortened, even if a limit or the heap has become smaller.
 *
 * @param memoryBytesMax for all parsed rules together, which every node keeps
 */
record RuleLimits(long memoryBytesMax) {
  /** A group usually takes up to four of the store's 100,000 keys. */
  private static final int GROUPS_OF_TENANTS_MAX = 20_000;

  /** Leaves room for the longer keys of a group's alerts and samples. */
  private static final int KEY_LENGTH_MAX = 1_000;

  private static final int METRIC_LENGTH_MAX = 256;

  private static final int GROUP_SHOWN_MAX = 40;
  private static final int NAMESPACE_SHOWN_MAX = 255;

  /** Tenants leave one part in this many of the memory to the operator's rules. */
  private static final int OPERATOR_SHARE = 8;

  void checkMemory(Size more, Size all) {
    if (exceeds(more.memoryBytes(), all.memoryBytes(), memoryBytesMax)) {
      throw new IllegalArgumentException(
          "all rules together would exceed the limit of "
              + (memoryBytesMax >> 20)
              + " MiB of this node's heap: delete some rules, or give the nodes more heap (-Xmx)");
    }
  }

  /** The names are part of the keys under which a group's results are stored. */
  static void checkNames(GroupKey key) {
    if (key.slotKey().length() > KEY_LENGTH_MAX) {
      throw new IllegalArgumentException(
          "the names of the group "
              + beginning(key.name(), GROUP_SHOWN_MAX)
              + " and its namespace "
              + beginning(key.namespace(), NAMESPACE_SHOWN_MAX)
              + " may have about "
              + KEY_LENGTH_MAX
              + " characters when percent-encoded: shorten them");
    }
  }

  private static String beginning(String name, int lengthMax) {
    return name.codePointCount(0, name.length()) <= lengthMax
        ? name
        : name.substring(0, name.offsetByCodePoints(0, lengthMax)) + "...";
  }

  /** A group's status repeats its metrics' names, uncompressed, in the shared store. */
  static void checkOfTenant(RuleGroup group) {
    if (group.records().stream().anyMatch(name -> name.length() > METRIC_LENGTH_MAX)) {
      throw new IllegalArgumentException(
          "group \""
              + group.name()
              + "\" records a metric whose name has more than "
              + METRIC_LENGTH_MAX
              + " characters: shorten it");
    }
    if (group.intervalMs() != 0 && group.intervalMs() < SlotPlan.TENANT_INTERVAL_MIN_MS) {
      throw new IllegalArgumentException(
          "group \""
              + group.name()
              + "\" has an interval of "
              + DurationText.format(group.intervalMs())
              + ", and a tenant's must be at least "
              + DurationText.format(SlotPlan.TENANT_INTERVAL_MIN_MS)
              + ": raise it");
    }
  }

  /** {@code rulesMax} is 0 for no limit. */
  void checkTenant(String tenant, long rulesMax, Size more, Size own, Size ofTenants) {
    if (rulesMax > 0 && exceeds(more.rules(), own.rules(), rulesMax)) {
      throw new IllegalArgumentException(
          "tenant "
              + tenant
              + " would have "
              + (own.rules() + more.rules())
              + " rules, and may have "
              + rulesMax
              + ": delete some, or ask the operator to raise max_rules_per_tenant."
              + tenant);
    }
    if (exceeds(more.length(), own.length(), TenantRoom.RULES_LENGTH_MAX)) {
      throw new IllegalArgumentException(
          "the rules of tenant "
              + tenant
              + " would exceed its share of the store, "
              + TenantRoom.RULES_LENGTH_MAX
              + " characters after compression: delete or shorten some");
    }
    if (exceeds(more.length(), ofTenants.length(), TenantRoom.ALL_RULES_LENGTH_MAX)
        || exceeds(more.groups(), ofTenants.groups(), GROUPS_OF_TENANTS_MAX)) {
      throw new IllegalArgumentException(
          "the rules of all tenants together would exceed "
              + GROUPS_OF_TENANTS_MAX
              + " groups or "
              + TenantRoom.ALL_RULES_LENGTH_MAX
              + " characters after compression: delete some, or merge groups");
    }
    if (exceeds(more.memoryBytes(), own.memoryBytes(), memoryBytesMax / PerTenant.SHARE)
        || exceeds(
            more.memoryBytes(),
            ofTenants.memoryBytes(),
            memoryBytesMax - memoryBytesMax / OPERATOR_SHARE)) {
      throw new IllegalArgumentException(
          "the rules of tenant "
              + tenant
              + " would exceed what tenants may take of the "
              + (memoryBytesMax >> 20)
              + " MiB that this node has for rules: delete some, or ask the operator for more heap (-Xmx)");
    }
  }

  private static boolean exceeds(long more, long present, long max) {
    return more > 0 && present + more > max;
  }
}
