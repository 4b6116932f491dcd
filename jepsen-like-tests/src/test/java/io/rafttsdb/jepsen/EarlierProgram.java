package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.testing.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.opentest4j.TestAbortedException;

/** An earlier version of the program, which {@value #SCRIPT} builds from the history. */
public final class EarlierProgram {

  static final String SCRIPT = "jepsen-like-tests/released/build";

  private static final int NO_HISTORY = 3;

  /** Beside other tests of real processes. */
  private static final Duration BUILD_MAX = Duration.ofMinutes(10);

  /** Skips a test in a shallow clone or a source archive. */
  public static final class NoHistory extends TestAbortedException {
    private static final long serialVersionUID = 1L;

    private NoHistory(String reason) {
      super(reason);
    }
  }

  private final Workshop workshop;
  private final String version;

  /**
   * An earlier program, not built yet.
   *
   * @param version a release such as 0.2.0, or a commit
   */
  EarlierProgram(Workshop workshop, String version) {
    this.workshop = workshop;
    this.version = version;
  }

  /** Its launcher; builds the program if that was not done yet, or throws {@link NoHistory}. */
  Path launcher() {
    Path script = Path.of(CommandLineTest.launcher()).resolveSibling(SCRIPT);
    ServerProcess build = workshop.process("earlier-build", List.of(script.toString(), version));
    build.start();
    return awaitLauncher(build);
  }

  static Path awaitLauncher(ServerProcess build) {
    assertThat(build.endsWithin(BUILD_MAX)).as(build::describe).isTrue();
    if (build.awaitExit() == NO_HISTORY) {
      throw new NoHistory(build.output().strip());
    }
    assertThat(build.awaitExit()).as(build::describe).isZero();
    return Path.of(build.output().lines().toList().getLast());
  }
}
