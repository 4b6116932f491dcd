package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import io.rafttsdb.testing.Executable;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.ServerProcess;
import java.io.File;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Clicks and types on the page of real nodes, by {@code ui/test}, which needs npm. */
@Nightly
class PageTest {

  private static final Duration START_MAX = Duration.ofMinutes(5);
  private static final Duration TEST_MAX = Duration.ofMinutes(15);

  @RegisterExtension final Workshop workshop = new Workshop();

  private String browser;
  private Path launcher;

  @BeforeEach
  void findPrograms() {
    browser = BrowserTest.browserOrSkip();
    launcher = Path.of(CommandLineTest.launcher());
    if (Executable.onPath("npm").path().isEmpty()) {
      abort("no npm on the PATH, which brings what clicks and types");
    }
  }

  @Test
  void everythingOnThePageWorksWithLiveData() throws Exception {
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

    assertPass("*", "NODE=http://127.0.0.1:" + port);
  }

  @Test
  void theCommandsThatThePageOffersDoOnlyWhatTheySay() throws Exception {
    Path folder = workshop.directory().resolve("cluster");
    List<Integer> ports = Stream.generate(() -> workshop.ports().nextWith(1000)).limit(3).toList();
    List<String> init = new ArrayList<>(List.of("init", "--out=" + folder));
    ports.forEach(port -> init.add("node" + port + "=127.0.0.1:" + port));
    String _ = ServerProcess.outputOf(NodeProcess.command(init));
    List<ServerProcess> nodes = ports.stream().map(port -> node(folder, "node" + port)).toList();
    nodes.forEach(ServerProcess::start);
    URI probe = URI.create("http://127.0.0.1:" + ports.getFirst() + "/-/ready");
    nodes
        .getFirst()
        .await(
            "it is ready",
            START_MAX,
            () -> ((HttpURLConnection) probe.toURL().openConnection()).getResponseCode() == 200);

    assertPass(
        "secured",
        "NODE=https://127.0.0.1:" + ports.getFirst(),
        "CLUSTER=" + folder,
        "NODE_EXTRA_CA_CERTS=" + folder.resolve("prometheus/raft-tsdb-ca.crt"),
        "PATH=" + launcher.getParent() + File.pathSeparator + System.getenv("PATH"));
  }

  private ServerProcess node(Path folder, String name) {
    String config = "--config=" + folder.resolve(name).resolve("node.conf");
    return workshop.process(name, NodeProcess.command(List.of("server", config)));
  }

  private void assertPass(String tests, String... environment) throws Exception {
    List<String> command = new ArrayList<>(List.of("env", "CHROMIUM=" + browser));
    command.addAll(List.of(environment));
    command.addAll(List.of("bash", "" + launcher.resolveSibling("ui/test/run"), tests));
    ServerProcess page = workshop.process("page", command);
    page.start();
    assertThat(page.endsWithin(TEST_MAX)).as("an end of %s", page.describe()).isTrue();
    assertThat(page.awaitExit()).as(page.describe()).isZero();
  }
}
