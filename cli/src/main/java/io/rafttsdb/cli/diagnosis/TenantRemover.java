package io.rafttsdb.cli.diagnosis;

import io.rafttsdb.cli.command.Answer;
import io.rafttsdb.cli.command.BlockCleaning;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.retention.TenantRemoval;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.storage.api.TenantLimit;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;
import java.util.stream.Stream;

/** Carries out {@code tenants NAME --remove}. Each step finds out anew what is left to do. */
record TenantRemover(ClusterClient cluster, CommandConsole console, String tenant) {

  /** A deleted rule group may wait five minutes before it ends its series. */
  private static final Duration RETRY_LIMIT = Duration.ofMinutes(6);

  private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

  int remove(boolean isConfirmed) throws IOException, InterruptedException {
    Answer check = removal().with("dry_run", true).send();
    if (check.statusCode() != 204) {
      console.say("not done: " + check.problem());
      return ExitCode.NOT_DONE;
    }
    SortedMap<String, List<RuleGroup>> rules = rules();
    boolean isKnown = preview(rules);
    if (!isConfirmed
        && !Terminal.confirms("Only a backup can bring them back. Remove?", console::say)) {
      return ExitCode.NOT_DONE;
    }
    for (String namespace : rules.keySet()) {
      retry(cluster.request("DELETE", ClusterRules.path(namespace)).asTenant(tenant), 202, 404);
      console.say("Deleted the rules of namespace " + namespace + ".");
    }
    retry(removal(), 204);
    console.say("Deleted the samples, exemplars and metadata. Rewriting the blocks that had them.");
    BlockCleaning.await(cluster, console);
    console.say(
        isKnown
            ? "Removed tenant " + tenant + ". A sender that still names it will bring it back."
            : "warning: tenant "
                + tenant
                + " had no rules and no samples. Unless you are repeating a removal, check its name.");
    cluster
        .settings()
        .forEach((name, value) -> {
          if (Stream.of(TenantLimit.values())
                  .anyMatch(limit -> limit.settingOf(tenant).equals(name))
              || (name.equals(TenantLimit.SERIES.overrides().name())
                  && ("," + value).contains("," + tenant + "="))
              || value.contains('"' + tenant + '"')) {
            console.say("The setting " + name + " still names it.");
          }
        });
    return ExitCode.OK;
  }

  private ClusterClient.Request removal() {
    return cluster
        .request("POST", TenantRemoval.PATH)
        .with("tenant", tenant)
        .within(Duration.ofMinutes(5));
  }

  private SortedMap<String, List<RuleGroup>> rules() throws IOException, InterruptedException {
    return RuleNamespaces.parse(
        cluster.request("GET", ClusterRules.PATH).asTenant(tenant).send().text());
  }

  record Names(List<String> data) {}

  /** Returns whether there is anything to show. */
  private boolean preview(SortedMap<String, List<RuleGroup>> rules)
      throws IOException, InterruptedException {
    List<String> metrics =
        cluster
            .request("GET", "/api/v1/label/__name__/values")
            .asTenant(tenant)
            .send()
            .read(Names.class)
            .data;
    console.say(
        "Tenant "
            + tenant
            + " has "
            + Humanize.count(rules.values().stream().mapToInt(List::size).sum(), "rule group")
            + " and samples of "
            + Humanize.count(metrics.size(), "metric")
            + ". They will be removed for all time, with its exemplars and metadata.");
    return !rules.isEmpty() || !metrics.isEmpty();
  }

  /** Repeats a request while the cluster answers 503, and says why it waits. */
  private void retry(ClusterClient.Request request, Integer... done)
      throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(RETRY_LIMIT);
    String printed = "";
    while (true) {
      Answer answer = request.send();
      if (List.of(done).contains(answer.statusCode())) {
        return;
      }
      String problem = answer.problem();
      if (answer.statusCode() != 503 || deadline.isOver()) {
        throw new IOException("says: " + problem + ". To finish the removal, run this again");
      }
      if (!problem.equals(printed)) {
        console.say("waiting: " + problem);
        printed = problem;
      }
      Pause.of(RETRY_PAUSE);
    }
  }
}
