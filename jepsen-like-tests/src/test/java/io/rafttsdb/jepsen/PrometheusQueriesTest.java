package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.Config;
import io.rafttsdb.promql.RandomData;
import io.rafttsdb.promql.RandomQueries;
import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.testing.Nightly;
import io.rafttsdb.testing.Scope;
import io.rafttsdb.testing.Seeds;
import io.rafttsdb.testing.ServerProcess;
import io.rafttsdb.testing.Slow;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The same random samples in a real Prometheus and in a node, and the same random queries to both.
 * The node has them in the Head, in blocks of both encodings, and in dense blocks. Each query has
 * its own seed.
 */
@Slow
class PrometheusQueriesTest {

  private static final long DATA_SEED = 20_261_125;
  private static final int QUERIES = 300;
  private static final int DIFFERENCES_SHOWN = 30;
  private static final int ASKED_AGAIN = 5;

  /** An excuse that applies too often would leave the results untested. */
  private static final int EXCUSED_PERCENT_MAX = 5;

  /** When the data begins: all of it lies within one block's range, so in the Head of both. */
  private static final long BEGIN_S = 1_700_000_000;

  private static final String EXPERIMENTAL = "promql-experimental-functions";

  @RegisterExtension final Workshop workshop = new Workshop();

  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @Test
  void bothAnswerRandomQueriesAlike() throws Exception {
    URI theirs = startPrometheus();
    URI ours = startNode("head").http();
    store(theirs, ours);
    compare("the Head", theirs, List.of(ours), queries());

    long middleMs = BEGIN_S * 1000 + RandomData.LENGTH_MS / 2;
    Path older = export(ours, "older", "--end=" + Instant.ofEpochMilli(middleMs - 1));
    Path newer = export(ours, "newer", "--start=" + Instant.ofEpochMilli(middleMs));
    for (BlockEncoding second : BlockEncoding.values()) {
      NodeProcess node = startNode("dense-" + second);
      BlockEncodings.importAs(node, BlockEncoding.DENSE, older);
      BlockEncodings.importAs(node, second, newer);
      compare("a dense and a " + second + " block", theirs, List.of(node.http()), queries());
      assertThat(BlockEncodings.of(node, 0)).containsOnly(BlockEncoding.DENSE, second);
      BlockEncodings.assertReportsBytesPerSample(node);
    }
  }

  @Test
  @Nightly
  void nodesThatReadOnlyRemoteShardsAnswerAlikeWithEqualBits() throws Exception {
    URI theirs = startPrometheus();
    List<NodeProcess> nodes =
        workshop
            .cluster(
                3,
                "shards = 4",
                "query.remote-shards-only = true",
                "enable-feature = " + EXPERIMENTAL)
            .start()
            .nodes();
    store(theirs, nodes.getFirst().http());
    compareAcrossNodes("remote shards", theirs, nodes);
  }

  /** The other nodes have some of the shards each, so they mix local and remote results. */
  @Test
  @Nightly
  void aNodeWithoutDataAnswersAlikeWithTheBitsOfAllOthers() throws Exception {
    URI theirs = startPrometheus();
    List<NodeProcess> nodes =
        workshop
            .cluster(5, "shards = 3", "replicas = 3", "enable-feature = " + EXPERIMENTAL)
            .start()
            .nodes();
    NodeProcess empty = nodes.getFirst();
    Duration limit = Duration.ofMinutes(3);
    empty.await(
        "three shards have three copies each",
        limit,
        () ->
            nodes.stream()
                        .flatMap(node -> node.shards().stream())
                        .filter(shard -> shard > 0)
                        .count()
                    == 9
                && empty.get("/api/v1/cluster/settings").body().contains("\"replicas\" : \"3\""));
    assertThat(empty.change("POST", "members/" + empty.name() + "/drain").statusCode())
        .isEqualTo(200);
    empty.await("it has only shard 0", limit, () -> empty.shards().equals(List.of(0)));
    empty.await("it has given up its vote", limit, () -> listens(empty));
    empty.awaitReady();
    store(theirs, empty.http());
    compareAcrossNodes("a node without data", theirs, nodes);
  }

  private static boolean listens(NodeProcess node) {
    Config status = node.status();
    return status != null
        && status.hasPath("role")
        && status.getString("role").equalsIgnoreCase("listener");
  }

  private void compareAcrossNodes(String storage, URI theirs, List<NodeProcess> nodes)
      throws Exception {
    int queries = (int) Seeds.take(Scope.size(QUERIES, QUERIES, 5000)).count();
    compare(storage, theirs, nodes.stream().map(NodeProcess::http).toList(), queries);
    List<String> counters =
        nodes
            .getFirst()
            .get("/metrics")
            .body()
            .lines()
            .filter(line -> line.startsWith("raft_tsdb_pushdown_queries_total"))
            .toList();
    System.out.println(counters);
    if (queries >= QUERIES) {
      assertThat(counters).hasSize(2).noneMatch(line -> line.matches(".* 0(\\.0)?"));
    }
  }

  private static int queries() {
    return (int) Seeds.take(Scope.size(QUERIES, 1000, 5000)).count();
  }

  private URI startPrometheus() throws Exception {
    Path program = Prometheus.programOrSkip();
    return workshop
        .use(
            Prometheus.startAsReceiver(
                workshop, program, "--enable-feature=native-histograms," + EXPERIMENTAL))
        .http();
  }

  private void store(URI theirs, URI ours) throws Exception {
    RandomDataWriter data = new RandomDataWriter(BEGIN_S * 1000);
    RandomData.fill(DATA_SEED, data);
    data.send(client, theirs);
    data.send(client, ours);
  }

  private NodeProcess startNode(String name) throws Exception {
    return workshop
        .cluster(name, 1, "admin-api = true", "enable-feature = " + EXPERIMENTAL)
        .start()
        .node(1);
  }

  private Path export(URI node, String name, String range) {
    Path out = workshop.directory().resolve(name).toAbsolutePath();
    List<String> arguments =
        List.of("export", "--format=blocks", "--out=" + out, "--url=" + node, range);
    ServerProcess process = workshop.process("export-" + name, NodeProcess.command(arguments));
    process.start();
    assertThat(process.awaitExit()).as(process.describe()).isZero();
    return out;
  }

  private void compare(String storage, URI theirs, List<URI> ours, int queries) throws Exception {
    Oracle oracle = Oracle.at(client, theirs);
    long first = Seeds.first();
    List<String> differences = new ArrayList<>();
    Map<Agreement.Known, Integer> known = new EnumMap<>(Agreement.Known.class);
    int withResult = 0;
    int withRemarks = 0;
    int errors = 0;
    int excused = 0;
    for (long seed = first; seed < first + queries; seed++) {
      Question question = question(seed);
      for (Question each : List.of(question.tree(), question)) {
        ApiAnswer expected = each.ask(client, theirs);
        ApiAnswer actual = each.ask(client, ours.getFirst());
        for (URI other : ours.subList(1, ours.size())) {
          assertThat(each.ask(client, other))
              .as("seed %d on %s: %s", seed, other, each)
              .isEqualTo(actual);
        }
        Agreement agreement = Agreement.of(oracle, each.parameters(), expected, actual);
        for (int again = 0; !agreement.agrees() && again < ASKED_AGAIN; again++) {
          agreement = Agreement.of(oracle, each.parameters(), each.ask(client, theirs), actual);
          agreement.by().add(Agreement.Known.UNSTABLE);
        }
        if (agreement.agrees()) {
          agreement.by().forEach(reason -> known.merge(reason, 1, Integer::sum));
          excused += each.equals(question) && !expected.hasDataOf(actual) ? 1 : 0;
        } else {
          differences.add(
              "-Dtest.seed=%d..%<d: %s%n  Prometheus %s%n  here       %s"
                  .formatted(seed, each, expected, actual));
        }
        withResult += expected.hasResult() ? 1 : 0;
        withRemarks += expected.hasRemarks() ? 1 : 0;
        errors += expected.isSuccess() ? 0 : 1;
      }
    }
    System.out.printf(
        "%s: %d queries, %d with a result, %d with remarks, %d errors, %d results excused,"
            + " known differences %s, %d others%n",
        storage, queries, withResult, withRemarks, errors, excused, known, differences.size());
    assertThat(differences.stream().limit(DIFFERENCES_SHOWN))
        .as("%d differences in %d queries of %s", differences.size(), queries, storage)
        .isEmpty();
    // Most queries must have something to compare; of one that is replayed it need not be so.
    assertThat(withResult).isGreaterThanOrEqualTo(queries / 3);
    // A few replayed queries may all be excused.
    assertThat(excused)
        .as("excused results in %d queries of %s: %s", queries, storage, known)
        .isLessThanOrEqualTo(Math.max(queries, QUERIES) * EXCUSED_PERCENT_MAX / 100);
  }

  private record Question(String path, Map<String, String> parameters) {
    String query() {
      return String.valueOf(parameters.get("query"));
    }

    /** Asks how the query is understood. */
    Question tree() {
      return new Question("/api/v1/parse_query", Map.of("query", query()));
    }

    ApiAnswer ask(HttpClient client, URI server) throws Exception {
      return ApiAnswer.of(client, server, path, parameters);
    }
  }

  private static Question question(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Map<String, String> parameters = new LinkedHashMap<>();
    parameters.put("query", RandomQueries.comparable(seed, BEGIN_S).query(1 + random.nextInt(3)));
    long timeMs = BEGIN_S * 1000 + random.nextLong(RandomData.LENGTH_MS);
    if (random.nextBoolean()) {
      parameters.put("time", seconds(timeMs));
      return new Question("/api/v1/query", parameters);
    }
    parameters.put("start", seconds(timeMs));
    parameters.put("end", seconds(timeMs + random.nextLong(RandomData.LENGTH_MS / 2)));
    parameters.put("step", List.of("15", "37s", "1m", "2m30s").get(random.nextInt(4)));
    return new Question("/api/v1/query_range", parameters);
  }

  private static String seconds(long timeMs) {
    return "%d.%03d".formatted(timeMs / 1000, timeMs % 1000);
  }
}
