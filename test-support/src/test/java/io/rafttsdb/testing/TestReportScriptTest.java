package io.rafttsdb.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code .mvn/test-report} makes of Maven's output. */
final class TestReportScriptTest {

  @TempDir Path directory;

  private Bash report(String arguments, String maven) throws Exception {
    Files.writeString(directory.resolve("maven"), maven);
    Bash report = Bash.run(directory, "\"$TOP/.mvn/test-report\" out/log <maven " + arguments);
    assertThat(directory.resolve("out/log")).hasContent(maven);
    return report;
  }

  @Test
  void aGreenRunShowsProgressSkipsAndTotals() throws Exception {
    Bash report =
        report(
            "",
            """
            [INFO] ----------< io.rafttsdb:wire >----------
            [INFO] Running a.ATest
            Skipped a.ATest#one: no promtool
            [WARNING] Tests run: 3, Failures: 0, Errors: 0, Skipped: 1, Time elapsed: 1 s -- in a.ATest
            [WARNING] Tests run: 3, Failures: 0, Errors: 0, Skipped: 1
            [INFO] Tests run: 4, Failures: 0, Errors: 0, Skipped: 0
            [INFO] BUILD SUCCESS
            """);

    assertThat(report.exitCode()).isZero();
    assertThat(report.output())
        .contains("module wire", "no promtool")
        .doesNotContain("[")
        .endsWith("6 passed, 0 failed, 1 skipped\n");
  }

  @Test
  void aFailureShowsItsCauseEvenIfMavenIgnoresIt() throws Exception {
    String cause =
        """
        [ERROR] a.ATest.one -- Time elapsed: 1 s <<< FAILURE!
        expected: 1 but was: 2
        \tat a.ATest.one(ATest.java:9)
        """;

    Bash report =
        report(
            "",
            cause
                + "[ERROR] Tests run: 3, Failures: 1, Errors: 1, Skipped: 0\n[INFO] BUILD SUCCESS\n");

    assertThat(report.exitCode()).isOne();
    assertThat(report.output()).contains(cause).endsWith("1 passed, 2 failed, 0 skipped\n");
  }

  @Test
  void aNameThatMatchesNoTestIsAnError() throws Exception {
    assertThat(report("-DskipTests", "[INFO] BUILD SUCCESS\n").exitCode()).isZero();
    assertThat(report("-Dtest=Misspelt", "[INFO] BUILD SUCCESS\n").exitCode()).isOne();
  }
}
