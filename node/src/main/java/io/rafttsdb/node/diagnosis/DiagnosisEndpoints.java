package io.rafttsdb.node.diagnosis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.Permits;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.AccessCheck;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.monitor.NodeMetrics;
import io.rafttsdb.node.peer.PeerMessage;
import io.rafttsdb.node.peer.PeerRoute;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.node.usage.QueryCosts;
import io.rafttsdb.node.usage.QueryReport;
import io.rafttsdb.node.usage.SenderReport;
import io.rafttsdb.node.usage.SenderReport.Share;
import io.rafttsdb.node.usage.Senders;
import io.rafttsdb.node.usage.TenantReport;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The senders, the queries, the tenants and the overview of the whole cluster or, with {@code
 * local=true}, of this node.
 */
public final class DiagnosisEndpoints {

  public static final String SENDERS = "/api/v1/cluster/senders";
  public static final String QUERIES = "/api/v1/cluster/queries";
  public static final String CANCEL = QUERIES + "/cancel";
  public static final String TENANTS = "/api/v1/cluster/tenants";
  public static final String OVERVIEW = "/api/v1/cluster/overview";

  private static final PeerRoute<Map<String, String>, SenderReport> SENDERS_ROUTE =
      OtherNodes.reportRoute(SENDERS, Access.READ_OWN, SenderReport.class);
  private static final PeerRoute<Map<String, String>, QueryReport> QUERIES_ROUTE =
      OtherNodes.reportRoute(QUERIES, Access.READ_OWN, QueryReport.class);
  static final PeerRoute<Map<String, String>, TenantReport> TENANTS_ROUTE =
      OtherNodes.reportRoute(TENANTS, Access.READ_OWN, TenantReport.class);
  private static final PeerRoute<Map<String, String>, NodeVitals> OVERVIEW_ROUTE =
      OtherNodes.reportRoute(OVERVIEW, Access.READ, NodeVitals.class);

  private static final String LOCAL = "local";
  private static final String SHARE = "share";

  private final OtherNodes nodes;
  private final Senders senders;
  private final QueryCosts queries;
  private final TenantReports tenants;
  private final VitalsRecorder vitals;
  private final NodeMetrics metrics;

  /** Each holds the answers of all nodes. */
  private final Permits gathering = new Permits("cluster reports", 4);

  /** Separate, or nodes that ask each other at once would wait for each other. */
  private final Permits answering = new Permits("node reports", 4);

  public DiagnosisEndpoints(
      OtherNodes nodes,
      Senders senders,
      QueryCosts queries,
      TenantReports tenants,
      VitalsRecorder vitals,
      NodeMetrics metrics) {
    this.tenants = tenants;
    this.nodes = nodes;
    this.senders = senders;
    this.queries = queries;
    this.vitals = vitals;
    this.metrics = metrics;
  }

  public void register(Router.Builder router) {
    SENDERS_ROUTE.register(router, limited(this::senders));
    QUERIES_ROUTE.register(router, limited(this::queries));
    TENANTS_ROUTE.register(
        router,
        PrometheusApi.handler(
            request -> underPermit(request, () -> tenants.answer(request, isLocal(request)))));
    OVERVIEW_ROUTE.register(router, limited(this::overview));
    router.post(CANCEL, Access.ADMIN, this::cancel);
  }

  @FunctionalInterface
  private interface Report {
    Record of(HttpRequest request) throws ApiError, InterruptedException;
  }

  private Router.Handler limited(Report report) {
    return PrometheusApi.handler(request -> underPermit(request, () -> reply(report.of(request))));
  }

  private HttpReply underPermit(HttpRequest request, Permits.Work<HttpReply> work)
      throws ApiError, InterruptedException {
    return (isLocal(request) ? answering : gathering)
        .call(request.tenant(), Permits.WAIT_MAX, work);
  }

  static HttpReply reply(Record report) {
    return HttpReply.of(200, HttpReply.JSON, JsonRecords.toLine(report).getBytes(UTF_8));
  }

  private static boolean isLocal(HttpRequest request) {
    return "true".equals(request.parameter(LOCAL));
  }

  private static String parameter(HttpRequest request, String name) {
    return requireNonNullElse(request.parameter(name), "");
  }

  private Record senders(HttpRequest request) throws ApiError, InterruptedException {
    String label = Objects.toString(request.userLabel(), parameter(request, "label"));
    String text = parameter(request, "search");
    if (isLocal(request)) {
      return request.parameter(SHARE) == null
          ? senders.report(label, text)
          : senders.report(label, text, share(parameter(request, SHARE)));
    }
    var answers = gatherSenders(label, text, Share.ALL, List.of());
    SenderReport.Sum sum = new SenderReport.Sum();
    if (answers.byNode().values().stream().allMatch(each -> each.omitted() == 0)) {
      sum.add(answers.byNode().values());
      return sum.report(answers.silent());
    }
    long most =
        answers.byNode().values().stream()
            .mapToLong(each -> each.senders().size() + each.omitted())
            .max()
            .orElse(0);
    for (Share share : Share.of(most)) {
      answers = gatherSenders(label, text, share, answers.silent());
      sum.add(answers.byNode().values());
    }
    return sum.report(answers.silent());
  }

  private static Share share(String text) throws ApiError {
    if (!text.matches("\\d{1,3}/[1-9]\\d{0,2}")) {
      throw ApiError.badParameter(SHARE, "expected an index and a count, such as 0/4");
    }
    String[] numbers = text.split("/", 2);
    return new Share(Integer.parseInt(numbers[0]), Integer.parseInt(numbers[1]));
  }

  private OtherNodes.Answers<SenderReport> gatherSenders(
      String label, String text, Share share, List<String> silent) throws InterruptedException {
    var question =
        Map.of(SHARE, share.index() + "/" + share.count(), "label", label, "search", text);
    return nodes.gather(SENDERS_ROUTE, question, senders.report(label, text, share), silent);
  }

  private Record queries(HttpRequest request) throws InterruptedException {
    AccessCheck.Pass pass = request.client().pass();
    String user = pass.rights().contains(Access.ADMIN) ? parameter(request, "user") : pass.user();
    String label = Objects.toString(request.userLabel(), parameter(request, "label"));
    QueryReport own = queries.report(user, label, nodes.self() + "/");
    if (isLocal(request)) {
      return own;
    }
    var all = nodes.gather(QUERIES_ROUTE, Map.of("user", user, "label", label), own);
    return QueryReport.joined(all.byNode().values(), all.silent());
  }

  private Record overview(HttpRequest request) throws InterruptedException {
    NodeVitals own = vitals.vitals(new Gauges(metrics.collect()));
    if (isLocal(request)) {
      return own;
    }
    var all = nodes.gather(OVERVIEW_ROUTE, Map.of(), own);
    return Overview.of(all.byNode(), all.silent(), meaningOfSilence(all.byNode()));
  }

  /** What follows the name of a node that gave no report. */
  private String meaningOfSilence(Map<String, NodeVitals> answers) {
    if (!nodes.table().current().isEmpty() && !nodes.areMajority(answers.keySet())) {
      return "does not answer. Too few nodes answer for a majority, which writes and queries need";
    }
    boolean areOthersWell =
        answers.values().stream()
            .flatMap(node -> node.problems().stream())
            .noneMatch(Overview.Problem::critical);
    return areOthersWell && nodes.areMajority(answers.keySet())
        ? "does not answer. The other nodes are a majority, so writes and queries go on"
        : "does not answer";
  }

  private HttpReply cancel(HttpRequest request) throws InterruptedException {
    String id = parameter(request, "id");
    String[] parts = id.split("/", 2);
    if (parts.length < 2) {
      return HttpReply.text(400, "expected the id of a running query, such as node1/mjq3x0a1");
    }
    if (!parts[0].equals(nodes.self())) {
      return nodes.relay(parts[0], PeerMessage.of("POST", CANCEL).with("id", id));
    }
    return queries.cancel(parts[1])
        ? HttpReply.text(200, "canceled " + id)
        : HttpReply.text(404, "no query " + id + " is running; it may have ended");
  }
}
