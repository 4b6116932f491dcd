package io.rafttsdb.cli.rules;

import static java.net.HttpURLConnection.HTTP_ACCEPTED;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_PRECON_FAILED;

import io.rafttsdb.cli.command.Answer;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.SourceRecord;
import io.rafttsdb.node.rules.file.RuleChange;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Carries out a {@link RulePlan}. The cluster takes each write only if its namespace and the
 * sources' records are still as the plan knows them. Nodes of release 0.4.0 ignore that condition.
 */
final class PlannedWrites {

  /** Somebody else has changed the rules, so the plan has to be made again. */
  static final class Overtaken extends IOException {
    private static final long serialVersionUID = 1;

    Overtaken() {
      super("has rules that others keep changing at the same time: run this again");
    }
  }

  private final ClusterClient cluster;
  private final RulePlan plan;

  /** The cluster's groups as they were read, with the writes since. */
  private final SortedMap<String, List<RuleGroup>> known;

  PlannedWrites(ClusterClient cluster, RulePlan plan) {
    this.cluster = cluster;
    this.plan = plan;
    this.known = new TreeMap<>(plan.present());
  }

  void carryOut(long rulesMax) throws IOException, InterruptedException {
    replace(plan.before(), plan.meanwhile());
    // Until the record named an adopted group, its other source could still remove it.
    if (!plan.claims().isEmpty()
        && !RuleChange.between(ClusterRules.present(cluster), known).isEmpty()) {
      throw new Overtaken();
    }
    // A tenant near its limit needs the room first.
    boolean isTight = plan.peakCount() > rulesMax;
    List<RuleChange> changes = plan.changes();
    List<RuleChange> first =
        changes.stream().filter(each -> isTight && plan.growthOf(each.namespace()) < 0).toList();
    change(first);
    change(changes.stream().filter(each -> !first.contains(each)).toList());
    replace(plan.meanwhile(), plan.after());
  }

  /** The changes that have been made so far. */
  List<RuleChange> made() {
    return plan.changes().stream()
        .filter(each ->
            Objects.equals(known.get(each.namespace()), plan.wanted().get(each.namespace())))
        .toList();
  }

  private void change(List<RuleChange> changes) throws IOException, InterruptedException {
    ClusterRules.change(
        cluster,
        changes,
        plan.wanted(),
        (namespace, request) -> {
          send(unchanged(namespace, request));
          known.compute(namespace, (_, _) -> plan.wanted().get(namespace));
        });
  }

  /** Writes only the source's own group, so that no release can lose the record of another. */
  private void replace(SourceRecord stored, SourceRecord wanted)
      throws IOException, InterruptedException {
    if (wanted.equals(stored)) {
      return;
    }
    String path = ClusterRules.path(SourceRecord.NAMESPACE);
    List<RuleGroup> records = new ArrayList<>(groupsOf(SourceRecord.NAMESPACE));
    records.removeIf(each -> each.name().equals(wanted.source()));
    if (wanted.groups().isEmpty()) {
      send(cluster.request("DELETE", path + "/" + ClusterClient.escaped(wanted.source())));
    } else {
      RuleGroup group = wanted.asGroup();
      send(cluster.request("POST", path).body(BodyPublishers.ofString(RuleFile.writeGroup(group))));
      records.add(group);
    }
    known.put(SourceRecord.NAMESPACE, records);
  }

  private void send(ClusterClient.Request request) throws IOException, InterruptedException {
    Answer answer = unchanged(SourceRecord.NAMESPACE, request).send();
    // What was to be deleted is not found if somebody else has just deleted it.
    if (answer.statusCode() == HTTP_PRECON_FAILED || answer.statusCode() == HTTP_NOT_FOUND) {
      throw new Overtaken();
    }
    answer.require(HTTP_ACCEPTED);
  }

  private ClusterClient.Request unchanged(String namespace, ClusterClient.Request request) {
    return request.with("unchanged", RuleNamespaces.digest(groupsOf(namespace)) + ":" + namespace);
  }

  private List<RuleGroup> groupsOf(String namespace) {
    return known.getOrDefault(namespace, List.of());
  }
}
