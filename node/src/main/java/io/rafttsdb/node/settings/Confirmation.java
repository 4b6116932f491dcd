package io.rafttsdb.node.settings;

import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpStatus;
import io.rafttsdb.storage.api.Settings;
import java.util.List;
import java.util.Optional;

/** How a node refuses a change of the settings until it is confirmed, and how a client does so. */
public final class Confirmation {

  /** The parameter that confirms a change if it is {@code true}. */
  public static final String PARAMETER = "confirm";

  /**
   * Demands the check. Release 0.4.0 makes none, and refuses this parameter as an unknown setting.
   */
  public static final String DEMAND = "checked";

  /** The settings whose change may need a confirmation. */
  public static final List<String> GUARDED =
      List.of(
          Settings.RETENTION_TIME.name(),
          Settings.RETENTION_SIZE.name(),
          Settings.RETENTION_FILTER.name(),
          Settings.TENANT_LABEL.name(),
          SettingsTable.DISTINCT_SOURCES.name());

  private static final String ENDING =
      "\nNothing was changed. To confirm, add --yes with the command line of 0.5.0 or later, or "
          + PARAMETER
          + "=true over HTTP";

  private Confirmation() {}

  static HttpReply askFor(List<String> reasons) {
    return HttpReply.text(HttpStatus.CONFLICT, String.join("\n", reasons) + ENDING);
  }

  /** The lines that say why, if an answer asks for a confirmation. */
  public static Optional<String> askedBy(int status, String body) {
    String text = body.strip();
    if (status == 400 && text.endsWith("[" + DEMAND + "]")) {
      return Optional.of(
          "this node runs release 0.4.0, which can't tell what the change would delete");
    }
    return status == HttpStatus.CONFLICT && text.endsWith(ENDING)
        ? Optional.of(text.substring(0, text.length() - ENDING.length()))
        : Optional.empty();
  }
}
