package io.rafttsdb.node.rules.state;

import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.SeriesRoutes;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.model.SampleBatch;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * Delivers the samples that rule groups have stored in shard 0, as the text of {@link
 * ShardedSamples}. What a shard can't take because of a split waits, and is stored again with the
 * group's next slot. Delivery is idempotent, so only the node that delivers remembers how far it
 * got. Thread-safe as long as a group is delivered by one thread at a time.
 */
public final class SampleOutbox {

  /**
   * Characters of all the operator's groups, beyond which no more samples wait: a quarter of the
   * store.
   */
  private static final long WAITING_LENGTH_MAX = 8 << 20;

  /** Of a group's stored text, the part that is still to be delivered. */
  private record Progress(String stored, String waiting) {}

  private final ClusterStore store;
  private final RuleCounters counters;
  private final TenantRoom room;
  private final ConcurrentMap<GroupKey, Progress> progress = new ConcurrentHashMap<>();

  public SampleOutbox(ClusterStore store, RuleCounters counters, TenantRoom room) {
    this.room = room;
    this.store = store;
    this.counters = counters;
  }

  private String stored(GroupKey key) {
    return RuleStore.withKey(key.samplesKey(), store.applied(key.samplesKey()))
        .map(KeyValue::value)
        .orElse("");
  }

  /** The stored samples that this node does not know to be delivered. */
  public String outstanding(GroupKey key) {
    return progressOf(key, stored(key)).waiting;
  }

  private Progress progressOf(GroupKey key, String stored) {
    Progress known = progress.get(key);
    return known != null && known.stored.equals(stored) ? known : new Progress(stored, stored);
  }

  /** Delivers the {@link #outstanding} samples, and returns those that still wait. */
  public String deliverStored(GroupKey key) throws StoreUnavailable, InterruptedException {
    return deliver(key, progressOf(key, stored(key)));
  }

  /** Whether this node has samples of the group to {@link #retry}. */
  public boolean hasWaiting(GroupKey key) {
    Progress known = progress.get(key);
    return known != null && !known.waiting.isEmpty();
  }

  /** Returns whether all waiting samples are delivered now. */
  public boolean retry(GroupKey key) throws StoreUnavailable, InterruptedException {
    Progress known = progress.get(key);
    return known == null || deliver(key, known).isEmpty();
  }

  /** Takes the group's stored samples for waiting, in case their node has failed. */
  public void adopt(GroupKey key) {
    String stored = stored(key);
    progress.compute(
        key,
        (_, known) ->
            known != null && (known.stored.equals(stored) || !known.waiting.isEmpty())
                ? known
                : new Progress(stored, stored));
  }

  private String deliver(GroupKey key, Progress before)
      throws StoreUnavailable, InterruptedException {
    Delivery delivery = new Delivery();
    delivery.add(before.waiting);
    if (hasWaiting(key) && delivery.refusals().leaveHoles()) {
      counters.of(key).resultsRefused.add(delivery.refusals().samples());
    }
    String waiting = delivery.isOverfull() ? before.waiting : delivery.waiting();
    note(key, before.stored, waiting);
    return waiting;
  }

  void note(GroupKey key, String stored, String waiting) {
    if (stored.isEmpty()) {
      progress.remove(key);
    } else {
      progress.put(key, new Progress(stored, waiting));
    }
  }

  /** Whether the group may store this text in place of its present one. */
  boolean hasRoom(GroupKey key, String text) {
    long more = (long) text.length() - stored(key).length();
    return text.length() <= KeyValue.VALUE_LENGTH_MAX
        && (key.isOfTenant()
            ? room.takesSamples(key.tenant(), more)
            : storedLength(KeyKind.SAMPLES.prefix("")) + more <= WAITING_LENGTH_MAX);
  }

  public long storedLength() {
    return storedLength(KeyKind.SAMPLES.prefix(""))
        + storedLength(KeyKind.SAMPLES.prefixOfAllTenants());
  }

  private long storedLength(String prefix) {
    return store.applied(prefix).stream().mapToLong(each -> each.value().length()).sum();
  }

  /** Forgets all other groups. */
  void retain(Set<GroupKey> groups) {
    progress.keySet().retainAll(groups);
  }

  /** Writes samples in order: once a shard makes some wait, its later ones wait too. */
  final class Delivery {
    private final SeriesRoutes routes = store.routes();
    private final Set<Integer> paused = new HashSet<>();
    private final StringJoiner waiting = new StringJoiner("\n");
    private RefusedResults refusals = RefusedResults.NONE;

    /** Stored samples are routed by their labels, since their shard may have been split. */
    void add(String text) throws StoreUnavailable, InterruptedException {
      for (String line : text.lines().toList()) {
        if (routes.shards().isEmpty()) {
          throw new StoreUnavailable("this node is restarting its replicas");
        }
        add(ShardedSamples.parse(line, routes));
      }
    }

    void add(ShardedSamples samples) throws StoreUnavailable, InterruptedException {
      for (Map.Entry<Integer, SampleBatch> each : samples.batches().entrySet()) {
        int shard = each.getKey();
        if (paused.contains(shard) || !write(shard, each.getValue())) {
          paused.add(shard);
          if (!isOverfull()) {
            waiting.add(ShardedSamples.line(shard, each.getValue()));
          }
        }
      }
    }

    private boolean write(int shard, SampleBatch batch)
        throws StoreUnavailable, InterruptedException {
      try {
        refusals = refusals.plus(store.write(shard, batch));
      } catch (IllegalArgumentException e) { // a single result is too large
        refusals = refusals.plus(batch.sampleCount(), List.of(String.valueOf(e.getMessage())));
      } catch (StoreUnavailable e) {
        // A split also shows as a parent that is gone, or as children without a leader.
        if (e.isSealed() || store.table().current().hasScaledOut()) {
          return false;
        }
        throw e;
      }
      return true;
    }

    RefusedResults refusals() {
      return refusals;
    }

    /** The samples that were not written; incomplete if {@link #isOverfull}. */
    String waiting() {
      return waiting.toString();
    }

    boolean isOverfull() {
      return waiting.length() > KeyValue.VALUE_LENGTH_MAX;
    }

    void requireComplete() throws StoreUnavailable {
      if (!paused.isEmpty()) {
        throw new StoreUnavailable("the shards " + paused + " are being split or are unavailable");
      }
    }
  }
}
