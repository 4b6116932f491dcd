package io.rafttsdb.node.query;

import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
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
record ReplicaReads(String replicaLabel) {

  /** A longer value is no server's name, and is not worth a regular expression. */
  private static final int REPLICA_CHARS_MAX = 4096;

  static ReplicaReads of(HttpRequest request, String replicaLabel) {
    String agent = request.header("User-Agent");
    return new ReplicaReads(agent != null && agent.startsWith("Prometheus/") ? replicaLabel : "");
  }

  List<List<SeriesView>> select(ShardedStorage.Querier querier, List<Selection> selections) {
    List<List<SeriesView>> found =
        new ArrayList<>(querier.select(selections.stream().map(this::widened).toList()));
    for (int i = 0; i < found.size(); i++) {
      if (selections.get(i).matchers().stream().anyMatch(this::isOfReplica)) {
        found.set(i, joined(found.get(i)));
      }
    }
    return found;
  }

  private Selection widened(Selection all) {
    List<Matcher> matchers =
        all.matchers().stream().map(each -> isOfReplica(each) ? orAbsent(each) : each).toList();
    return new Selection(matchers, all.minMs(), all.maxMs());
  }

  private boolean isOfReplica(Matcher matcher) {
    return matcher.type() == Matcher.Type.EQUAL
        && !replicaLabel.isEmpty()
        && matcher.name().equals(replicaLabel)
        && matcher.value().length() <= REPLICA_CHARS_MAX;
  }

  private static Matcher orAbsent(Matcher equal) {
    String quoted = equal.value().replaceAll("[\\\\.+*?()|\\[\\]{}^$]", "\\\\$0");
    return new Matcher(Matcher.Type.REGEX, equal.name(), quoted + "|");
  }

  /**
   * Joins the series from before deduplication was turned on with their successors. Prometheus
   * strips its external labels from the answer, and expects distinct, sorted series after that.
   */
  private List<SeriesView> joined(List<SeriesView> found) {
    if (found.stream().allMatch(each -> each.labels().has(replicaLabel))
        || found.stream().noneMatch(each -> each.labels().has(replicaLabel))) {
      return found;
    }
    Map<Labels, List<SeriesView>> groups = new TreeMap<>();
    for (SeriesView each : found) {
      Labels labels = each.labels();
      List<SeriesView> group =
          groups.computeIfAbsent(labels.without(replicaLabel), _ -> new ArrayList<>(2));
      group.add(labels.has(replicaLabel) ? group.size() : 0, each); // the deduplicated one wins
    }
    return groups.entrySet().stream()
        .map(group -> Shard.joined(group.getKey(), group.getValue()))
        .toList();
  }
}
