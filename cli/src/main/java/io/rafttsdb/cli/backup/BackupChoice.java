package io.rafttsdb.cli.backup;

import static java.util.Objects.requireNonNull;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.cli.terminal.TextTable;
import io.rafttsdb.node.backup.BackupCatalog;
import io.rafttsdb.node.backup.BackupCatalog.Entry;
import io.rafttsdb.node.backup.BackupCatalog.Many;
import io.rafttsdb.node.backup.BackupCatalog.One;
import io.rafttsdb.node.backup.MeteredSource;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.ExemplarFile;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Finds the backup that a user means, from this machine or else on the node.
 *
 * @param cluster the one to restore into; null for a command that needs none
 */
record BackupChoice(CommandSpec spec, @Nullable ClusterClient cluster, boolean takesLatest) {

  record Chosen(BackupPlace place, One backup) {
    long sizeBytes() {
      ExemplarFile exemplars = backup.description().exemplars();
      return backup.description().blocks().stream()
          .mapToLong(block -> block.facts().sizeBytes())
          .reduce(exemplars == null ? 0 : exemplars.sizeBytes(), Long::sum);
    }

    BackupSource source(Progress progress) throws IOException {
      return new MeteredSource(
          place.store().source(requireNonNull(place.name()), backup.description()), progress::add);
    }
  }

  /** Empty if there is no single backup to restore; the reason has then been printed. */
  Optional<Chosen> choose(BackupPlace place) throws IOException, InterruptedException {
    return switch (look(place)) {
      case One backup -> {
        if (!backup.missing().isEmpty() && place.directory().isEmpty()) {
          say("note: archived objects count as missing, until you restore them in the bucket");
        }
        yield Optional.of(new Chosen(place, backup));
      }
      case Many(List<Entry> backups) when backups.isEmpty() ->
          notDone(
              place
                  + " is not a backup and contains none"
                  + (cluster == null || place.directory().isEmpty()
                      ? ""
                      : ", on this machine or on the node"));
      case Many(List<Entry> backups) when takesLatest -> latest(place, backups);
      case Many(List<Entry> backups) -> {
        print(backups, spec);
        yield notDone(
            place
                + " contains "
                + Humanize.count(backups.size(), "backup")
                + nameOne()
                + ", or add --latest");
      }
    };
  }

  /**
   * With {@code --latest}, each cluster's newest backup, and the unreadable ones that may be newer.
   * Otherwise, or if there are none, just this place.
   */
  List<BackupPlace> newestOfEachCluster(BackupPlace place) throws IOException {
    if (!takesLatest || !(place.catalog() instanceof Many(List<Entry> all)) || all.isEmpty()) {
      return List.of(place);
    }
    Set<String> left = new HashSet<>(all.stream().map(Entry::clusterId).toList());
    left.remove("");
    List<BackupPlace> newest = new ArrayList<>();
    for (Entry each : all) {
      if (left.remove(each.clusterId()) || each.clusterId().isEmpty()) {
        newest.add(place.resolve(each.name()));
      }
      if (left.isEmpty()) {
        break;
      }
    }
    return List.copyOf(newest);
  }

  private BackupCatalog look(BackupPlace place) throws IOException, InterruptedException {
    BackupCatalog here = place.catalog();
    if (cluster == null || place.directory().isEmpty() || !here.equals(new Many(List.of()))) {
      return here;
    }
    try {
      return cluster
          .transfer("GET", RestoreCommand.RESTORE)
          .with("dir", place.directory().get())
          .send()
          .data(BackupCatalog.class);
    } catch (IOException e) {
      throw new IOException(
          "failed to list "
              + place
              + " (this machine has no backup there): "
              + CommandErrors.text(e),
          e);
    }
  }

  /**
   * A new cluster with the old configuration soon writes its own, empty backups to the same
   * directory. Those never count, and between several other clusters only the user can choose.
   */
  private Optional<Chosen> latest(BackupPlace place, List<Entry> all)
      throws IOException, InterruptedException {
    String target = cluster == null ? null : cluster.members().clusterId();
    List<Entry> others = all.stream().filter(each -> !each.clusterId().equals(target)).toList();
    long clusters =
        others.stream().map(Entry::clusterId).filter(id -> !id.isEmpty()).distinct().count();
    // A download must not pass over the backup that is damaged.
    Optional<Entry> newest =
        others.stream().filter(each -> cluster == null || each.problem().isEmpty()).findFirst();
    if (clusters > 1 || newest.isEmpty()) {
      print(all, spec);
      return notDone(
          place
              + (clusters > 1
                  ? " contains backups of " + clusters + " clusters"
                  : " contains no complete backup of another cluster")
              + nameOne());
    }
    for (Entry skipped : others.subList(0, others.indexOf(newest.get()))) {
      if (skipped.problem().equals(BackupCatalog.NOT_FETCHED)) {
        return notDone(
            "the newer backup "
                + skipped.name()
                + " is "
                + skipped.problem()
                + ". Try again, or name one with --from");
      }
      say("skipping the newer backup " + skipped.name() + ": " + skipped.problem());
    }
    return choose(place.resolve(newest.get().name()));
  }

  static void print(List<Entry> backups, CommandSpec spec) {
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
    table.print(spec.commandLine().getOut());
  }

  private Optional<Chosen> notDone(String reason) {
    say("not done: " + reason);
    return Optional.empty();
  }

  private String nameOne() {
    return cluster == null ? ". Append the name of a backup" : ". Name one with --from";
  }

  private void say(String line) {
    Progress.hidden(spec).say(line);
  }
}
