package io.rafttsdb.cli;

import io.rafttsdb.cli.backup.BackupCommand;
import io.rafttsdb.cli.backup.BackupsCommand;
import io.rafttsdb.cli.backup.ConvertCommand;
import io.rafttsdb.cli.backup.DropBlockCommand;
import io.rafttsdb.cli.backup.ImportCommand;
import io.rafttsdb.cli.backup.RestoreCommand;
import io.rafttsdb.cli.backup.SnapshotCommand;
import io.rafttsdb.cli.cluster.AddNodeCommand;
import io.rafttsdb.cli.cluster.DrainNodeCommand;
import io.rafttsdb.cli.cluster.HaCommand;
import io.rafttsdb.cli.cluster.MembersCommand;
import io.rafttsdb.cli.cluster.MoveLeaderCommand;
import io.rafttsdb.cli.cluster.PlacementCommand;
import io.rafttsdb.cli.cluster.RecoverShardCommand;
import io.rafttsdb.cli.cluster.RelabelCommand;
import io.rafttsdb.cli.cluster.RemoveNodeCommand;
import io.rafttsdb.cli.cluster.ReplaceNodeCommand;
import io.rafttsdb.cli.cluster.ScaleOutCommand;
import io.rafttsdb.cli.cluster.SettingsCommand;
import io.rafttsdb.cli.cluster.StatusCommand;
import io.rafttsdb.cli.cluster.VerifyCommand;
import io.rafttsdb.cli.command.ArgumentTypes;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.NoCommand;
import io.rafttsdb.cli.demo.DemoCommand;
import io.rafttsdb.cli.diagnosis.MetricsCommand;
import io.rafttsdb.cli.diagnosis.OverviewCommand;
import io.rafttsdb.cli.diagnosis.QueriesCommand;
import io.rafttsdb.cli.diagnosis.ReportCommand;
import io.rafttsdb.cli.diagnosis.SendersCommand;
import io.rafttsdb.cli.diagnosis.TenantsCommand;
import io.rafttsdb.cli.rules.ApplyCommand;
import io.rafttsdb.cli.rules.RulesCommand;
import io.rafttsdb.cli.samples.BenchCommand;
import io.rafttsdb.cli.samples.DeleteCommand;
import io.rafttsdb.cli.samples.ExportCommand;
import io.rafttsdb.cli.samples.QueryCommand;
import io.rafttsdb.cli.samples.WriteCommand;
import io.rafttsdb.cli.terminal.ProgramName;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.JarURLConnection;
import java.net.URL;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import org.slf4j.bridge.SLF4JBridgeHandler;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** The entry point: parses the command line and runs a command. */
@Command(
    name = "raft-tsdb",
    description = "A replicated time series database for Prometheus metrics.",
    footer = {
      "  raft-tsdb demo                       three local nodes with live data",
      "  raft-tsdb server                     a single-node cluster",
      "  raft-tsdb server --config node.conf  one member of a cluster",
      "  raft-tsdb server --help              its options and exit codes",
      "  raft-tsdb status                     the status of each node",
      "  raft-tsdb query 'up' --last 1h       a query, drawn in the terminal",
      "  raft-tsdb import DIR                 import Prometheus's data"
    },
    subcommands = {
      DemoCommand.class,
      InitCommand.class,
      ServerCommand.class,
      StatusCommand.class,
      OverviewCommand.class,
      SendersCommand.class,
      TenantsCommand.class,
      MetricsCommand.class,
      QueriesCommand.class,
      QueryCommand.class,
      WriteCommand.class,
      ImportCommand.class,
      ExportCommand.class,
      DeleteCommand.class,
      MembersCommand.class,
      AddNodeCommand.class,
      DrainNodeCommand.class,
      RemoveNodeCommand.class,
      ReplaceNodeCommand.class,
      MoveLeaderCommand.class,
      ScaleOutCommand.class,
      PlacementCommand.class,
      SettingsCommand.class,
      RelabelCommand.class,
      HaCommand.class,
      RulesCommand.class,
      ApplyCommand.class,
      CertificatesCommand.class,
      UserCommand.class,
      BackupCommand.class,
      BackupsCommand.class,
      SnapshotCommand.class,
      RestoreCommand.class,
      ConvertCommand.class,
      VerifyCommand.class,
      ReportCommand.class,
      BenchCommand.class,
      RecoverCommand.class,
      RepairCommand.class,
      RecoverShardCommand.class,
      DropBlockCommand.class,
      TrainCommand.class,
      CompletionCommand.class,
      HelpCommand.class,
      VersionCommand.class
    })
public final class RaftTsdb implements Runnable {

  @Spec private CommandSpec spec;

  /** Enables Netty's Flight Recorder events; its first buffer would then load all of JFR. */
  private static final String NETTY_EVENTS = "io.netty.jfr.enabled";

  public static void main(String[] arguments) {
    // Libraries such as gRPC log through java.util.logging.
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
    var _ = System.getProperties().putIfAbsent(NETTY_EVENTS, "false");
    ServerCommand server = ServerCommand.plain(arguments);
    int code = server == null ? execute(arguments) : server.runPlain();
    if (code != ExitCode.OK) {
      System.exit(code);
    }
  }

  /** System.out hides its failures, such as a full disk, even from the writers around it. */
  private static int execute(String[] arguments) {
    CommandLine program = commandLine(arguments);
    PrintWriter out =
        new PrintWriter(program.getOut(), true) {
          @Override
          public boolean checkError() {
            return super.checkError() || System.out.checkError();
          }
        };
    return program.setOut(out).execute(arguments);
  }

  /** The parser for these arguments; without arguments it knows all commands. */
  static CommandLine commandLine(String... arguments) {
    CommandErrors errors = new CommandErrors();
    CommandLine program = commands(arguments).setCommandName(ProgramName.calledAs());
    addHelp(program);
    return ArgumentTypes.register(program, InstantSource.system())
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setParameterExceptionHandler(errors)
        .setExecutionStrategy(parsed -> {
          refuseUndecoded(parsed);
          return errors.execute(parsed);
        })
        .setExecutionExceptionHandler(errors)
        .setExitCodeExceptionMapper(
            e -> e instanceof ParameterException ? ExitCode.USAGE : ExitCode.DEFECT);
  }

  /**
   * Java has replaced the bytes of an argument that it could not decode, as those of a file in
   * {@code "$(cat FILE)"} may be. The argument is not shown, since it may hold a secret.
   */
  private static void refuseUndecoded(ParseResult parsed) {
    List<String> arguments = parsed.expandedArgs();
    for (int i = 0; i < arguments.size(); i++) {
      int at = arguments.get(i).indexOf('\ufffd');
      if (at >= 0) {
        throw new ParameterException(
            parsed.asCommandLineList().getLast(),
            "argument "
                + (i + 1)
                + ", line "
                + arguments.get(i).substring(0, at + 1).lines().count()
                + ": found bytes that are not text in the locale's encoding, "
                + System.getProperty("native.encoding")
                + ". Pass UTF-8, in a locale such as LC_ALL=C.UTF-8. For the character U+FFFD"
                + " itself, write \\ufffd in a quoted string of PromQL, or give write its samples"
                + " on standard input");
      }
    }
  }

  /**
   * Only the command that the arguments name, since picocli takes half a second to scan them all by
   * reflection. {@code help} and {@code completion} describe the others, and so need them.
   */
  private static CommandLine commands(String... arguments) {
    if (arguments.length > 0) {
      for (Class<?> command : annotation(RaftTsdb.class).subcommands()) {
        if (annotation(command).name().equals(arguments[0])
            && command != HelpCommand.class
            && command != CompletionCommand.class) {
          return new CommandLine(CommandSpec.create()).addSubcommand(command);
        }
      }
    }
    return new CommandLine(new RaftTsdb());
  }

  private static Command annotation(Class<?> command) {
    return Objects.requireNonNull(command.getAnnotation(Command.class));
  }

  private static void addHelp(CommandLine command) {
    ClusterOptions.hideRefusedTenant(command.getCommandSpec());
    HelpLayout.install(
        command.getCommandSpec().mixinStandardHelpOptions(true).versionProvider(new Version()));
    command.getSubcommands().values().forEach(RaftTsdb::addHelp);
  }

  @Override
  public void run() {
    throw new NoCommand(spec.commandLine());
  }

  /** The version that the build wrote into the jar. */
  static final class Version implements IVersionProvider {
    @Override
    public String[] getVersion() throws IOException {
      String version = RaftTsdb.class.getPackage().getImplementationVersion();
      if (version == null) {
        return new String[] {"raft-tsdb (not from a jar)"};
      }
      String commit = commit();
      return new String[] {
        "raft-tsdb " + version + (commit.equals("unknown") ? "" : " (" + commit + ")")
      };
    }

    /**
     * The Git commit, from this jar's own manifest: every library on the class path has one too.
     */
    private static String commit() throws IOException {
      URL here = RaftTsdb.class.getResource("RaftTsdb.class");
      if (here != null && here.openConnection() instanceof JarURLConnection jar) {
        String commit = jar.getMainAttributes().getValue("Implementation-Build");
        return commit == null ? "unknown" : commit;
      }
      return "unknown";
    }
  }
}
