package io.rafttsdb.cli;

import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import java.io.IOException;
import java.io.PrintWriter;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;

/** What the commands for certificates and users share; see docs/security.md. */
final class SecurityCommands {

  private SecurityCommands() {}

  @FunctionalInterface
  interface Work {
    void run(PrintWriter out) throws IOException, InterruptedException;
  }

  static int run(CommandSpec spec, Work work) throws InterruptedException {
    PrintWriter out = spec.commandLine().getOut();
    try {
      work.run(out);
      return ExitCode.OK;
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
    } catch (IOException e) {
      out.println("not done: " + CommandErrors.text(e));
      return ExitCode.NOT_DONE;
    }
  }
}
