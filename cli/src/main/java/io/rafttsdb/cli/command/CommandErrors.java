package io.rafttsdb.cli.command;

import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.client.RequestRefused;
import io.rafttsdb.node.cluster.identity.StartRefused;
import io.rafttsdb.node.config.ConfigError;
import io.rafttsdb.raft.log.DirectoryRefused;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.ConnectException;
import java.nio.file.FileSystemException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertPathValidatorException.BasicReason;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;
import picocli.CommandLine.UnmatchedArgumentException;

/** Turns a command's failure into a message, a hint for the user and an exit code. */
public final class CommandErrors
    implements IParameterExceptionHandler, IExecutionStrategy, IExecutionExceptionHandler {

  /** The one command whose options may be empty, because they are Prometheus's. */
  public static final String SERVER = "server";

  /** Picocli's message for a value that can't be converted to a Java type. */
  private static final Pattern JAVA_ERROR =
      Pattern.compile(
          "cannot convert ('.*') to [\\w. ]+ \\((?:[a-z]+\\.)+[A-Za-z]+: (.*)\\)$", Pattern.DOTALL);

  @Override
  public int handleParseException(ParameterException mistake, String[] arguments) {
    CommandLine command = mistake.getCommandLine();
    PrintWriter err = command.getErr();
    if (mistake instanceof NoCommand) {
      err.println(mistake.getMessage());
      err.flush();
      return ExitCode.USAGE;
    }
    err.println(Terminal.escaped(text(mistake)));
    if (mistake instanceof UnmatchedArgumentException unmatched) {
      suggest(command, unmatched.getUnmatched());
    }
    err.println("Help: " + command.getCommandSpec().qualifiedName() + " --help");
    err.flush();
    return ExitCode.USAGE;
  }

  private static void suggest(CommandLine command, List<String> unmatched) {
    PrintWriter err = command.getErr();
    boolean mayMeanServer = command.getParent() == null || command.getCommandName().equals(SERVER);
    List<String> first = unmatched.subList(0, 1);
    if (!mayMeanServer || PrometheusFlags.advice(first).isEmpty()) {
      UnmatchedArgumentException.printSuggestions(
          new UnmatchedArgumentException(command, first), err);
    }
    if (mayMeanServer) {
      PrometheusFlags.advice(unmatched).stream()
          .flatMap(String::lines)
          .map(Terminal::escaped)
          .forEach(err::println);
    }
  }

  private static String text(ParameterException mistake) {
    if (mistake instanceof UnmatchedArgumentException unmatched) {
      String first = "'" + unmatched.getUnmatched().getFirst() + "'";
      CommandLine command = mistake.getCommandLine();
      if (unmatched.isUnknownOption()) {
        return command.getParent() == null
            ? "There is no option " + first + " before the command"
            : "There is no option " + first;
      }
      if (!command.getSubcommands().isEmpty()) {
        return "There is no command " + first;
      }
      for (ArgSpec argument : command.getCommandSpec().positionalParameters()) {
        if (argument.typeInfo().isMap()) {
          return "expected " + argument.paramLabel() + ", got " + first;
        }
      }
      return first + " is an unexpected argument; quote an argument that contains spaces";
    }
    Matcher java = JAVA_ERROR.matcher(mistake.getMessage() + "");
    return java.replaceFirst(found ->
        Matcher.quoteReplacement(
            found.group(1).contains(found.group(2))
                ? found.group(1) + " is not known"
                : found.group(1) + ": " + found.group(2)));
  }

  @Override
  public int execute(ParseResult parsed) {
    parsed.asCommandLineList().forEach(CommandErrors::refuseUnknownCommand);
    CommandLine command = parsed.asCommandLineList().getLast();
    if (!command.getCommandName().equals(SERVER)) {
      command.getParseResult().matchedArgs().forEach(argument -> check(command, argument));
    }
    if (parsed.asCommandLineList().stream()
        .noneMatch(each -> each.isUsageHelpRequested() || each.isVersionHelpRequested())) {
      ClusterOptions.of(command.getCommandSpec()).ifPresent(ClusterOptions::checkTenantOption);
    }
    try {
      return new RunLast().execute(parsed);
    } finally {
      command.getOut().flush();
      command.getErr().flush();
    }
  }

  /** With {@code --help}, picocli ignores a mistyped command and prints its parent's help. */
  private static void refuseUnknownCommand(CommandLine command) {
    List<String> unmatched = command.getUnmatchedArguments();
    if (!command.getSubcommands().isEmpty()
        && !unmatched.isEmpty()
        && !unmatched.getFirst().startsWith("-")) {
      throw new UnmatchedArgumentException(command, unmatched);
    }
  }

  /** Rejects empty values, which usually come from an unset shell variable, and repeated keys. */
  private static void check(CommandLine command, ArgSpec argument) {
    Set<String> names = new HashSet<>();
    for (String value : argument.originalStringValues()) {
      String what = argument.isOption() ? "option" : "argument";
      if (value.isEmpty()) {
        throw new ParameterException(
            command, "the " + what + " " + name(argument) + " is empty, expected a value");
      }
      if (argument.typeInfo().isMap()) {
        String name = value.substring(0, Math.max(0, value.indexOf('=')));
        if (name.isEmpty() || !names.add(name)) {
          throw new ParameterException(
              command,
              name.isEmpty()
                  ? "expected " + argument.paramLabel() + ", got " + value
                  : name + " is given twice, the second time in " + value);
        }
      }
    }
  }

  private static String name(ArgSpec argument) {
    return argument instanceof CommandLine.Model.OptionSpec option
        ? option.longestName()
        : argument.paramLabel();
  }

  /**
   * Handles configuration, data directory and cluster failures; rethrows anything else as a bug.
   */
  @Override
  public int handleExecutionException(
      Exception failure, CommandLine command, @Nullable ParseResult parsed) throws Exception {
    if (failure instanceof ConfigError) {
      command.getErr().println(failure.getMessage());
      return ExitCode.USAGE;
    }
    if (failure instanceof StartRefused || failure instanceof DirectoryRefused) {
      command.getErr().println(failure.getMessage());
      return ExitCode.START_REFUSED;
    }
    if (!(failure instanceof IOException || failure instanceof RequestRefused)) {
      throw failure;
    }
    ClusterOptions cluster = ClusterOptions.of(command.getCommandSpec()).orElse(null);
    if (cluster == null && !(command.getCommand() instanceof Offline)) {
      throw failure;
    } else if (cluster == null) {
      command.getOut().println(Terminal.escaped("not done: " + FailureText.of(failure)));
      command.getOut().flush();
      return ExitCode.NOT_DONE;
    }
    command.getOut().println(notDone(failure, cluster.client()));
    command.getOut().flush();
    String hint =
        ClusterOptions.secretHint(failure.getMessage() + "")
            .orElseGet(() -> hint(failure, command, cluster));
    if (!hint.isEmpty()) {
      command.getErr().println(Terminal.escaped(hint));
    }
    return ExitCode.NOT_DONE;
  }

  /** The line that tells the user why a command that talks to a cluster has failed. */
  public static String notDone(Exception e, ClusterClient cluster) {
    return Terminal.escaped(
        "not done: "
            + switch (e) {
              case FileSystemException file -> text(file);
              case IOException other -> cluster.url() + " " + text(other);
              default -> cluster.url() + " says " + e.getMessage();
            });
  }

  /** Advice for stderr, kept apart from the output that scripts parse; empty if there is none. */
  private static String hint(Exception failure, CommandLine command, ClusterOptions cluster) {
    if (failure instanceof ConnectException) {
      return "Expected a running node at "
          + cluster.client().url()
          + ": start one ("
          + ProgramName.calledAs()
          + " server), or name another with --url or RAFT_TSDB_URL";
    }
    if (failure instanceof SSLException tls && certificateProblem(tls).isPresent()) {
      return "The file admin.env from init sets RAFT_TSDB_AUTHORITIES to the cluster's CA.";
    }
    if (failure instanceof SSLException && "https".equals(cluster.client().url().getScheme())) {
      return "The TLS connection failed. Use an http:// URL if the node has no TLS. If it"
          + " has a private CA, set --authorities or RAFT_TSDB_AUTHORITIES";
    }
    return command.getCommand() instanceof Advising advising
        ? advising.mistake(failure.getMessage() + "")
        : "";
  }

  /** A command that asks no cluster, and expects that files may be unreadable. */
  public interface Offline {}

  /** A command that can say more about a node's refusal. */
  public interface Advising {
    /** Empty if it has nothing to add. */
    String mistake(String refusal);
  }

  /** A readable message: Java's file exceptions carry only the file name. */
  public static String text(IOException e) {
    return switch (e) {
      case ConnectException _ -> "can't be reached";
      case SSLException tls -> certificateProblem(tls).orElse(tls.getMessage() + "");
      default -> FailureText.of(e);
    };
  }

  /** Replaces the JDK's message for a rejected certificate, which names its internal classes. */
  private static Optional<String> certificateProblem(SSLException failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertPathValidatorException invalid
          && (invalid.getReason() == BasicReason.EXPIRED
              || invalid.getReason() == BasicReason.NOT_YET_VALID)) {
        return Optional.of(
            "has a certificate that has expired or is not valid yet: check the clock, or renew it");
      }
      if (cause instanceof CertPathBuilderException
          || cause instanceof CertPathValidatorException) {
        return Optional.of(
            "needs --authorities or RAFT_TSDB_AUTHORITIES with the cluster's authority.crt:"
                + " its certificate is not trusted");
      }
    }
    return Optional.empty();
  }
}
