package io.rafttsdb.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.security.NodeSecurity;
import io.rafttsdb.node.security.TestAuthority;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.testing.FreePorts;
import io.rafttsdb.testing.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Every command that talks to a cluster, through a {@link RoundRobinProxy}. */
@Slow
final class LoadBalancerTest {

  private static final String COUNT = "query sum(count_over_time(old[3d]))";

  @TempDir private Path directory;
  private final Set<String> commands = new TreeSet<>();
  private String url = "";

  @Test
  void everyCommandWorks() throws Exception {
    SSLContext tls =
        new NodeSecurity(
                TestAuthority.in(directory.resolve("ca")).certify("proxy"), List::of, () -> false)
            .ofClient();
    try (NodesInProcess nodes = cluster("first", 4);
        RoundRobinProxy proxy = new RoundRobinProxy(nodes, 3, tls)) {
      url =
          "https://127.0.0.1:"
              + FreePorts.take(1).getFirst()
              + ","
              + proxy.url(); // the first is down
      samples();
      assertThat(proxy.tooLarge).hasPositiveValue();
      url = proxy.url() + "/api/v1/write";
      rules();
      Files.createDirectory(directory.resolve("backups"));
      assertThat(run("backup --to DIR/backups")).contains("backups/");
      String name = run("snapshot").strip();
      assertThat(Stream.of(0, 1, 2))
          .anyMatch(node -> Files.exists(nodes.dataOf(node).resolve("backups/" + name)));
      assertThat(nodes.get(0, "/api/v1/admin/tsdb/snapshot?node=stranger").body())
          .contains("has no member stranger");
      members(nodes);
    }
    try (NodesInProcess nodes = cluster("second", 2);
        RoundRobinProxy proxy = new RoundRobinProxy(nodes, 2, tls)) {
      url = proxy.url();
      run("restore --from DIR/backups --latest");
      assertThat(run(COUNT)).contains("3000");
    }
    assertThat(commands)
        .containsExactlyInAnyOrderElementsOf(withUrl(RaftTsdb.commandLine()).toList());
  }

  private NodesInProcess cluster(String name, int size) throws Exception {
    NodesInProcess nodes =
        new NodesInProcess(
            Files.createDirectory(directory.resolve(name)), size, "admin-api = true");
    nodes.startAll();
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() ->
            IntStream.range(0, size)
                .allMatch(node -> nodes.shards(node).clusterVersion() == ClusterVersions.KNOWN));
    for (int node : IntStream.range(0, size).toArray()) {
      await()
          .atMost(NodesInProcess.LIMIT)
          .until(() -> nodes.get(node, "/-/ready").statusCode() == 200);
    }
    return nodes;
  }

  private void samples() throws IOException {
    long oldMs = System.currentTimeMillis() - Duration.ofDays(1).toMillis();
    Files.write(
        directory.resolve("old.prom"),
        IntStream.range(0, 3000).mapToObj(i -> "old{i=\"" + i + "\"} 1 " + oldMs).toList());
    run("import DIR/old.prom");
    assertThat(run(COUNT)).contains("3000");
    run("write", "fresh 21.5");
    assertThat(run("export fresh")).contains("21.5");
    run("bench --series 5 --duration 1s");
    assertThat(run("settings retention_time=30d")).contains("30d");
    run("relabel add", "{regex: noise, action: labeldrop}");
    assertThat(run("relabel list")).contains("noise");
    run("relabel remove 1");
    assertThat(run("tenants")).contains("has no tenants");
    assertThat(run("metrics")).containsPattern("fresh +1 .* ago +query");
    assertThat(run("senders")).contains("127.0.0.1");
    assertThat(run("queries")).contains("old[3d]");
    assertThat(attempt("overview").out()).contains("n0", "n3");
    run("report --to DIR/report.zip");
    run("delete fresh --yes");
    assertThat(run("export fresh")).doesNotContain("21.5");
    run("ha");
    run("ha prefer b --for 0s");
    run("drop-block");
    assertThat(run("verify")).contains("n0", "n3", "all nodes have the same state");
  }

  private void rules() throws IOException {
    Files.writeString(
        directory.resolve("own.yml"),
        "groups: [{name: g, evaluation_delay: 2m, partial_response_strategy: warn, rules: [{record: one, expr: vector(1)}]}]\n");
    run("rules load DIR/own.yml");
    assertThat(run("rules list")).contains("own");
    assertThat(run("rules diff DIR/own.yml")).contains("no difference");
    run("rules export DIR/exported");
    assertThat(directory.resolve("exported/own.yml")).content().contains("query_offset: 2m");
    run("rules backfill own g --start 10h", "--end=9h ago");
    run("rules delete own");
    assertThat(run("rules sync DIR/exported")).contains("add");
    assertThat(run("apply DIR/exported --adopt")).contains("is adopted");
    assertThat(run("apply DIR/exported --diff")).contains("no difference");
  }

  private void members(NodesInProcess nodes) throws Exception {
    assertThat(run("status")).doesNotContain("does not answer");
    run("move-leader n0");
    run("remove-node n3");
    startEmpty(nodes, "added");
    run("add-node n3 --http " + nodes.httpOf(3) + " --raft " + nodes.raftOf(3));
    startEmpty(nodes, "replaced");
    run("replace-node n3");
    assertThat(run("members")).contains("n3");
    run("scale-out --shards 2 --replicas 3 --yes");
    run("drain-node n3");
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() -> assertThat(run("placement")).contains("2 shards"));
    assertThat(attempt("recover-shard 1 --yes").out()).contains("shard 1");
  }

  private void startEmpty(NodesInProcess nodes, String data) throws Exception {
    nodes.stop(3);
    nodes.start(3, directory.resolve(data), "join = true");
  }

  private String run(String line, String... more) {
    Program.Run run = attempt(line, more);
    assertThat(run.exitCode()).as("%s: %s", line, run).isZero();
    return run.out();
  }

  private Program.Run attempt(String line, String... more) {
    String whole = line + " --url " + url + " --authorities DIR/ca/authority.crt";
    List<String> words =
        Stream.concat(Stream.of(whole.split(" ", -1)), Stream.of(more))
            .map(word -> word.replace("DIR", "" + directory))
            .toList();
    commands.add(Program.parse(words).commandSpec().qualifiedName());
    return Program.run(words.toArray(String[]::new));
  }

  private static Stream<String> withUrl(CommandLine command) {
    return Stream.concat(
        Stream.of(command.getCommandSpec())
            .filter(each -> each.findOption("--url") != null)
            .map(each -> each.qualifiedName()),
        command.getSubcommands().values().stream().distinct().flatMap(LoadBalancerTest::withUrl));
  }
}
