package io.rafttsdb.node.diagnosis;

import static io.rafttsdb.node.ReleasedMessages.assertRecord;

import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.usage.LastRead;
import io.rafttsdb.node.usage.MetricReport;
import io.rafttsdb.node.usage.QueryReport;
import io.rafttsdb.node.usage.SenderReport;
import io.rafttsdb.node.usage.TenantReport;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The released reports that one node collects from the others for an operator. */
final class ReleasedReportMessagesTest {

  private static final Caller CALLER = new Caller("shop", "team=shop", "127.0.0.1", "Prometheus");
  private static final List<String> SILENT = List.of("node3");

  @Test
  void senders() throws IOException {
    var refused = new SenderReport.Refused("too_old", 7, "samples", 8, "up", "Send sooner.");
    var sender =
        new SenderReport.Sender(
            CALLER, "remote write", 1.5, 2, 3, 4, 5L, 6, List.of(refused), List.of());
    assertRecord("reports/senders.json", new SenderReport(List.of(sender), 9, SILENT));
  }

  @Test
  void tenants() throws IOException {
    var tenant =
        new TenantReport.Tenant(
            "shop",
            1,
            2,
            List.of(new TenantReport.Metric("up", 3)),
            new TenantReport.Requests(4.5, 5, 6, 7, 8, 9, 10.5));
    assertRecord("reports/tenants.json", new TenantReport("team", List.of(tenant), 11, SILENT));
  }

  @Test
  void reads() throws IOException {
    Map<String, LastRead> metrics = Map.of("up", new LastRead(2, LastRead.Reader.RULE));
    assertRecord("reports/reads.json", new NodeReads("n0-a", List.of("n0-a", "n1-b"), 1L, metrics));
  }

  @Test
  void metrics() throws IOException {
    var metric = new MetricReport.Metric("up", 2, 3L, LastRead.Reader.QUERY, false);
    assertRecord("reports/metrics.json", new MetricReport(1L, SILENT, List.of(metric), 4));
  }

  @Test
  void queries() throws IOException {
    var asked = new QueryReport.Asked("sum(up)", CALLER, "viewer", "d1", "p2");
    assertRecord(
        "reports/queries.json",
        new QueryReport(
            List.of(new QueryReport.Running("node1/7", asked, 1.5, 2)),
            List.of(new QueryReport.Cost(asked, 3, 4, 5.5, 6.5, 7, 8, 9)),
            SILENT));
  }

  @Test
  void vitals() throws IOException {
    assertRecord(
        "reports/vitals.json",
        new NodeVitals(
            List.of(new Overview.Problem(true, "The disk is full.", "Free space.", "cluster")),
            List.of(new NodeVitals.Point(1, 2, 3, 4, 5, 6.5, 7.5, 8, 9, false)),
            List.of(new Overview.Event(10, "started")),
            new Overview.Disk(11, 12, 13.5),
            Map.of("retention_time", "15d"),
            Map.of("http://h1:9093", true),
            14L,
            15L,
            List.of()));
  }
}
