package io.rafttsdb.node.overload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.backup.AdminAnswer.Named;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.testing.Integration;
import io.rafttsdb.testing.Scope;
import io.rafttsdb.testing.Slow;
import io.rafttsdb.wire.Snappy;
import io.rafttsdb.wire.WriteMessage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * No query, write, rule or background work ends a node. Each row of a table asks a node with a
 * small heap for ten times what fits, alone and eight at once. Each client gets its answer or a
 * refusal that names the limit, and the node answers {@code /-/healthy} and a small query
 * meanwhile.
 *
 * <p>A few rows run by default, all at night, and those whose name contains a match of a regular
 * expression with {@code -Drafttsdb.heap.rows=REGEX}. {@code -Drafttsdb.heap.pods=N} sets the
 * series in the Head for the background work.
 */
@Integration
final class SmallHeapTest {

  private static final String QUICK_ROWS = "^function (abs|rate|label_join)$|^churn: sum";

  private static final int CLIENTS = 8;

  @TempDir private Path directory;

  private static List<Row> table() {
    return Stream.of(
            QueryRows.all(), ChurnRows.all(), RouteRows.all(), RuleRows.all(), WriteRows.all())
        .flatMap(List::stream)
        .sorted(Comparator.comparing(Row::setup).thenComparing(Row::fillsNode))
        .toList();
  }

  @Test
  void everyRouteFunctionAndOperatorHasARow() throws Exception {
    Set<String> expected = new TreeSet<>();
    try (NodesInProcess nodes = new NodesInProcess(directory, 1, "")) {
      nodes.start(0);
      expected.addAll(nodes.routes(0));
    }
    Functions.names().forEach(name -> expected.add("function " + name));
    Stream.of(AggregateOp.values()).forEach(op -> expected.add("aggregation " + op.word()));
    Stream.of(BinaryOp.values()).forEach(op -> expected.add("operator " + op.symbol()));

    assertThat(table().stream().flatMap(row -> row.covers().stream()).collect(Collectors.toSet()))
        .containsExactlyInAnyOrderElementsOf(expected);
    assertThat(table()).extracting(Row::name).doesNotHaveDuplicates();
  }

  @Test
  @Slow
  void tenTimesWhatFitsIsAnsweredOrRefused() throws Exception {
    String byDefault = Scope.ALL.isIncluded() ? "" : QUICK_ROWS;
    Pattern wanted = Pattern.compile(System.getProperty("rafttsdb.heap.rows", byDefault));
    List<Row> rows = table().stream().filter(row -> wanted.matcher(row.name()).find()).toList();
    assertThat(rows).as("rows that match %s", wanted).isNotEmpty();
    System.out.printf("running %d of %d rows%n", rows.size(), table().size());

    List<String> failures = new ArrayList<>();
    try (Trial trial = new Trial(directory)) {
      for (List<Row> batch : batches(rows)) {
        List<Row> passed = new ArrayList<>();
        for (Row row : batch) {
          if (passes(trial, row, 1, failures)) {
            passed.add(row);
          }
        }
        if (!passed.isEmpty()) {
          boolean _ = passes(trial, Row.together(passed), CLIENTS, failures);
        }
      }
    }
    assertThat(failures).withFailMessage(() -> String.join("\n", failures)).isEmpty();
  }

  @Test
  @Slow
  void backgroundWorkFitsOnABlockWithAHundredTimesTheSeriesOfTheHead() throws Exception {
    try (Trial trial = new Trial(directory)) {
      for (Row step : ChurnRows.backgroundWork(directory)) {
        Outcome outcome = trial.run(step, 1);
        assertThat(outcome.kind())
            .as("%s: %s", step.name(), outcome.text())
            .isEqualTo(Outcome.Kind.ANSWERED);
      }
    }
  }

  @Test
  @Slow
  void exemplarsAtTheirLimitAreBackedUpAndRestored() throws Exception {
    try (NodeProcess node = new NodeProcess(directory, Setup.EMPTY)) {
      long nowMs = node.awaitLimits().timeSeconds() * 1000;
      for (int first = 0; first < 50_000; first += 1000) {
        node.require(Request.post("/api/v1/write", Request.PROTOBUF, traced(first, nowMs)));
      }
      long kept = node.metric("raft_tsdb_exemplars");
      assertThat(node.metric("raft_tsdb_exemplars_bytes")).isGreaterThan(63 << 20);

      String admin = "/api/v1/admin/tsdb/";
      byte[] made = node.require(Request.of("POST", admin + "snapshot")).getBytes(UTF_8);
      node.require(Request.of("POST", admin + "delete_series?match%5B%5D=traced"));
      assertThat(node.metric("raft_tsdb_exemplars")).isZero();
      Path backup = node.backups().resolve(JsonRecords.readData(made, Named.class).name());
      node.require(Request.of("POST", admin + "restore?exemplars=true&dir=" + backup));

      assertThat(node.metric("raft_tsdb_exemplars")).isEqualTo(kept);
    }
  }

  /** A thousand series with two exemplars each, whose characters take four bytes. */
  private static byte[] traced(int first, long nowMs) {
    WriteMessage message = new WriteMessage();
    for (int series = first; series < first + 1000; series++) {
      message.beginSeries();
      message.label("__name__", "traced");
      message.label("i", "" + series);
      message.sample(nowMs, 0);
      for (int age = 1; age >= 0; age--) {
        message.beginExemplar();
        message.exemplarLabel("t", Character.toString(0x1F600).repeat(127));
        message.endExemplar(nowMs - age, 0);
      }
      message.endSeries();
    }
    byte[] plain = message.build();
    return new Snappy().compress(plain, plain.length);
  }

  /** The rows that run at once together: up to eight of one family. */
  private static List<List<Row>> batches(List<Row> rows) {
    Map<String, List<Row>> families = new LinkedHashMap<>();
    for (Row row : rows) {
      String family = row.family().isEmpty() ? row.name() : row.setup() + " " + row.family();
      families.computeIfAbsent(family, _ -> new ArrayList<>()).add(row);
    }
    return families.values().stream()
        .flatMap(family -> family.stream().gather(Gatherers.windowFixed(CLIENTS)))
        .toList();
  }

  private static boolean passes(Trial trial, Row row, int clients, List<String> failures)
      throws Exception {
    Outcome outcome = trial.run(row, clients);
    if (outcome.kind() == Outcome.Kind.FAILED) {
      failures.add(clients + " x " + row.name() + " | " + outcome.text());
      return false;
    }
    return true;
  }
}
