package io.rafttsdb.jepsen.environment;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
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
              + " exited with code "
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

  /**
   * Compiles a C source from this package's resources into a directory and returns the output file.
   */
  static Path compile(String source, Path directory, String result, String... options)
      throws IOException {
    Path copy = directory.resolve(source);
    try (InputStream in = Shell.class.getResourceAsStream(source)) {
      if (in == null) {
        throw new IOException("no resource " + source);
      }
      Files.copy(in, copy, StandardCopyOption.REPLACE_EXISTING);
    }
    Path compiled = directory.resolve(result);
    List<String> command = new ArrayList<>(List.of("cc", "-O2", "-o", compiled.toString()));
    command.addAll(List.of(options));
    command.add(copy.toString());
    run("", command);
    return compiled;
  }
}
