package io.rafttsdb.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** What {@code deploy/package/release} refuses, in a clone of version 1.2.3 whose build fails. */
@Slow
@EnabledOnOs(OS.LINUX)
final class ReleaseScriptTest {

  private static final String COMMIT =
      "git -c user.name=test -c user.email=test@example.org commit -qa --no-gpg-sign --allow-empty -m change\n";
  private static final String BUILT = "the build has begun";
  private static final int BUILD_FAILED = 1;
  private static final int REFUSED = 2;

  @TempDir Path clone;

  @BeforeEach
  void makeTheClone() throws Exception {
    assumeTrue(
        Bash.run(clone, "command -v git && command -v python3").exitCode() == 0,
        "git or python3 is not on the PATH");
    Bash made =
        Bash.run(
            clone,
            """
            mkdir -p deploy/package deploy/helm/raft-tsdb client example
            cp "$TOP"/deploy/package/release deploy/package
            printf '<version>%s</version>\\n' 1.2.3 9 | tee pom.xml >client/pom.xml
            printf '<version>1</version>\\n<raft-tsdb.version>1.2.3</raft-tsdb.version>\\n' >example/pom.xml
            printf 'version: 1.2.3\\nappVersion: "1.2.3"\\n' >deploy/helm/raft-tsdb/Chart.yaml
            printf '#!/bin/sh\\necho the build has begun; ls; exit 1\\n' >raft-tsdb
            chmod +x raft-tsdb
            echo target >.gitignore
            git init -q
            git config tag.gpgSign false
            git add .
            """
                + COMMIT);
    assertThat(made.exitCode()).as(made.output()).isZero();
  }

  private String releaseAfter(String script, int exitCode) throws Exception {
    Bash run = Bash.run(clone, script + "\ndeploy/package/release target/out");
    assertThat(run.exitCode()).as(run.output()).isEqualTo(exitCode);
    return run.output();
  }

  @Test
  void onlyTheCommitIsBuiltAndAFailureLeavesNothing() throws Exception {
    assertThat(releaseAfter("mkdir target; git tag v1.2.3", BUILD_FAILED))
        .contains(BUILT, "pom.xml")
        .doesNotContain("trial", "\ntarget\n");
    assertThat(clone.resolve("target/out")).isEmptyDirectory();
  }

  @Test
  void changesThatAreNotCommittedAreRefused() throws Exception {
    assertThat(releaseAfter("touch New.java", REFUSED)).contains("not committed", "?? New.java");
    assertThat(releaseAfter("rm New.java; echo >>pom.xml", REFUSED)).contains("M pom.xml");
  }

  @Test
  void theTagMustBeThatOfTheVersionAndOnThisCommit() throws Exception {
    assertThat(releaseAfter("git tag v1.2.4", REFUSED))
        .contains("has the tag v1.2.4, but the poms and the chart have 1.2.3");
    assertThat(releaseAfter("git tag v1.2.3\n" + COMMIT, REFUSED))
        .contains("v1.2.3 is on another commit");
  }

  @Test
  void aSnapshotIsBuiltForTrialButNeverTagged() throws Exception {
    String snapshot = "git grep -lF 1.2.3 | xargs sed -i s/1.2.3/1.2.3-SNAPSHOT/\n" + COMMIT;

    assertThat(releaseAfter(snapshot, BUILD_FAILED)).contains("for trial", BUILT);
    assertThat(releaseAfter("git tag v1.2.3-SNAPSHOT", REFUSED)).contains("development version");
  }

  @Test
  void everyPomAndTheChartMustHaveTheVersion() throws Exception {
    String chart = "sed -i /^app/s/3/4/ deploy/helm/raft-tsdb/Chart.yaml\n";

    assertThat(releaseAfter(chart + COMMIT, REFUSED))
        .contains("appVersion in deploy/helm/raft-tsdb/Chart.yaml is 1.2.4");
    assertThat(releaseAfter("sed -i s/3/5/ example/pom.xml\n" + COMMIT, REFUSED))
        .contains("example/pom.xml is 1.2.5, but pom.xml has 1.2.3");
    assertThat(releaseAfter("sed -i s/3/6/ client/pom.xml\n" + COMMIT, REFUSED))
        .contains("client/pom.xml is 1.2.6");
  }

  @Test
  void filesInTheDirectoryAreLeftAlone() throws Exception {
    assertThat(releaseAfter("mkdir -p target/out; echo mine >target/out/file", REFUSED))
        .contains("not an empty directory");
    assertThat(clone.resolve("target/out/file")).hasContent("mine");
  }
}
