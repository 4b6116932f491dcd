package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.node.backup.DirectoryStore;
import io.rafttsdb.node.config.BackupEncoding;
import io.rafttsdb.storage.backup.BackupDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
    name = "download",
    header = "Copies a backup to a directory that Prometheus can open.",
    description =
        "Copies a backup to a directory that Prometheus can open, and prints its path. Converts dense blocks, and verifies all. If interrupted, run it again to resume.",
    footer = "  raft-tsdb backups download s3://bucket/tsdb --latest --to /srv",
    exitCodeList = {"0:the backup was downloaded", "5:it was not; the output says why"})
final class BackupsDownloadCommand implements Callable<Integer>, CommandErrors.Offline {

  @Option(
      names = "--to",
      required = true,
      paramLabel = "DIR",
      description = "An existing directory, in which the backup gets one of its name.")
  private Path to;

  @Mixin private NamedBackup backup;
  @Spec private CommandSpec spec;

  private final InstantSource clock = InstantSource.system();

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (!Files.isDirectory(to)) {
      throw new ParameterException(
          spec.commandLine(), "--to: expected an existing directory, got " + to);
    }
    return backup.run(spec, this::download);
  }

  private boolean download(BackupChoice.Chosen chosen) throws IOException, InterruptedException {
    BackupDescription description = chosen.backup().description();
    if (!BackupDirectory.BACKUP.matcher(description.name()).matches()
        || !chosen.backup().missing().isEmpty()) {
      throw new IOException(
          chosen.place()
              + " is no complete backup. Name another, or restore it with --accept-loss");
    }
    if (Files.exists(to.resolve(description.name()))) {
      throw new IOException(
          to.resolve(description.name()) + " already exists. Delete it, or name another directory");
    }
    try (Progress progress = Progress.of(spec, Progress.Unit.BYTES, chosen.sizeBytes());
        CommandTurn turn =
            new CommandTurn(
                new DirectoryStore(to), description.clusterId(), _ -> {}, clock, progress)) {
      progress.say(
          turn.get().copyExisting(description, chosen.source(progress), BackupEncoding.PROMETHEUS));
      return true;
    }
  }
}
