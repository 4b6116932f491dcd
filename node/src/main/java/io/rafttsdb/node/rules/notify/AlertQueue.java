package io.rafttsdb.node.rules.notify;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The newest state of each alert that waits for one Alertmanager. Tenants take turns, and the
 * alerts without a tenant count as one. A batch stays in the queue while it is sent, so a failure
 * has nothing to put back over a newer state. Thread-safe.
 *
 * <p>A proxy may refuse a batch for one alert in it, with any status or none. Prometheus drops such
 * a batch, so it holds up nothing else. We retry it, and must keep it from doing so: alerts that
 * have failed share no batch with those that have not, and after a failure each {@link Parcel} is
 * tried by itself until one gets through.
 */
final class AlertQueue {

  private static final int ALERTS_PER_BATCH = 256;

  /** Proxies often take at most 1 MB or 1 MiB. A longer alert is sent by itself. */
  static final int BATCH_BYTES_MAX = 1_000_000;

  /**
   * A proxy may give the answer of a rate limit for one alert, so now and then a parcel goes alone.
   */
  private static final int SLOW_DOWNS_PER_TRIAL = 3;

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

  /** The alerts of one tenant that one evaluation of a rule has queued, or a part of a batch. */
  private static final class Parcel {
    /** Whether it is half of a refused batch, and must not grow again. */
    final boolean isHalf;

    boolean hasFailed;

    Parcel(boolean isHalf) {
      this.isHalf = isHalf;
    }

    boolean mixesWith(Parcel other) {
      return !isHalf && !other.isHalf && hasFailed == other.hasFailed;
    }
  }

  private record Source(String tenant, Notification.Link rule) {}

  private static final class Lane {
    final String tenant;
    final SequencedMap<Place, Place> waiting = new LinkedHashMap<>();
    long bytes;
    long resumeNanos = System.nanoTime();
    boolean hasFailed;
    boolean failsOperator;
    boolean isRefused;

    /** Whether its last batch failed, perhaps for what was in it. */
    boolean suspectsContent;

    /** Answers of a rate limit since a batch last got through. */
    int slowDowns;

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
    Map<Source, Parcel> parcels = new HashMap<>();
    for (Notification each : notifications) {
      Lane lane = lanes.computeIfAbsent(each.tenant(), Lane::new);
      // A newer state keeps the older one's place, or resends could keep the last waiting for ever.
      Place place =
          new Place(
              each,
              parcels.computeIfAbsent(
                  new Source(each.tenant(), each.link()), _ -> new Parcel(false)));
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
        if (lane.waiting.isEmpty()) { // Otherwise it has skipped some for outdated ones.
          all.remove();
        }
      }
    }
    return null;
  }

  /**
   * Drops outdated alerts on its way, and expired ones: sending one of those would resolve it,
   * though it may still fire.
   */
  private List<Notification> first(Lane lane) {
    List<Notification> batch = new ArrayList<>();
    long nowMs = clock.millis();
    boolean skipsFailed =
        lane.suspectsContent
            && lane.waiting.values().stream()
                .anyMatch(place -> !place.parcel.hasFailed && place.newest.validMs() > nowMs);
    Parcel opening = null;
    long length = "[".length();
    Iterator<Place> all = lane.waiting.values().iterator();
    while (all.hasNext() && batch.size() < ALERTS_PER_BATCH) {
      Place place = all.next();
      if (place.newest.isOutdated()) {
        all.remove();
        count(lane, -place.newest.memoryBytes());
      } else if (place.newest.validMs() <= nowMs) {
        all.remove();
        countDropped(lane, place.newest);
      } else if (!(skipsFailed && place.parcel.hasFailed)) {
        length += place.newest.length() + ",".length();
        if (opening == null) {
          opening = place.parcel;
        } else if (length > BATCH_BYTES_MAX || !mayJoin(lane, opening, place.parcel)) {
          break;
        }
        batch.add(place.newest);
      }
    }
    return batch;
  }

  private static boolean mayJoin(Lane lane, Parcel opening, Parcel next) {
    return opening.equals(next) || (!lane.suspectsContent && opening.mixesWith(next));
  }

  synchronized void remove(Batch batch) {
    Lane lane = lanes.get(batch.tenant);
    if (lane == null) {
      return;
    }
    lane.hasFailed = false;
    lane.failsOperator = false;
    lane.isRefused = false;
    lane.suspectsContent = false;
    lane.slowDowns = 0;
    for (Notification each : batch.alerts) {
      Place place = lane.waiting.get(Place.keyOf(each));
      if (place != null && place.newest.equals(each)) {
        lane.waiting.remove(place);
        count(lane, -each.memoryBytes());
      }
    }
    if (lane.waiting.isEmpty()) {
      lanes.remove(lane.tenant);
    }
  }

  /** Queues the halves of a batch behind the tenant's other alerts, as batches of their own. */
  synchronized void halve(Batch batch) {
    List<Place> places = moveToEnd(batch);
    Parcel first = new Parcel(true);
    Parcel second = new Parcel(true);
    for (int i = 0; i < places.size(); i++) {
      places.get(i).parcel = i < places.size() / 2 ? first : second;
    }
  }

  /** Like {@link #postpone}, if there were too many requests: smaller batches would make more. */
  synchronized void slowDown(Batch batch, Duration pause, boolean isRefused) {
    postpone(batch, pause, isRefused);
    Lane lane = lanes.get(batch.tenant);
    if (lane != null) {
      lane.suspectsContent = ++lane.slowDowns % SLOW_DOWNS_PER_TRIAL == 0;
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
    lane.suspectsContent = true;
    for (Place place : moveToEnd(batch)) {
      place.parcel.hasFailed = true;
    }
  }

  /** Returns the places of those alerts of the batch that still wait. */
  private List<Place> moveToEnd(Batch batch) {
    List<Place> moved = new ArrayList<>();
    Lane lane = lanes.get(batch.tenant);
    if (lane != null) {
      for (Notification each : batch.alerts) {
        Place place = lane.waiting.remove(Place.keyOf(each));
        if (place != null) {
          lane.waiting.put(place, place);
          moved.add(place);
        }
      }
    }
    return moved;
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
    private Parcel parcel;

    Place(Notification newest, Parcel parcel) {
      this.newest = newest;
      this.parcel = parcel;
    }

    /** Only for looking up the alert's place. */
    static Place keyOf(Notification alert) {
      return new Place(alert, new Parcel(false));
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
