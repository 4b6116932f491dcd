package io.rafttsdb.node.usage;

import com.codahale.metrics.Counter;
import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.HttpServer.Listener.Exchange;
import io.rafttsdb.node.http.LogGate;
import io.rafttsdb.node.http.RefusalReason;
import io.rafttsdb.node.http.WriteReceipt;
import io.rafttsdb.node.http.WriteWarning;
import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.promql.ast.Quoting;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Counts the writes that clients send to this node, in all protocols, by sender. Thread-safe. */
public final class Senders implements HttpServer.Listener, MetricSource {

  private static final Logger log = LoggerFactory.getLogger(Senders.class);

  /** A sender takes under 1 KiB, and a few with examples of many reasons. */
  private static final int SENDERS_MAX =
      Math.clamp(Runtime.getRuntime().maxMemory() / (128 << 10), 1_000, 20_000);

  private static final long LISTED_MS = Duration.ofHours(24).toMillis();

  /** Of the clients that name a tenant in vain, the overview shows only a few. */
  private static final int NAMING_TENANTS_MAX = 16;

  private final HttpServer.Listener next;
  private final Instruments instruments;
  private final InstantSource clock;
  private final Map<Integer, Counter> byStatus = new ConcurrentHashMap<>();
  private final Map<Enum<?>, LogGate> gates = new ConcurrentHashMap<>();

  // Guarded by this.
  private final Map<String, SequencedMap<Key, Counts>> byLabel = new LinkedHashMap<>();
  private final Map<RefusalReason, Long> refused = new EnumMap<>(RefusalReason.class);
  private final Map<WriteWarning.Reason, Long> warned = new EnumMap<>(WriteWarning.Reason.class);
  private final SequencedMap<Caller, Long> namedTenantMs = new LinkedHashMap<>();
  private long samples;
  private long dropped;
  private long writes;
  private long nanos;
  private long evicted;
  private int size;

  private record Key(Caller caller, String path) {}

  private record Refused(long count, long lastMs, String example) {}

  private record Warned(WriteWarning warning, long lastMs) {}

  /** Since this node started. */
  public record Totals(
      long samples, long refusedSamples, long refusedRequests, long writes, long nanos) {}

  private static final class Counts {
    final SampleRate rate;
    final Map<RefusalReason, Refused> refused = new TreeMap<>();
    final Map<WriteWarning.Reason, Warned> warned = new TreeMap<>();

    long samples;
    long dropped;
    long newSeries;

    @Nullable Long lagMs;

    Counts(long nowMs) {
      rate = new SampleRate(nowMs);
    }
  }

  public Senders(HttpServer.Listener next, Instruments instruments, InstantSource clock) {
    this.next = next;
    this.instruments = instruments;
    this.clock = clock;
    // increase() would miss the first refusals of a counter that did not start at zero.
    for (RefusalReason reason : RefusalReason.values()) {
      refused.put(reason, 0L);
    }
    for (WriteWarning.Reason reason : WriteWarning.Reason.values()) {
      warned.put(reason, 0L);
    }
  }

  public static Counter requests(Instruments instruments, int status) {
    return instruments.counter(
        "raft_tsdb_write_requests_total",
        "Write requests by status.",
        "status",
        Integer.toString(status));
  }

  @Override
  public void answered(Exchange exchange) {
    next.answered(exchange);
  }

  @Override
  public String throttling(String tenant) {
    return next.throttling(tenant);
  }

  @Override
  public synchronized void refusedTenant(Caller caller) {
    namedTenantMs.putLast(caller, clock.millis());
    if (namedTenantMs.size() > NAMING_TENANTS_MAX) {
      namedTenantMs.pollFirstEntry();
    }
  }

  /** The clients of {@link #refusedTenant} within a time. */
  public synchronized List<Caller> namingTenants(Duration within) {
    long sinceMs = clock.millis() - within.toMillis();
    return namedTenantMs.entrySet().stream()
        .filter(each -> each.getValue() > sinceMs)
        .map(Map.Entry::getKey)
        .toList();
  }

  @Override
  public void wrote(Write write) {
    // A 503 in this counter pages the operator, and a tenant's own limit is no fault of the node.
    if (!write.receipt().has(RefusalReason.RATE_LIMIT)) {
      byStatus.computeIfAbsent(write.status(), status -> requests(instruments, status)).inc();
    }
    count(write, clock.millis());
    next.wrote(write);
    write
        .receipt()
        .refused()
        .forEach((reason, each) -> {
          // Logins has its own line.
          if (write.status() != 401
              && write.status() != 403
              && gates.computeIfAbsent(reason, _ -> new LogGate(Duration.ofMinutes(1))).pass()) {
            log.warn(
                "refused {} of {} as {}: {}. {} At most one such line a minute is logged; see `raft-tsdb senders`",
                reason.isOfRequests() ? "a write" : "samples",
                Quoting.quote(write.caller().toString()),
                reason,
                Quoting.quote(each.example()),
                reason.remedy());
          }
        });
    for (WriteWarning each : write.receipt().warnings().values()) {
      if (!each.reason().isRoutine()
          && gates.computeIfAbsent(each.reason(), _ -> new LogGate(Duration.ofHours(1))).pass()) {
        log.warn(
            "in a write of {}, {} At most one such line an hour is logged; see `raft-tsdb senders`",
            Quoting.quote(write.caller().toString()),
            each);
      }
    }
  }

  private synchronized void count(Write write, long nowMs) {
    WriteReceipt receipt = write.receipt();
    Counts sender = countsOf(new Key(write.caller(), write.path()), nowMs);
    long accepted = Math.max(0, write.samples() - receipt.dropped());
    sender.rate.add(accepted, nowMs);
    sender.newSeries += receipt.newSeries();
    sender.samples += accepted;
    sender.dropped += receipt.dropped();
    if (receipt.newestMs() != WriteReceipt.NO_TIME) {
      sender.lagMs = nowMs - Math.max(0, receipt.newestMs());
    }
    receipt
        .refused()
        .forEach((reason, each) -> {
          refused.merge(reason, each.count(), Long::sum);
          sender.refused.merge(
              reason,
              new Refused(each.count(), nowMs, each.example()),
              (before, now) -> new Refused(before.count + now.count, nowMs, now.example));
        });
    for (WriteWarning each : receipt.warnings().values()) {
      warned.merge(each.reason(), 1L, Long::sum);
      sender.warned.put(each.reason(), new Warned(each, nowMs));
    }
    samples += accepted;
    dropped += receipt.dropped();
    if (write.nanos() > 0) {
      writes++;
      nanos += write.nanos();
    }
  }

  private Counts countsOf(Key key, long nowMs) {
    Map<Key, Counts> senders =
        byLabel.computeIfAbsent(key.caller.label(), _ -> new LinkedHashMap<>(16, 0.75f, true));
    Counts counts = senders.get(key);
    if (counts == null) {
      counts = new Counts(nowMs);
      senders.put(key, counts);
      if (++size > SENDERS_MAX) {
        evict(nowMs);
      }
    }
    return counts;
  }

  /**
   * Forgets one that is no longer listed, or else the longest silent of the label with the most.
   */
  private void evict(long nowMs) {
    SequencedMap<Key, Counts> senders =
        Collections.max(
            byLabel.values(),
            Comparator.comparingInt(each ->
                nowMs - each.firstEntry().getValue().rate.lastMs() >= LISTED_MS
                    ? Integer.MAX_VALUE
                    : each.size()));
    Key forgotten = senders.pollFirstEntry().getKey();
    if (senders.isEmpty()) {
      byLabel.remove(forgotten.caller.label());
    }
    size--;
    evicted++;
  }

  /**
   * Of the users with a label, unless that is empty, and of the callers that contain a text in any
   * case.
   */
  public SenderReport report(String label, String text) {
    return report(label, text, SenderReport.Share.ALL, SenderReport.LISTED_MAX);
  }

  /** The same for one share, to be added to those of the other nodes. */
  public SenderReport report(String label, String text, SenderReport.Share share) {
    return report(label, text, share, SenderReport.Share.LISTED_MAX);
  }

  private SenderReport report(String label, String text, SenderReport.Share share, int listedMax) {
    long nowMs = clock.millis();
    String sought = text.toLowerCase(Locale.ROOT);
    List<Map.Entry<Key, Counts>> all;
    synchronized (this) {
      all =
          byLabel.values().stream()
              .flatMap(senders -> senders.entrySet().stream())
              .map(Map.Entry::copyOf)
              .toList();
    }
    return SenderReport.of(
        all.stream()
            .filter(each ->
                (label.isEmpty() || label.equals(each.getKey().caller.label()))
                    && share.has(each.getKey().caller)
                    && each.getKey().caller.toString().toLowerCase(Locale.ROOT).contains(sought))
            .map(each -> describe(each.getKey(), each.getValue(), label, nowMs))
            .filter(each -> each.seenAgoMs() < LISTED_MS)
            .toList(),
        0,
        listedMax);
  }

  /** Those that have stored samples without a tenant or a user's label, and wrote within a time. */
  public synchronized List<Caller> unrestricted(Duration within) {
    long sinceMs = clock.millis() - within.toMillis();
    return byLabel.getOrDefault("", Collections.emptySortedMap()).entrySet().stream()
        .filter(each -> each.getValue().samples > 0 && each.getValue().rate.lastMs() > sinceMs)
        .map(each -> each.getKey().caller)
        .distinct()
        .toList();
  }

  private synchronized SenderReport.Sender describe(
      Key key, Counts counts, String label, long nowMs) {
    List<SenderReport.Refused> refusals = new ArrayList<>();
    counts.refused.forEach((reason, each) -> {
      boolean mayNameOthers =
          !label.isEmpty()
              && (reason == RefusalReason.UNAVAILABLE || reason == RefusalReason.UNKNOWN);
      refusals.add(
          new SenderReport.Refused(
              reason.toString(),
              each.count,
              reason.isOfRequests() ? "request" : "sample",
              Math.max(0, nowMs - each.lastMs),
              mayNameOthers ? "" : each.example,
              reason.remedy()));
    });
    return new SenderReport.Sender(
        key.caller,
        protocolOf(key.path),
        counts.rate.perSecond(nowMs),
        counts.samples,
        counts.dropped,
        counts.newSeries,
        counts.lagMs,
        Math.max(0, nowMs - counts.rate.lastMs()),
        refusals,
        counts.warned.values().stream()
            .map(each -> SenderReport.Warning.of(each.warning, Math.max(0, nowMs - each.lastMs)))
            .toList());
  }

  private static String protocolOf(String path) {
    return switch (path) {
      case "/api/v1/write" -> "remote write";
      case "/api/v1/otlp/v1/metrics" -> "OTLP";
      case "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export" -> "OTLP/gRPC";
      case "/write", "/api/v2/write" -> "InfluxDB";
      case "/api/v1/import/prometheus" -> "text";
      default -> path;
    };
  }

  public synchronized Totals totals() {
    return new Totals(
        samples,
        refused(reason -> !reason.isOfRequests()),
        refused(RefusalReason::isOfRequests),
        writes,
        nanos);
  }

  public long refusedBeforeLog() {
    return refused(RefusalReason::isBeforeLog);
  }

  private synchronized long refused(Predicate<RefusalReason> counts) {
    return refused.entrySet().stream()
        .filter(each -> counts.test(each.getKey()))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  @Override
  public synchronized void collect(MetricSink sink) {
    sink.gauge("raft_tsdb_senders", "Senders that this node remembers.", (long) size);
    sink.counter(
        "raft_tsdb_senders_evicted_total", "Senders forgotten to make room for others.", evicted);
    sink.counter(
        "raft_tsdb_received_samples_accepted_total",
        "Samples sent to this node that were neither refused nor dropped.",
        samples);
    sink.counter(
        "raft_tsdb_received_samples_dropped_total",
        "Samples sent to this node that were dropped by relabeling, or as an HA pair's duplicates.",
        dropped);
    warned.forEach((reason, count) ->
        sink.counter(
            "raft_tsdb_received_writes_warned_total",
            "Writes sent to this node that were answered with a warning.",
            (long) count,
            "reason",
            reason.label()));
    refused.forEach((reason, count) -> {
      if (reason.isOfRequests()) {
        sink.counter(
            "raft_tsdb_received_writes_refused_total",
            "Writes sent to this node that were refused whole.",
            (long) count,
            "reason",
            reason.label());
      } else {
        sink.counter(
            "raft_tsdb_received_samples_refused_total",
            "Samples sent to this node that were refused.",
            (long) count,
            "reason",
            reason.label());
      }
    });
  }
}
