package io.rafttsdb.node.query;

import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.config.NodeConfig;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.query.RemoteReadResponse.ChunkedReadStream;
import io.rafttsdb.node.settings.ConfigText;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.ast.AggregateOp;
import io.rafttsdb.promql.ast.BinaryOp;
import io.rafttsdb.promql.function.Functions;
import io.rafttsdb.promql.parse.Feature;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The endpoints that describe the server: {@code status/config}, {@code status/flags}, {@code
 * status/runtimeinfo}, {@code features} and those with constant answers, as far as a node has
 * equivalents of Prometheus's values.
 *
 * @param settings gives null until the node knows the cluster's settings
 */
public record ServerStatusEndpoints(
    NodeConfig config,
    Supplier<@Nullable Settings> settings,
    LongSupplier corruptions,
    InstantSource clock) {

  /** Gives the host name on Linux without a DNS lookup. */
  private static final Path HOST_NAME = Path.of("/proc/sys/kernel/hostname");

  /** The Prometheus version whose API this one matches; clients adapt their requests to it. */
  private static final String PROMETHEUS_VERSION = "3.14.0";

  private static final String LOG_IS_READ = "{\"min\":0,\"max\":0,\"current\":0}";

  public void register(Router.Builder router) {
    new FeaturesEndpoint(config.features(), config.adminApi()).register(router);
    router
        .get(
            "/api/v1/status/config", Access.READ, PrometheusApi.handler(request -> configuration()))
        .get("/api/v1/status/flags", Access.READ, PrometheusApi.handler(request -> flags()))
        .get(
            "/api/v1/status/runtimeinfo", Access.READ, PrometheusApi.handler(request -> runtime()));
  }

  private HttpReply configuration() {
    String yaml = ConfigText.yaml(config, settings.get());
    return PrometheusApi.success(json -> json.object(Map.of("yaml", yaml), json::string));
  }

  private HttpReply flags() {
    Map<String, String> flags = new TreeMap<>(ConfigText.flags(config, settings.get()));
    flags.put("storage.remote.read-concurrent-limit", Integer.toString(Reads.REMOTE_READS_MAX));
    flags.put(
        "storage.remote.read-max-bytes-in-frame", Integer.toString(ChunkedReadStream.FRAME_BYTES));
    flags.put("web.enable-lifecycle", "false");
    flags.put("web.enable-remote-write-receiver", "true");
    return PrometheusApi.success(json -> json.object(flags, json::string));
  }

  /** A node reads its configuration once, when it starts. */
  private HttpReply runtime() {
    Instant start = Instant.ofEpochMilli(ManagementFactory.getRuntimeMXBean().getStartTime());
    Settings present = settings.get();
    String retention = present == null ? "" : ConfigText.retention(present);
    return PrometheusApi.success(json ->
        json.open()
            .field("startTime", start.toString())
            .field("CWD", Path.of("").toAbsolutePath().toString())
            .field("hostname", hostName())
            .field("serverTime", clock.instant().toString())
            .field("reloadConfigSuccess", true)
            .field("lastConfigTime", start.truncatedTo(ChronoUnit.SECONDS).toString())
            .field("corruptionCount", corruptions.getAsLong())
            .field("goroutineCount", ManagementFactory.getThreadMXBean().getThreadCount())
            .field("GOMAXPROCS", Runtime.getRuntime().availableProcessors())
            .field("GOMEMLIMIT", Runtime.getRuntime().maxMemory())
            .field("GOGC", "")
            .field("GODEBUG", "")
            .field("storageRetention", retention)
            .close());
  }

  private static String hostName() {
    try {
      return Files.readString(HOST_NAME).trim();
    } catch (IOException e) {
      return ""; // not on Linux
    }
  }

  /**
   * Registers what Grafana and others ask of a Prometheus and what has a constant answer here: a
   * node scrapes nothing, and only answers once its log is replayed. Bad parameters are rejected as
   * in Prometheus.
   */
  static void registerConstant(Router.Builder router, PromQl engine, Reads reads) {
    router
        .get(
            "/api/v1/status/buildinfo",
            Access.READ_OWN,
            PrometheusApi.handler(ServerStatusEndpoints::buildInfo))
        .get(
            "/api/v1/notifications", Access.READ_OWN, PrometheusApi.handler(request -> fixed("[]")))
        .get(
            "/api/v1/status/walreplay",
            Access.READ_OWN,
            PrometheusApi.handler(request -> fixed(LOG_IS_READ)))
        .get(
            "/api/v1/targets",
            Access.READ_OWN,
            PrometheusApi.handler(ServerStatusEndpoints::targets))
        .get(
            "/api/v1/targets/metadata",
            Access.READ_OWN,
            PrometheusApi.handler(request -> targetMetadata(request, engine, reads)))
        .get(
            "/api/v1/scrape_pools",
            Access.READ_OWN,
            PrometheusApi.handler(request -> fixed("{\"scrapePools\":[]}")));
  }

  private static HttpReply buildInfo(HttpRequest request) {
    // Grafana believes this, and then reads a group and offers to edit it.
    boolean editsRules =
        request
            .client()
            .pass()
            .rights()
            .containsAll(
                request.tenant().isEmpty()
                    ? Set.of(Access.READ, Access.WRITE)
                    : Set.of(Access.READ_OWN, Access.WRITE_OWN));
    String own = ServerStatusEndpoints.class.getPackage().getImplementationVersion();
    return PrometheusApi.success(json -> {
      json.open().field("version", PROMETHEUS_VERSION);
      for (String unknown : List.of("revision", "branch", "buildUser", "buildDate", "goVersion")) {
        json.field(unknown, "");
      }
      json.field("raftTsdbVersion", own == null ? "unknown" : own);
      json.key("features")
          .open()
          .field("ruler_config_api", "" + editsRules); // a string, as in Mimir
      json.close().close();
    });
  }

  private static HttpReply targets(HttpRequest request) {
    String state = new ReadParameters(request).text("state");
    boolean isOfDropped = Set.of("", "any", "dropped").contains(state);
    return fixed(
        "{\"activeTargets\":[],\"droppedTargets\":[],\"droppedTargetCounts\":"
            + (isOfDropped ? "{}}" : "null}"));
  }

  private static HttpReply targetMetadata(HttpRequest request, PromQl engine, Reads reads)
      throws ApiError, InterruptedException {
    ReadParameters parameters = new ReadParameters(request);
    long _ = parameters.number("limit");
    return reads.answerFromText(
        request,
        budget -> {
          var _ = parameters.matcherSets(engine, "match_target", budget);
          return fixed("[]");
        });
  }

  private static HttpReply fixed(String data) {
    return PrometheusApi.success(json -> json.raw(data));
  }

  /**
   * {@code features}: what this node can do, by Prometheus's names, so that clients need not guess
   * it from a version. Unlisted features are unsupported.
   */
  record FeaturesEndpoint(Set<Feature> features, boolean adminApi) {

    private static final List<String> API =
        List.of(
            "exclude_alerts",
            "label_values_match",
            "otlp_write_receiver",
            "query_stats",
            "query_warnings",
            "remote_write_receiver",
            "search",
            "search_fuzz_alg_jarowinkler",
            "search_fuzz_alg_subsequence",
            "time_range_labels",
            "time_range_series");

    private static final List<String> LANGUAGE =
        List.of(
            "at_modifier",
            "bool",
            "by",
            "duration_expr",
            "group_left",
            "group_right",
            "ignoring",
            "negative_offset",
            "offset",
            "on",
            "per_query_lookback_delta",
            "per_step_stats",
            "subqueries",
            "without");

    private static final List<String> STORAGE =
        List.of("exemplar_storage", "isolation", "native_histograms");

    void register(Router.Builder router) {
      router.get("/api/v1/features", Access.READ_OWN, PrometheusApi.handler(request -> answer()));
    }

    private HttpReply answer() {
      Map<String, Map<String, Boolean>> categories = new TreeMap<>();
      categories.put("api", all(API));
      categories.get("api").put("admin", adminApi);
      categories.put("promql", language());
      categories.put("promql_functions", functions());
      categories.put("promql_operators", operators());
      categories.put("tsdb", all(STORAGE));
      return PrometheusApi.success(json ->
          json.object(categories, names -> json.object(names, isOn -> json.raw(isOn.toString()))));
    }

    private static Map<String, Boolean> all(List<String> names) {
      Map<String, Boolean> present = new TreeMap<>();
      names.forEach(name -> present.put(name, true));
      return present;
    }

    private Map<String, Boolean> language() {
      Map<String, Boolean> language = all(LANGUAGE);
      for (String word : List.of("fill", "fill_left", "fill_right")) {
        language.put(word, features.contains(Feature.FILL_MODIFIERS));
      }
      for (String word : List.of("anchored", "smoothed")) {
        language.put(word, features.contains(Feature.RANGE_ENDS));
      }
      language.put("delayed_name_removal", features.contains(Feature.DELAYED_NAME_REMOVAL));
      language.put("type_and_unit_labels", features.contains(Feature.TYPE_AND_UNIT_LABELS));
      return language;
    }

    private boolean isOn(boolean isExperimental) {
      return !isExperimental || features.contains(Feature.EXPERIMENTAL_FUNCTIONS);
    }

    private Map<String, Boolean> functions() {
      Map<String, Boolean> functions = new TreeMap<>();
      Functions.names().forEach(name -> functions.put(name, isOn(Functions.isExperimental(name))));
      return functions;
    }

    private Map<String, Boolean> operators() {
      Map<String, Boolean> operators = new TreeMap<>();
      for (BinaryOp op : BinaryOp.values()) {
        operators.put(op.symbol(), true);
      }
      for (AggregateOp op : AggregateOp.values()) {
        operators.put(op.word(), isOn(op.isExperimental()));
      }
      return operators;
    }
  }
}
