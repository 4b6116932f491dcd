package io.rafttsdb.command;

import static java.util.stream.Collectors.joining;

import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Settings;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;

/** Describes an applied command for the operator who reads the node's log. */
public final class CommandText {

  /** The year 10000. Times further from 1970 than this stand for an open end. */
  private static final long DATE_MS_MAX = 253_402_300_800_000L;

  private record Action(String verb, String pastTense, String object) {}

  private CommandText() {}

  /** What the command is to do, such as "drop block ...". */
  public static String goal(LogCommand command) {
    Action action = action(command);
    return action.verb() + " " + action.object();
  }

  public static String of(LogCommand command, CommandResult result) {
    Action action = action(command);
    if (result instanceof CommandResult.Sealed) {
      return "did not " + goal(command) + ": the shard is sealed or split";
    }
    return result instanceof CommandResult.Refused(String reason)
        ? "did not " + goal(command) + ": " + reason
        : action.pastTense() + " " + action.object();
  }

  private static Action action(LogCommand command) {
    return switch (command) {
      case LogCommand.Configure configure ->
          new Action("apply", "applied", settings(configure.settings()));
      case LogCommand.CutHead cut ->
          new Action(
              "cut", "cut", "the Head at " + time(cut.upToMs()) + " for block " + cut.ulid());
      case LogCommand.CutOutOfOrder cut ->
          new Action(
              "cut",
              "cut",
              "the out-of-order samples for "
                  + blocks(cut.ranges().stream().map(range -> range.ulid()).toList()));
      case LogCommand.RewindHead rewind ->
          new Action(
              "take",
              "took",
              "a step to bring the Head back from the future to " + time(rewind.nowMs()));
      case LogCommand.BlockBuilt built ->
          new Action("record", "recorded", "that a majority has built block " + built.ulid());
      case LogCommand.Compact compact ->
          new Action(
              "schedule",
              "scheduled",
              "the compaction of "
                  + blocks(compact.sources())
                  + " into "
                  + compact.result()
                  + (compact.encoding() == BlockEncoding.DENSE ? " (dense)" : ""));
      case LogCommand.Split(var split) ->
          new Action(
              "schedule",
              "scheduled",
              "the split of block " + split.source() + " into " + blocks(split.results()));
      case LogCommand.DropBlocks drop -> new Action("drop", "dropped", blocks(drop.ulids()));
      case LogCommand.Delete(var matchers, long minMs, long maxMs) ->
          new Action(
              "delete", "deleted", "the samples of {" + list(matchers) + "} " + span(minMs, maxMs));
      case LogCommand.Retain(var step) ->
          new Action(
              "delete",
              "deleted",
              "the samples before " + time(step.upToMs()) + " for the cluster's retention");
      case LogCommand.Expire(var expiry) ->
          new Action(
              "delete",
              "deleted",
              "the samples "
                  + span(expiry.fromMs(), expiry.upToMs())
                  + " for the retention filter "
                  + filters(List.of(expiry.filter())));
      case LogCommand.Spare(var spared) ->
          new Action(
              "record", "recorded", "that the deletes match nothing in " + blocks(spared.blocks()));
      case LogCommand.ClusterVersion(int version) ->
          new Action("raise", "raised", "the cluster version to " + version);
      case LogCommand.Freeze freeze ->
          new Action(
              "request",
              "requested",
              "snapshot " + freeze.name() + " for a consistency check or a backup");
      case LogCommand.ImportBlock block ->
          new Action(
              "import",
              "imported",
              "block " + block.ulid() + " " + span(block.minMs(), block.endMs()));
      case LogCommand.ConfirmImport confirm ->
          new Action("confirm", "confirmed", "the import of block " + confirm.lastPiece());
      case LogCommand.Restore restore ->
          new Action("prepare", "prepared", "to restore a backup up to " + time(restore.upToMs()));
      case LogCommand.RestoreExemplars(var exemplars) ->
          new Action("restore", "restored", "exemplars of a backup: " + exemplars.size());
      case LogCommand.SealShard(var seal) ->
          new Action(
              "seal", "sealed", "the shard for its split into shards " + list(seal.children()));
      case LogCommand.UnsealShard(var seal) ->
          new Action(
              "unseal",
              "unsealed",
              "the shard after the aborted split into shards " + list(seal.children()));
      case LogCommand.DropExemplars(String tenant) ->
          new Action("drop", "dropped", "the exemplars of tenant " + tenant);
      case LogCommand.DropMetadata(String tenant) ->
          new Action("drop", "dropped", "the metadata of tenant " + tenant);
      case LogCommand.ReleaseShard _ ->
          new Action(
              "release", "released", "the series and blocks that the shard's children took over");
      case LogCommand.Append _ -> new Action("write", "wrote", "samples");
      case LogCommand.Commit _ -> new Action("apply", "applied", "a transaction");
      case LogCommand.Malformed _ -> new Action("apply", "applied", "a malformed entry");
    };
  }

  private static String settings(Settings settings) {
    long bytes = settings.retentionBytes();
    List<RetentionFilter> filters = settings.history().retentionFilters();
    return "the settings (retention time "
        + duration(settings.retentionMs())
        + ", retention size "
        + (bytes == Long.MAX_VALUE ? "unlimited" : bytes + " bytes")
        + (filters.isEmpty() ? "" : ", retention filters " + filters(filters))
        + ", out-of-order window "
        + duration(settings.outOfOrderWindowMs())
        + "; raft-tsdb settings shows all)";
  }

  public static String filters(List<RetentionFilter> filters) {
    return list(
        filters.stream().map(each -> each.selector() + ":" + duration(each.ageMs())).toList());
  }

  private static String duration(long ms) {
    if (ms == Long.MAX_VALUE) {
      return "unlimited";
    }
    Duration duration = Duration.ofMillis(ms);
    return ms > 0 && duration.equals(Duration.ofDays(duration.toDays()))
        ? duration.toDays() + "d"
        : duration.toString().substring("PT".length()).toLowerCase(Locale.ROOT);
  }

  private static String span(long fromMs, long toMs) {
    return "from " + time(fromMs) + " to " + time(toMs);
  }

  private static String time(long ms) {
    if (ms < -DATE_MS_MAX) {
      return "the beginning";
    }
    return ms > DATE_MS_MAX ? "the end" : Instant.ofEpochMilli(ms).toString();
  }

  private static String blocks(List<?> ulids) {
    return (ulids.size() == 1 ? "block " : "blocks ") + list(ulids);
  }

  private static String list(List<?> items) {
    return items.stream().map(Object::toString).collect(joining(", "));
  }
}
