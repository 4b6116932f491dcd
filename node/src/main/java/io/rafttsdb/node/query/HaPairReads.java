package io.rafttsdb.node.query;

import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.settings.OperatorPairs;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.Selection;
import io.rafttsdb.storage.model.SeriesView;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Remote read for a Prometheus of an HA pair. It adds an equality matcher for each of its external
 * labels, but the replica label is not stored. So that matcher is widened to the series without the
 * label. Dropping it would also select what the other server wrote before deduplication was turned
 * on. The matcher of an operator's pod is likewise widened to its {@linkplain OperatorPairs pair}.
 * Other clients mean their matchers as they are.
 *
 * @param replicaLabel empty if no matcher is to be widened
 */
record HaPairReads(String replicaLabel, OperatorPairs pairs) {

  /** A longer value is no server's name, and is not worth a regular expression. */
  private static final int REPLICA_CHARS_MAX = 4096;

  /** A widened matcher with its set of two values, without their texts. */
  private static final int WIDENED_BYTES = 320;

  /** A joined series with its list and its entry in a tree, without its labels. */
  private static final int GROUP_BYTES = 128;

  static HaPairReads of(HttpRequest request, @Nullable Settings settings) {
    String agent = request.header("User-Agent");
    return settings != null && agent != null && agent.startsWith("Prometheus/")
        ? new HaPairReads(settings.ingest().replicaLabel(), OperatorPairs.in(settings))
        : new HaPairReads("", OperatorPairs.OFF);
  }

  List<List<SeriesView>> select(
      ShardedStorage.Querier querier, List<Selection> selections, RequestBudget request) {
    BudgetScope budget = new BudgetScope(request);
    List<List<SeriesView>> found =
        new ArrayList<>(
            querier.select(selections.stream().map(each -> widened(each, budget)).toList()));
    for (int i = 0; i < found.size(); i++) {
      List<Matcher> widened =
          selections.get(i).matchers().stream().filter(this::isOfReplica).toList();
      if (!widened.isEmpty()) {
        found.set(i, joined(found.get(i), widened, budget));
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

  /** The matchers that are taken as they are. They match at least all that is selected. */
  List<Matcher> withoutWidened(List<Matcher> matchers) {
    return matchers.stream().filter(each -> !isOfReplica(each)).toList();
  }

  private Selection widened(Selection all, BudgetScope budget) {
    List<Matcher> matchers =
        all.matchers().stream()
            .map(each -> isOfReplica(each) ? orStored(each, all.minMs(), budget) : each)
            .toList();
    return new Selection(matchers, all.minMs(), all.maxMs());
  }

  private boolean isOfReplica(Matcher matcher) {
    return matcher.type() == Matcher.Type.EQUAL
        && !replicaLabel.isEmpty()
        && (matcher.name().equals(replicaLabel) || isOfPod(matcher))
        && matcher.value().length() <= REPLICA_CHARS_MAX;
  }

  private boolean isOfPod(Matcher matcher) {
    return matcher.name().equals(OperatorPairs.LABEL) && pairs.covers(matcher.value());
  }

  private Matcher orStored(Matcher equal, long minMs, BudgetScope budget) {
    budget.charge(WIDENED_BYTES + 6 * BudgetScope.bytesOf(equal.value()));
    String values = quoted(equal.value());
    boolean isPod = isOfPod(equal);
    if (isPod) {
      values += "|" + quoted(OperatorPairs.pairOf(equal.value()));
    }
    if (!isPod || (pairs.isReplicaLabel() && !pairs.distinct().holdsAt(minMs))) {
      values += "|";
    }
    return new Matcher(Matcher.Type.REGEX, equal.name(), values);
  }

  private static String quoted(String value) {
    return value.replaceAll("[\\\\.+*?()|\\[\\]{}^$]", "\\\\$0");
  }

  /**
   * Joins the series from before deduplication was turned on with their successors. Prometheus
   * strips its external labels from the answer, and expects distinct, sorted series after that.
   */
  private static List<SeriesView> joined(
      List<SeriesView> found, List<Matcher> widened, BudgetScope budget) {
    budget.work((long) found.size() * widened.size());
    Set<String> names = widened.stream().map(Matcher::name).collect(Collectors.toSet());
    if (names.stream()
        .allMatch(
            name -> found.stream().map(each -> each.labels().get(name)).distinct().count() <= 1)) {
      return found;
    }
    Map<Labels, List<SeriesView>> groups = new TreeMap<>();
    for (SeriesView each : found) {
      Labels labels = each.labels();
      budget.charge(GROUP_BYTES + BudgetScope.bytesOf(labels));
      budget.work(1);
      List<SeriesView> group = groups.computeIfAbsent(labels.drop(names), _ -> new ArrayList<>(2));
      // The one with the latest labels wins, also over the marker that ends its predecessor.
      boolean isLatest =
          widened.stream().noneMatch(matcher -> matcher.matches(labels.get(matcher.name())));
      group.add(
          isLatest && (group.isEmpty() || !hasPair(group.getFirst())) ? 0 : group.size(), each);
    }
    return groups.entrySet().stream()
        .map(group -> ShardReader.joined(group.getKey(), group.getValue()))
        .toList();
  }

  private static boolean hasPair(SeriesView series) {
    return OperatorPairs.podsOf(series.labels().get(OperatorPairs.LABEL)) != null;
  }
}
