package io.rafttsdb.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** {@code .ci/nightly} with two stages, of which the second does what {@code $SECOND} says. */
@Slow
@EnabledOnOs(OS.LINUX)
final class NightlyScriptTest {

  private static final String COMMIT =
      "git -c user.name=test -c user.email=test@example.org commit -q --no-gpg-sign --allow-empty -m change";

  @TempDir Path clone;

  @BeforeEach
  void makeTheClone() throws Exception {
    assumeTrue(Bash.run(clone, "command -v git").exitCode() == 0, "git is not on the PATH");
    run(
        0,
        """
        mkdir .ci
        cp "$TOP"/.ci/{nightly,limit} .ci
        cat >.ci/stage <<'END'
        #!/bin/sh
        [ "$1" != --list ] || exec printf 'first  one\\nsecond another\\n'
        echo "$1 $2" >>target/started
        [ "$1" = first ] || $SECOND
        END
        chmod +x .ci/stage
        echo target >.gitignore
        git init -q
        git add .
        """
            + COMMIT);
  }

  private String run(int exitCode, String script) throws Exception {
    Bash run = Bash.run(clone, script);
    assertThat(run.exitCode()).as(run.output()).isEqualTo(exitCode);
    return run.output();
  }

  private List<String> started() throws Exception {
    return Files.readAllLines(clone.resolve("target/started"));
  }

  @Test
  void itResumesAndRepeatsWithOtherSeeds() throws Exception {
    run(0, ".ci/nightly --seed 7 first");
    assertThat(run(1, ".ci/nightly --table")).containsPattern("second .* NOT RUN");
    assertThat(run(0, ".ci/nightly --seed 8")).containsPattern("first +\\w{8} +7 .* passed");
    assertThat(started()).containsExactly("first 7", "second 8");

    run(0, ".ci/nightly --repeat 2");
    assertThat(started()).hasSize(4).doesNotHaveDuplicates();
  }

  @Test
  void aSkippedCheckIsNoPass() throws Exception {
    run(0, ".ci/nightly");
    assertThat(run(1, "SECOND='echo skipped: no helm' .ci/nightly first second"))
        .endsWith("SKIPPED\n    skipped: no helm\n1 passed, 0 failed, 1 skipped\n");
    run(0, ".ci/nightly");
  }

  @Test
  void onlyAnotherCommitMendsAFailure() throws Exception {
    run(1, "SECOND=false .ci/nightly --seed 7 second");
    assertThat(run(1, ".ci/nightly second")).endsWith("0 passed, 1 failed, 0 skipped\n");
    run(1, ".ci/nightly --seed 8 second");

    run(0, COMMIT + "; .ci/nightly second");
    assertThat(started()).containsExactly("second 7", "second 7", "second 8", "second 7");
  }

  @Test
  void aPassCountsOnlyForItsSources() throws Exception {
    run(0, "echo more >>.gitignore; .ci/nightly");

    assertThat(run(1, "git checkout -q .; .ci/nightly --table")).contains("on another commit");
    assertThat(run(1, "SECOND='touch new' .ci/nightly")).contains("the checkout has changed");
  }
}
