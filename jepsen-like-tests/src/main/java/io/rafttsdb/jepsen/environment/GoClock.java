package io.rafttsdb.jepsen.environment;

import io.rafttsdb.jepsen.environment.Machine.Means;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The wall clock of one Go program, such as Prometheus. It can be shifted while the program runs.
 */
public final class GoClock {

  private final Path library;
  private final Path offset;

  private GoClock(Path library, Path offset) {
    this.library = library;
    this.offset = offset;
  }

  /** The reason why this machine cannot provide one, or empty if it can. */
  public static Optional<String> lacks() {
    String machine = System.getProperty("os.arch");
    return machine.equals("amd64")
        ? new Machine(Machine.Sandbox.NONE).lacks(Means.CLOCKS)
        : Optional.of("can't shift the clock of Go programs for " + machine);
  }

  /**
   * Creates a clock with no offset, for a program that has not started yet.
   *
   * @param directory for the library and the offset file; not shared with another clock
   */
  public static GoClock in(Path directory) throws IOException {
    Path library = Shell.compile("goclock.c", directory, "goclock.so", "-shared", "-fPIC");
    GoClock clock = new GoClock(library, directory.resolve("clock"));
    clock.set(Duration.ZERO);
    return clock;
  }

  /** The prefix for the program's command line. */
  public List<String> environment() {
    return List.of("env", ClockShim.OFFSET_FILE + "=" + offset, "LD_PRELOAD=" + library);
  }

  /** Sets the offset from the real time. Takes effect immediately. */
  public void set(Duration ahead) {
    ClockShim.set(offset, ahead.toMillis());
  }
}
