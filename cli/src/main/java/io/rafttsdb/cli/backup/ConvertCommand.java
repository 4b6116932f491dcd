package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.storage.api.BlockEncoding;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
    name = "convert",
    header = "Converts blocks or a backup to another encoding.",
    description = {
      "Copies blocks or a backup into another encoding. Prometheus opens only its own; dense"
          + " blocks are several times smaller. No sample changes, deleted ones are left out, and a"
          + " backup or snapshot can still be restored.",
      "Needs no cluster and only reads the source. If interrupted, run it again to resume."
    },
    footer = {
      "  raft-tsdb convert data/backups/NAME --to /srv/prometheus",
      "  raft-tsdb convert /backup/NAME --to /archive/NAME --encoding dense"
    },
    exitCodeList = {
      "0:everything was converted",
      "2:invalid options",
      "5:nothing or not everything was converted; the output says why"
    })
public final class ConvertCommand implements Callable<Integer> {

  @Parameters(
      paramLabel = "DIR",
      description = "A backup, a snapshot, a directory of blocks, or one block.")
  private Path from;

  @Option(
      names = "--to",
      required = true,
      paramLabel = "DIR",
      description = "Directory for the result; its parent must exist.")
  private Path to;

  @Option(names = "--encoding", paramLabel = "NAME", description = "prometheus (default) or dense.")
  private BlockEncoding encoding = BlockEncoding.PROMETHEUS;

  @Spec private CommandSpec spec;

  @Override
  public Integer call() {
    if (!Files.isDirectory(from)) {
      throw usage("expected an existing directory, got " + from);
    }
    try {
      Path source = from.toRealPath();
      Path target = realTarget();
      if (target.startsWith(source) || source.startsWith(target)) {
        throw usage(
            "--to: expected a directory that is outside " + from + " and does not contain it");
      }
      return new DirectoryConversion(source, target, encoding).run(spec)
          ? ExitCode.OK
          : ExitCode.NOT_DONE;
    } catch (IOException e) {
      spec.commandLine().getOut().println(Terminal.escaped("not done: " + CommandErrors.text(e)));
      return ExitCode.NOT_DONE;
    }
  }

  private Path realTarget() throws IOException {
    if (Files.isDirectory(to)) {
      return to.toRealPath();
    }
    Path parent = to.toAbsolutePath().resolveSibling("");
    if (Files.exists(to) || !Files.isDirectory(parent)) {
      throw usage("--to: expected a directory, or a new name in an existing one, got " + to);
    }
    return parent.toRealPath().resolve(String.valueOf(to.getFileName()));
  }

  private ParameterException usage(String problem) {
    return new ParameterException(spec.commandLine(), problem);
  }
}
