package io.rafttsdb.jepsen;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import com.sun.net.httpserver.HttpServer;
import io.rafttsdb.testing.Executable;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.ServerProcess;
import io.rafttsdb.testing.Slow;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The page of a node in a real browser, without anything else. {@link PageTest} clicks and types.
 */
@Slow
class BrowserTest {

  /** Of the page's own clock, which goes on at once while nothing is under way. */
  private static final int PAGE_TIME_MS = 4000;

  @RegisterExtension final Workshop workshop = new Workshop();

  static String browserOrSkip() {
    return Stream.of("chromium", "chromium-browser", "google-chrome")
        .flatMap(name -> Executable.onPath(name).path().stream())
        .findFirst()
        .map(Path::toString)
        .orElseGet(() -> abort("no chromium on the PATH (Debian: chromium)"));
  }

  private static boolean isRoot() {
    return "root".equals(System.getProperty("user.name"));
  }

  private String shown(String name, String url) {
    ServerProcess browser =
        workshop.process(
            name,
            List.of(
                browserOrSkip(),
                "--headless",
                isRoot() ? "--no-sandbox" : "--no-first-run", // root's does not start otherwise
                "--disable-gpu",
                "--disable-background-networking",
                "--disable-dev-shm-usage",
                "--user-data-dir=" + workshop.directory().resolve(name),
                "--virtual-time-budget=" + PAGE_TIME_MS,
                "--dump-dom",
                url));
    browser.start();
    assertThat(browser.awaitExit()).as(browser.describe()).isZero();
    return browser.output();
  }

  @Test
  @Nightly
  void thePageShowsTheNodesAndWhoIsDown() throws Exception {
    String _ = browserOrSkip();
    Cluster cluster = workshop.cluster(3).start();
    NodeProcess leader = cluster.awaitLeader();
    NodeProcess asked = cluster.others(leader).getFirst();
    assertThat(shown("browser", asked.http() + "/#cluster"))
        .contains("All 3 nodes answer")
        .contains("node1<span> ", "node2<span> ", "node3<span> ", "<span> leads</span>")
        .contains("None yet: all samples are in the Head");

    NodeProcess dead = cluster.others(leader).getLast();
    dead.kill();
    assertThat(shown("browser-later", asked.http() + "/#cluster"))
        .contains(dead.name() + " does not answer", "<span> does not answer</span>");
  }

  /** The same form gets through from a listed origin, which shows that the browser has sent it. */
  @Test
  void theFormOfAnotherSiteChangesNothing() throws Exception {
    String _ = browserOrSkip();
    HttpServer site =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    AutoCloseable _ = workshop.use(() -> site.stop(0));
    String listed = "http://127.0.0.1:" + site.getAddress().getPort();
    NodeProcess node =
        workshop.cluster(1, "allowed-origins = [\"" + listed + "\"]").start().node(1);
    String settings = node.http() + "/api/v1/cluster/settings";
    byte[] page =
        ("<form method=post action='"
                + settings
                + "'><input name=retention_time value=77d></form><script>document.forms[0].submit()</script>")
            .getBytes(UTF_8);
    site.createContext(
        "/",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().add("Content-Type", "text/html");
            exchange.sendResponseHeaders(200, page.length);
            exchange.getResponseBody().write(page);
          }
        });
    site.start();

    assertThat(shown("other", listed.replace("127.0.0.1", "localhost")))
        .contains("a page of another site");
    assertThat(shown("typed", settings)).contains("\"retention_time\" : \"15d\"");
    assertThat(shown("listed", listed)).contains("\"retention_time\" : \"77d\"");
  }
}
