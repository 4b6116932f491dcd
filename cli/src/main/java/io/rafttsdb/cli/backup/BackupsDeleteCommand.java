package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.node.backup.BackupCatalog;
import io.rafttsdb.node.backup.BucketStore;
import io.rafttsdb.node.backup.DirectoryStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
    name = "delete",
    header = "Deletes backups.",
    description = "Deletes backups after asking. Blocks that another backup needs stay.",
    footer = "  raft-tsdb backups delete s3://bucket/tsdb/20261125T081500Z-0f3a77c1d2e4b596",
    exitCodeList = {
      "0:the backups were deleted",
      "5:one does not exist, or the delete was not confirmed or failed"
    })
final class BackupsDeleteCommand implements Callable<Integer>, CommandErrors.Offline {

  @Parameters(
      arity = "1..*",
      paramLabel = "BACKUP",
      description = "DIR/NAME or s3://BUCKET/PREFIX/NAME.")
  private List<String> backups;

  @Option(names = "--yes", description = "Do not ask.")
  private boolean isConfirmed;

  @Mixin private BucketOptions buckets;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException {
    Map<BackupPlace, BackupCatalog.Entry> found = new LinkedHashMap<>();
    List<BackupPlace> opened = new ArrayList<>();
    try {
      for (String backup : new LinkedHashSet<>(backups)) {
        opened.add(open(backup));
        found.put(opened.getLast(), entryOf(opened.getLast()));
      }
      BackupChoice.print(List.copyOf(found.values()), spec);
      if (!isConfirmed
          && !Terminal.confirms(
              "Delete " + Humanize.count(found.size(), "backup") + " for good?",
              Progress.hidden(spec)::say)) {
        return ExitCode.NOT_DONE;
      }
      try (Progress progress = Progress.of(spec, Progress.Unit.TIME, 0)) {
        for (Map.Entry<BackupPlace, BackupCatalog.Entry> each : found.entrySet()) {
          progress.step("deleting " + each.getValue().name());
          each.getKey().store().delete(each.getValue().name());
          progress.say("deleted " + each.getKey());
        }
      }
      return ExitCode.OK;
    } finally {
      opened.forEach(BackupPlace::close);
    }
  }

  /** A directory that has lost its description is listed as a backup, so it can be deleted too. */
  private BackupPlace open(String backup) throws IOException {
    BackupPlace place = buckets.open(backup);
    Path directory = place.directory().filter(Files::isDirectory).orElse(null);
    return directory == null
        ? place
        : new BackupPlace(
            List.of(new DirectoryStore(directory.resolveSibling(""))),
            String.valueOf(directory.getFileName()));
  }

  /** Only what a list shows: any other directory may hold more than a backup. */
  private static BackupCatalog.Entry entryOf(BackupPlace place) throws IOException {
    String name = place.name();
    if (name != null && place.store().names().contains(name)) {
      return BackupCatalog.entry(place.store(), name);
    }
    if (name != null && place.store() instanceof BucketStore bucket && bucket.hasRemainsOf(name)) {
      return new BackupCatalog.Entry(name, "", 0, 0, "partly deleted");
    }
    throw new IOException(
        place + " is not a backup that `raft-tsdb backups list` shows. Nothing was deleted");
  }
}
