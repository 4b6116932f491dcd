package io.rafttsdb.node.diagnosis;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.Permits;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.peer.AnswerFormat;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.peer.QuestionFormat;
import io.rafttsdb.node.query.MetricLookups;
import io.rafttsdb.node.query.ReadParameters;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Map;
import java.util.Objects;

/** The metrics of the cluster, with their series and their last reads. */
public final class MetricsEndpoint {

  public static final String PATH = "/api/v1/cluster/metrics";

  /** For nodes alone: it has the names in the operator's queries, which may be any tenant's. */
  private static final PeerRoute<Map<String, String>, NodeReads> READS =
      PeerRoute.of("GET", PATH + "/reads", Access.NODES, Duration.ofSeconds(5))
          .asks(QuestionFormat.PARAMETERS)
          .answers(AnswerFormat.json(NodeReads.class).streamed(ReadsFile.BYTES_MAX));

  private static final String LABEL = "label";
  private static final int LIMIT_DEFAULT = 10_000;

  private final OtherNodes nodes;
  private final ReadsKeeper keeper;
  private final MetricLookups lookups;
  private final InstantSource clock;

  /** Few, because each holds the records of all nodes. */
  private final Permits gathering = new Permits("reports on metrics", 2);

  /** Separate, or nodes that ask each other at once would wait for each other. */
  private final Permits answering = new Permits("records of reads", 2);

  public MetricsEndpoint(
      OtherNodes nodes, ReadsKeeper keeper, MetricLookups lookups, InstantSource clock) {
    this.nodes = nodes;
    this.keeper = keeper;
    this.lookups = lookups;
    this.clock = clock;
  }

  public void register(Router.Builder router) {
    router.get(PATH, Access.READ_OWN, PrometheusApi.handler(this::report));
    READS.register(router, PrometheusApi.handler(this::ownReads));
  }

  private HttpReply ownReads(HttpRequest request) throws ApiError, InterruptedException {
    String viewer = new ReadParameters(request).text(LABEL);
    return answering.call(Permits.WAIT_MAX, () -> READS.reply(keeper.report(viewer)));
  }

  private HttpReply report(HttpRequest request) throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    int limit = parameters.text("limit").isEmpty() ? LIMIT_DEFAULT : parameters.limit();
    JoinedReads.Listed listed = listed(parameters.text("unread"));
    long startMs = parameters.timeMs("start", Long.MIN_VALUE);
    if (startMs > clock.millis()) {
      throw ApiError.badParameter("start", "expected a time in the past");
    }
    String viewer = Objects.toString(request.userLabel(), "");
    return gathering.call(
        request.tenant(),
        Permits.WAIT_MAX,
        () -> {
          var answers = nodes.gather(READS, Map.of(LABEL, viewer), keeper.report(viewer));
          JoinedReads reads = new JoinedReads(answers.byNode().values(), startMs, clock.millis());
          return lookups.seriesByMetric(
              request, series -> DiagnosisEndpoints.reply(reads.report(series, listed, limit)));
        });
  }

  private static JoinedReads.Listed listed(String unread) throws ApiError {
    return switch (unread) {
      case "", "false" -> JoinedReads.Listed.ALL;
      case "true" -> JoinedReads.Listed.UNREAD;
      default -> throw ApiError.badParameter("unread", "expected true or false");
    };
  }
}
