package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Properties;
import org.junit.jupiter.api.Test;

final class StartupCacheTest {

  @Test
  void onlyACacheThatTheJvmDroppedIsReported() {
    Properties system = new Properties();
    system.setProperty("java.vm.info", "mixed mode");
    assertThat(ServerCommand.unusedCacheWarning(system)).isEmpty();

    system.setProperty("rafttsdb.startup.cache", "a.aot");
    assertThat(ServerCommand.unusedCacheWarning(system).orElseThrow()).contains("a.aot is unused");

    system.setProperty("java.vm.info", "mixed mode, sharing");
    assertThat(ServerCommand.unusedCacheWarning(system)).isEmpty();
  }
}
