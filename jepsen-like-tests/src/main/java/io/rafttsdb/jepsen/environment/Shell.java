package io.rafttsdb.jepsen.environment;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs short-lived system commands. */
public final class Shell {

  private static final int SECONDS_MAX = 30;

  /** The exit code and the output of a command. */
  public record Result(int code, String output) {}

  private Shell() {}

  /** Runs a command and returns its output. Throws if the exit code is not 0. */
  public static String run(String... command) {
    return run("", List.of(command));
  }

  /** Like {@link #run(String...)}, with standard input. */
  public static String run(String input, List<String> command) {
    Result result = attempt(input, command);
    if (result.code() != 0) {
      throw new IllegalStateException(
          String.join(" ", command)
              + " ended with code "
              + result.code()
              + ": "
              + result.output().strip());
    }
    return result.output();
  }

  /** Runs a command without checking its exit code. */
  public static Result attempt(String input, List<String> command) {
    try {
      Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
      process.getOutputStream().write(input.getBytes(UTF_8));
      process.getOutputStream().close();
      String output = new String(process.getInputStream().readAllBytes(), UTF_8);
      if (!process.waitFor(SECONDS_MAX, TimeUnit.SECONDS)) {
        process.destroyForcibly();
        throw new IllegalStateException(
            String.join(" ", command) + " ran for more than " + SECONDS_MAX + " s");
      }
      return new Result(process.exitValue(), output);
    } catch (IOException e) {
      throw new UncheckedIOException(String.join(" ", command), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }
}
