package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.rafttsdb.testing.Executable;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.ServerProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Clicks and types on the page of a demo's node, by {@code ui/test}, which needs npm. */
@Nightly
class PageTest {

  private static final Duration START_MAX = Duration.ofMinutes(5);
  private static final Duration TEST_MAX = Duration.ofMinutes(15);

  @RegisterExtension final Workshop workshop = new Workshop();

  @Test
  void everythingOnThePageWorksWithLiveData() throws Exception {
    String browser = BrowserTest.browserOrSkip();
    Path launcher = Path.of(CommandLineTest.launcher());
    if (Executable.onPath("npm").path().isEmpty()) {
      abort("no npm on the PATH, which brings what clicks and types");
    }
    int port = workshop.ports().nextWith(1, 2, 1000, 1001, 1002);
    ServerProcess demo =
        workshop.process(
            "demo",
            List.of(
                launcher.toString(),
                "demo",
                "--port",
                "" + port,
                "--data",
                "" + workshop.directory().resolve("data")));
    demo.start();
    demo.awaitOutput("remote_write", START_MAX);

    ServerProcess page =
        workshop.process(
            "page",
            List.of(
                "env",
                "NODE=http://127.0.0.1:" + port,
                "CHROMIUM=" + browser,
                "bash",
                launcher.resolveSibling("ui").resolve("test").resolve("run").toString()));
    page.start();
    assertThat(page.endsWithin(TEST_MAX)).as("an end of %s", page.describe()).isTrue();
    assertThat(page.awaitExit()).as(page.describe()).isZero();
  }
}
