package io.rafttsdb.cli.backup;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
    name = "backups",
    header = "Lists, verifies, downloads and deletes existing backups.",
    description =
        "Lists, verifies, downloads and deletes the backups of a directory or bucket, without a cluster.",
    footer = {
      "  raft-tsdb backups list s3://bucket/tsdb",
      "  raft-tsdb backups verify /backup --latest",
      "  raft-tsdb backups download s3://bucket/tsdb --latest --to /srv"
    },
    subcommands = {
      BackupsListCommand.class,
      BackupsVerifyCommand.class,
      BackupsDownloadCommand.class,
      BackupsDeleteCommand.class
    })
public final class BackupsCommand implements Runnable {

  @Spec private CommandSpec spec;

  @Override
  public void run() {
    throw new ParameterException(
        spec.commandLine(), "expected one of " + String.join(", ", spec.subcommands().keySet()));
  }
}
