package io.rafttsdb.cli.rules;

import static java.net.HttpURLConnection.HTTP_ACCEPTED;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.net.HttpURLConnection.HTTP_PRECON_FAILED;

import io.rafttsdb.cli.command.Answer;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.cli.command.SourceRecord;
import io.rafttsdb.node.rules.file.RuleChange;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Carries out a {@link RulePlan}. The cluster takes each write only if its namespace and the
 * sources' records are still as the plan knows them. Nodes of release 0.4.0 ignore that condition.
 */
final class PlannedWrites {

  /** A try is lost only to another's change, and a source changes its record only a few times. */
  static final int TRIES_MAX = 100;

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

  private final Set<String> writtenNamespaces = new HashSet<>();

  PlannedWrites(ClusterClient cluster, RulePlan plan) {
    this.cluster = cluster;
    this.plan = plan;
    this.known = new TreeMap<>(plan.present());
  }

  void carryOut(long rulesMax) throws IOException, InterruptedException {
    replace(plan.before(), plan.meanwhile());
    try {
      changeGroups(rulesMax);
      replace(plan.meanwhile(), plan.after());
    } catch (Overtaken e) {
      for (int tries = 1; !withdrawClaims(); tries++) {
        if (tries == TRIES_MAX) {
          throw new Refused(FailureText.of(e));
        }
      }
      throw e;
    }
  }

  private void changeGroups(long rulesMax) throws IOException, InterruptedException {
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
  }

  /**
   * Takes the new groups that somebody else has made with other contents off the record, or the
   * next plan would count them as its own. Returns false if it was overtaken.
   */
  private boolean withdrawClaims() throws IOException, InterruptedException {
    SortedMap<String, List<RuleGroup>> present = ClusterRules.present(cluster);
    Set<String> withdrawn = new HashSet<>();
    present.forEach((namespace, groups) -> {
      for (RuleGroup group : groups) {
        if (!writtenNamespaces.contains(namespace)
            && !plan.wanted().getOrDefault(namespace, List.of()).contains(group)) {
          withdrawn.add(SourceRecord.key(namespace, group.name()));
        }
      }
    });
    withdrawn.retainAll(plan.after().groups());
    withdrawn.removeAll(plan.before().groups());
    known.put(SourceRecord.NAMESPACE, present.getOrDefault(SourceRecord.NAMESPACE, List.of()));
    try {
      for (SourceRecord stored : SourceRecord.allIn(present)) {
        if (stored.source().equals(plan.after().source())) {
          Set<String> kept = new HashSet<>(stored.groups());
          kept.removeAll(withdrawn);
          replace(stored, new SourceRecord(stored.source(), stored.place(), kept));
        }
      }
      return true;
    } catch (Overtaken _) {
      return false;
    }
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
          writtenNamespaces.add(namespace);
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
    if (answer.statusCode() == HTTP_PRECON_FAILED
        || (answer.statusCode() == HTTP_NOT_FOUND && request.method().equals("DELETE"))) {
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
