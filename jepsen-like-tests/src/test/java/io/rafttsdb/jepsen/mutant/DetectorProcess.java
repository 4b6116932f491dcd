package io.rafttsdb.jepsen.mutant;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs a detector in a JVM of its own, with changed classes before the product's or without. */
final class DetectorProcess {

  /** Longer than any of them takes on a machine that does a lot else. */
  private static final Duration LIMIT = Duration.ofMinutes(8);

  /** What became of the tests. */
  enum Outcome {
    ALL_PASSED("no test fails"),
    ONE_FAILED("a test fails"),
    NEVER_ENDED("no end within " + LIMIT.toSeconds() + " s"),
    NO_HISTORY("it needs an earlier release, which a shallow clone or a source archive lacks"),
    DID_NOT_RUN("the tests did not run");

    private final String words;

    Outcome(String words) {
      this.words = words;
    }

    String words() {
      return words;
    }
  }

  /** How it ended, and after how long. */
  record Result(Outcome outcome, Duration took) {}

  private DetectorProcess() {}

  /**
   * Runs it.
   *
   * @param home the checkout, in which the tests look for its scripts
   * @param directory gets what the tests print, and their files until they end
   * @param classes come first on the class path; may be missing
   */
  static Result run(Detector detector, Path home, Path directory, Path classes)
      throws IOException, InterruptedException {
    Path files = Files.createDirectories(directory.resolve("tmp"));
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-ea",
                "-Xmx1g",
                "-XX:+UseSerialGC",
                "-XX:MetaspaceSize=256m", // else classes fill it, and a leader gives up in the
                // pause
                "-XX:TieredStopAtLevel=1",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Djava.io.tmpdir=" + files,
                "-Drafttsdb.workshop=" + files));
    detector.properties().forEach(property -> command.add("-D" + property));
    command.addAll(
        List.of(
            "-cp",
            classes + File.pathSeparator + System.getProperty("java.class.path"),
            SelectedTests.class.getName()));
    command.addAll(detector.tests());
    long start = System.nanoTime();
    Process process =
        new ProcessBuilder(command)
            .directory(home.toFile())
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("output.txt").toFile())
            .start();
    Outcome outcome;
    try {
      outcome =
          process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS)
              ? outcome(process.exitValue())
              : Outcome.NEVER_ENDED;
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly); // nodes, after a timeout
      process.destroyForcibly().waitFor();
    }
    return new Result(outcome, Duration.ofNanos(System.nanoTime() - start));
  }

  private static Outcome outcome(int exitCode) {
    return switch (exitCode) {
      case SelectedTests.ALL_PASSED -> Outcome.ALL_PASSED;
      case SelectedTests.ONE_FAILED -> Outcome.ONE_FAILED;
      case SelectedTests.NO_HISTORY -> Outcome.NO_HISTORY;
      default -> Outcome.DID_NOT_RUN;
    };
  }
}
