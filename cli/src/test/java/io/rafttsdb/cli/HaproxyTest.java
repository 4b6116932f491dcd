package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.ShardCounts;
import io.rafttsdb.testing.Executable;
import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.ServerProcess;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The real HAProxy, with the configuration that {@code init} writes. */
@Slow
final class HaproxyTest {

  private static final Duration LIMIT = Duration.ofSeconds(60);

  @TempDir private Path directory;
  private final Set<String> ready = ConcurrentHashMap.newKeySet();

  @Test
  void nodesThatAreNotReadyGetRequestsOnlyIfNoneIs() throws Exception {
    Path program = Executable.onPath("haproxy").from("Debian: haproxy").orSkip();
    List<Integer> ports = FreePorts.take(4);
    InitPlan plan =
        new InitPlan(
            List.of(
                InitPlan.member("a", "127.0.0.1:" + ports.get(0)),
                InitPlan.member("b", "127.0.0.1:" + ports.get(1)),
                InitPlan.member("dead", "127.0.0.1:" + ports.get(2))),
            null,
            ShardCounts.DEFAULT,
            Map.of());
    int front = ports.get(3);
    Path config = directory.resolve("haproxy.cfg");
    Files.writeString(config, InitTemplates.haproxy(plan, Address.parse("127.0.0.1:" + front)));
    ready.add("a");
    List<HttpServer> nodes = List.of(node("a", ports.get(0)), node("b", ports.get(1)));
    try (ServerProcess haproxy =
        new ServerProcess(
            "haproxy", List.of("" + program, "-db", "-f", "" + config), directory.resolve("log"))) {
      haproxy.start();
      haproxy.await("only the ready node", LIMIT, () -> answering(front).equals(Set.of("a")));
      ready.clear();
      haproxy.await("all that run", LIMIT, () -> answering(front).equals(Set.of("a", "b")));
      ready.add("b");
      haproxy.await("only the ready node", LIMIT, () -> answering(front).equals(Set.of("b")));
      assertThat(haproxy.output()).doesNotContain("config :");
    } finally {
      nodes.forEach(node -> node.stop(0));
    }
  }

  /** Answers the probes as a node does, and anything else with its name. */
  private HttpServer node(String name, int port) throws IOException {
    HttpServer node =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    node.createContext(
        "/",
        exchange -> {
          boolean fails =
              exchange.getRequestURI().getPath().equals("/-/ready") && !ready.contains(name);
          exchange.sendResponseHeaders(fails ? 503 : 200, name.length());
          exchange.getResponseBody().write(name.getBytes(UTF_8));
          exchange.close();
        });
    node.start();
    return node;
  }

  private static Set<String> answering(int port) throws IOException {
    Set<String> names = new HashSet<>();
    for (int i = 0; i < 6; i++) {
      try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
        socket.getOutputStream().write("GET /name HTTP/1.0\r\n\r\n".getBytes(UTF_8));
        String answer = new String(socket.getInputStream().readAllBytes(), UTF_8);
        names.add(answer.substring(answer.lastIndexOf('\n') + 1));
      }
    }
    return names;
  }
}
