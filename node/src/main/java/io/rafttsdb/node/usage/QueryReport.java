package io.rafttsdb.node.usage;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.node.http.Caller;
import io.rafttsdb.node.http.HttpRequest;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The queries of a node or of the cluster: those that run, oldest first, and the costliest of the
 * last hours.
 */
public record QueryReport(List<Running> running, List<Cost> costliest, List<String> silentNodes) {

  private static final int RUNNING_MAX = 200;
  private static final int BY_TIME_MAX = 50;
  private static final int BY_MEMORY_MAX = 10;
  private static final int QUERY_CHARS_MAX = 1000;

  /** The last three are what Grafana says in its headers. */
  public record Asked(
      String query, Caller caller, String grafanaUser, String dashboard, String panel) {
    public static Asked of(HttpRequest request) {
      String query = request.parameter("query");
      String text =
          query != null
              ? query
              : request.path()
                  + " "
                  + Caller.shortened(
                      requireNonNullElse(request.parameter("match[]"), ""), QUERY_CHARS_MAX);
      return new Asked(
          Caller.shortened(text, QUERY_CHARS_MAX).strip(),
          Caller.of(request),
          Caller.claim(request.header("x-grafana-user")),
          Caller.claim(request.header("x-dashboard-uid")),
          Caller.claim(request.header("x-panel-id")));
    }
  }

  /** The memory is that on the node that was asked. */
  public record Running(String id, Asked asked, double seconds, long memoryBytes) {}

  /** All runs of a query: their total time, and the most that one took. */
  public record Cost(
      Asked asked,
      long runs,
      long failures,
      double seconds,
      double secondsMax,
      long samplesMax,
      long memoryBytesMax,
      long lastMs) {
    Cost plus(Cost other) {
      return new Cost(
          asked,
          runs + other.runs,
          failures + other.failures,
          seconds + other.seconds,
          Math.max(secondsMax, other.secondsMax),
          Math.max(samplesMax, other.samplesMax),
          Math.max(memoryBytesMax, other.memoryBytesMax),
          Math.max(lastMs, other.lastMs));
    }
  }

  public static QueryReport joined(Collection<QueryReport> reports, List<String> silentNodes) {
    return of(
        reports.stream().flatMap(each -> each.running.stream()),
        reports.stream().flatMap(each -> each.costliest.stream()),
        silentNodes);
  }

  static QueryReport of(Stream<Running> running, Stream<Cost> costs, List<String> silentNodes) {
    return new QueryReport(
        running
            .sorted(Comparator.comparingDouble(each -> -each.seconds))
            .limit(RUNNING_MAX)
            .toList(),
        costliest(
            costs.collect(Collectors.toMap(Cost::asked, cost -> cost, Cost::plus)).values(),
            BY_TIME_MAX),
        silentNodes);
  }

  /** So many by total time, followed by those with the most memory. */
  static List<Cost> costliest(Collection<Cost> all, int count) {
    return Stream.concat(
            all.stream().sorted(Comparator.comparingDouble(each -> -each.seconds)).limit(count),
            all.stream()
                .sorted(Comparator.comparingLong(each -> -each.memoryBytesMax))
                .limit(BY_MEMORY_MAX))
        .distinct()
        .toList();
  }
}
