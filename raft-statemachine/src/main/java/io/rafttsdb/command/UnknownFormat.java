package io.rafttsdb.command;

import java.util.Locale;

/**
 * An entry of a version, a kind or a section that this program does not know, although another node
 * wrote it. Going on would make the replicas differ, so the process stops.
 */
public final class UnknownFormat extends Exception {
  private static final long serialVersionUID = 1;

  UnknownFormat(String what, int found, String known) {
    super(
        String.format(
            Locale.ROOT,
            "log entry with %s %s, this node knows %s: a newer version wrote it, upgrade this"
                + " node",
            what,
            found,
            known));
  }
}
