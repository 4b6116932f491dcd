package io.rafttsdb.raft;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.command.Stamp;
import io.rafttsdb.raft.apply.CommandApplier;
import io.rafttsdb.raft.apply.CommandApplier.AppliedEntry;
import io.rafttsdb.raft.check.StampWatch;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.AppendResult;
import java.util.List;

/** Gives tests of other packages the code that applies a replica's log entries. */
public final class EntryApplier {

  /** For an append, one result per request; otherwise the command's result. */
  public record Result(List<AppendResult> appends, CommandResult command) {}

  private final CommandApplier applier = new CommandApplier();
  private final Shard shard;
  private final StampWatch stamps;

  public EntryApplier(Shard shard) {
    this.shard = shard;
    this.stamps = new StampWatch(shard);
  }

  public Result apply(long index, LogCommand command) {
    AppliedEntry applied = applier.apply(shard, index, command);
    if (applied.hasWrongLabels()) {
      stamps.differed(index);
    }
    return new Result(applied.appends(), applied.command());
  }

  /** Returns whether this replica had the same digest as the leader that wrote the stamp. */
  public boolean compare(Stamp stamp) {
    stamps.compare(stamp);
    return stamps.matchedIndex() == stamp.index();
  }

  /** Whether this replica would report that it has decided differently from a leader. */
  public boolean hasDiffered() {
    return stamps.differedIndex() != StampWatch.NEVER;
  }
}
