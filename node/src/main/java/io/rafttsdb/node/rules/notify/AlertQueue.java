package io.rafttsdb.node.rules.notify;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.PriorityQueue;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The newest state of each alert that waits for one Alertmanager. Tenants take turns, and the
 * alerts without a tenant count as one. A batch stays in the queue while it is sent, so a failure
 * has nothing to put back over a newer state. Thread-safe.
 */
final class AlertQueue {

  private static final int ALERTS_PER_BATCH = 256;

  /** A batch takes no more alerts once it has about so many bytes. */
  private static final int BATCH_LENGTH = 1 << 20;

  private final InstantSource clock;
  private final long bytesMax;

  /** By tenant, in the order of their turns. None is empty. */
  private final SequencedMap<String, Lane> lanes = new LinkedHashMap<>();

  private long bytes;
  private long dropped;
  private long turnsBeforeRetry;

  /** Alerts of one tenant; at least one. */
  record Batch(String tenant, List<Notification> alerts) {
    boolean hasOperators() {
      return alerts.stream().anyMatch(Notification::isOperators);
    }
  }

  private static final class Lane {
    final String tenant;
    final SequencedMap<Place, Place> waiting = new LinkedHashMap<>();
    long bytes;
    long resumeNanos = System.nanoTime();
    boolean hasFailed;
    boolean failsOperator;
    boolean isRefused;

    Lane(String tenant) {
      this.tenant = tenant;
    }
  }

  AlertQueue(InstantSource clock, long bytesMax) {
    this.clock = clock;
    this.bytesMax = bytesMax;
  }

  /** Returns how many alerts were dropped to make room. */
  synchronized int add(List<Notification> notifications) {
    for (Notification each : notifications) {
      Lane lane = lanes.computeIfAbsent(each.tenant(), Lane::new);
      // A newer state keeps the older one's place, or resends could keep the last waiting for ever.
      Place place = new Place(each);
      Place taken = lane.waiting.putIfAbsent(place, place);
      count(lane, each.memoryBytes());
      if (taken != null) {
        count(lane, -taken.newest.memoryBytes());
        taken.newest = each;
      }
    }
    notifyAll();
    return bytes > bytesMax ? dropOldestOfLargest() : 0;
  }

  private int dropOldestOfLargest() {
    PriorityQueue<Lane> largest = new PriorityQueue<>(Comparator.comparingLong(l -> -l.bytes));
    largest.addAll(lanes.values());
    int lost = 0;
    for (; bytes > bytesMax; lost++) {
      Lane lane = largest.remove();
      countDropped(lane, lane.waiting.pollFirstEntry().getValue().newest);
      if (lane.waiting.isEmpty()) {
        lanes.remove(lane.tenant);
      } else {
        largest.add(lane);
      }
    }
    return lost;
  }

  private void count(Lane lane, long moreBytes) {
    lane.bytes += moreBytes;
    bytes += moreBytes;
  }

  /** Those of a refused tenant are counted as refused, which does not page the operator. */
  private void countDropped(Lane lane, Notification alert) {
    count(lane, -alert.memoryBytes());
    dropped += lane.isRefused ? 0 : 1;
  }

  /**
   * Waits for the first alerts of the tenant whose turn it is. A retry may take seconds, so the
   * tenants that have not failed get a whole round after each failure.
   */
  synchronized Batch next() throws InterruptedException {
    while (true) {
      boolean retriesFirst = turnsBeforeRetry <= 0;
      Batch batch = next(retriesFirst);
      batch = batch == null ? next(!retriesFirst) : batch;
      if (batch != null) {
        return batch;
      }
      long nowNanos = System.nanoTime();
      TimeUnit.NANOSECONDS.timedWait(
          this,
          lanes.values().stream()
              .mapToLong(lane -> lane.resumeNanos - nowNanos)
              .min()
              .orElse(Long.MAX_VALUE));
    }
  }

  private @Nullable Batch next(boolean hasFailed) {
    long nowNanos = System.nanoTime();
    for (Iterator<Lane> all = lanes.values().iterator(); all.hasNext(); ) {
      Lane lane = all.next();
      if (lane.hasFailed == hasFailed && lane.resumeNanos - nowNanos <= 0) {
        List<Notification> alerts = first(lane);
        if (!alerts.isEmpty()) {
          lanes.putLast(lane.tenant, lane);
          turnsBeforeRetry -= hasFailed ? 0 : 1;
          return new Batch(lane.tenant, alerts);
        }
        all.remove();
      }
    }
    return null;
  }

  /** Drops expired alerts on its way: sending one would resolve it, though it may still fire. */
  private List<Notification> first(Lane lane) {
    List<Notification> batch = new ArrayList<>();
    long nowMs = clock.millis();
    long length = 0;
    Iterator<Place> all = lane.waiting.values().iterator();
    while (all.hasNext() && batch.size() < ALERTS_PER_BATCH && length < BATCH_LENGTH) {
      Notification each = all.next().newest;
      if (each.validMs() <= nowMs) {
        all.remove();
        countDropped(lane, each);
      } else {
        batch.add(each);
        length += each.length();
      }
    }
    return batch;
  }

  synchronized void remove(Batch batch) {
    Lane lane = lanes.get(batch.tenant);
    if (lane == null) {
      return;
    }
    lane.hasFailed = false;
    lane.failsOperator = false;
    lane.isRefused = false;
    for (Notification each : batch.alerts) {
      if (takeUnlessReplaced(lane, each) != null) {
        count(lane, -each.memoryBytes());
      }
    }
    if (lane.waiting.isEmpty()) {
      lanes.remove(lane.tenant);
    }
  }

  /**
   * Pauses the batch's tenant, and lets its other alerts go first, in case the failure is due to
   * this batch.
   *
   * @param isRefused whether the Alertmanager works, but does not take this tenant's alerts
   */
  synchronized void postpone(Batch batch, Duration pause, boolean isRefused) {
    Lane lane = lanes.get(batch.tenant);
    if (lane == null) {
      return;
    }
    lane.resumeNanos = System.nanoTime() + pause.toNanos();
    lane.failsOperator |= batch.hasOperators();
    lane.hasFailed = !lane.tenant.isEmpty();
    if (lane.hasFailed) {
      turnsBeforeRetry = lanes.values().stream().filter(each -> !each.hasFailed).count();
    }
    lane.isRefused = isRefused;
    for (Notification each : batch.alerts) {
      Place place = takeUnlessReplaced(lane, each);
      if (place != null) {
        lane.waiting.put(place, place);
      }
    }
  }

  private static @Nullable Place takeUnlessReplaced(Lane lane, Notification state) {
    Place place = lane.waiting.get(new Place(state));
    return place != null && place.newest.equals(state) ? lane.waiting.remove(place) : null;
  }

  synchronized int length() {
    return lanes.values().stream().mapToInt(lane -> lane.waiting.size()).sum();
  }

  /** Whether an alert of the operator waits after a failure, whatever its tenant. */
  synchronized boolean failsOperator() {
    return lanes.values().stream().anyMatch(lane -> lane.failsOperator);
  }

  synchronized long dropped() {
    return dropped;
  }

  /**
   * An alert's place in the queue, equal for all its states. A map keeps its first key, so the
   * labels themselves as a key would stay in memory beside those of the newest state.
   */
  private static final class Place {
    private Notification newest;

    Place(Notification newest) {
      this.newest = newest;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Place place && Arrays.equals(newest.labels(), place.newest.labels());
    }

    @Override
    public int hashCode() {
      return Arrays.hashCode(newest.labels());
    }
  }
}
