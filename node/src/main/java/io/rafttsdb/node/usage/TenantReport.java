package io.rafttsdb.node.usage;

import io.rafttsdb.storage.api.TenantSettings;
import java.util.Comparator;
import java.util.List;

/**
 * What the tenants use, of a node or of the cluster. The largest come first.
 *
 * @param label the setting tenant_label; empty if the cluster has no tenants
 * @param omitted tenants beyond the length of the list
 * @param silentNodes those that did not answer
 */
public record TenantReport(
    String label, List<Tenant> tenants, long omitted, List<String> silentNodes) {

  private static final int LISTED_MAX = 1_000;

  /**
   * A tenant's series in the Head, and its requests.
   *
   * @param seriesLimit 0 for none
   * @param largestMetrics empty unless the report is of one tenant
   */
  public record Tenant(
      String name, long series, long seriesLimit, List<Metric> largestMetrics, Requests requests) {}

  public record Metric(String name, long series) {}

  /** Each node counts from its start. */
  public record Requests(
      double samplesPerSecond,
      long samples,
      long refusedSamples,
      long refusedWrites,
      long queries,
      long failedQueries,
      double querySeconds) {
    public static final Requests NONE = new Requests(0, 0, 0, 0, 0, 0, 0);

    public Requests plus(Requests other) {
      return new Requests(
          samplesPerSecond + other.samplesPerSecond,
          samples + other.samples,
          refusedSamples + other.refusedSamples,
          refusedWrites + other.refusedWrites,
          queries + other.queries,
          failedQueries + other.failedQueries,
          querySeconds + other.querySeconds);
    }
  }

  public static TenantReport of(String label, List<Tenant> all, List<String> silentNodes) {
    List<Tenant> sorted =
        all.stream()
            .sorted(
                Comparator.comparingLong((Tenant each) -> -each.series)
                    .thenComparingLong(each -> -each.requests.samples)
                    .thenComparing(Tenant::name))
            .toList();
    return new TenantReport(label, sorted, 0, silentNodes);
  }

  /**
   * Only for the sum of all nodes. A node's own list stays whole, and its {@link
   * TenantSettings#COUNT_MAX} tenants fit into one reply to another.
   */
  public TenantReport shortened() {
    int listed = Math.min(tenants.size(), LISTED_MAX);
    return new TenantReport(
        label, tenants.subList(0, listed), omitted + tenants.size() - listed, silentNodes);
  }
}
