package io.rafttsdb.cli;

import io.rafttsdb.cli.MembersCommand.SettingsCommand;
import java.io.IOException;
import java.net.JarURLConnection;
import java.net.URL;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.IVersionProvider;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import picocli.CommandLine.UnmatchedArgumentException;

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
      QueryCommand.class,
      WriteCommand.class,
      ImportCommand.class,
      ExportCommand.class,
      MembersCommand.class,
      MembersCommand.AddNode.class,
      MembersCommand.DrainNode.class,
      MembersCommand.RemoveNode.class,
      MembersCommand.ReplaceNode.class,
      MembersCommand.MoveLeader.class,
      ScaleOutCommand.class,
      PlacementCommand.class,
      SettingsCommand.class,
      HaCommand.class,
      RulesCommand.class,
      SecurityCommands.Certificates.class,
      SecurityCommands.AddUser.class,
      BackupCommand.class,
      BackupCommand.Snapshot.class,
      RestoreCommand.class,
      ConvertCommand.class,
      VerifyCommand.class,
      BenchCommand.class,
      RecoveryCommands.Recover.class,
      RecoveryCommands.Repair.class,
      RecoverShardCommand.class,
      DropBlockCommand.class,
      TrainCommand.class,
      RaftTsdb.CompletionCommand.class,
      RaftTsdb.HelpCommand.class,
      RaftTsdb.VersionCommand.class
    })
public final class RaftTsdb implements Runnable {

  private static final String NAME = "raft-tsdb";

  @Spec private CommandSpec spec;

  /** Enables Netty's Flight Recorder events; its first buffer would then load all of JFR. */
  private static final String NETTY_EVENTS = "io.netty.jfr.enabled";

  public static void main(String[] arguments) {
    JulBridge.handOn();
    var _ = System.getProperties().putIfAbsent(NETTY_EVENTS, "false");
    ServerCommand server = ServerCommand.plain(arguments);
    int code = server == null ? commandLine(arguments).execute(arguments) : server.runPlain();
    if (code != ExitCode.OK) {
      System.exit(code);
    }
  }

  /** The parser for these arguments; without arguments it knows all commands. */
  static CommandLine commandLine(String... arguments) {
    CommandErrors errors = new CommandErrors();
    CommandLine program = commands(arguments).setCommandName(RaftTsdb.calledAs());
    addHelp(program);
    return ArgumentTypes.register(program, InstantSource.system())
        .setCaseInsensitiveEnumValuesAllowed(true)
        .setParameterExceptionHandler(errors)
        .setExecutionStrategy(errors)
        .setExecutionExceptionHandler(errors)
        .setExitCodeExceptionMapper(
            e -> e instanceof ParameterException ? ExitCode.USAGE : ExitCode.DEFECT);
  }

  /** {@code server} starts faster without the other commands, which picocli scans by reflection. */
  private static CommandLine commands(String... arguments) {
    return arguments.length > 0 && arguments[0].equals(CommandErrors.SERVER)
        ? new CommandLine(CommandSpec.create()).addSubcommand(ServerCommand.class)
        : new CommandLine(new RaftTsdb());
  }

  private static void addHelp(CommandLine command) {
    UsageMessageSpec help =
        command.getCommandSpec().mixinStandardHelpOptions(true).usageMessage().sortOptions(false);
    command.getCommandSpec().versionProvider(new Version());
    if (help.footer().length > 0) {
      help.footerHeading("%nExamples:%n");
      String[] examples = Stream.of(help.footer()).map(RaftTsdb::example).toArray(String[]::new);
      // Not wrapped at 80 columns like the rest, so that examples can be copied.
      command
          .getHelpSectionMap()
          .put(
              UsageMessageSpec.SECTION_KEY_FOOTER,
              _ -> String.join(System.lineSeparator(), examples) + System.lineSeparator());
    }
    if (!help.exitCodeList().isEmpty()) {
      help.exitCodeListHeading("%nExit codes:%n");
    }
    command.getSubcommands().values().forEach(RaftTsdb::addHelp);
  }

  @Override
  public void run() {
    throw new NoCommand(spec.commandLine());
  }

  /** The name by which the user called the program, for hints; the launcher passes it in. */
  static String calledAs() {
    return System.getProperty("rafttsdb.command", NAME);
  }

  /** Replaces the program's name in an example line with {@link #calledAs}. */
  static String example(String line) {
    String start = "  " + NAME + " ";
    return line.startsWith(start) ? "  " + calledAs() + " " + line.substring(start.length()) : line;
  }

  /**
   * No command was given. This is usually a new user, so show how to begin instead of the full
   * list.
   */
  static final class NoCommand extends ParameterException {
    private static final long serialVersionUID = 1;

    private static final List<String> BEGINNING =
        List.of(
            "raft-tsdb is a replicated time series database for Prometheus metrics. Which command?",
            "",
            "Try it:",
            "  raft-tsdb demo                    three nodes on this machine, with live data",
            "",
            "Run it:",
            "  raft-tsdb server                  one node: HTTP on 127.0.0.1:9090, data in data/",
            "  raft-tsdb init NODE=HOST ...      the files for a cluster with TLS and users",
            "  raft-tsdb server --config FILE    one member of a cluster",
            "",
            "Use a running node (http://127.0.0.1:9090 unless you pass --url):",
            "  raft-tsdb status                  the status of each node",
            "  raft-tsdb query up --last 1h      a query, drawn in the terminal",
            "  raft-tsdb write 'room_celsius 21.5'",
            "  raft-tsdb import DIR              import a Prometheus data directory",
            "",
            "All commands:",
            "  raft-tsdb --help");

    NoCommand(CommandLine program) {
      super(
          program,
          BEGINNING.stream()
              .map(RaftTsdb::example)
              .collect(Collectors.joining(System.lineSeparator())));
    }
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

  @Command(
      name = "completion",
      description = "Prints a completion script for bash and zsh.",
      footer = "  raft-tsdb completion                 for /etc/bash_completion.d/raft-tsdb")
  static final class CompletionCommand implements Runnable {

    @Spec private CommandSpec spec;

    @Override
    public void run() {
      spec.commandLine().getOut().print(AutoComplete.bash("raft-tsdb", spec.root().commandLine()));
    }
  }

  @Command(name = "help", description = "Lists the commands, or prints the help of one.")
  static final class HelpCommand implements Runnable {

    @Spec private CommandSpec spec;

    @Parameters(paramLabel = "COMMAND", description = "Such as server, or rules load.")
    private List<String> names = new ArrayList<>();

    @Override
    public void run() {
      CommandLine command = spec.root().commandLine();
      for (String name : names) {
        CommandLine next = command.getSubcommands().get(name);
        if (next == null) {
          throw new UnmatchedArgumentException(command, List.of(name));
        }
        command = next;
      }
      command.usage(spec.commandLine().getOut());
    }
  }

  @Command(name = "version", description = "Prints the version.")
  static final class VersionCommand implements Runnable {

    @Spec private CommandSpec spec;

    @Override
    public void run() {
      spec.commandLine().printVersionHelp(spec.commandLine().getOut());
    }
  }
}
