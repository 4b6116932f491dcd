package io.rafttsdb.jepsen.checker;

import io.rafttsdb.jepsen.history.Action.Delete;
import io.rafttsdb.jepsen.history.Action.ReadDeleted;
import io.rafttsdb.jepsen.history.History;
import io.rafttsdb.jepsen.history.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A deleted series does not come back, and no other series disappears. */
public final class DeletesLast implements Checker {

  private static final String PROMISE = "what was deleted stays deleted, and nothing else is";

  @Override
  public Verdict check(History history) {
    Map<Integer, Operation> deletes = new HashMap<>();
    history.each(Delete.class, (operation, delete) -> deletes.put(delete.key(), operation));
    List<Violation> violations = new ArrayList<>();
    long[] reads = {0};
    history.each(
        ReadDeleted.class,
        (operation, read) -> {
          if (!operation.isOk() || !read.view().isComplete()) {
            return;
          }
          reads[0]++;
          for (int key : read.keys()) {
            Operation delete = deletes.get(key);
            boolean isThere = read.present().contains(key);
            if (isThere
                && delete != null
                && delete.isOk()
                && delete.endNs() < operation.startNs()) {
              violations.add(violation(operation, key, "is there, although it was deleted"));
            } else if (!isThere && (delete == null || delete.startNs() > operation.endNs())) {
              violations.add(violation(operation, key, "is gone, and nobody had deleted it"));
            }
          }
        });
    return new Verdict(PROMISE, reads[0], 0, violations);
  }

  private static Violation violation(Operation operation, int key, String what) {
    return new Violation(operation.endNs(), operation.node() + ": series " + key + " " + what);
  }
}
