package io.rafttsdb.node.rules.state;

import io.rafttsdb.node.rules.file.Rule;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleFile.RuleError;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.model.RequestBudget;
import java.util.List;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads a stored namespace. One that can't be read appears as a single group whose rule always
 * fails, so it is listed, counted, replaced and deleted like any other, and stops no other.
 */
public final class StoredNamespace {

  private static final Logger log = LoggerFactory.getLogger(StoredNamespace.class);

  private static final String UNREADABLE = "raft_tsdb_unreadable_namespace";

  /** A comment, which is not a valid expression. */
  private static final String PROBLEM =
      "# The stored rules can't be read. Replace or delete the whole namespace. ";

  private static final long INTERVAL_MS = 5000;

  private StoredNamespace() {}

  static List<RuleGroup> groups(KeyValue stored) {
    try {
      // It was read within a budget before it was stored, and no refusal could help now.
      return RuleFile.parseStored(stored.value(), RequestBudget.UNLIMITED);
    } catch (RuleError e) {
      log.error(
          "{} can't be read and is not evaluated; replace or delete the namespace: {}",
          stored.key(),
          e.getMessage());
      String expr = PROBLEM + e.faults().getFirst().toString().replaceAll("\\R", " ");
      Rule failing = new Rule(false, UNREADABLE, expr, 0, 0, new TreeMap<>(), new TreeMap<>());
      return List.of(
          new RuleGroup(UNREADABLE, INTERVAL_MS, -1, 0, new TreeMap<>(), List.of(failing)));
    }
  }

  /** Whether the group stands for a namespace that can't be read. */
  public static boolean isUnreadable(RuleGroup group) {
    return group.name().equals(UNREADABLE)
        && group.rules().stream().anyMatch(rule -> rule.expr().startsWith(PROBLEM));
  }
}
