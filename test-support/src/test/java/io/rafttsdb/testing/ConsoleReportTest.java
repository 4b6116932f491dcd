package io.rafttsdb.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

final class ConsoleReportTest {

  private static final String REPEAT =
      "A test failed. To repeat it: PROMETHEUS_HOME=/opt/prometheus"
          + " ./raft-tsdb test -pl :node -am -Drafttsdb.rows='a|b' -Dtest=";

  static final class FailsForOneSeed {
    @SeededTest(value = 2, regressions = 9_876_543_210L)
    void check(long seed) {
      assertThat(seed).isNotEqualTo(9_876_543_210L);
    }
  }

  static final class FailsInItsSetUp {
    @BeforeAll
    static void start() {
      fail("does not start");
    }

    @Test
    void check() {
      fail("not reached");
    }
  }

  static final class LacksAProgram {
    @SeededTest(8)
    void check(long seed) {
      assumeTrue(seed < 0, "no promtool");
    }
  }

  @Test
  void aFailedSeedIsRepeatedAlone() {
    assertThat(report(FailsForOneSeed.class))
        .containsExactly(
            REPEAT
                + "'%s#check' -Dtest.scope=all -Dtest.seed=9876543210..9876543210"
                    .formatted(FailsForOneSeed.class.getName()));
  }

  @Test
  void aFailedSetUpRepeatsItsClassWithTheSeedOfTheRun() {
    assertThat(report(FailsInItsSetUp.class))
        .containsExactly(
            REPEAT + "'" + FailsInItsSetUp.class.getName() + "' -Dtest.scope=all -Dtest.seed=7");
  }

  @Test
  void aSkippedTestGivesItsReasonOnce() {
    assertThat(report(LacksAProgram.class))
        .containsExactly("Skipped " + LacksAProgram.class.getName() + "#check: no promtool");
  }

  private static List<String> report(Class<?> tests) {
    Properties properties = new Properties();
    properties.putAll(Map.of("test.module", "node", "test.scope", "all", "test.seed", "7"));
    properties.putAll(Map.of("rafttsdb.rows", "a|b", "user.name", "nobody"));
    List<String> lines = new ArrayList<>();
    LauncherFactory.create(
            LauncherConfig.builder().enableTestExecutionListenerAutoRegistration(false).build())
        .execute(
            LauncherDiscoveryRequestBuilder.request().selectors(selectClass(tests)).build(),
            new ConsoleReport(
                properties,
                Map.of("PROMETHEUS_HOME", "/opt/prometheus", "TOKEN", "secret"),
                lines::add));
    return lines;
  }
}
