package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.admission.RequestCanceled;
import io.rafttsdb.node.admission.RequestTimedOut;
import io.rafttsdb.node.admission.ScopedBudget;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.query.RuleQueries;
import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import io.rafttsdb.node.rules.state.RuleStore;
import io.rafttsdb.node.rules.state.RuleStore.Target;
import io.rafttsdb.node.rules.state.StoredGroup;
import io.rafttsdb.node.rules.state.StoredNamespace;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.node.text.TextInput;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.model.RequestBudget;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.BiFunction;
import java.util.stream.Collectors;

/**
 * Mimir's ruler API, which mimirtool, Alloy and Grafana use to read and change rules: {@code
 * /config/v1/rules}, and {@code /rules} for older versions of Grafana. The messages are Mimir's
 * too: Grafana detects from them that rules are editable. A tenant reaches only its own rules, and
 * a request without one the operator's.
 */
record RuleEndpoints(RuleStore store, RuleQueries queries, RuleListing listing) {

  private static final List<String> PATHS = List.of("/config/v1/rules", "/rules");

  /**
   * Before a tenant and a namespace. It takes more rules than the tenant may have now, so it is no
   * route of tenants: behind a proxy that sets their header, they all look like admins.
   */
  private static final String RESTORE = "/api/v1/cluster/tenant-rules";

  /** An apply names the namespace that it changes, and that of the sources' records. */
  private static final int EXPECTED_MAX = 2;

  private static final String YAML = "application/yaml";

  /** A character takes up to three bytes. */
  private static final int BODY_BYTES_MAX = 3 * RuleFile.LENGTH_MAX;

  /** What a change of an ordinary file takes; it waits for that much, and may charge more. */
  private static final int EXPECTED_BYTES_PER_BYTE = 32;

  private static final String ACCEPTED =
      "{\"status\":\"success\",\"data\":null,\"errorType\":\"\",\"error\":\"\"}";

  void register(Router.Builder router) {
    router
        .get("/api/v1/rules", Access.READ_OWN, PrometheusApi.handler(listing::rules))
        .get("/api/v1/alerts", Access.READ_OWN, PrometheusApi.handler(listing::alerts))
        .get(
            "/api/v1/alertmanagers",
            Access.READ_OWN,
            PrometheusApi.handler(listing::alertmanagers));
    for (String path : PATHS) {
      String below = path + "/{names...}";
      router
          .get(
              path,
              Access.READ_OWN,
              handler(request -> namespaces(request, store.read(request.tenant()))))
          .get(below, Access.READ_OWN, handler(this::read))
          .postData(below, Access.WRITE_OWN, changing(this::put))
          .putData(below, Access.WRITE_OWN, changing(this::replace))
          .add("DELETE", below, Access.WRITE_OWN, changing(this::delete));
    }
    router.putData(RESTORE + "/{names...}", Access.ADMIN, changing(this::restore));
    String ofCortex = "/api/v1/rules/{names...}";
    Router.Handler hint =
        _ ->
            HttpReply.text(
                400,
                "/api/v1/rules is Prometheus's list of rules: give cortextool the flag --use-legacy-routes, or use /config/v1/rules");
    router
        .get(ofCortex, Access.USER, hint)
        .postData(ofCortex, Access.USER, hint)
        .add("DELETE", ofCortex, Access.USER, hint);
  }

  @FunctionalInterface
  private interface Endpoint {
    HttpReply answer(HttpRequest request) throws ApiError, StoreUnavailable, InterruptedException;
  }

  @FunctionalInterface
  private interface Edit {
    HttpReply answer(HttpRequest request, RequestBudget budget)
        throws StoreUnavailable, InterruptedException;
  }

  private static Router.Handler handler(Endpoint endpoint) {
    return new TextHandler(endpoint);
  }

  /** Syntax and limit errors are passed on verbatim. */
  private record TextHandler(Endpoint endpoint) implements Router.Handler {
    @Override
    public HttpReply handle(HttpRequest request) throws InterruptedException {
      if (request.userLabel() != null && request.tenant().isEmpty()) {
        return HttpReply.unavailable(
            "this node is not ready: it does not know yet whether the cluster has tenants");
      }
      try {
        return endpoint.answer(request);
      } catch (ApiError | StoreUnavailable e) {
        return HttpReply.unavailable(String.valueOf(e.getMessage()));
      } catch (MemoryRefused e) {
        return e.kind() == MemoryRefused.Kind.TAKEN
            ? HttpReply.unavailable(String.valueOf(e.getMessage()))
            : HttpReply.text(
                400,
                "these rules need more than "
                    + (e.neededBytes() >> 20)
                    + " MiB of memory, which"
                    + " exceeds the limit for one request: split the namespace, or give the node"
                    + " more heap (-Xmx)");
      } catch (RequestTimedOut e) {
        return HttpReply.unavailable(
            "reading the rules " + e.getMessage() + " (--query.timeout): split the namespace");
      } catch (RequestCanceled e) {
        return HttpReply.unavailable(String.valueOf(e.getMessage()));
      } catch (RuleStore.Outdated e) {
        return HttpReply.text(412, String.valueOf(e.getMessage()));
      } catch (IllegalArgumentException e) {
        return HttpReply.text(400, String.valueOf(e.getMessage()));
      }
    }

    @Override
    public boolean computes() {
      return true;
    }
  }

  private Router.Handler changing(Edit edit) {
    return handler(request -> {
      int bytes = request.body().length;
      if (bytes > BODY_BYTES_MAX) {
        throw new IllegalArgumentException(
            "the request has "
                + bytes
                + " bytes, so its rules exceed the limit of "
                + RuleFile.LENGTH_MAX
                + " characters: split them into several namespaces");
      }
      try (PooledBudget budget =
          queries.budget(request.tenant(), (long) EXPECTED_BYTES_PER_BYTE * bytes)) {
        return edit.answer(request, budget);
      }
    });
  }

  private HttpReply namespaces(HttpRequest request, List<StoredGroup> groups)
      throws ApiError, InterruptedException {
    SortedMap<String, List<RuleGroup>> namespaces = StoredGroup.byNamespace(groups);
    long bytes = namespaces.values().stream().mapToLong(RuleFile::writingBytes).max().orElse(0);
    return yaml(request, bytes, out -> RuleNamespaces.write(namespaces, out));
  }

  private HttpReply yaml(HttpRequest request, long writingBytes, HttpReply.BodyWriter writer)
      throws ApiError, InterruptedException {
    return queries.reply(
        request.tenant(), writingBytes, _ -> HttpReply.streamed(200, YAML, writer));
  }

  private HttpReply read(HttpRequest request)
      throws ApiError, StoreUnavailable, InterruptedException {
    List<String> names = names(request);
    if (names.size() == 1) {
      return namespaces(request, ofNamespace(request.tenant(), names.getFirst()));
    }
    StoredGroup found = group(request, names).orElse(null);
    if (found == null) {
      return noGroup();
    }
    return yaml(
        request,
        RuleFile.writingBytes(List.of(found.group())),
        out -> out.write(RuleFile.writeGroup(found.group()).getBytes(UTF_8)));
  }

  /**
   * The path's segments. Where a group may be meant and there are several, the last is the group
   * and the others form a namespace with slashes: Alloy creates such names, and Grafana does not
   * encode them.
   */
  private static List<String> names(HttpRequest request) {
    String path = request.path();
    String prefix = PATHS.stream().filter(path::startsWith).findFirst().orElseThrow();
    return Router.segments(path.substring(prefix.length()));
  }

  private List<StoredGroup> ofNamespace(String tenant, String namespace)
      throws StoreUnavailable, InterruptedException {
    return store.read(tenant).stream().filter(each -> each.namespace().equals(namespace)).toList();
  }

  private Optional<StoredGroup> group(HttpRequest request, List<String> names)
      throws StoreUnavailable, InterruptedException {
    return ofNamespace(request.tenant(), namespace(names.subList(0, names.size() - 1))).stream()
        .filter(each -> each.group().name().equals(names.getLast()))
        .findFirst();
  }

  private static String namespace(List<String> names) {
    return String.join("/", names);
  }

  private static Target target(HttpRequest request, String namespace) {
    // A tenant must not lift its own limits, so its restore has another route.
    boolean isRestored = request.tenant().isEmpty() && "true".equals(request.parameter("restored"));
    return new Target(request.tenant(), namespace, isRestored, expected(request));
  }

  private static Map<String, String> expected(HttpRequest request) {
    Map<String, String> digests = new HashMap<>();
    for (String each : request.parameterValues("unchanged")) {
      String[] parts = each.split(":", 2);
      if (parts.length < 2 || digests.size() == EXPECTED_MAX) {
        throw new IllegalArgumentException(
            "unchanged: expected DIGEST:NAMESPACE, at most " + EXPECTED_MAX + " times");
      }
      digests.put(parts[1], parts[0]);
    }
    return digests;
  }

  private static HttpReply noGroup() {
    return HttpReply.text(404, "group does not exist");
  }

  /** Reads the body; only the groups stay charged, not their YAML tree. */
  private static List<RuleGroup> parse(
      HttpRequest request,
      RequestBudget budget,
      BiFunction<String, RequestBudget, List<RuleGroup>> parser) {
    List<RuleGroup> groups;
    try (ScopedBudget tree = new ScopedBudget(budget)) {
      tree.charge(2L * request.body().length);
      groups = parser.apply(TextInput.read(request.body(), tree::charge), tree);
    } catch (IOException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    budget.charge(RuleGroup.memoryBytes(groups));
    return groups;
  }

  /** Adds a group, or replaces the one with the same name. */
  private HttpReply put(HttpRequest request, RequestBudget budget)
      throws StoreUnavailable, InterruptedException {
    RuleGroup group =
        parse(request, budget, (text, tree) -> List.of(RuleFile.parseGroup(text, tree))).getFirst();
    store.change(
        target(request, namespace(names(request))),
        budget,
        groups -> groups.put(group.name(), group));
    return accepted();
  }

  /**
   * Replaces all groups of a namespace with those of a file. Unchanged groups and their alerts are
   * left alone.
   */
  private HttpReply replace(HttpRequest request, RequestBudget budget)
      throws StoreUnavailable, InterruptedException {
    return replace(target(request, namespace(names(request))), request, budget);
  }

  private HttpReply restore(HttpRequest request, RequestBudget budget)
      throws StoreUnavailable, InterruptedException {
    List<String> names = Router.segments(request.path().substring(RESTORE.length()));
    if (names.size() < 2 || !TenantSettings.isName(names.getFirst())) {
      throw new IllegalArgumentException("expected the path " + RESTORE + "/TENANT/NAMESPACE");
    }
    return replace(
        new Target(names.getFirst(), namespace(names.subList(1, names.size())), true, Map.of()),
        request,
        budget);
  }

  private HttpReply replace(Target target, HttpRequest request, RequestBudget budget)
      throws StoreUnavailable, InterruptedException {
    List<RuleGroup> wanted = parse(request, budget, RuleFile::parse);
    List<RuleGroup> present =
        ofNamespace(target.tenant(), target.namespace()).stream().map(StoredGroup::group).toList();
    if (Set.copyOf(present).equals(Set.copyOf(wanted))) {
      return accepted();
    }
    Set<String> names = wanted.stream().map(RuleGroup::name).collect(Collectors.toSet());
    store.change(
        target,
        budget,
        groups -> {
          groups.keySet().retainAll(names);
          wanted.forEach(group -> groups.put(group.name(), group));
        });
    return accepted();
  }

  private HttpReply delete(HttpRequest request, RequestBudget budget)
      throws StoreUnavailable, InterruptedException {
    List<String> names = names(request);
    if (names.size() == 1) {
      if (ofNamespace(request.tenant(), names.getFirst()).isEmpty()) {
        return HttpReply.text(404, "group namespace does not exist");
      }
      store.change(target(request, names.getFirst()), budget, Map::clear);
      return accepted();
    }
    StoredGroup group = group(request, names).orElse(null);
    if (group == null) {
      return noGroup();
    }
    if (StoredNamespace.isUnreadable(group.group())) {
      return HttpReply.text(
          400,
          "this group is a placeholder for stored rules that can't be read; delete the"
              + " whole namespace");
    }
    store.change(
        target(request, group.namespace()), budget, groups -> groups.remove(names.getLast()));
    return accepted();
  }

  private static HttpReply accepted() {
    return HttpReply.of(202, HttpReply.JSON, ACCEPTED.getBytes(UTF_8));
  }
}
