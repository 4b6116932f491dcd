package io.rafttsdb.cli.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.rafttsdb.cli.Program;
import io.rafttsdb.cli.Program.Run;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.SourceRecord;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.rules.file.RuleGroup;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Change;
import io.rafttsdb.testing.Integration;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code raft-tsdb apply} against a node, through a proxy that counts and fails its changes. */
@Integration
final class ApplyCommandTest {

  private static final String KUBE_PROMETHEUS = "src/test/resources/kube-prometheus";
  private static final String OBJECT =
      """
      kind: PrometheusRule
      metadata: {name: alerts, namespace: shop}
      spec: {groups: [{name: jobs, rules: [{alert: Down, expr: up == 0}]}]}
      """;

  @TempDir Path directory;
  private final HttpClient http = HttpClient.newHttpClient();

  /** The requests for a change that have reached the proxy. */
  private final AtomicInteger writes = new AtomicInteger();

  /** The number of the one that the node carries out, but whose answer gets lost. */
  private volatile int lostWrite;

  /** What somebody else does just before the next request for a change of this path arrives. */
  private final Map<String, Callable<?>> rivals = new ConcurrentHashMap<>();

  /** Whether the proxy answers every change with 404 itself. */
  private volatile boolean isReadOnly;

  private NodesInProcess nodes;
  private HttpServer proxy;

  @BeforeEach
  void start() throws Exception {
    nodes = new NodesInProcess(directory, 1, "admin-api = true");
    nodes.startAll();
    nodes.awaitReady(0);
    proxy = HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
    proxy.createContext("/", this::pass);
    proxy.start();
    Files.createDirectory(directory.resolve("git"));
  }

  @AfterEach
  void close() {
    proxy.stop(0);
    http.close();
    nodes.close();
  }

  private void pass(HttpExchange exchange) throws IOException {
    try (exchange) {
      String method = exchange.getRequestMethod();
      if (isReadOnly && !method.equals("GET")) {
        writes.incrementAndGet();
        exchange.sendResponseHeaders(404, 0);
        exchange.getResponseBody().write("no such route".getBytes(UTF_8));
        return;
      }
      Callable<?> rival =
          method.equals("GET") ? null : rivals.remove(exchange.getRequestURI().getPath());
      if (rival != null) {
        assertThatCode(rival::call).doesNotThrowAnyException();
      }
      HttpRequest.Builder request =
          HttpRequest.newBuilder(nodes.uri(0, exchange.getRequestURI().toString()))
              .method(method, BodyPublishers.ofByteArray(exchange.getRequestBody().readAllBytes()));
      HttpResponse<byte[]> answer = http.send(request.build(), BodyHandlers.ofByteArray());
      boolean isLost = !method.equals("GET") && writes.incrementAndGet() == lostWrite;
      byte[] body = isLost ? "not ready".getBytes(UTF_8) : answer.body();
      exchange.sendResponseHeaders(isLost ? 503 : answer.statusCode(), body.length);
      exchange.getResponseBody().write(body);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private String file(String name, String text) throws IOException {
    return Files.writeString(directory.resolve(name), text).toString();
  }

  private static String groups(String... names) {
    return Stream.of(names)
        .map(name -> "{name: " + name + ", rules: [{record: " + name + ", expr: up}]}")
        .collect(Collectors.joining(", ", "groups: [", "]\n"));
  }

  /** Returns all that the command printed. A tenant's requests and backups pass no proxy. */
  private String run(int exitCode, String... words) {
    List<String> all = new ArrayList<>(List.of(words));
    all.add(
        Stream.of("--tenant", "backup", "restore").anyMatch(all::contains)
            ? "--url=" + nodes.uri(0, "")
            : "--url=http://127.0.0.1:" + proxy.getAddress().getPort());
    Run run = Program.run(all.toArray(String[]::new));
    assertThat(run.exitCode()).as(run.out() + run.err()).isEqualTo(exitCode);
    return run.out() + run.err();
  }

  private String apply(int exitCode, String... options) {
    return run(
        exitCode,
        Stream.concat(Stream.of("apply", directory.resolve("git").toString()), Stream.of(options))
            .toArray(String[]::new));
  }

  private SortedMap<String, List<RuleGroup>> rules(String... headers) throws Exception {
    return RuleNamespaces.parse(nodes.get(0, ClusterRules.PATH, headers).body());
  }

  /** Each group with rules, as NAMESPACE/GROUP. */
  private List<String> loaded(String... headers) throws Exception {
    List<String> names = new ArrayList<>();
    rules(headers)
        .forEach((namespace, groups) ->
            groups.stream()
                .filter(group -> !group.rules().isEmpty())
                .forEach(group -> names.add(namespace + "/" + group.name())));
    return names;
  }

  private void byHand(String namespace, String group) throws Exception {
    String path = ClusterRules.path(namespace);
    assertThat(nodes.post(0, path, group.getBytes(UTF_8)).statusCode()).isEqualTo(202);
  }

  @Test
  void theRulesOfKubePrometheusGoInOnceAndAnEditByHandIsFound() throws Exception {
    run(ExitCode.DRIFT, "apply", KUBE_PROMETHEUS, "--diff");
    assertThat(writes).hasValue(0);
    run(ExitCode.OK, "apply", KUBE_PROMETHEUS);
    SortedMap<String, List<RuleGroup>> applied = rules();
    assertThat(applied.values().stream().flatMap(List::stream).flatMap(g -> g.rules().stream()))
        .hasSize(234);

    writes.set(0);
    assertThat(run(ExitCode.OK, "apply", KUBE_PROMETHEUS)).startsWith("no difference");
    run(ExitCode.OK, "apply", KUBE_PROMETHEUS, "--diff");
    assertThat(writes).hasValue(0);

    String namespace = "monitoring.grafana-rules";
    String group = nodes.get(0, ClusterRules.path(namespace) + "/GrafanaAlerts").body();
    byHand(namespace, group.replace("> 50", "> 99"));
    assertThat(run(ExitCode.DRIFT, "apply", KUBE_PROMETHEUS, "--diff").lines().skip(1))
        .singleElement()
        .asString()
        .matches("change +monitoring.grafana-rules +GrafanaAlerts +GrafanaRequestsFailing");
    run(ExitCode.OK, "apply", KUBE_PROMETHEUS);
    assertThat(rules().get(namespace)).containsExactlyInAnyOrderElementsOf(applied.get(namespace));
  }

  @Test
  void onlyTheGroupsOfTheSameSourceAreChangedOrRemoved() throws Exception {
    byHand("jobs", "{name: hand, rules: [{record: hand, expr: up}]}");
    run(ExitCode.OK, "apply", file("jobs.yaml", groups("other")), "--source", "team");
    file("git/jobs.yaml", groups("own", "hand", "other"));
    assertThat(apply(ExitCode.NOT_DONE)).contains("belongs to the source team");
    file("git/jobs.yaml", groups("own", "hand"));
    assertThat(apply(ExitCode.OK)).contains("not made by apply");

    writes.set(0);
    file("git/settings.yaml", "settings: {rules_catch_up: 2h}");
    for (String name : List.of("hand", "other")) {
      file("git/jobs.yaml", groups(name).replace("expr: up", "expr: down"));
      assertThat(apply(ExitCode.NOT_DONE)).contains("the group " + name, "nothing was changed");
      assertThat(apply(ExitCode.DRIFT, "--diff")).contains("apply would refuse");
    }
    file("git/jobs.yaml", "");
    apply(ExitCode.USAGE);
    assertThat(writes).hasValue(0);

    file("git/jobs.yaml", "groups: []");
    apply(ExitCode.OK);
    assertThat(loaded()).containsExactly("jobs/hand", "jobs/other");
    assertThat(SourceRecord.allIn(rules()))
        .extracting(SourceRecord::source)
        .containsExactly("team");
    // What the source once had is not its own if somebody makes it again.
    byHand("jobs", "{name: own, rules: [{record: own, expr: up}]}");
    apply(ExitCode.OK);
    assertThat(loaded()).contains("jobs/own");
  }

  /** Has another apply, which passes no proxy, come just before a change of the namespace. */
  private void applyBefore(String namespace, String text, String source) throws IOException {
    String file = file("rival.yaml", "namespace: jobs\n" + text);
    String url = "--url=" + nodes.uri(0, "");
    rivals.put(
        ClusterRules.path(namespace),
        () -> assertThat(Program.run("apply", file, "--source", source, url).exitCode()).isZero());
  }

  @Test
  void whatOthersChangeMeanwhileIsNeitherDeletedNorUndone() throws Exception {
    file("git/jobs.yaml", groups("own"));
    applyBefore("jobs", groups("other"), "team");
    apply(ExitCode.OK, "--source", "git");
    assertThat(loaded()).containsExactlyInAnyOrder("jobs/own", "jobs/other");

    file("git/jobs.yaml", groups("own", "more"));
    applyBefore("jobs", "groups: []", "team");
    apply(ExitCode.OK, "--source", "git");
    assertThat(loaded()).containsExactlyInAnyOrder("jobs/own", "jobs/more");

    file("git/jobs.yaml", "groups: []");
    byte[] hand = "{name: hand, rules: [{record: hand, expr: up}]}".getBytes(UTF_8);
    rivals.put(ClusterRules.path("jobs"), () -> nodes.post(0, ClusterRules.path("jobs"), hand));
    apply(ExitCode.OK, "--source", "git");
    assertThat(loaded()).containsExactly("jobs/hand");
    assertThat(SourceRecord.allIn(rules())).isEmpty();
  }

  @Test
  void aGroupThatSomebodyMakesMeanwhileIsNotTakenOver() throws Exception {
    file("git/first.yaml", groups("written"));
    file("git/jobs.yaml", groups("a"));
    byte[] hand = "{name: a, rules: [{record: hand, expr: up}]}".getBytes(UTF_8);
    rivals.put(
        ClusterRules.path("jobs"),
        () -> {
          applyBefore(SourceRecord.NAMESPACE, groups("other"), "team"); // overtakes the withdrawal
          return nodes.post(0, ClusterRules.path("jobs"), hand);
        });
    for (String end : List.of("nothing more was changed", "nothing was changed")) {
      assertThat(apply(ExitCode.NOT_DONE, "--source", "git"))
          .contains("was not made by apply", end);
    }
    assertThat(nodes.get(0, ClusterRules.path("jobs")).body()).contains("record: hand");
    assertThat(SourceRecord.allIn(rules()))
        .flatMap(SourceRecord::groups)
        .containsExactlyInAnyOrder("first/written", "jobs/other");
  }

  @Test
  void twoRunsOfOneSourceKeepTheirGroup() throws Exception {
    file("git/jobs.yaml", groups("a"));
    applyBefore("jobs", groups("a"), "git");
    apply(ExitCode.OK, "--source", "git");
    assertThat(SourceRecord.allIn(rules())).flatMap(SourceRecord::groups).containsExactly("jobs/a");
  }

  @Test
  void aProxyThatKnowsNoRouteForAnUploadIsNoRival() throws Exception {
    file("git/jobs.yaml", groups("a"));
    isReadOnly = true;
    assertThat(apply(ExitCode.NOT_DONE)).contains("no such route").doesNotContain("somebody else");
    assertThat(writes).hasValue(1);
  }

  @Test
  void theRecordsStayRightWhenSourcesAreAppliedAtOnce() throws Exception {
    file("git/jobs.yaml", groups("a"));
    applyBefore(SourceRecord.NAMESPACE, groups("a"), "team");
    assertThat(apply(ExitCode.NOT_DONE, "--source", "git")).contains("belongs to the source team");

    // The group is removed while it is being adopted.
    applyBefore(SourceRecord.NAMESPACE, "groups: []", "team");
    apply(ExitCode.OK, "--source", "git", "--adopt");
    assertThat(loaded()).containsExactly("jobs/a");

    // Another run of the same source makes a group, which must not be left without a source.
    file("git/jobs.yaml", groups("a", "b"));
    applyBefore(SourceRecord.NAMESPACE, groups("a", "c"), "git");
    apply(ExitCode.OK, "--source", "git");
    assertThat(loaded()).containsExactlyInAnyOrder("jobs/a", "jobs/b");
  }

  @Test
  void namesThatAreTooLongAreRefusedUnlessTheyAreRestored() throws Exception {
    var _ = nodes.write(0, "m", System.currentTimeMillis(), 1, NodesInProcess.LIMIT);
    String group = "{name: " + "n".repeat(1_100) + ", rules: []}";
    String jobs = file("git/jobs.yaml", "groups: [" + group + "]");
    assertThat(apply(ExitCode.NOT_DONE)).contains("shorten them", "nothing was changed");
    assertThat(run(ExitCode.NOT_DONE, "rules", "load", jobs))
        .contains("shorten them", "namespace jobs", "group nnn")
        .doesNotContain("n".repeat(100));
    assertThat(Program.run("rules", "check", jobs).out()).contains("shorten them");
    assertThat(rules()).isEmpty();

    Change stored = new Change("rules/jobs", "groups: [" + group + "]");
    Transaction ofEarlierRelease = new Transaction(List.of(), List.of(stored), null);
    var _ = nodes.replica(0).orElseThrow().proposals().commit(ofEarlierRelease).get();
    String backups = Files.createDirectory(directory.resolve("backups")).toString();
    run(ExitCode.OK, "backup", "--to", backups);
    nodes.close();
    nodes =
        new NodesInProcess(Files.createDirectory(directory.resolve("new")), 1, "admin-api = true");
    nodes.startAll();
    nodes.awaitReady(0);
    run(ExitCode.OK, "restore", "--from", backups, "--latest");

    file("git/jobs.yaml", groups("a"));
    apply(ExitCode.OK);
    assertThat(rules().get("jobs")).hasSize(2);
  }

  @Test
  void onlyARuleFileRemovesRules() throws Exception {
    Path jobs = Path.of(file("git/jobs.yaml", groups("a")));
    file("git/settings.yaml", "settings: {rules_catch_up: 2h}");
    apply(ExitCode.OK);
    run(ExitCode.OK, "apply", file("apart.yaml", "settings: {rules_catch_up: 3h}"));
    Files.delete(jobs);
    assertThat(apply(ExitCode.NOT_DONE)).contains("groups: []");
    assertThat(apply(ExitCode.NOT_DONE, "--source", "default")).contains("groups: []");
    assertThat(loaded()).containsExactly("jobs/a");

    file("git/_none.yaml", "groups: []");
    apply(ExitCode.OK);
    assertThat(rules()).isEmpty();
  }

  @Test
  void aGroupThatMovesToAnotherSourceStaysUntilTheLastGivesItUp() throws Exception {
    String jobs = file("jobs.yaml", groups("a"));
    String none = file("none.yaml", "groups: []");
    run(ExitCode.OK, "apply", jobs, "--source", "p");
    run(ExitCode.DRIFT, "apply", jobs, "--source", "q", "--diff");
    assertThat(run(ExitCode.NOT_DONE, "apply", jobs, "--source", "q")).contains("--adopt");
    assertThat(run(ExitCode.OK, "apply", jobs, "--source", "q", "--adopt"))
        .contains("shared with the source p");
    run(ExitCode.OK, "apply", jobs, "--source", "q", "--diff");
    String edited = file("git/jobs.yaml", groups("a").replace("expr: up", "expr: down"));
    assertThat(run(ExitCode.NOT_DONE, "apply", edited, "--source", "q"))
        .contains("rules delete raft-tsdb-apply p");
    assertThat(run(ExitCode.OK, "apply", none, "--source", "p")).contains("left to the source q");
    assertThat(loaded()).containsExactly("jobs/a");
    run(ExitCode.OK, "apply", none, "--source", "q");
    assertThat(rules()).isEmpty();
  }

  @Test
  void filesWithoutANameMayMoveButRemoveNothingByAccident() throws Exception {
    run(ExitCode.OK, "apply", file("jobs.yaml", groups("a", "b")));
    file("git/jobs.yaml", groups("a"));
    assertThat(apply(ExitCode.DRIFT, "--diff")).containsPattern("jobs +b");
    assertThat(apply(ExitCode.NOT_DONE)).contains("--source default");
    file("git/jobs.yaml", groups("a", "b").replace("record: b", "record: other"));
    assertThat(apply(ExitCode.NOT_DONE)).contains("--source default");

    file("git/jobs.yaml", groups("a", "b").replace("expr: up", "expr: down"));
    apply(ExitCode.OK);
    file("git/jobs.yaml", groups("a"));
    apply(ExitCode.OK);
    file("git/jobs.yaml", groups("c"));
    assertThat(apply(ExitCode.NOT_DONE)).contains("--source default");
    assertThat(loaded()).containsExactly("jobs/a");
    apply(ExitCode.OK, "--source", "default");
    assertThat(loaded()).containsExactly("jobs/c");

    // Another repository at the same path, whose groups are running already.
    byHand("jobs", "{name: hand, rules: [{record: hand, expr: up}]}");
    file("git/jobs.yaml", groups("hand"));
    assertThat(apply(ExitCode.NOT_DONE)).contains("--source default");
    assertThat(loaded()).containsExactlyInAnyOrder("jobs/c", "jobs/hand");
  }

  @Test
  void equalGroupsOfRulesSyncAreAdoptedAndItLeavesTheRecordsAlone() throws Exception {
    String jobs = file("git/jobs.yaml", groups("a", "b"));
    run(ExitCode.OK, "rules", "sync", jobs);
    file("git/jobs.yaml", groups("a", "b").replace("expr: up", "expr: down"));
    apply(ExitCode.NOT_DONE, "--adopt");
    file("git/jobs.yaml", groups("a", "b"));
    assertThat(apply(ExitCode.OK)).contains("add --adopt");
    assertThat(apply(ExitCode.OK, "--adopt")).contains("is adopted");

    Path saved = directory.resolve("saved");
    run(ExitCode.OK, "rules", "export", saved.toString());
    for (String command : List.of("diff", "sync")) {
      assertThat(run(ExitCode.OK, "rules", command, saved.toString())).startsWith("no difference");
    }
    file("git/jobs.yaml", groups("a"));
    apply(ExitCode.OK);
    assertThat(loaded()).containsExactly("jobs/a");
  }

  @Test
  void aRestoreMergesTheRecordsOfTheSources() throws Exception {
    var _ = nodes.write(0, "m", System.currentTimeMillis(), 1, NodesInProcess.LIMIT);
    String none = file("none.yaml", "groups: []");
    // Without rules, these groups write no samples while the backup is made.
    String idle = "groups: [{name: g, rules: []}]";
    file("git/jobs.yaml", idle);
    file("git/kept.yaml", idle);
    apply(ExitCode.OK, "--source", "git");
    run(ExitCode.OK, "apply", file("old.yaml", idle), "--source", "helm");
    String backups = Files.createDirectory(directory.resolve("backups")).toString();
    run(ExitCode.OK, "backup", "--to", backups);

    nodes.close();
    nodes =
        new NodesInProcess(Files.createDirectory(directory.resolve("new")), 1, "admin-api = true");
    nodes.startAll();
    nodes.awaitReady(0);
    run(ExitCode.OK, "apply", file("new.yaml", idle), "--source", "helm");
    byHand("kept", "{name: g, interval: 5m, rules: []}");
    run(ExitCode.OK, "restore", "--from", backups, "--latest");

    run(ExitCode.OK, "apply", none, "--source", "git");
    assertThat(rules()).containsOnlyKeys("kept", "old", "new", SourceRecord.NAMESPACE);
    run(ExitCode.OK, "apply", none, "--source", "helm");
    assertThat(rules()).containsOnlyKeys("kept");
  }

  @Test
  void aRunThatIsInterruptedAnywhereLeavesNoGroupBehind() throws Exception {
    // The record, the new namespace, the old one's removal, and the record again.
    for (int lost = 1; lost <= 4; lost++) {
      file("git/rules.yaml", "namespace: old\n" + groups("a"));
      apply(ExitCode.OK, "--source", "git");
      assertThat(loaded()).containsExactly("old/a");
      writes.set(0);
      lostWrite = lost;
      file("git/rules.yaml", "namespace: new\n" + groups("b"));
      apply(ExitCode.NOT_DONE, "--source", "git");
    }
    writes.set(0);
    lostWrite = 2;
    file("git/rules.yaml", groups("c"));
    assertThat(apply(ExitCode.OK, "--source", "git", "--wait", "1m")).contains("waiting: ");
    assertThat(loaded()).containsExactly("rules/c");

    file("git/settings.yaml", "settings: {replicas: 5}");
    assertThat(apply(ExitCode.NOT_DONE, "--wait", "1m")).doesNotContain("waiting");
  }

  @Test
  void namedSettingsAreChangedOnceHoweverTheyAreWritten() throws Exception {
    run(ExitCode.OK, "settings", "rules_catch_up=3h");
    file(
        "git/settings.yaml",
        """
        settings:
          retention_time: 720h
          retention_size: 2048MB
          block_range: 120m
          retention_filter: ['{env = "dev"}:48h', 'up{}:7d']
          evaluation_interval: 120s
          alertmanagers: []
          external_labels: {zone: a b=c, site: north}
          promote_resource_attributes: ['*', service.version]
          ignore_resource_attributes: [os.*, host.ip]
          max_series_per_tenant.shop: 1e+06
          max_rules_per_tenant.shop: 0
          max_sample_rate_per_tenant.shop: ""
          start_time_zeros: False
          balance: true
          receive_relabel_configs:
            - source_labels: [__name__]
              regex: 010
              action: drop
        """);
    assertThat(apply(ExitCode.DRIFT, "--diff")).contains("setting retention_time: 15d -> 30d");
    apply(ExitCode.OK);
    assertThat(run(ExitCode.OK, "settings").replaceAll(" +", " "))
        .contains("retention_time 30d", "rules_catch_up 3h", "shop=1000000", "010");
    writes.set(0);
    assertThat(apply(ExitCode.OK)).startsWith("no difference");
    file("git/settings.yaml", "settings: {block_range: 4h}");
    assertThat(apply(ExitCode.NOT_DONE)).contains("block_range is 2h");
    assertThat(writes).hasValue(0);
  }

  @Test
  void aChangeThatDeletesSamplesNeedsItsExactValueConfirmed() throws Exception {
    long nowMs = System.currentTimeMillis();
    var _ = nodes.write(0, "m", nowMs - Duration.ofMinutes(30).toMillis(), 1, NodesInProcess.LIMIT);
    var _ = nodes.write(0, "m", nowMs, 1, NodesInProcess.LIMIT);
    file("git/jobs.yaml", groups("a"));
    for (String confirm : List.of("{}", "{retention_time: 6d}", "{retention_size: 1GB}")) {
      file("git/settings.yaml", "settings: {retention_time: 6m}\nconfirm: " + confirm);
      assertThat(apply(ExitCode.DRIFT, "--diff")).contains("confirm: {retention_time: 6m}");
      assertThat(apply(ExitCode.NOT_DONE)).contains("confirm: {retention_time: 6m}");
    }
    assertThat(loaded()).isEmpty();
    assertThat(run(ExitCode.OK, "settings")).containsPattern("retention_time +15d");

    file("git/settings.yaml", "settings: {retention_time: 6m}\nconfirm: {retention_time: 6m}");
    assertThat(apply(ExitCode.DRIFT, "--diff")).doesNotContain("confirm");
    apply(ExitCode.OK);
    assertThat(run(ExitCode.OK, "settings")).containsPattern("retention_time +6m");
  }

  @Test
  void withTenantsObjectsNeedAnOwnerAndLimitsAreCheckedFirst() throws Exception {
    String object = file("git/object.yaml", OBJECT);
    run(ExitCode.OK, "rules", "diff", object);
    String settings =
        file("git/settings.yaml", "settings: {tenant_label: team, max_rules_per_tenant.shop: 3}");
    assertThat(apply(ExitCode.USAGE)).contains("--tenant NAME", "--operator-rules");
    assertThat(apply(ExitCode.USAGE, "--tenant", "shop")).contains("a file with settings");
    apply(ExitCode.OK, "--operator-rules");
    Files.delete(Path.of(settings));
    apply(ExitCode.USAGE);
    run(ExitCode.USAGE, "rules", "sync", object);

    String[] asShop = {"X-Scope-OrgID", "shop"};
    file("git/more.yaml", groups("a", "b"));
    assertThat(apply(ExitCode.NOT_DONE, "--tenant", "shop")).contains("would have 4 rules");
    file("git/more.yaml", groups("a").replace("name: a", "name: a, interval: 1ms"));
    assertThat(apply(ExitCode.NOT_DONE, "--tenant", "shop")).contains("has an interval of 1ms");
    assertThat(rules(asShop)).isEmpty();

    file("git/more.yaml", groups("a"));
    assertThat(apply(ExitCode.OK, "--tenant", "shop"))
        .containsOnlyOnce("the operator's copy")
        .contains("shop.alerts keeps running");
    file("git/more.yaml", "namespace: renamed\n" + groups("a"));
    apply(ExitCode.OK, "--tenant", "shop");
    assertThat(loaded(asShop)).containsExactly("renamed/a", "shop.alerts/jobs");
    assertThat(loaded()).containsExactly("shop.alerts/jobs");
  }
}
