package io.rafttsdb.node.usage;

import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.HttpServer.Listener.Exchange;
import io.rafttsdb.node.http.TenantClaim;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.storage.api.TenantLimit;
import io.rafttsdb.storage.api.TenantSettings;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Counts the writes and queries that each tenant sends to this node. Thread-safe. */
public final class TenantUsage implements HttpServer.Listener, MetricSource {

  private final HttpServer.Listener next;
  private final Supplier<TenantSettings> settings;
  private final InstantSource clock;

  // Guarded by this.
  private final LinkedHashMap<String, Counts> tenants = new LinkedHashMap<>(16, 0.75f, true);
  private long evicted;

  private static final class Counts {
    final SampleRate rate;
    long samples;
    long refusedSamples;
    long refusedWrites;
    long queries;
    long failedQueries;
    double querySeconds;

    Counts(long nowMs) {
      rate = new SampleRate(nowMs);
    }

    TenantReport.Requests at(long nowMs) {
      return new TenantReport.Requests(
          rate.perSecond(nowMs),
          samples,
          refusedSamples,
          refusedWrites,
          queries,
          failedQueries,
          querySeconds);
    }
  }

  public TenantUsage(
      HttpServer.Listener next, Supplier<TenantSettings> settings, InstantSource clock) {
    this.next = next;
    this.settings = settings;
    this.clock = clock;
  }

  @Override
  public void answered(Exchange exchange) {
    next.answered(exchange);
  }

  @Override
  public void wrote(Write write) {
    TenantClaim claim = write.claim();
    if (claim != null) {
      countRefusedLogin(claim);
    }
    count(
        write.caller(),
        counts -> {
          long accepted = Math.max(0, write.samples() - write.receipt().dropped());
          counts.samples += accepted;
          counts.rate.add(accepted, clock.millis());
          write
              .receipt()
              .refused()
              .forEach((reason, each) -> {
                if (reason.isOfRequests()) {
                  counts.refusedWrites += each.count();
                } else {
                  counts.refusedSamples += each.count();
                }
              });
        });
  }

  /**
   * A batch of any size passes while the average is within the limit, so none is stuck for good.
   */
  @Override
  public String throttling(String tenant) {
    long max = settings.get().maxOf(TenantLimit.SAMPLE_RATE, tenant);
    double rate = max == 0 ? 0 : rateOf(tenant);
    return rate <= max
        ? ""
        : "tenant "
            + tenant
            + " sends this node "
            + (long) Math.ceil(rate)
            + " samples a second, and its "
            + TenantLimit.SAMPLE_RATE.setting()
            + " is "
            + max
            + "; nothing was stored, try again later";
  }

  private synchronized double rateOf(String tenant) {
    Counts counts = tenants.get(tenant);
    return counts == null ? 0 : counts.rate.perSecond(clock.millis());
  }

  /** A name that anybody may have made up gets no entry, since it would push out real ones. */
  private synchronized void countRefusedLogin(TenantClaim claim) {
    if (!settings.get().label().isEmpty()
        && (claim.isListed() || tenants.containsKey(claim.tenant()))) {
      count(claim.tenant(), counts -> counts.refusedWrites++);
    }
  }

  public void queried(QueryReport.Cost cost) {
    count(
        cost.asked().caller(),
        counts -> {
          counts.queries += cost.runs();
          counts.failedQueries += cost.failures();
          counts.querySeconds += cost.seconds();
        });
  }

  private void count(Caller caller, Consumer<Counts> change) {
    if (!caller.label().isEmpty() && caller.label().startsWith(settings.get().label() + "=")) {
      count(caller.label().substring(caller.label().indexOf('=') + 1), change);
    }
  }

  private synchronized void count(String tenant, Consumer<Counts> change) {
    change.accept(tenants.computeIfAbsent(tenant, _ -> new Counts(clock.millis())));
    if (tenants.size() > TenantSettings.COUNT_MAX) {
      tenants.pollFirstEntry();
      evicted++;
    }
  }

  /** Of one tenant, unless the name is empty; without series. */
  public synchronized TenantReport report(String only) {
    long nowMs = clock.millis();
    return TenantReport.of(
        settings.get().label(),
        tenants.entrySet().stream()
            .filter(each -> only.isEmpty() || only.equals(each.getKey()))
            .map(each ->
                new TenantReport.Tenant(each.getKey(), 0, 0, List.of(), each.getValue().at(nowMs)))
            .toList(),
        List.of());
  }

  @Override
  public synchronized void collect(MetricSink sink) {
    if (!tenants.isEmpty()) {
      sink.counter(
          "raft_tsdb_tenants_evicted_total",
          "Tenants whose usage was forgotten to make room for others.",
          evicted);
      report("")
          .tenants()
          .forEach(each ->
              collect(sink.with(TenantSettings.METRIC_LABEL, each.name()), each.requests()));
    }
  }

  private static void collect(MetricSink sink, TenantReport.Requests counts) {
    sink.counter(
        "raft_tsdb_tenant_samples_accepted_total",
        "Samples that a tenant sent to this node, and that were neither refused nor dropped.",
        counts.samples());
    sink.counter(
        "raft_tsdb_tenant_samples_refused_total",
        "Samples that a tenant sent to this node, and that were refused.",
        counts.refusedSamples());
    sink.counter(
        "raft_tsdb_tenant_writes_refused_total",
        "Writes that a tenant sent to this node, and that were refused whole.",
        counts.refusedWrites());
    sink.counter(
        "raft_tsdb_tenant_queries_total",
        "Reads that a tenant sent to this node.",
        counts.queries());
    sink.counter(
        "raft_tsdb_tenant_queries_failed_total",
        "Reads of a tenant that failed or were refused.",
        counts.failedQueries());
    sink.counter(
        "raft_tsdb_tenant_query_seconds_total",
        "Time that a tenant's reads took, with their waits.",
        counts.querySeconds());
  }
}
