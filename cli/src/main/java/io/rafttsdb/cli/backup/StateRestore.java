package io.rafttsdb.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import io.rafttsdb.cli.command.Answer;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterClient.Request;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.ClusterShard;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.cli.command.SourceRecord;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.backup.BackupState;
import io.rafttsdb.node.relabel.StoredRelabeling;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.settings.Confirmation;
import io.rafttsdb.node.settings.IdleFilters;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.node.settings.SettingsReport;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantLimit;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.model.SharedMetadata;
import io.rafttsdb.wire.Snappy;
import io.rafttsdb.wire.WriteMessage;
import java.io.IOException;
import java.net.http.HttpRequest.BodyPublishers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Restores a backup's settings, metric metadata and rules through the ordinary API, and prints each
 * change. Whatever the new cluster has been given already is kept. Each step is safe to repeat.
 */
final class StateRestore {

  private static final String ALERTMANAGERS = SettingsTable.ALERTMANAGERS.name();
  private static final String TENANT_LABEL = Settings.TENANT_LABEL.name();
  private static final String TENANT_RULES = "/api/v1/cluster/tenant-rules/";
  private static final int UNAVAILABLE = 503;

  /** Longer than an election, or than other shards take to adopt the settings. */
  private static final Duration WAIT_MAX = Duration.ofSeconds(30);

  private static final Duration PAUSE = Duration.ofMillis(100);

  /** At 16 KiB for the largest family, a request stays below the size of a log entry. */
  private static final int FAMILIES_PER_REQUEST = 200;

  /** Each tenant may have limits of its own, and a follower passes them on in a URL. */
  private static final int SETTINGS_PER_REQUEST = 500;

  private final ClusterClient cluster;
  private final CommandConsole console;
  private final BackupState state;
  private final Map<String, String> wanted;
  private final Map<String, String> present;
  private final List<String> explicit;
  private final Map<String, String> defaults = SettingsTable.texts(SettingsTable.defaults());
  private final List<String> omissions = new ArrayList<>();

  /** Reads the cluster's settings, and changes nothing yet. */
  StateRestore(ClusterClient cluster, CommandConsole console, BackupState state)
      throws IOException, InterruptedException {
    this.cluster = cluster;
    this.console = console;
    this.state = state;
    this.wanted = state.settingsToSet();
    SettingsReport answer =
        cluster.request("GET", ClusterClient.SETTINGS).send().read(SettingsReport.class);
    this.present = answer.settings();
    this.explicit = answer.explicit();
    defaults.putAll(SettingsTable.texts(RuleSettings.DEFAULT));
  }

  /** The cluster's settings as they will be after {@link #restoreSettings}. */
  Map<String, String> plannedSettings() {
    Map<String, String> planned = new LinkedHashMap<>(present);
    planned.putAll(changes());
    return planned;
  }

  /** False if the backup's tenants would not be kept apart, and then says why. */
  boolean keepsTenants() {
    String label = state.tenantLabel();
    String own = present.getOrDefault(TENANT_LABEL, "");
    if (label.isEmpty() || label.equals(own) || label.equals(plannedSettings().get(TENANT_LABEL))) {
      return true;
    }
    String command = "`" + settingsCommand(cluster, TENANT_LABEL + "=" + label) + "`";
    console.say(
        "not done: the backup has tenants by the label "
            + label
            + ", which this cluster would not keep apart. "
            + (own.isEmpty()
                ? "Run " + command + " first"
                : "Its tenant_label is " + own + ": restore into a new cluster"));
    return false;
  }

  private Map<String, String> changes() {
    Map<String, String> changes = new LinkedHashMap<>(wanted);
    changes.keySet().removeIf(name -> !differs(name) || !isKnown(name) || !isUntouched(name));
    changes.remove(Settings.BLOCK_RANGE.name());
    changes.remove(ALERTMANAGERS);
    return changes;
  }

  private boolean differs(String name) {
    return !Objects.equals(wanted.get(name), present.get(name));
  }

  /** A backup of a later release may have settings that this cluster lacks. */
  private boolean isKnown(String name) {
    TenantLimit limit = TenantLimit.overriddenBy(name);
    return present.containsKey(limit == null ? name : limit.setting());
  }

  /** A value other than the default was set by someone, even if this node has no record of it. */
  private boolean isUntouched(String name) {
    return !explicit.contains(name) && Objects.equals(defaults.get(name), present.get(name));
  }

  /** Restores all settings but the Alertmanagers, and waits until every shard has them. */
  void restoreSettings() throws IOException, InterruptedException {
    Map<String, String> changes = changes();
    set(changes);
    for (String name : wanted.keySet()) {
      if (!isKnown(name)) {
        if (state.settings().containsKey(name)) { // if neither has it, nothing is lost
          omit("setting " + name, "this cluster's release does not have it");
        }
      } else if (differs(name) && !changes.containsKey(name) && !name.equals(ALERTMANAGERS)) {
        sayKept(name);
      }
    }
    for (String name : SettingsTable.WITH_RELABELING) {
      if (changes.containsKey(name)
          && StoredRelabeling.needsEarlierReader(state.settings().getOrDefault(name, ""))) {
        console.say("setting " + name + ": rewritten to keep the meaning of an earlier release");
      }
    }
    IdleFilters.in(SettingsTable.ofBlocks(plannedSettings()))
        .forEach(idle -> console.say("warning: " + idle));
    awaitShards();
  }

  private void sayKept(String name) {
    console.say(
        "setting "
            + name
            + ": kept this cluster's "
            + shown(present.get(name))
            + "; the backup has "
            + shown(wanted.get(name)));
  }

  /** Confirms the changes, since the restore has already checked what the settings would delete. */
  private void set(Map<String, String> changes) throws IOException, InterruptedException {
    List<String> pairs =
        changes.entrySet().stream()
            .map(each -> each.getKey() + "=" + ClusterClient.escaped(each.getValue()))
            .toList();
    for (int from = 0; from < pairs.size(); from += SETTINGS_PER_REQUEST) {
      String form =
          String.join(
              "&", pairs.subList(from, Math.min(pairs.size(), from + SETTINGS_PER_REQUEST)));
      send(
          cluster
              .request("POST", ClusterClient.SETTINGS)
              .with(Confirmation.PARAMETER, true)
              .contentType("application/x-www-form-urlencoded")
              .body(BodyPublishers.ofString(form, UTF_8)));
    }
    changes.forEach((name, value) ->
        console.say(
            "setting "
                + name
                + ": changed from "
                + shown(present.get(name))
                + " to "
                + shown(value)));
  }

  private static String shown(@Nullable String value) {
    if (value == null || value.isEmpty()) {
      return "\"\"";
    }
    long lines = value.lines().count();
    return lines > 1 ? Humanize.count(lines, "line") : value.strip();
  }

  /** A shard that still had the earlier retention would drop the blocks that it is given. */
  private void awaitShards() throws IOException, InterruptedException {
    Settings planned = SettingsTable.ofBlocks(plannedSettings());
    Deadline deadline = Deadline.after(WAIT_MAX);
    while (true) {
      Map<ClusterShard, Settings> behind = ClusterShard.askAll(cluster, this::settingsOf);
      behind.values().removeIf(planned::equals);
      if (behind.isEmpty()) {
        return;
      } else if (!deadline.isOver()) {
        Pause.of(PAUSE);
      } else {
        throw new IOException(
            "timed out waiting for shard "
                + behind.keySet().iterator().next().number()
                + " to adopt the settings. Check `"
                + ProgramName.calledAs()
                + " status`, then run the restore again");
      }
    }
  }

  private Settings settingsOf(int shard) throws IOException, InterruptedException {
    Request request = cluster.request("GET", ClusterClient.SETTINGS).with("shard", shard);
    return SettingsTable.ofBlocks(JsonRecords.read(send(request), SettingsReport.class).settings());
  }

  /** Tenant by tenant, since the entries of all may not fit into one answer. */
  void restoreMetadata() throws IOException, InterruptedException {
    Map<String, List<MetricMetadata>> byTenant = new TreeMap<>();
    for (SharedMetadata each : state.metadata()) {
      MetricMetadata sent = each.tenants().isEmpty() ? each.entry().withoutTenant() : each.entry();
      for (String tenant :
          each.tenants().isEmpty() ? List.of(each.entry().tenant()) : each.tenants()) {
        byTenant.computeIfAbsent(tenant, _ -> new ArrayList<>()).add(sent);
      }
    }
    String refusal = "the cluster's limit on metadata is reached";
    int written = 0;
    int refused = 0;
    for (var each : byTenant.entrySet()) {
      List<MetricMetadata> missing = missingMetadata(each.getKey(), each.getValue());
      for (int from = 0; from < missing.size(); from += FAMILIES_PER_REQUEST) {
        try {
          write(missing.subList(from, Math.min(missing.size(), from + FAMILIES_PER_REQUEST)));
        } catch (Refused e) {
          refusal = "the node " + e.getMessage();
        }
      }
      written += missing.size();
      refused += missing.isEmpty() ? 0 : missingMetadata(each.getKey(), each.getValue()).size();
    }
    if (written > 0) {
      console.say("metadata: added for " + Humanize.count(written - refused, "metric"));
    }
    if (refused > 0) {
      omit("metadata of " + Humanize.count(refused, "metric"), refusal);
    }
  }

  /**
   * Returns the wanted metadata that the cluster lacks, under the names with which it is stored.
   */
  private List<MetricMetadata> missingMetadata(String tenant, List<MetricMetadata> wanted)
      throws IOException, InterruptedException {
    String answer =
        send(
            cluster
                .request("GET", "/api/v1/metadata")
                .with("stored", "true")
                .with("tenant", tenant));
    JsonNode known = JsonRecords.readData(answer.getBytes(UTF_8), JsonNode.class);
    return wanted.stream()
        .map(each -> each.withTenant(tenant))
        .filter(each -> !known.has(each.family()))
        .toList();
  }

  private void write(List<MetricMetadata> families) throws IOException, InterruptedException {
    WriteMessage message = new WriteMessage();
    families.forEach(
        each -> message.metadata(each.type().number(), each.family(), each.help(), each.unit()));
    byte[] plain = message.build();
    send(
        cluster
            .request("POST", "/api/v1/write")
            .contentType(RemoteWriteRequest.CONTENT_TYPE)
            .body(BodyPublishers.ofByteArray(new Snappy().compress(plain, plain.length))));
  }

  /** A namespace that the cluster has stays as it is: its owner may have deleted groups from it. */
  void restoreRules() throws IOException, InterruptedException {
    if (!state.rules().isEmpty()) {
      restoreRules(state.rules(), ClusterRules.present(cluster), ClusterRules.PATH, "");
    }
    for (var each : state.tenantRules().entrySet()) {
      String tenant = each.getKey();
      String whose = " of tenant " + tenant;
      try {
        String loaded = send(cluster.request("GET", ClusterRules.PATH).asTenant(tenant));
        restoreRules(
            each.getValue(),
            RuleNamespaces.parse(loaded),
            TENANT_RULES + ClusterClient.escaped(tenant),
            whose);
      } catch (Refused e) {
        omit("rules" + whose, "the node " + e.getMessage());
      }
    }
  }

  private void restoreRules(
      Map<String, String> files, Map<String, List<RuleGroup>> loaded, String path, String whose)
      throws IOException, InterruptedException {
    Set<String> restored = new HashSet<>();
    for (Map.Entry<String, String> each : files.entrySet()) {
      String namespace = each.getKey();
      if (namespace.equals(SourceRecord.NAMESPACE)) {
        continue;
      }
      List<RuleGroup> own = loaded.get(namespace);
      if (own != null && !RuleFile.write(own).equals(each.getValue())) {
        console.say(
            "rules " + namespace + whose + ": kept this cluster's, which differ from the backup's");
      } else if (own != null || add(namespace, each.getValue(), path, whose)) {
        restored.add(namespace);
      }
    }
    String records = files.get(SourceRecord.NAMESPACE);
    if (records != null) {
      restoreSources(records, restored, loaded, path, whose);
    }
  }

  /**
   * All sources of {@code apply} share one namespace, so it is merged. The backup's records say
   * nothing about who has made the groups of a namespace that was not restored.
   */
  private void restoreSources(
      String file,
      Set<String> restored,
      Map<String, List<RuleGroup>> loaded,
      String path,
      String whose)
      throws IOException, InterruptedException {
    List<RuleGroup> saved;
    try {
      saved = RuleFile.parseStored(file, RequestBudget.UNLIMITED);
    } catch (RuleFile.RuleError e) {
      omit("rules " + SourceRecord.NAMESPACE + whose, String.valueOf(e.getMessage()));
      return;
    }
    Map<String, SourceRecord> own = new TreeMap<>();
    SourceRecord.allIn(loaded).forEach(each -> own.put(each.source(), each));
    Map<String, SourceRecord> merged = new TreeMap<>(own);
    saved.stream()
        .map(group -> SourceRecord.of(group).within(restored))
        .filter(each -> !each.groups().isEmpty())
        .forEach(each -> merged.merge(each.source(), each, SourceRecord::with));
    if (!merged.equals(own)) {
      String text = RuleFile.write(merged.values().stream().map(SourceRecord::asGroup).toList());
      var _ = add(SourceRecord.NAMESPACE, text, path, whose);
    }
  }

  /** Returns false if the node refuses the rules. */
  private boolean add(String namespace, String file, String path, String whose)
      throws IOException, InterruptedException {
    String what = "rules " + namespace + whose;
    try {
      Request put = cluster.request("PUT", path + "/" + ClusterClient.escaped(namespace));
      send(put.with("restored", true).body(BodyPublishers.ofString(file, UTF_8)));
      console.say(what + ": added");
      return true;
    } catch (Refused e) {
      omit(what, "the node " + e.getMessage());
      return false;
    }
  }

  /** Restores the Alertmanagers if asked to, and says in any case where alerts go now. */
  void restoreAlertmanagers(boolean isWanted) throws IOException, InterruptedException {
    String saved = wanted.getOrDefault(ALERTMANAGERS, "");
    String own = present.getOrDefault(ALERTMANAGERS, "");
    if (!own.isEmpty()) {
      console.say("alerts are sent to " + own + ", as already set in this cluster");
    } else if (!saved.isEmpty() && isWanted) {
      set(Map.of(ALERTMANAGERS, saved));
    } else if (!saved.isEmpty()) {
      console.say("alerts are NOT sent. Unless this is a drill, turn them on with:");
      console.say("  " + settingsCommand(cluster, ALERTMANAGERS + "=" + saved.replace(" ", "")));
    }
  }

  static String settingsCommand(ClusterClient cluster, String changes) {
    return ProgramName.calledAs() + " settings " + changes + " --url " + cluster.url();
  }

  private void omit(String what, String why) {
    console.say(what + ": not restored: " + why);
    omissions.add(what);
  }

  /** What could not be restored. */
  List<String> omissions() {
    return List.copyOf(omissions);
  }

  /** Retries while the cluster is unavailable, and returns the body of the answer. */
  static String send(Request request) throws IOException, InterruptedException {
    Deadline deadline = Deadline.after(WAIT_MAX);
    Answer answer = request.send();
    while (answer.statusCode() == UNAVAILABLE && !deadline.isOver()) {
      Pause.of(PAUSE);
      answer = request.send();
    }
    String problem = "says: " + answer.readable();
    return switch (answer.statusCode() / 100) {
      case 2 -> answer.body();
      case 4 -> throw new Refused(problem);
      default -> throw new IOException(problem);
    };
  }
}
