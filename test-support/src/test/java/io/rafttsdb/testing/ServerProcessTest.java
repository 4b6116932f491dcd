package io.rafttsdb.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Integration
final class ServerProcessTest {

  @Test
  void aCommandThatFailsShowsItsOutput() {
    assertThatThrownBy(() -> ServerProcess.outputOf(List.of("sh", "-c", "echo no >&2; exit 3")))
        .hasMessageContaining("exited with 3: no");
  }

  @Test
  void aWaitFailsIfItsConditionHangsOrTheProcessExits(@TempDir Path directory) {
    try (ServerProcess cat = new ServerProcess("cat", List.of("cat"), directory.resolve("log"))) {
      cat.start();
      assertThatThrownBy(() ->
              cat.await("never", Duration.ofMillis(300), new CompletableFuture<Boolean>()::get))
          .hasMessageStartingWith("not within");

      Thread.currentThread().interrupt();
      cat.kill();
      assertThat(Thread.interrupted()).isTrue();
      assertThatThrownBy(() -> cat.await("never", Duration.ofMinutes(1), () -> false))
          .hasMessageStartingWith("exited with code 137");
    }
  }
}
