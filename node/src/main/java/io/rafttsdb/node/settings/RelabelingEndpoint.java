package io.rafttsdb.node.settings;

import static io.rafttsdb.node.settings.SettingsEndpoint.BARRIER_LIMIT;
import static io.rafttsdb.node.settings.SettingsEndpoint.CHANGE_LIMIT;
import static io.rafttsdb.storage.api.Settings.RELABEL_CONFIGS;

import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.relabel.RuleList;
import io.rafttsdb.node.shard.LeaderRequest;
import io.rafttsdb.node.shard.LeaderRequest.Repeat;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.raft.ShardReplica;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code /api/v1/cluster/relabeling}: lists the rules of {@code receive_relabel_configs}, and adds
 * or removes one. The leader edits the rules, and starts again if another change comes first, so
 * that none is lost.
 */
public record RelabelingEndpoint(
    ShardTable table, ShardLeaders leaders, SettingsEndpoint settings) {

  public static final String PATH = "/api/v1/cluster/relabeling";

  private static final Logger log = LoggerFactory.getLogger(RelabelingEndpoint.class);

  /** The rules after an edit, and what to answer once they are stored. */
  private record Plan(RuleList rules, RelabelingReport.Edit report) {}

  @FunctionalInterface
  private interface Editor {
    Plan plan(RuleList rules, HttpRequest request) throws Conflict;
  }

  /** The rules do not allow the edit. */
  private static final class Conflict extends Exception {
    private static final long serialVersionUID = 1L;

    Conflict(String reason) {
      super(reason + "; `raft-tsdb relabel list` shows the rules with their numbers");
    }
  }

  public void register(Router.Builder router) {
    router
        .get(PATH, Access.READ, _ -> list())
        .post(PATH, Access.ADMIN, request -> edit(request, RelabelingEndpoint::add))
        .add("DELETE", PATH, Access.ADMIN, request -> edit(request, RelabelingEndpoint::remove));
  }

  private HttpReply list() throws InterruptedException {
    try {
      return HttpReply.json(new RelabelingReport(RuleList.of(present()).lines()));
    } catch (StoreUnavailable e) {
      return SettingsEndpoint.askAgain(String.valueOf(e.getMessage()));
    }
  }

  /** Even a leader asks the majority, or one that was deposed could report a rule that is gone. */
  private String present() throws StoreUnavailable, InterruptedException {
    Settings present = table.confirmed(BARRIER_LIMIT).settings();
    if (present == null) {
      throw new StoreUnavailable("the cluster's settings are not initialized yet");
    }
    return present.get(RELABEL_CONFIGS);
  }

  private HttpReply edit(HttpRequest request, Editor editor)
      throws IOException, InterruptedException {
    HttpReply reply;
    try {
      reply =
          leaders.call(
              LeaderRequest.passed(Placement.HOME_SHARD, request, Repeat.NEVER, CHANGE_LIMIT),
              leader -> editHere(leader, request, editor));
    } catch (StoreUnavailable e) {
      return SettingsEndpoint.askAgain(String.valueOf(e.getMessage()));
    }
    if (reply.status() == 404) {
      return HttpReply.text(
          409,
          "the leader runs an earlier release, which can't add or remove a single rule. Upgrade"
              + " it, or let an upgraded node lead with `raft-tsdb move-leader`");
    }
    if (reply.status() == 200) {
      settings.markExplicit(List.of(RELABEL_CONFIGS.name()));
    }
    return reply;
  }

  /** Null has the edit tried again. */
  private @Nullable HttpReply editHere(ShardReplica leader, HttpRequest request, Editor editor)
      throws IOException, InterruptedException {
    try {
      String stored = present();
      RuleList before = RuleList.of(stored);
      Plan plan = editor.plan(before, request);
      if (plan.report.changed()) {
        HttpReply reply =
            settings.configure(
                leader,
                SettingsChange.of(RELABEL_CONFIGS, plan.rules.stored()),
                now -> now.get(RELABEL_CONFIGS).equals(stored));
        if (reply == null || reply.status() != 200) {
          return reply;
        }
        log.info(
            "the setting {} has {} rule {}: {}",
            RELABEL_CONFIGS.name(),
            plan.rules.size() > before.size() ? "gained" : "lost",
            plan.report.number(),
            plan.report.rule());
      }
      return HttpReply.json(plan.report);
    } catch (IllegalArgumentException e) {
      return HttpReply.text(400, String.valueOf(e.getMessage()));
    } catch (Conflict e) {
      return HttpReply.text(409, String.valueOf(e.getMessage()));
    } catch (StoreUnavailable e) {
      return ShardLeaders.isOutgoing(leader)
          ? null
          : SettingsEndpoint.askAgain(String.valueOf(e.getMessage()));
    }
  }

  private static Plan add(RuleList rules, HttpRequest request) {
    String rule = ruleOf(request);
    List<Integer> equal = rules.numbersOf(rule);
    RuleList after = equal.isEmpty() ? rules.with(rule) : rules;
    int number = equal.isEmpty() ? after.size() : equal.getLast();
    return new Plan(
        after,
        new RelabelingReport.Edit(equal.isEmpty(), number, after.line(number), after.size()));
  }

  /** A number alone is not taken, since another edit may just have given it to another rule. */
  private static Plan remove(RuleList rules, HttpRequest request) throws Conflict {
    String wanted = request.parameter("number");
    List<Integer> equal =
        rules.numbersOf(ruleOf(request)).stream()
            .filter(number -> wanted == null || wanted.equals(number.toString()))
            .toList();
    if (equal.isEmpty()) {
      throw new Conflict(
          wanted == null ? "there is no such rule" : "that is no longer rule " + wanted);
    }
    if (equal.size() > 1) {
      throw new Conflict("the rules " + equal + " are equal, so name one by its number");
    }
    int number = equal.getFirst();
    return new Plan(
        rules.without(number),
        new RelabelingReport.Edit(true, number, rules.line(number), rules.size() - 1));
  }

  private static String ruleOf(HttpRequest request) {
    List<String> rules = request.parameterValues("rule");
    if (rules.size() != 1) {
      throw new IllegalArgumentException("expected one parameter rule, got " + rules.size());
    }
    return rules.getFirst();
  }
}
