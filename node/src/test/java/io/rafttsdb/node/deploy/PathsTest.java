package io.rafttsdb.node.deploy;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.client.WriteOutcome;
import io.rafttsdb.node.NodesInProcess;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedMethod;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The paths in docs/replication.md are those of a running node, and stay short. The flight recorder
 * notes the call stack wherever a path ends or passes to another thread; the classes on these
 * stacks are the path.
 */
final class PathsTest {

  private static final String OURS = "io.rafttsdb.";

  /** Stacks count from one of the classes {@code from} down to one of the methods {@code to}. */
  private record Ends(Set<String> from, List<String> to) {}

  private static final Ends WRITE =
      new Ends(
          Set.of("WriteEndpoint", "WriteBatcher", "TsdbStateMachine"),
          List.of(
              "node.ingest.RequestDecoder::decode",
              "raft.WriteBatcher::append",
              "raft.RaftGroupClient::submit",
              "storage.head.MemSeries::append"));

  private static final Ends QUERY =
      new Ends(
          Set.of("QueryEndpoint"),
          List.of(
              "promql.parse.Parser::parse",
              "raft.ShardReplica::awaitReadable",
              "storage.head.HeadQuerier::select",
              "storage.shard.part.BlocksView::merge",
              "storage.chunk.XorReader::next"));

  @TempDir Path directory;
  private int queries;

  @Test
  void aWritePassesAtMostFourteenClassesAndARangeQueryTwenty() throws Exception {
    try (NodesInProcess nodes =
        new NodesInProcess(directory, 1, "storage.min-block-duration = 2s")) {
      nodes.startAll();
      long nowS = System.currentTimeMillis() / 1000;
      for (long timeS = nowS - 8; timeS < nowS; timeS++) {
        var _ = write(nodes, timeS);
      }

      assertThat(passed(WRITE, () -> write(nodes, nowS)))
          .containsExactlyInAnyOrderElementsOf(listed("Path of a write"))
          .hasSizeLessThanOrEqualTo(14);
      await("a query reads the series from the Head and from a block")
          .atMost(NodesInProcess.LIMIT)
          .untilAsserted(() ->
              assertThat(passed(QUERY, () -> query(nodes, nowS)))
                  .containsExactlyInAnyOrderElementsOf(listed("Path of a query"))
                  .hasSizeLessThanOrEqualTo(20));
    }
  }

  private static WriteOutcome write(NodesInProcess nodes, long timeS) throws Exception {
    WriteOutcome outcome = nodes.write(0, "m", timeS * 1000, 1, NodesInProcess.LIMIT);
    assertThat(outcome).isInstanceOf(WriteOutcome.Acknowledged.class);
    return outcome;
  }

  /** Never the same, so that no earlier result is reused. */
  private String query(NodesInProcess nodes, long endS) throws Exception {
    String query = URLEncoder.encode("sum by (l" + queries++ + ") (rate(m[5m]))", UTF_8);
    String range = "&step=1&start=" + (endS - 8) + "&end=" + endS;
    return nodes.get(0, "/api/v1/query_range?query=" + query + range).body();
  }

  private Set<String> passed(Ends ends, Callable<?> request) throws Exception {
    Path file = directory.resolve("stacks.jfr");
    try (Recording recording = new Recording()) {
      recording
          .enable("jdk.MethodTrace")
          .with("filter", OURS + String.join(";" + OURS, ends.to))
          .withThreshold(Duration.ZERO)
          .withStackTrace();
      recording.start();
      var _ = request.call();
      var _ = request.call(); // a call is noted when it returns, which may be after the answer
      recording.dump(file);
    }
    Set<String> passed = new TreeSet<>();
    for (RecordedEvent call : RecordingFile.readAllEvents(file)) {
      List<String> stack = stack(call);
      stack.subList(0, stack.indexOf(stack.getLast()) + 1).stream()
          .dropWhile(name -> !ends.from.contains(name))
          .forEach(passed::add);
    }
    return passed;
  }

  /** The files of ours on a call's stack, outermost first. */
  private static List<String> stack(RecordedEvent call) {
    List<RecordedMethod> methods =
        new ArrayList<>(List.of(call.<RecordedMethod>getValue("method")));
    call.getStackTrace().getFrames().forEach(frame -> methods.add(frame.getMethod()));
    return methods.reversed().stream()
        .map(method -> method.getType().getName())
        .filter(name -> name.startsWith(OURS))
        .map(name -> name.replaceAll("\\$.*", "").replaceAll(".*\\.", ""))
        .toList();
  }

  private static List<String> listed(String heading) {
    String page = DeployFiles.text("../docs/replication.md");
    int start = page.indexOf("## " + heading);
    return Pattern.compile("^\\| `(\\w+)` \\|", Pattern.MULTILINE)
        .matcher(page.substring(start, page.indexOf("\n## ", start)))
        .results()
        .map(row -> row.group(1))
        .toList();
  }
}
