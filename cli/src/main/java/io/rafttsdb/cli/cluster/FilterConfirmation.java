package io.rafttsdb.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.node.settings.RetentionFilterText;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.api.HistorySettings;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Shows what a new list of retention filters would do, and asks whether to set it. */
record FilterConfirmation(ClusterOptions cluster, Instant now) {

  /** Counting stops here, since the node sends the labels of each series. */
  private static final int COUNTED_MAX = 10_000;

  private static final int EXAMPLES = 3;

  /** True if the list is unchanged, or the user agrees on a terminal. */
  boolean confirms(String text) throws IOException, InterruptedException {
    Map<String, String> settings = new HashMap<>(cluster.settings());
    List<RetentionFilter> present;
    List<RetentionFilter> wanted;
    try {
      present = SettingsTable.ofBlocks(settings).history().retentionFilters();
      settings.put(HistorySettings.RETENTION_FILTER, text);
      wanted = SettingsTable.ofBlocks(settings).history().retentionFilters();
    } catch (IllegalArgumentException e) {
      say("not done: " + e.getMessage());
      return false;
    }
    if (Set.copyOf(wanted).equals(Set.copyOf(present))) {
      return true;
    }
    for (RetentionFilter filter : present) {
      say((wanted.contains(filter) ? "keep   " : "remove ") + RetentionFilterText.format(filter));
    }
    for (RetentionFilter filter : wanted) {
      if (!present.contains(filter)) {
        say("add    " + RetentionFilterText.format(filter));
        showMatches(filter);
      }
    }
    return Terminal.confirms(
        "Samples that a filter deletes can't be brought back. Continue?", this::say);
  }

  private void showMatches(RetentionFilter filter) throws InterruptedException {
    Instant keptFrom = Instant.ofEpochSecond(filter.keptFromMs(now.toEpochMilli()) / 1000);
    try {
      List<Map<String, String>> all = lookup(filter).json().list("data", JsonObject::texts);
      List<Map<String, String>> old =
          lookup(filter)
              .with("end", keptFrom.getEpochSecond())
              .json()
              .list("data", JsonObject::texts);
      say(
          "       matches "
              + count(all)
              + " series; "
              + count(old)
              + " with samples before "
              + keptFrom
              + ", which will be deleted");
      for (Map<String, String> series : all.subList(0, Math.min(all.size(), EXAMPLES))) {
        Labels.Builder labels = Labels.EMPTY.toBuilder();
        series.forEach(labels::set);
        say("       such as " + labels.build());
      }
    } catch (IOException e) {
      say("       its series could not be counted, and may be very many: " + CommandErrors.text(e));
    }
  }

  private ClusterOptions.Request lookup(RetentionFilter filter) {
    String selector = ClusterOptions.escaped(RetentionFilterText.querySelector(filter));
    return cluster
        .request("POST", "/api/v1/series")
        .with("limit", COUNTED_MAX + 1)
        .contentType("application/x-www-form-urlencoded")
        .body(BodyPublishers.ofString("match%5B%5D=" + selector, UTF_8));
  }

  private static String count(List<?> series) {
    return series.size() > COUNTED_MAX
        ? "more than " + COUNTED_MAX
        : Integer.toString(series.size());
  }

  /** On standard error, so that the output of {@code --json} stays JSON. */
  private void say(String line) {
    PrintWriter err = cluster.command().commandLine().getErr();
    err.println(Terminal.escaped(line));
    err.flush();
  }
}
