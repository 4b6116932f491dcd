package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.ExitCode;
import java.io.IOException;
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
      Optional<BackupChoice.Chosen> chosen =
          new BackupChoice(spec, null, takesLatest).choose(place);
      return chosen.isPresent() && work.succeedsOn(chosen.get()) ? ExitCode.OK : ExitCode.NOT_DONE;
    }
  }
}
