package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.wire.Snappy;
import io.rafttsdb.wire.WriteMessage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Nodes in this process, and what tests of imports do with them. Commands go to the first, or the
 * one {@link #asked}.
 */
final class ImportCluster implements AutoCloseable {

  static final long HOUR_MS = Duration.ofHours(1).toMillis();

  /** About ten days ago, where one of the 32-hour blocks of an imported text begins. */
  private static final long START_MS =
      (System.currentTimeMillis() / HOUR_MS / 32 - 7) * 32 * HOUR_MS;

  final NodesInProcess nodes;
  int asked;
  private final Path directory;
  private final int size;

  ImportCluster(Path directory, int size, String configuration) throws Exception {
    this.directory = directory;
    this.size = size;
    String common = "admin-api = true, storage.free-bytes-margin = 1MiB\n";
    this.nodes = new NodesInProcess(directory, size, common + configuration);
    nodes.startAll();
    await().atMost(NodesInProcess.LIMIT).until(() -> nodes.get(0, "/-/ready").statusCode() == 200);
  }

  static Instant time(int hour) {
    return Instant.ofEpochMilli(START_MS + hour * HOUR_MS);
  }

  /** Writes a file with one sample an hour, whose value is the hour, and returns its path. */
  String text(String series, int fromHour, int count) throws IOException {
    return file(
        IntStream.range(fromHour, fromHour + count)
            .mapToObj(hour -> series + " " + hour + " " + time(hour).toEpochMilli())
            .toList());
  }

  /** Writes a file with one old sample each for some series, whose values count from 0. */
  String series(String metric, int count) throws IOException {
    return file(lines(metric, count, time(0).toEpochMilli()));
  }

  /** Writes such samples to the Head. */
  void write(String metric, int count) throws Exception {
    byte[] body =
        (String.join("\n", lines(metric, count, System.currentTimeMillis())) + "\n")
            .getBytes(UTF_8);
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() -> {
          var answer =
              nodes.post(0, "/api/v1/import/prometheus", body, "Content-Type", "text/plain");
          assertThat(answer.statusCode()).as(answer.body()).isEqualTo(204);
        });
  }

  /** Writes such samples with an exemplar each. */
  void writeTraced(String metric, int count) throws Exception {
    WriteMessage message = new WriteMessage();
    long nowMs = System.currentTimeMillis();
    for (int i = 0; i < count; i++) {
      message.beginSeries();
      message.label("__name__", metric);
      message.label("i", "" + i);
      message.sample(nowMs, Double.doubleToRawLongBits(i));
      message.beginExemplar();
      message.exemplarLabel("trace_id", "t" + i);
      message.endExemplar(nowMs, Double.doubleToRawLongBits(i));
      message.endSeries();
    }
    byte[] plain = message.build();
    byte[] body = new Snappy().compress(plain, plain.length);
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> nodes.post(0, "/api/v1/write", body).statusCode() == 204);
  }

  String exemplars(String metric) throws Exception {
    return nodes.get(asked, "/api/v1/query_exemplars?query=" + metric).body();
  }

  private static List<String> lines(String metric, int count, long timeMs) {
    return IntStream.range(0, count)
        .mapToObj(i -> metric + "{i=\"" + i + "\"} " + i + " " + timeMs)
        .toList();
  }

  String file(List<String> lines) throws IOException {
    return Files.write(Files.createTempFile(directory, "samples", ".prom"), lines).toString();
  }

  Program.Run run(String... arguments) {
    Stream<String> url = Stream.of("--url", nodes.uri(asked, "").toString());
    return Program.run(Stream.concat(Stream.of(arguments), url).toArray(String[]::new));
  }

  String ran(String... arguments) {
    return output(ExitCode.OK, arguments);
  }

  String failed(String... arguments) {
    return output(ExitCode.NOT_DONE, arguments);
  }

  private String output(int exitCode, String... arguments) {
    Program.Run run = run(arguments);
    assertThat(run.exitCode()).as(run.out() + run.err()).isEqualTo(exitCode);
    return run.out();
  }

  /** The values of the selected series, in the order of time. */
  List<String> values(String selector) {
    return ran("export", selector)
        .lines()
        .filter(line -> !line.startsWith("#"))
        .map(line -> line.split(" ", -1)[1])
        .toList();
  }

  /** {@code sizeBytes} is 0 while the block is being built. */
  record Block(String ulid, @JsonRecords.MayBeAbsent long sizeBytes) {}

  private record Blocks(List<Block> blocks) {}

  /** The blocks of the first shard. */
  List<Block> blocks() throws Exception {
    String body = nodes.get(0, "/api/v1/cluster/blocks").body();
    return JsonRecords.read(body, Blocks.class).blocks;
  }

  Path directoryOf(int node, String block) {
    return nodes.dataOf(node).resolve("shard-0/blocks").resolve(block);
  }

  boolean isOnAllNodes(String block) {
    return IntStream.range(0, size).allMatch(node -> Files.exists(directoryOf(node, block)));
  }

  /** Flips a bit of the last chunk in place, and so in all hard links too. */
  void damage(int node, String block) throws IOException {
    Path file = directoryOf(node, block).resolve("chunks/000001");
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - 6] ^= 1;
    Files.write(file, bytes, StandardOpenOption.WRITE);
  }

  static void copy(Path from, Path to) throws IOException {
    Files.createDirectories(to.resolveSibling("."));
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(from.relativize(file)));
      }
    }
  }

  @Override
  public void close() {
    nodes.close();
  }
}
