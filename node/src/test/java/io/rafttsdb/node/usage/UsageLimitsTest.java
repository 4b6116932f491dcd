package io.rafttsdb.node.usage;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.http.HttpServer;
import io.rafttsdb.node.http.RefusalReason;
import io.rafttsdb.node.http.TenantClaim;
import io.rafttsdb.node.http.WriteReceipt;
import io.rafttsdb.node.http.WriteWarning;
import io.rafttsdb.node.monitor.Instruments;
import io.rafttsdb.node.monitor.MetricSink.MetricFamily;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.node.monitor.NodeMetrics;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;

final class UsageLimitsTest {

  private static final int MANY = 100_000;
  private static final InstantSource CLOCK =
      InstantSource.fixed(Instant.ofEpochSecond(1_800_000_000));

  private static List<MetricFamily> metrics(MetricSource... sources) {
    return new NodeMetrics(List.of(sources)).collect();
  }

  @Test
  void manySendersLeaveFewEntriesAndMetricsAndTheOneThatGoesOn() {
    Instruments instruments = new Instruments();
    Senders senders = new Senders(_ -> {}, instruments, CLOCK);
    for (int i = 0; i < MANY; i++) {
      WriteReceipt receipt = new WriteReceipt();
      receipt.refuse(RefusalReason.TOO_NEW, 1, "x".repeat(1000));
      senders.wrote(
          new HttpServer.Listener.Write(
              new Caller("", "", "10.0.0.1", i % 500 == 0 ? "steady" : "agent " + i),
              "/write",
              400,
              1,
              1,
              receipt));
    }
    SenderReport report = senders.report("", "");
    assertThat(report.senders().size() + report.omitted()).isBetween(1_000L, 20_000L);
    assertThat(report.senders().getFirst().samples()).isEqualTo(MANY / 500);
    assertThat(JsonRecords.toLine(report)).hasSizeLessThan(200_000);
    assertThat(senders.refusedBeforeLog()).isEqualTo(MANY);
    assertThat(metrics(senders, instruments))
        .flatMap(MetricFamily::points)
        .hasSize(5 + RefusalReason.values().length + WriteWarning.Reason.values().length);
  }

  @Test
  void manyQueriesLeaveFewEntriesAndTheCostliest() {
    QueryCosts queries = new QueryCosts(CLOCK, _ -> {});
    QueryCosts.Run slow = queries.begin(asked("slow"));
    for (int i = 0; i < MANY; i++) {
      queries.begin(asked("up + " + i)).end(false);
      if (i == MANY / 2) {
        slow.end(false);
      }
    }
    assertThat(queries.report("", "", "").running()).isEmpty();
    assertThat(queries.report("", "", "").costliest())
        .hasSizeLessThanOrEqualTo(60)
        .extracting(cost -> cost.asked().query())
        .contains("slow");
    assertThat(metrics(queries))
        .flatMap(MetricFamily::points)
        .singleElement()
        .matches(evicted -> evicted.value() >= MANY - 400);
  }

  private static QueryReport.Asked asked(String query) {
    return new QueryReport.Asked(query, new Caller("", "", "", ""), "", "", "");
  }

  @Test
  void aTenantsFloodPushesNoOtherOffTheLists() {
    Senders senders = new Senders(_ -> {}, new Instruments(), CLOCK);
    QueryCosts queries = new QueryCosts(CLOCK, _ -> {});
    int few = 15;
    for (int i = 0; i < MANY; i++) {
      writeAndQuery(
          new Caller("", i < few ? "tenant=x" : "tenant=y", "", "agent " + i), senders, queries);
    }
    assertThat(senders.report("tenant=x", "").senders()).hasSize(few);
    assertThat(senders.report("", "Tenant=X").senders()).as("a search").hasSize(few);
    assertThat(queries.report("", "tenant=x", "").costliest()).hasSize(few);
  }

  @Test
  void manyTenantsLeaveFewEntries() {
    Senders senders = new Senders(_ -> {}, new Instruments(), CLOCK);
    QueryCosts queries = new QueryCosts(CLOCK, _ -> {});
    for (int i = 0; i < 21_000; i++) {
      writeAndQuery(new Caller("", "tenant=" + i % 500, "", "agent " + i), senders, queries);
    }
    SenderReport report = senders.report("", "");
    assertThat(report.senders().size() + report.omitted()).isBetween(1_000L, 20_000L);
    assertThat(metrics(queries))
        .flatMap(MetricFamily::points)
        .singleElement()
        .matches(evicted -> evicted.value() >= 19_000);
  }

  @Test
  void everyTenantIsReportedAndExportedButNoMadeUpOne() {
    TenantSettings settings =
        TenantSettings.in(
            SettingsTable.defaults()
                .with(Settings.TENANT_LABEL, "tenant")
                .with(Settings.TENANTS_MAX, 10));
    TenantUsage usage = new TenantUsage(_ -> {}, () -> settings, CLOCK);
    for (int i = 0; i < TenantSettings.COUNT_MAX - 1; i++) {
      Caller caller = new Caller("", "tenant=" + "t".repeat(120) + i, "", "");
      usage.wrote(new HttpServer.Listener.Write(caller, "/write", 204, 1, 1, new WriteReceipt()));
    }
    for (TenantClaim claim :
        List.of(new TenantClaim("listed", true), new TenantClaim("made-up", false))) {
      usage.wrote(
          new HttpServer.Listener.Write(
              new Caller("gateway", "", "", ""), "/write", 401, 0, 0, new WriteReceipt(), claim));
    }
    TenantReport report = usage.report("");
    assertThat(report.tenants())
        .hasSize(TenantSettings.COUNT_MAX)
        .noneMatch(each -> each.name().equals("made-up"));
    assertThat(report.tenants().getLast().requests().refusedWrites()).isOne();
    assertThat(JsonRecords.toLine(report)).as("a reply to another node").hasSizeLessThan(2 << 20);
    assertThat(metrics(usage))
        .flatMap(MetricFamily::points)
        .hasSizeGreaterThan(6 * TenantSettings.COUNT_MAX);
  }

  private static void writeAndQuery(Caller caller, Senders senders, QueryCosts queries) {
    senders.wrote(new HttpServer.Listener.Write(caller, "/write", 204, 1, 1, new WriteReceipt()));
    queries.begin(new QueryReport.Asked("up", caller, "", "", "")).end(false);
  }
}
