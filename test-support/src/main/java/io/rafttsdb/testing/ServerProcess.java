package io.rafttsdb.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * An operating system process that can be started, stopped, killed and started again. Tests and
 * benchmarks start all their nodes and other servers with it.
 */
public class ServerProcess implements AutoCloseable {

  private static final Duration EXIT_MAX = Duration.ofMinutes(5);
  private static final Duration POLL = Duration.ofMillis(100);
  private static final int LOG_LINES_SHOWN = 25;

  private final String name;
  private final List<String> command;
  private final Path log;
  private @Nullable File directory;
  private volatile @Nullable Process process;

  /**
   * @param log file to which the output of all starts is appended
   */
  public ServerProcess(String name, List<String> command, Path log) {
    this.name = name;
    this.command = List.copyOf(command);
    this.log = log;
  }

  /** Runs a short command and returns its output. Fails unless it exits with 0. */
  public static String outputOf(List<String> command) throws IOException {
    return outputOf(command, EXIT_MAX);
  }

  public static String outputOf(List<String> command, Duration atMost) throws IOException {
    Path log = Files.createTempFile("command", ".log");
    try (ServerProcess run = new ServerProcess(command.getFirst(), command, log)) {
      run.start();
      if (!run.endsWithin(atMost)) {
        throw new IOException(command + " ran longer than " + atMost + ": " + run.output());
      }
      if (run.awaitExit() != 0) {
        throw new IOException(command + " exited with " + run.awaitExit() + ": " + run.output());
      }
      return run.output();
    } finally {
      Files.delete(log);
    }
  }

  /** Sets the working directory. */
  public ServerProcess in(Path workingDirectory) {
    directory = workingDirectory.toFile();
    return this;
  }

  /** Kills the process when this JVM exits, as on Ctrl-C. */
  public ServerProcess killedAtExit() {
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    return this;
  }

  public String name() {
    return name;
  }

  public Path log() {
    return log;
  }

  public void start() {
    if (isRunning()) {
      throw new IllegalStateException(name + " is running");
    }
    try {
      Files.createDirectories(log.toAbsolutePath().getParent());
      process =
          new ProcessBuilder(command)
              .directory(directory)
              .redirectErrorStream(true)
              .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
              .start();
    } catch (IOException e) {
      throw new UncheckedIOException("starting " + name + ": " + String.join(" ", command), e);
    }
  }

  public boolean isRunning() {
    Process current = process;
    return current != null && current.isAlive();
  }

  public long pid() {
    return started().pid();
  }

  public ProcessHandle handle() {
    return started().toHandle();
  }

  /** SIGKILL, at once, and waits until the process is gone. */
  public void kill() {
    Process killed = started().destroyForcibly();
    // Not interruptible, so that a thread that is told to stop can still clean up.
    killed.onExit().completeOnTimeout(killed, EXIT_MAX.toSeconds(), TimeUnit.SECONDS).join();
    if (killed.isAlive()) {
      throw new AssertionError("still running " + EXIT_MAX + " after SIGKILL: " + describe());
    }
  }

  /** SIGTERM, and waits for the end. Returns the exit code. */
  public int terminate() {
    started().destroy();
    return awaitExit();
  }

  /** Sends a signal by its name, such as {@code INT}. */
  public void signal(String signal) {
    try {
      Process kill = new ProcessBuilder("kill", "-" + signal, Long.toString(pid())).start();
      if (kill.onExit().join().exitValue() != 0) {
        throw new IllegalStateException("kill -" + signal + " of " + describe());
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns whether the process exited within the timeout. */
  public boolean endsWithin(Duration atMost) {
    try {
      return started().waitFor(atMost.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    }
  }

  /** Waits until the process ends by itself. Returns its exit code. */
  public int awaitExit() {
    if (!endsWithin(EXIT_MAX)) {
      throw new AssertionError("still running after " + EXIT_MAX + ": " + describe());
    }
    return started().exitValue();
  }

  /** Waits until the output, including that of earlier starts, contains the text. */
  public void awaitOutput(String text, Duration atMost) {
    await(name + " prints " + text, atMost, () -> output().contains(text));
  }

  /** Waits for a condition, and retries if it throws. Fails on timeout or if the process exits. */
  public void await(String what, Duration atMost, Callable<Boolean> condition) {
    AtomicBoolean isOver = new AtomicBoolean();
    AtomicReference<@Nullable Throwable> lastFailure = new AtomicReference<>();
    Process current = started();
    // On its own thread, so that the timeout also ends a condition that hangs.
    Thread poller =
        Thread.ofPlatform()
            .daemon()
            .start(() -> {
              while (!isOver.get()) {
                try {
                  if (current.waitFor(POLL) || condition.call()) {
                    return;
                  }
                } catch (Throwable e) {
                  lastFailure.set(e);
                }
              }
            });
    try {
      if (!poller.join(atMost)) {
        throw new AssertionError(
            "not within " + atMost + ": " + what + "\n" + describe(), lastFailure.get());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted", e);
    } finally {
      isOver.set(true);
      poller.interrupt();
    }
    if (!current.isAlive()) {
      throw new AssertionError(
          "exited with code " + current.exitValue() + " before: " + what + "\n" + describe());
    }
  }

  /** The output of all starts so far. */
  public String output() {
    try {
      return Files.exists(log) ? new String(Files.readAllBytes(log), UTF_8) : "";
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The name, log file and last lines of output, for failure messages. */
  public String describe() {
    List<String> lines = output().lines().toList();
    List<String> last = lines.subList(Math.max(0, lines.size() - LOG_LINES_SHOWN), lines.size());
    return name + ", output in " + log.toAbsolutePath() + ":\n    " + String.join("\n    ", last);
  }

  /** Kills the process if it runs. */
  @Override
  public void close() {
    if (isRunning()) {
      kill();
    }
  }

  private Process started() {
    Process current = process;
    if (current == null) {
      throw new IllegalStateException(name + " was not started");
    }
    return current;
  }
}
