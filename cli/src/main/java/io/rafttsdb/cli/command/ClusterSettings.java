package io.rafttsdb.cli.command;

import io.rafttsdb.cli.command.ClusterClient.Request;
import io.rafttsdb.node.settings.Confirmation;
import io.rafttsdb.node.settings.IdleFilters;
import io.rafttsdb.node.settings.SettingsReport;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reads and changes a cluster's settings. */
public final class ClusterSettings {

  private ClusterSettings() {}

  /** Empty if the user may not read them, as a tenant's own user may not. */
  public static Optional<Map<String, String>> ifReadable(ClusterClient cluster)
      throws IOException, InterruptedException {
    try {
      Request request = cluster.request("GET", ClusterClient.SETTINGS).asTenant(null);
      return Optional.of(request.send().read(SettingsReport.class).settings());
    } catch (Rejected e) {
      if (e.isForbidden()) {
        return Optional.empty();
      }
      throw e;
    }
  }

  /**
   * Returns the node's answer, or null if it asks for a confirmation that is not given.
   *
   * @param confirms gets the node's reasons for asking
   */
  public static @Nullable String change(
      ClusterClient cluster, Map<String, String> changes, Predicate<String> confirms)
      throws IOException, InterruptedException {
    boolean isGuarded = Confirmation.GUARDED.stream().anyMatch(changes::containsKey);
    Answer answer =
        request(cluster, changes).with(Confirmation.DEMAND, isGuarded ? true : null).send();
    Optional<String> reasons = Confirmation.askedBy(answer.statusCode(), answer.body());
    if (reasons.isEmpty()) {
      return answer.text();
    }
    return confirms.test(reasons.get()) ? changeConfirmed(cluster, changes) : null;
  }

  /** Returns the node's answer. */
  public static String changeConfirmed(ClusterClient cluster, Map<String, String> changes)
      throws IOException, InterruptedException {
    return request(cluster, changes).with(Confirmation.PARAMETER, true).send().text();
  }

  /** What the user should know about the settings that these changes have led to. */
  public static List<String> warnings(Map<String, String> changes, Map<String, String> after) {
    return changes.containsKey(Settings.RETENTION_FILTER.name())
            || changes.containsKey(Settings.RETENTION_TIME.name())
        ? IdleFilters.in(SettingsTable.ofBlocks(after)).stream()
            .map(idle -> "warning: " + idle)
            .toList()
        : List.of();
  }

  private static Request request(ClusterClient cluster, Map<String, String> changes) {
    Request request = cluster.request("POST", ClusterClient.SETTINGS);
    changes.forEach(request::with);
    return request;
  }
}
