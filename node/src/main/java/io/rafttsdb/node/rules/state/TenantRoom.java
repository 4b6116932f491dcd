package io.rafttsdb.node.rules.state;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.storage.api.KeyValue;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Shares the key-value store among tenants, in characters. Each node judges by what it has applied,
 * so writes at the same time may exceed a share until the next slots. Thread-safe.
 */
public final class TenantRoom {
  /** For a tenant's rules and all their state. */
  static final long LENGTH_MAX = KeyValue.ALL_LENGTH_MAX / 20;

  /** Tenants together leave the rest to the operator. */
  private static final long ALL_LENGTH_MAX = KeyValue.ALL_LENGTH_MAX / 4 * 3;

  /** Rules leave the other half of either share to alerts. */
  static final long RULES_LENGTH_MAX = LENGTH_MAX / 2;

  static final long ALL_RULES_LENGTH_MAX = KeyValue.ALL_LENGTH_MAX / 2;

  /** Enough for some alerts, and for the one that counts the rest. */
  private static final int ALERTS_LENGTH_MIN = 2 << 10;

  /** A group leaves one part in this many to the tenant's others, which a flood would silence. */
  private static final int OTHER_GROUPS_SHARE = 16;

  /** Adding up all tenants takes too long to do it for each slot. */
  private static final Duration RECOUNT_PERIOD = Duration.ofSeconds(5);

  private final ClusterStore store;
  private long lengthOfAll; // guarded by this
  private @Nullable Deadline recount; // guarded by this

  public TenantRoom(ClusterStore store) {
    this.store = store;
  }

  static long length(List<KeyValue> values) {
    return values.stream().mapToLong(each -> each.key().length() + each.value().length()).sum();
  }

  /** The most that a group may store in place of its present alerts. */
  int alertsLengthMax(String tenant, StoredAlerts present) {
    long room = present.length() + free(tenant);
    long length = Math.max(Math.min(present.length(), room), room - room / OTHER_GROUPS_SHARE);
    return Math.clamp(length, ALERTS_LENGTH_MIN, (int) LENGTH_MAX);
  }

  /** Samples can do without the store, so they grow only while alerts keep half of the share. */
  boolean takesSamples(String tenant, long moreLength) {
    return moreLength <= 0 || moreLength <= free(tenant) - LENGTH_MAX / 2;
  }

  /** Negative if the tenant exceeds its share. */
  private long free(String tenant) {
    long used = 0;
    for (KeyKind kind : KeyKind.values()) {
      used += length(store.applied(kind.prefix(tenant)));
    }
    return Math.min(LENGTH_MAX - used, Math.max(0, ALL_LENGTH_MAX - lengthOfAll()));
  }

  private synchronized long lengthOfAll() {
    if (recount == null || recount.isOver()) {
      recount = Deadline.after(RECOUNT_PERIOD);
      lengthOfAll = 0;
      for (KeyKind kind : KeyKind.values()) {
        lengthOfAll += length(store.applied(kind.prefixOfAllTenants()));
      }
    }
    return lengthOfAll;
  }
}
