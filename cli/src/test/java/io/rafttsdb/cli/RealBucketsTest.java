package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.testing.Integration;
import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Buckets of Thanos Receive and Cortex are imported beside live samples, and answer the same. */
@Integration
final class RealBucketsTest {

  private static final ObjectMapper JSON = new ObjectMapper();

  /** Where the six hours of each history end. */
  private static final long END_S = 1_749_103_200;

  private static final String TENANT = "X-Scope-OrgID";

  @TempDir Path directory;
  private ImportCluster cluster;

  @BeforeEach
  void start() throws Exception {
    cluster = new ImportCluster(Files.createDirectory(directory.resolve("nodes")), 1, "shards = 2");
    set("retention_time=100y");
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void theLabelsOfReceiversAreNamedAndItsTenantsStayTenants() throws Exception {
    String bucket = unpack("thanos-receive");
    set("tenant_label=tenant");
    assertThat(cluster.failed("import", bucket))
        .contains("look like replicas", "add: --label receive_replica=\n");
    writeLive("shop", "cluster=\"eu\"", 3);
    assertThat(cluster.failed("import", bucket, "--label=receive_replica="))
        .contains("count series twice", "add: --label receive_cluster=\n", "nothing was imported");
    assertThat(
            cluster.failed(
                "import", bucket, "--label=receive_replica=", "--label=receive_cluster=eu1"))
        .contains("add: --label receive_cluster=\n");
    assertThat(cluster.blocks()).isEmpty();

    cluster.ran("import", bucket, "--label=receive_replica=", "--label=receive_cluster=");
    assertSameAnswers("shop");
    // Thanos's own rate of blog dips where a receiver went down. The bucket has 719 scrapes.
    assertThat(value("blog", "sum(count_over_time(up[6h]))")).isEqualTo(719);
    assertThat(value("", "count(up{tenant_id!=''}) or vector(0)")).isZero();
  }

  @Test
  void sendersThatNameNoTenantAreNoticed() throws Exception {
    String bucket = unpack("thanos-receive");
    set("tenant_label=tenant");
    writeLive("", "cluster=\"eu\"", 3);
    assertThat(
            cluster.failed(
                "import", bucket, "--label=receive_replica=", "--label=receive_cluster="))
        .contains("Its sender writes without a tenant", TENANT);
  }

  @Test
  void aPairBehindReceiveIsJoined() throws Exception {
    String bucket = unpack("thanos-receive-pair");
    String[] command = {
      "import", bucket, "--label=receive_replica=", "--label=receive_cluster=", "--label=tenant_id="
    };
    assertThat(cluster.ran(with(command, "--dry-run")))
        .contains("settings ha_replica_label=replica");
    set("ha_replica_label=replica");
    writeLive("", "cluster=\"eu\",replica=\"b\"", 10);
    cluster.ran(command);
    cluster.ran(command);
    assertThat(value("", "count(count_over_time(up[6h]))")).isOne();
    assertThat(value("", "sum(count_over_time(up[6h]))")).isBetween(715.0, 722.0);
    assertThat(value("", "min_over_time(count_over_time(up[2m])[350m:1m])")).isBetween(3.0, 4.0);
  }

  @Test
  void cortexFillsGapsKeepsATeamsOwnLabelAndLeavesDeletedTenantsOut() throws Exception {
    String bucket = unpack("cortex");
    set("tenant_label=tenant");
    writeLive("shop", "cluster=\"eu\",__replica__=\"a\"", 3); // Cortex has kept b
    assertThat(cluster.ran("import", bucket)).contains("marked for deletion");
    cluster.ran("import", bucket + "/gone");
    assertSameAnswers("blog", "ops");
    assertThat(value("shop", "sum(count_over_time(up[40m]))")).isEqualTo(80);
    assertThat(value("ops", "count(count_over_time(log_lines_total{exported_tenant='red'}[6h]))"))
        .isOne();
    assertThat(value("", "count(count by (tenant) (count_over_time(up[6h])))")).isEqualTo(3);
  }

  @Test
  void theTenantsLabelNeedsNoSettingAndOurOwnBackupsKeepTheirLabels() throws Exception {
    cluster.ran("import", unpack("cortex") + "/ops", "--tenant-label=tenant");
    String all = "count(count_over_time({tenant='ops', __name__='up'}[6h]))";
    assertThat(value("", all)).isOne();
    String backup = cluster.ran("backup", "--to", "" + directory).strip();
    cluster.ran("delete", "up", "--yes");
    set("ha_replica_label=job");
    cluster.ran("import", backup);
    assertThat(value("", "count(count_over_time(up{job='web'}[6h]))")).isOne();

    set("tenant_label=tenant");
    cluster.ran("import", backup, "--external-label=tenant=shop");
    assertThat(value("shop", "count(count_over_time(up{exported_tenant='ops'}[6h]))")).isOne();
  }

  @Test
  void aTenantThatNoRequestCouldNameIsRefusedAndOneWithoutANameIsAskedFor() throws Exception {
    set("tenant_label=cluster");
    set("retention_time=1y");
    Path odd = directory.resolve("odd");
    ForeignImportTest.block(odd, "'labels': {'__org_id__': 'a(b)'}", "named", 0);
    assertThat(cluster.failed("import", "" + odd)).contains("--label cluster=NAME");
    cluster.ran("import", "" + odd, "--label=cluster=ab");
    Path copy = directory.resolve("copy");
    ForeignImportTest.block(copy, "'source': 'compactor'", "named:shop", 0);
    Files.createFile(copy.resolve("bucket-index.json.gz"));
    assertThat(cluster.failed("import", "" + copy)).contains("don't say of which");
    cluster.ran("import", "" + copy, "--label=cluster=billing");
    assertThat(cluster.ran("export", "named"))
        .contains("{cluster=\"ab\"}", "{cluster=\"billing\",exported_cluster=\"shop\"}");
  }

  @Test
  void noSeriesChoosesItsTenantHoweverTheTenantIsNamed() throws Exception {
    set("tenant_label=cluster");
    Path snapshot = ForeignImportTest.block(directory.resolve("a"), "", "own:blog own:acme", 0);
    cluster.ran("import", "" + snapshot, "--external-label=cluster=shop");
    cluster.ran("import", cluster.text("own{cluster=\"wiki\"}", 0, 1), "--label=cluster=shop");
    Path receive = directory.resolve("b");
    ForeignImportTest.block(receive, "'labels': {'org': 'shop'}", "own:ops", 0);
    cluster.ran("import", "" + receive, "--tenant-label=org");
    assertThat(cluster.values("own{cluster='shop', exported_cluster!=''}")).hasSize(4);
    assertThat(cluster.values("own")).hasSize(4);
  }

  @Test
  void oneTenantComesBackAloneFromABucketOrABackup() throws Exception {
    String bucket = unpack("cortex");
    assertThat(cluster.run("import", bucket, "--tenant=blog").exitCode()).isNotZero();
    set("tenant_label=tenant");
    set("block_encoding=dense");
    assertThat(cluster.failed("import", bucket, "--tenant=blob"))
        .contains("no blocks of the tenant");
    cluster.ran("import", bucket, "--tenant=blog");
    String tenants = "count(count by (tenant) (count_over_time(up[6h])))";
    assertThat(value("", tenants)).isOne();
    cluster.ran("import", bucket);
    String backup = cluster.ran("backup", "--to", "" + directory, "--encoding=stored").strip();

    cluster.ran("delete", "{tenant=~'.+'}", "--yes");
    assertThat(cluster.failed("import", backup, "--tenant=blob")).contains("no samples of the");
    cluster.ran("import", backup, "--tenant=ops");
    assertSameAnswers("ops");
    assertThat(value("", tenants)).isOne();
    assertThat(value("ops", "count(count_over_time({__name__='up'}[6h]))")).isOne();
  }

  @Test
  void aSourceWithoutTenantsBecomesTheTenantsUnlessItMayHaveThoseOfOthers() throws Exception {
    set("tenant_label=cluster");
    Path plain = ForeignImportTest.block(directory.resolve("a"), "", "mine also", 0);
    cluster.ran("import", "" + plain, "--tenant=shop");
    cluster.ran("import", cluster.text("typed", 0, 1), "--tenant=shop");
    Path export = ForeignImportTest.block(directory.resolve("b"), "", "m:shop m:blog", 0);
    Path mixed = ForeignImportTest.block(directory.resolve("c"), "", "m m:shop", 0);
    Path history = directory.resolve("d");
    var _ = ForeignImportTest.block(history, "", "m", 0);
    var _ = ForeignImportTest.block(history, "", "m:blog", 1);
    for (Object source :
        List.of(export, mixed, history, cluster.text("m{cluster=\"blog\"}", 0, 1))) {
      assertThat(cluster.failed("import", "" + source, "--tenant=shop"))
          .contains("may be another tenant's");
    }
    Path ofBlog = directory.resolve("blog");
    var _ = ForeignImportTest.block(ofBlog, "", "m", 0);
    Files.createFile(ofBlog.resolve("bucket-index.json.gz"));
    assertThat(cluster.failed("import", "" + ofBlog, "--tenant=shop"))
        .contains("directory of the tenant blog");
    assertThat(cluster.values("{cluster='shop'}")).hasSize(3);
    assertThat(cluster.values("m")).isEmpty();
  }

  private static String[] with(String[] command, String option) {
    return Stream.concat(Stream.of(command), Stream.of(option)).toArray(String[]::new);
  }

  private void set(String setting) {
    await()
        .atMost(NodesInProcess.LIMIT)
        .untilAsserted(() -> cluster.ran("settings", setting, "--yes"));
  }

  private String unpack(String name) throws IOException {
    Path zip = Path.of("src/test/resources/buckets", name + ".zip");
    try (FileSystem archive = FileSystems.newFileSystem(zip);
        Stream<Path> files = Files.walk(archive.getPath(""))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Path copy = directory.resolve(file.toString());
        Files.createDirectories(copy.resolveSibling(""));
        Files.copy(file, copy);
      }
    }
    return directory.resolve("bucket").toString();
  }

  /** The last half hour of {@code up}, as a sender that scrapes so many seconds late has it. */
  private void writeLive(String tenant, String labels, int lateS) throws Exception {
    StringBuilder text = new StringBuilder();
    for (long timeS = END_S - 1800 + lateS; timeS < END_S; timeS += 30) {
      text.append("up{job=\"web\",%s} 1 %d000\n".formatted(labels, timeS));
    }
    List<String> headers = new ArrayList<>(List.of("Content-Type", "text/plain"));
    headers.addAll(List.of(headersOf(tenant)));
    var answer =
        cluster.nodes.post(
            0,
            "/api/v1/import/prometheus",
            text.toString().getBytes(UTF_8),
            headers.toArray(String[]::new));
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(204);
  }

  private static String[] headersOf(String tenant) {
    return tenant.isEmpty() ? new String[0] : new String[] {TENANT, tenant};
  }

  private JsonNode ask(String tenant, String target) throws Exception {
    var answer = cluster.nodes.get(0, target, headersOf(tenant));
    assertThat(answer.statusCode()).as(answer.body()).isEqualTo(200);
    return JSON.readTree(answer.body()).at("/data/result");
  }

  private double value(String tenant, String query) throws Exception {
    return ask(tenant, "/api/v1/query?time=" + END_S + "&query=" + ClusterClient.escaped(query))
        .at("/0/value/1")
        .asDouble(Double.NaN);
  }

  /** Compares the queries whose results have no labels. */
  private void assertSameAnswers(String... tenants) throws Exception {
    int compared = 0;
    for (JsonNode each : JSON.readTree(directory.resolve("answers.json").toFile())) {
      String tenant = each.path("tenant").asText();
      if (List.of(tenants).contains(tenant) && each.at("/result/0/metric").isEmpty()) {
        StringBuilder target = new StringBuilder("/api/v1/query_range?");
        each.path("parameters")
            .forEachEntry((name, value) ->
                target.append("&" + name + "=" + ClusterClient.escaped(value.asText())));
        JsonNode theirs = each.at("/result/0/values");
        JsonNode ours = ask(tenant, target.toString()).at("/0/values");
        assertThat(ours).as(tenant + target).hasSameSizeAs(theirs);
        for (int i = 0; i < theirs.size(); i++) {
          assertThat(ours.path(i).path(1).asDouble())
              .as("%s %s at %s", tenant, target, theirs.path(i).path(0))
              .isCloseTo(theirs.path(i).path(1).asDouble(), withinPercentage(1e-7));
        }
        compared++;
      }
    }
    assertThat(compared).isGreaterThanOrEqualTo(5 * tenants.length);
  }
}
