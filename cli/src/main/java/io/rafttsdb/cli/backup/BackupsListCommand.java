package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.BackupCatalog;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
    name = "list",
    header = "Lists backups, newest first.",
    description = "Lists backups, newest first, and whether all their files are there.",
    footer = "  raft-tsdb backups list s3://bucket/tsdb",
    exitCodeList = {"0:there are backups", "5:there are none, or they can't be listed"})
final class BackupsListCommand implements Callable<Integer>, CommandErrors.Offline {

  @Parameters(paramLabel = "PLACE", description = "A directory of backups, or s3://BUCKET/PREFIX.")
  private String from;

  @Mixin private BucketOptions buckets;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws IOException {
    try (BackupPlace place = buckets.open(from)) {
      List<BackupCatalog.Entry> backups;
      try (Progress _ = Progress.of(spec, Progress.Unit.TIME, 0)) {
        backups = place.entries();
      }
      if (backups.isEmpty()) {
        throw new IOException(place + " contains no backups");
      }
      BackupChoice.print(backups, spec);
      return ExitCode.OK;
    }
  }
}
