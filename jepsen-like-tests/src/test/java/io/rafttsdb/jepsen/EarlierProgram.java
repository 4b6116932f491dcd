package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;

/**
 * The program as an earlier commit has it, built from the history of this repository by its own
 * launcher. What was built is kept below {@code target} for the next time.
 */
final class EarlierProgram {

  private static final Path KEPT = Path.of("target", "earlier");

  /** Beside other tests of real processes. */
  private static final Duration BUILD_MAX = Duration.ofMinutes(10);

  private final Workshop workshop;
  private final Path repository = Path.of(CommandLineTest.launcher()).resolveSibling("");
  private final String commit;

  /**
   * An earlier program, not built yet.
   *
   * @param commit as git knows it
   */
  EarlierProgram(Workshop workshop, String commit) {
    this.workshop = workshop;
    this.commit = commit;
  }

  /** Its launcher; builds the program if that was not done yet. */
  Path launcher() throws IOException {
    Path home = KEPT.resolve(commit).toAbsolutePath();
    if (!Files.exists(home)) {
      unpack(home);
    }
    Path launcher = home.resolve("raft-tsdb");
    run("build", List.of(launcher.toString(), "--version"), "it does not build");
    return launcher;
  }

  private void unpack(Path home) throws IOException {
    // Whoever builds may be another user than who has made the clone.
    String git = "git -c safe.directory='*' -C '" + repository + "' ";
    run(
        "history",
        List.of("sh", "-c", git + "cat-file -e " + commit + "^{commit}"),
        "this clone has no commit " + commit + "; get the whole history: git fetch --unshallow");
    Path half = home.resolveSibling(commit + ".new");
    Workshop.delete(half);
    Files.createDirectories(half);
    Path archive = half.resolveSibling(commit + ".tar");
    run(
        "archive",
        List.of("sh", "-c", git + "archive -o '" + archive + "' " + commit),
        "git can't write " + archive);
    run("unpack", List.of("tar", "-xf", archive.toString(), "-C", half.toString()), "no tar");
    Files.delete(archive);
    Files.move(half, home, StandardCopyOption.ATOMIC_MOVE);
  }

  private void run(String name, List<String> command, String failure) {
    ServerProcess process = workshop.process("earlier-" + name, command);
    process.start();
    assertThat(process.endsWithin(BUILD_MAX)).as("an end of %s", process.describe()).isTrue();
    assertThat(process.awaitExit()).as("%s: %s", failure, process.describe()).isZero();
  }
}
