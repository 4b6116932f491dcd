package io.rafttsdb.node.usage;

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

  /** A node's list must fit into one reply to another. */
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
    List<Tenant> listed =
        all.stream()
            .sorted(
                Comparator.comparingLong((Tenant each) -> -each.series)
                    .thenComparingLong(each -> -each.requests.samples)
                    .thenComparing(Tenant::name))
            .limit(LISTED_MAX)
            .toList();
    return new TenantReport(label, listed, (long) all.size() - listed.size(), silentNodes);
  }
}
