package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.cluster.ClusterStore.StoreUnavailable;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.query.PrometheusApi;
import io.rafttsdb.node.rules.RuleStore.StoredGroup;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Mimir's ruler API, which mimirtool, Alloy and Grafana use to read and change rules: {@code
 * /config/v1/rules}, and {@code /rules} for older versions of Grafana. The messages are Mimir's
 * too: Grafana detects from them that rules are editable.
 */
record RuleEndpoints(RuleStore store, RuleListing listing) {

  private static final List<String> PATHS = List.of("/config/v1/rules", "/rules");

  private static final String YAML = "application/yaml";

  private static final String ACCEPTED =
      "{\"status\":\"success\",\"data\":null,\"errorType\":\"\",\"error\":\"\"}";

  void register(Router.Builder router) {
    router
        .get("/api/v1/rules", PrometheusApi.handler(listing::rules))
        .get("/api/v1/alerts", PrometheusApi.handler(listing::alerts))
        .get("/api/v1/alertmanagers", PrometheusApi.handler(listing::alertmanagers));
    for (String path : PATHS) {
      String below = path + "/{names...}";
      router
          .get(path, handler(request -> namespaces(store.read())))
          .get(below, handler(this::read))
          .postData(below, handler(this::put))
          .putData(below, handler(this::replace))
          .add("DELETE", below, handler(this::delete));
    }
  }

  @FunctionalInterface
  private interface Endpoint {
    HttpReply answer(HttpRequest request) throws StoreUnavailable, InterruptedException;
  }

  /** Syntax and limit errors are passed on verbatim. */
  private static Router.Handler handler(Endpoint endpoint) {
    return request -> {
      try {
        return endpoint.answer(request);
      } catch (StoreUnavailable e) {
        return HttpReply.unavailable(String.valueOf(e.getMessage()));
      } catch (IllegalArgumentException e) {
        return HttpReply.text(400, String.valueOf(e.getMessage()));
      }
    };
  }

  private static HttpReply namespaces(List<StoredGroup> groups) {
    return yaml(RuleNamespaces.write(StoredGroup.byNamespace(groups)));
  }

  private static HttpReply yaml(String text) {
    return HttpReply.of(200, YAML, text.getBytes(UTF_8));
  }

  private HttpReply read(HttpRequest request) throws StoreUnavailable, InterruptedException {
    List<String> names = names(request);
    if (names.size() == 1) {
      return namespaces(ofNamespace(names.getFirst()));
    }
    return group(names)
        .map(found -> yaml(RuleFile.writeGroup(found.group())))
        .orElseGet(RuleEndpoints::noGroup);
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

  private List<StoredGroup> ofNamespace(String namespace)
      throws StoreUnavailable, InterruptedException {
    return store.read().stream().filter(each -> each.namespace().equals(namespace)).toList();
  }

  private Optional<StoredGroup> group(List<String> names)
      throws StoreUnavailable, InterruptedException {
    return ofNamespace(namespace(names.subList(0, names.size() - 1))).stream()
        .filter(each -> each.group().name().equals(names.getLast()))
        .findFirst();
  }

  private static String namespace(List<String> names) {
    return String.join("/", names);
  }

  private static HttpReply noGroup() {
    return HttpReply.text(404, "group does not exist");
  }

  /** Adds a group, or replaces the one with the same name. */
  private HttpReply put(HttpRequest request) throws StoreUnavailable, InterruptedException {
    RuleGroup group = RuleFile.parseGroup(new String(request.body(), UTF_8));
    store.change(namespace(names(request)), groups -> groups.put(group.name(), group));
    return accepted();
  }

  /**
   * Replaces all groups of a namespace with those of a file. Unchanged groups and their alerts are
   * left alone.
   */
  private HttpReply replace(HttpRequest request) throws StoreUnavailable, InterruptedException {
    String namespace = namespace(names(request));
    List<RuleGroup> wanted = RuleFile.parse(new String(request.body(), UTF_8));
    List<RuleGroup> present = ofNamespace(namespace).stream().map(StoredGroup::group).toList();
    Set<String> gone = new HashSet<>();
    present.forEach(group -> gone.add(group.name()));
    wanted.forEach(group -> gone.remove(group.name()));
    List<RuleGroup> changed = wanted.stream().filter(group -> !present.contains(group)).toList();
    if (gone.isEmpty() && changed.isEmpty()) {
      return accepted();
    }
    store.change(
        namespace,
        groups -> {
          groups.keySet().removeAll(gone);
          changed.forEach(group -> groups.put(group.name(), group));
        });
    return accepted();
  }

  private HttpReply delete(HttpRequest request) throws StoreUnavailable, InterruptedException {
    List<String> names = names(request);
    if (names.size() == 1) {
      if (ofNamespace(names.getFirst()).isEmpty()) {
        return HttpReply.text(404, "group namespace does not exist");
      }
      store.change(names.getFirst(), Map::clear);
      return accepted();
    }
    StoredGroup group = group(names).orElse(null);
    if (group == null) {
      return noGroup();
    }
    if (StoredNamespace.isUnreadable(group.group())) {
      return HttpReply.text(
          400, "this group stands for stored rules that can't be read; delete the whole namespace");
    }
    store.change(group.namespace(), groups -> groups.remove(names.getLast()));
    return accepted();
  }

  private static HttpReply accepted() {
    return HttpReply.of(202, HttpReply.JSON, ACCEPTED.getBytes(UTF_8));
  }
}
