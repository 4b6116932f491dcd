package io.rafttsdb.node.overload;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.JavaCommand;
import io.rafttsdb.testing.ServerProcess;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A single node in a JVM of its own, which exits as soon as it runs out of memory. */
final class NodeProcess implements AutoCloseable {

  /** Longer than any of the node's own time limits. */
  static final Duration TIMEOUT = Duration.ofSeconds(150);

  /** The class path of the node; another one shows what the table does to another version. */
  private static final String CLASS_PATH =
      System.getProperty("rafttsdb.heap.classpath", System.getProperty("java.class.path"));

  /** The rest of a reply is read and dropped. */
  private static final int KEPT_BYTES_MAX = 4 << 20;

  /** A larger body waits for "100 Continue", since the node does not read what it refuses. */
  private static final int UNANNOUNCED_BYTES_MAX = 64 << 20;

  private static final Duration POLL_PERIOD = Duration.ofMillis(25);

  /** They are made only while their directory exists. */
  private static final String SCHEDULED_BACKUPS = "backup { directory = scheduled, interval = 1s }";

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final Path log;
  private final int port;
  private final ServerProcess process;

  record Reply(int status, String type, String text) {

    boolean isOtlpRefusal() {
      return type.equals(Request.PROTOBUF) && text.startsWith("\n");
    }
  }

  NodeProcess(Path directory, Setup setup) throws IOException {
    List<Integer> ports = FreePorts.take(2);
    this.port = ports.getFirst();
    this.log = directory.resolve("node.log");
    Files.writeString(
        directory.resolve("node.conf"),
        """
        raft-tsdb {
          http-address = "127.0.0.1:%d"
          raft-address = "127.0.0.1:%d"
          admin-api = true
          enable-feature = "promql-experimental-functions,promql-binop-fill-modifiers,\
        promql-extended-range-selectors"
          storage.free-bytes-margin = 64MiB
          storage.head-bytes-max = %dMiB
          storage.background-bytes-per-second = 100GiB
          self-monitoring.enabled = false
          %s
        }
        """
            .formatted(
                port,
                ports.getLast(),
                setup.headMebibytes,
                setup == Setup.CHURN ? SCHEDULED_BACKUPS : ""));
    List<String> options =
        List.of(
            "-Xmx" + setup.heapMebibytes + "m",
            "-Xms" + setup.heapMebibytes + "m",
            "-XX:+UseG1GC",
            "-XX:+ExitOnOutOfMemoryError",
            "-XX:ActiveProcessorCount=2",
            "-XX:TieredStopAtLevel=1",
            "-XX:ParallelGCThreads=1",
            "-cp",
            CLASS_PATH);
    List<String> command = JavaCommand.raftTsdb(options, "server", "--config", "node.conf");
    this.process = new ServerProcess("node", command, log).in(directory).killedAtExit();
    process.start();
  }

  /** Waits until the node is ready, and asks it for its limits. */
  Limits awaitLimits() throws IOException, InterruptedException {
    waitUntil("the node is ready", () -> send(Request.get("/-/ready")).status() == 200);
    String refusal = send(Request.of("POST", "/api/v1/write").withZeros(1 << 10)).text();
    return new Limits(
        metric("raft_tsdb_read_memory_bytes_max"),
        metric("raft_tsdb_head_bytes_max"),
        Math.toIntExact(number(refusal, "at most (\\d+) bytes")),
        System.currentTimeMillis() / 1000 * 1000);
  }

  void waitUntil(String what, Callable<Boolean> condition) {
    await(what)
        .atMost(TIMEOUT)
        .pollDelay(Duration.ZERO)
        .pollInterval(POLL_PERIOD)
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .failFast("the node has exited", () -> !process.isRunning())
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(condition);
  }

  int port() {
    return port;
  }

  Reply send(Request request) throws IOException, InterruptedException {
    return send(request, TIMEOUT);
  }

  Reply send(Request request, Duration timeout) throws IOException, InterruptedException {
    HttpRequest.Builder builder =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + request.target()))
            .method(request.method(), request.body())
            .expectContinue(request.body().contentLength() > UNANNOUNCED_BYTES_MAX)
            .timeout(timeout);
    request.headers().forEach(builder::header);
    HttpResponse<InputStream> response = http.send(builder.build(), BodyHandlers.ofInputStream());
    try (InputStream body = response.body()) {
      String text = new String(body.readNBytes(KEPT_BYTES_MAX), ISO_8859_1);
      body.transferTo(OutputStream.nullOutputStream());
      return new Reply(
          response.statusCode(), response.headers().firstValue("Content-Type").orElse(""), text);
    }
  }

  /** Sends a request that has to succeed, and returns the reply's text. */
  String require(Request request) throws IOException, InterruptedException {
    Reply reply = send(request);
    assertThat(reply.status()).as("%s: %s", request.target(), reply.text()).isBetween(200, 299);
    return reply.text();
  }

  long metric(String name) throws IOException, InterruptedException {
    return number(require(Request.get("/metrics")), "(?m)^" + name + "(?:\\{.*})? (\\S+)");
  }

  /** A number in the node's status. */
  long status(String field) throws IOException, InterruptedException {
    return number(require(Request.get("/api/v1/cluster/status")), '"' + field + "\" : (\\d+)");
  }

  private static long number(String text, String pattern) {
    Matcher matcher = Pattern.compile(pattern).matcher(text);
    assertThat(matcher.find()).as("%s in %s", pattern, text).isTrue();
    return (long) Double.parseDouble(matcher.group(1));
  }

  Path backups() {
    return log.resolveSibling("data").resolve("backups");
  }

  Path scheduledBackups() {
    return log.resolveSibling("scheduled");
  }

  Duration cpuTime() {
    return cpuTime(process.handle());
  }

  static Duration cpuTime(ProcessHandle process) {
    return process.info().totalCpuDuration().orElse(Duration.ZERO);
  }

  /** Why the node has exited, with the end of its log; empty if it still runs after a moment. */
  String exitReason() {
    if (!process.endsWithin(Duration.ofSeconds(1))) {
      return "";
    }
    String lastLine = process.output().lines().reduce("", (_, line) -> line);
    return "the node exited with " + process.awaitExit() + ": " + lastLine;
  }

  @Override
  public void close() {
    process.close();
    http.shutdownNow();
  }
}
