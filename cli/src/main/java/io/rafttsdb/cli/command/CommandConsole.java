package io.rafttsdb.cli.command;

import io.rafttsdb.cli.terminal.Terminal;
import java.io.PrintWriter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** A mixin without options, through which a command and its parts print for the user. */
@Command
public final class CommandConsole {

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  public CommandSpec command() {
    return command;
  }

  public PrintWriter out() {
    return command.commandLine().getOut();
  }

  public PrintWriter err() {
    return command.commandLine().getErr();
  }

  /** Prints a line that may hold untrusted text, at once. */
  public void say(String line) {
    out().println(Terminal.escaped(line));
    out().flush();
  }
}
