package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.backup.BackupCatalog;
import io.rafttsdb.node.backup.BackupCatalog.Entry;
import io.rafttsdb.node.backup.BackupCatalog.Many;
import io.rafttsdb.node.backup.BackupCatalog.One;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Finds the backup that {@code restore --from} means, on this machine or else on the node. */
public record BackupChoice(ClusterOptions cluster, boolean takesLatest) {

  record Chosen(Path directory, One backup) {}

  /** Empty if there is no single backup to restore; the reason has then been printed. */
  Optional<Chosen> choose(Path directory) throws IOException, InterruptedException {
    return switch (look(directory)) {
      case One backup -> Optional.of(new Chosen(directory, backup));
      case Many(List<Entry> backups) when backups.isEmpty() ->
          notDone(directory + " is not a backup and contains none, on this machine or on the node");
      case Many(List<Entry> backups) when takesLatest -> latest(directory, backups);
      case Many(List<Entry> backups) -> {
        print(backups);
        yield notDone(
            directory
                + " contains "
                + Humanize.count(backups.size(), "backup")
                + ". Name one with --from, or add --latest");
      }
    };
  }

  private BackupCatalog look(Path directory) throws IOException, InterruptedException {
    BackupCatalog here = lookHere(directory);
    if (!here.equals(new Many(List.of()))) {
      return here;
    }
    try {
      return cluster
          .transfer("GET", RestoreCommand.RESTORE)
          .with("dir", directory)
          .data(BackupCatalog.class);
    } catch (IOException e) {
      throw new IOException(
          "failed to list "
              + directory
              + " (this machine has no backup there): "
              + CommandErrors.text(e),
          e);
    }
  }

  /** Failures are reported as those of a file, not of the node. */
  public static BackupCatalog lookHere(Path directory) throws FileSystemException {
    try {
      return BackupCatalog.of(directory);
    } catch (FileSystemException e) {
      throw e;
    } catch (IOException e) {
      FileSystemException failure =
          new FileSystemException(directory.toString(), null, e.getMessage());
      failure.initCause(e);
      throw failure;
    }
  }

  /**
   * A new cluster with the old configuration soon writes its own, empty backups to the same
   * directory. Those never count, and between several other clusters only the user can choose.
   */
  private Optional<Chosen> latest(Path directory, List<Entry> all)
      throws IOException, InterruptedException {
    String target = cluster.members().clusterId();
    List<Entry> others = all.stream().filter(each -> !each.clusterId().equals(target)).toList();
    long clusters =
        others.stream().map(Entry::clusterId).filter(id -> !id.isEmpty()).distinct().count();
    Optional<Entry> newest = others.stream().filter(each -> each.problem().isEmpty()).findFirst();
    if (clusters > 1 || newest.isEmpty()) {
      print(all);
      return notDone(
          directory
              + (clusters > 1
                  ? " contains backups of " + clusters + " clusters"
                  : " contains no complete backup of another cluster")
              + ". Name one with --from");
    }
    for (Entry skipped : others.subList(0, others.indexOf(newest.get()))) {
      cluster.say("skipping the newer backup " + skipped.name() + ": " + skipped.problem());
    }
    return choose(directory.resolve(newest.get().name()));
  }

  private void print(List<Entry> backups) {
    TextTable table = new TextTable(List.of("BACKUP", "CLUSTER", "BLOCKS", "SIZE", "STATE"));
    for (Entry each : backups) {
      table.add(
          List.of(
              each.name(),
              each.clusterId(),
              Humanize.count(each.blocks()),
              Humanize.bytes(each.sizeBytes()),
              each.problem().isEmpty() ? "complete" : each.problem()));
    }
    table.print(cluster.out());
  }

  private Optional<Chosen> notDone(String reason) {
    cluster.say("not done: " + reason);
    return Optional.empty();
  }
}
