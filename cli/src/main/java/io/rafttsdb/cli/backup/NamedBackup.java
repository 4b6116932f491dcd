package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Progress;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.Optional;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The arguments that name one backup, for commands that need no cluster. */
final class NamedBackup {

  @Parameters(
      paramLabel = "BACKUP",
      description = "DIR/NAME or s3://BUCKET/PREFIX/NAME; with --latest, without the name.")
  private String from;

  @Option(names = "--latest", description = "Take the newest backup.")
  private boolean takesLatest;

  @Mixin private BucketOptions buckets;

  @FunctionalInterface
  interface Work {
    boolean succeedsOn(BackupChoice.Chosen backup) throws IOException, InterruptedException;
  }

  /** Returns the exit code. */
  int run(CommandSpec spec, Work work) throws IOException, InterruptedException {
    try (BackupPlace place = buckets.open(from)) {
      return succeedsOn(place, spec, work) ? ExitCode.OK : ExitCode.NOT_DONE;
    }
  }

  /** The same, but {@code --latest} means the newest backup of each cluster. */
  int runForEachCluster(CommandSpec spec, Work work) throws IOException, InterruptedException {
    try (BackupPlace place = buckets.open(from)) {
      boolean isDone = true;
      for (BackupPlace each :
          new BackupChoice(spec, null, takesLatest).newestOfEachCluster(place)) {
        try {
          isDone &= succeedsOn(each, spec, work);
        } catch (FileSystemException e) { // the other clusters' backups may be sound
          Progress.hidden(spec).say("not done: " + CommandErrors.text(e));
          isDone = false;
        }
      }
      return isDone ? ExitCode.OK : ExitCode.NOT_DONE;
    }
  }

  private boolean succeedsOn(BackupPlace place, CommandSpec spec, Work work)
      throws IOException, InterruptedException {
    Optional<BackupChoice.Chosen> chosen = new BackupChoice(spec, null, takesLatest).choose(place);
    return chosen.isPresent() && work.succeedsOn(chosen.get());
  }
}
