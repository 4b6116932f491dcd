package io.rafttsdb.node.query;

import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Remote read for a Prometheus of an HA pair. It adds an equality matcher for each of its external
 * labels, but the replica label is not stored. So that matcher is widened to the series without the
 * label. Dropping it would also select what the other server wrote before deduplication was turned
 * on. Other clients mean their matchers as they are.
 *
 * @param replicaLabel empty if no matcher is to be widened
 */
record HaPairReads(String replicaLabel) {

  /** A longer value is no server's name, and is not worth a regular expression. */
  private static final int REPLICA_CHARS_MAX = 4096;

  /** A widened matcher with its set of two values, without their texts. */
  private static final int WIDENED_BYTES = 320;

  /** A joined series with its list and its entry in a tree, without its labels. */
  private static final int GROUP_BYTES = 128;

  static HaPairReads of(HttpRequest request, String replicaLabel) {
    String agent = request.header("User-Agent");
    return new HaPairReads(agent != null && agent.startsWith("Prometheus/") ? replicaLabel : "");
  }

  List<List<SeriesView>> select(
      ShardedStorage.Querier querier, List<Selection> selections, RequestBudget request) {
    BudgetScope budget = new BudgetScope(request);
    List<List<SeriesView>> found =
        new ArrayList<>(
            querier.select(selections.stream().map(each -> widened(each, budget)).toList()));
    for (int i = 0; i < found.size(); i++) {
      if (selections.get(i).matchers().stream().anyMatch(this::isOfReplica)) {
        found.set(i, joined(found.get(i), budget));
      }
    }
    return found;
  }

  /** Whether series may have to be joined, for which all of them must be at hand. */
  boolean widensAny(List<Selection> selections) {
    return selections.stream()
        .flatMap(each -> each.matchers().stream())
        .anyMatch(this::isOfReplica);
  }

  private Selection widened(Selection all, BudgetScope budget) {
    List<Matcher> matchers =
        all.matchers().stream()
            .map(each -> isOfReplica(each) ? orAbsent(each, budget) : each)
            .toList();
    return new Selection(matchers, all.minMs(), all.maxMs());
  }

  private boolean isOfReplica(Matcher matcher) {
    return matcher.type() == Matcher.Type.EQUAL
        && !replicaLabel.isEmpty()
        && matcher.name().equals(replicaLabel)
        && matcher.value().length() <= REPLICA_CHARS_MAX;
  }

  private static Matcher orAbsent(Matcher equal, BudgetScope budget) {
    budget.charge(WIDENED_BYTES + 3 * BudgetScope.bytesOf(equal.value()));
    String quoted = equal.value().replaceAll("[\\\\.+*?()|\\[\\]{}^$]", "\\\\$0");
    return new Matcher(Matcher.Type.REGEX, equal.name(), quoted + "|");
  }

  /**
   * Joins the series from before deduplication was turned on with their successors. Prometheus
   * strips its external labels from the answer, and expects distinct, sorted series after that.
   */
  private List<SeriesView> joined(List<SeriesView> found, BudgetScope budget) {
    budget.work(found.size());
    if (found.stream().allMatch(each -> each.labels().has(replicaLabel))
        || found.stream().noneMatch(each -> each.labels().has(replicaLabel))) {
      return found;
    }
    Map<Labels, List<SeriesView>> groups = new TreeMap<>();
    for (SeriesView each : found) {
      Labels labels = each.labels();
      budget.charge(GROUP_BYTES + BudgetScope.bytesOf(labels));
      budget.work(1);
      List<SeriesView> group =
          groups.computeIfAbsent(labels.without(replicaLabel), _ -> new ArrayList<>(2));
      group.add(labels.has(replicaLabel) ? group.size() : 0, each); // the deduplicated one wins
    }
    return groups.entrySet().stream()
        .map(group -> ShardReader.joined(group.getKey(), group.getValue()))
        .toList();
  }
}
