package io.rafttsdb.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.rafttsdb.cli.Program;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterRules;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.client.MetricMetadata;
import io.rafttsdb.client.RemoteWriteRequest;
import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.backup.BackupCatalog;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.settings.SettingsReport;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.ShardBackup;
import io.rafttsdb.testing.Slow;
import io.rafttsdb.wire.Snappy;
import io.rafttsdb.wire.WriteMessage;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** One backup with history, rules, settings and metadata, restored into several new clusters. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Slow
final class RestoreCommandTest {

  private static final long NOW_MS = System.currentTimeMillis();
  private static final String METADATA = "/api/v1/metadata";
  private static final String RULES = "/config/v1/rules";

  private final List<NodesInProcess> clusters = new ArrayList<>();
  private Path directory;
  private NodesInProcess old;
  private Path backups;
  private Path backup;

  /** The old cluster's own address; its only alerting rule never fires. */
  private String alertmanager;

  @BeforeAll
  void backUp(@TempDir Path temporary) throws Exception {
    directory = temporary;
    old = start("");
    clusters.remove(old);
    alertmanager = old.uri(0, "").toString();
    ran(
        old,
        "settings",
        "retention_time=1y",
        "max_global_series_per_user=5000",
        "ha_replica_label=",
        "receive_relabel_configs=- action: labeldrop\n  regex: \"a&b=ü\"\n",
        "promote_resource_attributes=host.name, os.type",
        "start_time_zeros=false",
        "external_labels=site=a",
        "rule_lookback_delta=15m",
        "alertmanagers=" + alertmanager);
    StringBuilder history = new StringBuilder();
    for (int days : List.of(200, 100, 1)) {
      history.append("m ").append(days).append(' ');
      history.append(NOW_MS - Duration.ofDays(days).toMillis()).append('\n');
    }
    ran(old, "import", Files.writeString(directory.resolve("m.prom"), history).toString());
    load(old, "shop", "- {name: a, rules: [{alert: Down, expr: up == 0}]}");
    load(old, "team", "- {name: b, rules: [{record: r, expr: nothing}]}");
    describe(old, "m", "Say \"ü\"\nand more");
    describe(old, "n", "From the backup");
    backups = Files.createDirectory(directory.resolve("backups"));
    backup = Path.of(ran(old, "backup", "--to", backups.toString()).strip());
  }

  @AfterAll
  void stopOld() {
    old.close();
  }

  @AfterEach
  void stopNew() {
    clusters.forEach(NodesInProcess::close);
    clusters.clear();
  }

  private NodesInProcess start(String more) throws Exception {
    Path home = Files.createTempDirectory(directory, "cluster");
    NodesInProcess cluster =
        new NodesInProcess(home, 1, "admin-api = true, storage.free-bytes-margin = 1MiB\n" + more);
    clusters.add(cluster);
    cluster.startAll();
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() ->
            cluster.get(0, "/-/ready").statusCode() == 200
                && status(cluster, "clusterVersion") == ClusterVersions.KNOWN);
    return cluster;
  }

  private static String run(NodesInProcess cluster, int exitCode, String... words) {
    String url = "--url=" + cluster.uri(0, "");
    Program.Run run =
        Program.run(Stream.concat(Stream.of(words), Stream.of(url)).toArray(String[]::new));
    assertThat(run.exitCode()).as(run.out() + run.err()).isEqualTo(exitCode);
    return run.out();
  }

  private static String ran(NodesInProcess cluster, String... words) {
    return run(cluster, ExitCode.OK, words);
  }

  private static String refused(NodesInProcess cluster, String... words) {
    return run(cluster, ExitCode.NOT_DONE, words);
  }

  private void load(NodesInProcess cluster, String namespace, String groups) throws IOException {
    Path file = Files.writeString(directory.resolve(namespace + ".yml"), "groups:\n" + groups);
    ran(cluster, "rules", "load", file.toString());
  }

  private static void describe(NodesInProcess cluster, String family, String help)
      throws Exception {
    MetricMetadata metadata = new MetricMetadata(family, MetricMetadata.Type.GAUGE, help, "volts");
    byte[] body = RemoteWriteRequest.describing(List.of(metadata)).body();
    assertThat(cluster.post(0, "/api/v1/write", body).statusCode()).isEqualTo(204);
  }

  private static long status(NodesInProcess cluster, String field) throws Exception {
    return JsonRecords.read(cluster.get(0, ClusterClient.STATUS).body(), JsonNode.class)
        .required(field)
        .asLong();
  }

  private static Map<String, String> settings(NodesInProcess cluster) throws Exception {
    return JsonRecords.read(cluster.get(0, ClusterClient.SETTINGS).body(), SettingsReport.class)
        .settings();
  }

  private static String samples(NodesInProcess cluster) {
    return ran(cluster, "export", "m");
  }

  private Path copy(Path to) throws IOException {
    try (Stream<Path> files = Files.walk(backup)) {
      for (Path file : files.toList()) {
        Files.copy(file, to.resolve(backup.relativize(file)));
      }
    }
    return to;
  }

  private static BackupCatalog.One read(Path backup) throws IOException {
    return (BackupCatalog.One) BackupCatalog.of(backup);
  }

  @Test
  void everythingComesBackInOrderAndAlertsOnlyOnRequest() throws Exception {
    NodesInProcess fresh = start("shards = 2");

    assertThat(ran(fresh, "restore", "--from", backup.toString()))
        .containsSubsequence(
            "setting retention_time: changed from 15d to 365d",
            "setting receive_relabel_configs: changed from \"\" to 2 lines",
            "block 3 of 3",
            "metadata: added for 2 metrics",
            "rules shop: added",
            "alerts are NOT sent",
            "settings alertmanagers=" + alertmanager,
            "restored " + backup.getFileName());
    assertThat(samples(fresh)).hasLineCount(4).isEqualTo(samples(old));
    assertThat(fresh.get(0, RULES).body()).contains("Down").isEqualTo(old.get(0, RULES).body());
    assertThat(fresh.get(0, METADATA).body()).isEqualTo(old.get(0, METADATA).body());
    assertThat(settings(fresh)).containsEntry("alertmanagers", "");

    assertThat(ran(fresh, "restore", "--from", backup.toString(), "--send-alerts"))
        .doesNotContain("added", "kept", "retention_time", "NOT");
    assertThat(settings(fresh)).isEqualTo(settings(old));
  }

  @Test
  void whatTheNewOperatorHasSetIsKeptEvenIfItIsTheDefault() throws Exception {
    NodesInProcess fresh = start("storage.retention-time = 15d");
    ran(fresh, "settings", "max_global_series_per_user=none", "external_labels=site=b");
    load(fresh, "shop", "- {name: new, rules: [{record: s, expr: nothing}]}");
    describe(fresh, "n", "From a sender");
    Map<String, String> before = settings(fresh);

    assertThat(refused(fresh, "restore", "--from", backup.toString()))
        .contains(
            "retention_time=15d would drop samples of 2 blocks", "settings retention_time=365d");
    assertThat(settings(fresh)).isEqualTo(before);
    assertThat(status(fresh, "blocks")).isZero();

    ran(fresh, "settings", "retention_time=201d");
    assertThat(ran(fresh, "restore", "--from", backup.toString()))
        .contains(
            "setting retention_time: kept this cluster's 201d; the backup has 365d",
            "setting max_global_series_per_user: kept this cluster's none",
            "rules shop: kept",
            "rules team: added");
    assertThat(samples(fresh)).isEqualTo(samples(old));
    assertThat(settings(fresh))
        .containsEntry("max_global_series_per_user", "none")
        .containsEntry("external_labels", "site=b")
        .containsEntry("ha_replica_label", "");
    assertThat(fresh.get(0, RULES).body()).contains("name: new", "team").doesNotContain("Down");
    assertThat(fresh.get(0, METADATA).body())
        .contains("From a sender", "and more")
        .doesNotContain("From the backup");
  }

  @Test
  void anOlderBackupIsCheckedAgainstBothRetentions() throws Exception {
    Path older = copy(directory.resolve("older"));
    Files.write(
        older.resolve("raft-tsdb.json"), read(older).description().withoutState().toBytes());
    NodesInProcess fresh = start("");
    assertThat(refused(fresh, "restore", "--from", older.toString()))
        .contains("retention_time=15d would drop");

    long oneBlock = read(older).description().blocks().getLast().facts().sizeBytes();
    ran(fresh, "settings", "retention_time=none", "retention_size=" + (oneBlock + 50) + "B");
    assertThat(refused(fresh, "restore", "--from", older.toString()))
        .contains("B would drop samples of 2 blocks", "settings retention_size=1MB");
    assertThat(status(fresh, "blocks")).isZero();

    assertThat(ran(fresh, "restore", "--from", older.toString(), "--accept-loss"))
        .contains("would drop samples of 2 blocks", "has no rules, settings or metadata");
    assertThat(samples(fresh)).contains("m 1 ");
    assertThat(settings(fresh))
        .containsEntry("block_encoding", "prometheus")
        .containsEntry("influx_bucket_label", "")
        .containsEntry("promote_resource_attributes", "")
        .containsEntry("otlp_instance_from_host", "false")
        .containsEntry("distinct_sources", "false");
  }

  @Test
  void theBackupsLabelsWinOverThoseOfANewCluster() throws Exception {
    String name = "promote_resource_attributes";
    NodesInProcess upgraded = start("");
    ran(upgraded, "settings", name + "=k8s.job.name", "distinct_sources=false");
    String withEarlierLabels = backUp(upgraded);
    assertThat(Path.of(withEarlierLabels, "raft-tsdb.json")).content().contains("ignore_resource");

    NodesInProcess fresh = start("otlp.promote-all-resource-attributes = true");
    assertThat(ran(fresh, "restore", "--from", withEarlierLabels))
        .contains(name + ": changed from * to k8s", "distinct_sources: changed from true to false");
    assertThat(settings(fresh)).isEqualTo(settings(upgraded));

    NodesInProcess made = start("");
    ran(made, "settings", name + "=*");
    assertThat(ran(made, "restore", "--from", backup.toString()))
        .contains(name + ": kept this cluster's *");
  }

  @Test
  void aClusterWithPrometheussBlocksKeepsThemThroughARestore() throws Exception {
    String made = backUp(start("storage.block-encoding = prometheus"));

    assertThat(ran(start(""), "restore", "--from", made))
        .contains("block_encoding: changed from dense to prometheus");
  }

  @Test
  void aCopyThatIsStoredFromZeroDoesNotJumpAfterARestore() throws Exception {
    NodesInProcess shared = start("");
    export(shared, 900_000, 40, 9000);
    export(shared, 800_000, 30, 5000);
    export(shared, 800_000, 20, 5010);

    NodesInProcess fresh = start("shards = 2");
    ran(fresh, "restore", "--from", backUp(shared));
    export(fresh, 800_000, 10, 5020);

    assertThat(ran(fresh, "export", "c_total").lines().filter(line -> line.startsWith("c_total")))
        .extracting(line -> line.split(" ", -1)[1])
        .containsExactly("9000", "0", "10", "20");
  }

  /** Sends a counter of a service without an instance. Times are seconds before now. */
  private static void export(NodesInProcess cluster, long started, long age, long value)
      throws Exception {
    String json =
        """
        {"resourceMetrics": [{
          "resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "s"}}]},
          "scopeMetrics": [{"metrics": [{"name": "c", "sum": {
            "aggregationTemporality": 2, "isMonotonic": true, "dataPoints": [
              {"startTimeUnixNano": "%d000000", "timeUnixNano": "%d000000", "asInt": "%d"}]}}]}]}]}
        """
            .formatted(NOW_MS - started * 1000, NOW_MS - age * 1000, value);
    HttpRequest request =
        HttpRequest.newBuilder(cluster.uri(0, "/api/v1/otlp/v1/metrics"))
            .header("Content-Type", "application/json")
            .POST(HttpRequest.BodyPublishers.ofString(json))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      assertThat(client.send(request, HttpResponse.BodyHandlers.discarding()).statusCode())
          .isEqualTo(200);
    }
  }

  private String backUp(NodesInProcess cluster) throws IOException {
    Path to = Files.createTempDirectory(directory, "backups");
    return ran(cluster, "backup", "--to", to.toString()).strip();
  }

  @Test
  void exemplarsComeBackAsTheyWereServed() throws Exception {
    NodesInProcess source = start("shards = 2");
    ran(source, "settings", "--yes", "tenant_label=team", "max_exemplars_per_tenant=90000");
    sendExemplars(source, "x", 12_000);
    sendExemplars(source, "y", 24);
    String delete = "/api/v1/admin/tsdb/delete_series?match[]=traced%7Bi=%223%22%7D";
    assertThat(source.post(0, delete, new byte[0]).statusCode()).isEqualTo(204);
    ran(source, "settings", "receive_relabel_configs=- {action: labeldrop, regex: i}");
    Path snapshot = source.dataOf(0).resolve("backups").resolve(ran(source, "snapshot").strip());
    Path converted = directory.resolve("traced");
    assertThat(Program.run("convert", "" + snapshot, "--to=" + converted).exitCode()).isZero();
    Path to = Files.createDirectory(directory.resolve("downloads"));
    String made = Program.run("backups", "download", "" + converted, "--to=" + to).out().strip();

    NodesInProcess fresh = start("shards = 3");
    for (int run = 0; run < 2; run++) {
      ran(fresh, "restore", "--from", made);
      for (String tenant : List.of("x", "y")) {
        assertThat(exemplars(fresh, tenant))
            .contains(tenant + "-23")
            .doesNotContain("\"i\":\"3\"")
            .isEqualTo(exemplars(source, tenant));
      }
      assertThat(fresh.shards(0).localReplicas())
          .allMatch(shard -> shard.storage().stats().seriesCount() == 0, "has an empty Head");
    }

    // The command asks for this if only the node has the backup.
    assertThat(fresh.post(0, delete.replace("223", "224"), new byte[0]).statusCode())
        .isEqualTo(204);
    assertThat(exemplars(fresh, "y")).isNotEqualTo(exemplars(source, "y"));
    String onNode = RestoreCommand.RESTORE + "?exemplars=true&dir=" + made;
    assertThat(fresh.post(0, onNode, new byte[0]).statusCode()).isEqualTo(200);
    assertThat(exemplars(fresh, "y")).isEqualTo(exemplars(source, "y"));
    byte[] otherCommand = {1, 18};
    String sent = RestoreCommand.RESTORE + "?exemplars=true";
    assertThat(fresh.post(0, sent, otherCommand).statusCode()).isEqualTo(422);

    Path file = Path.of(made, "exemplars");
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length - 1] ^= 1;
    Files.write(file, bytes);
    assertThat(fresh.post(0, onNode, new byte[0]).statusCode()).isEqualTo(422);
    assertThat(refused(fresh, "restore", "--from", made))
        .contains("exemplars: not restored", "block 2 of 2", "but not exemplars");
    assertThat(Program.run("backups", "verify", made).exitCode()).isEqualTo(ExitCode.NOT_DONE);
    Files.delete(file);
    assertThat(Program.run("convert", made, "--to=" + directory.resolve("untraced")).out())
        .contains("exemplars: failed", "not done");
    assertThat(ran(fresh, "restore", "--from", made, "--accept-loss"))
        .contains("exemplars: not restored");
    Files.createDirectory(file); // reading it fails, as with a bad sector
    assertThat(ran(fresh, "restore", "--from", made, "--accept-loss"))
        .contains("exemplars: not restored", "block 2 of 2");
    assertThat(fresh.post(0, onNode, new byte[0]).statusCode()).isEqualTo(422);
    assertThat(exemplars(fresh, "y")).isEqualTo(exemplars(source, "y"));
  }

  /** Divides them among twelve series. */
  private static void sendExemplars(NodesInProcess cluster, String tenant, int count)
      throws Exception {
    WriteMessage message = new WriteMessage();
    for (int series = 0; series < 12; series++) {
      message.beginSeries();
      message.label("__name__", "traced");
      message.label("i", "" + series);
      message.sample(NOW_MS, 0);
      for (int i = series; i < count; i += 12) {
        message.beginExemplar();
        message.exemplarLabel("trace_id", "0".repeat(32) + tenant + "-" + i);
        message.endExemplar(NOW_MS - count + i, Double.doubleToRawLongBits(i));
      }
      message.endSeries();
    }
    byte[] plain = message.build();
    byte[] body = new Snappy().compress(plain, plain.length);
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() ->
            cluster.post(0, "/api/v1/write", body, TenantCheck.HEADER, tenant).statusCode() == 204);
  }

  private static String exemplars(NodesInProcess cluster, String tenant) throws Exception {
    return cluster
        .get(0, "/api/v1/query_exemplars?query=traced", TenantCheck.HEADER, tenant)
        .body();
  }

  @Test
  void aReplacedStartZeroStaysReplacedWhenItsSenderGoesOn() throws Exception {
    NodesInProcess source = start("");
    long startMs = NOW_MS - 600_000;
    sendCounter(source, startMs, startMs + 1000, 501);
    sendCounter(source, startMs, startMs, 500);
    Path to = Files.createDirectory(directory.resolve("replaced"));
    String made = ran(source, "backup", "--to", to.toString()).strip();

    NodesInProcess fresh = start("");
    ran(fresh, "restore", "--from", made);
    sendCounter(fresh, startMs, startMs + 2000, 502);
    ran(fresh, "settings", "start_time_zeros=false");
    sendCounter(fresh, startMs + 3000, startMs + 4000, 1);
    assertThat(samples(fresh))
        .containsSubsequence("m 500 ", "m 501 ", "m 502 ", "m 1 ")
        .doesNotContain("m 0 ");
  }

  private static void sendCounter(NodesInProcess cluster, long startMs, long timeMs, double value)
      throws Exception {
    WriteMessage message = new WriteMessage();
    message.beginSeries();
    message.label("__name__", "m");
    message.sample(startMs, timeMs, Double.doubleToRawLongBits(value));
    message.endSeries();
    byte[] plain = message.build();
    byte[] body = new Snappy().compress(plain, plain.length);
    assertThat(cluster.post(0, "/api/v1/write", body).statusCode()).isEqualTo(204);
  }

  /** Earlier samples win over an import, and an import over later ones. */
  @Test
  void overlappingBlocksComeBackWithTheValuesThatWereServed() throws Exception {
    NodesInProcess source = start("");
    ran(source, "settings", "out_of_order_window=1h");
    long fromMs = NOW_MS - 600_000;
    String text = "m 2 %d\nm 2 %d\nm 2 %d\n".formatted(fromMs, fromMs + 1000, fromMs + 2000);
    var _ = source.write(0, "m", fromMs + 2000, 1, NodesInProcess.LIMIT);
    Path file = Files.writeString(directory.resolve("two.prom"), text);
    ran(source, "import", file.toString(), "--accept-loss");
    var _ = source.write(0, "m", fromMs + 4000, 1, NodesInProcess.LIMIT);
    var _ = source.write(0, "m", fromMs + 1000, 3, NodesInProcess.LIMIT);
    var _ = source.write(0, "m", fromMs + 3000, 3, NodesInProcess.LIMIT);
    var _ = source.write(0, "other", fromMs + 4000, 1, NodesInProcess.LIMIT);
    String served = samples(source);
    assertThat(served).containsSubsequence("m 2 ", "m 2 ", "m 1 ", "m 3 ", "m 1 ");
    Path to = Files.createDirectory(directory.resolve("overlapping"));
    Path made = Path.of(ran(source, "backup", "--to", to.toString()).strip());

    NodesInProcess fresh = start("");
    ran(fresh, "restore", "--from", made.toString());
    assertThat(samples(fresh)).isEqualTo(served);

    BackupDescription described = read(made).description();
    ShardBackup shard = described.shards().getFirst();
    ShardBackup unranked =
        new ShardBackup(
            1, 1, shard.settings(), shard.upToMs(), shard.newestMs(), shard.blocks(), List.of());
    Files.write(
        made.resolve("raft-tsdb.json"),
        new BackupDescription(described.name(), "old", "a", List.of(unranked), null).toBytes());
    assertThat(refused(fresh, "restore", "--from", made.toString()))
        .contains("may differ from what the old cluster served", "--accept-loss");
    ran(fresh, "restore", "--from", made.toString(), "--accept-loss");
  }

  @Test
  void theNextBackupHasLateSamples() throws Exception {
    NodesInProcess source = start("");
    long dayMs = Duration.ofDays(1).toMillis();
    String text = "m 2 %d\n".formatted(NOW_MS - 3 * dayMs);
    ran(source, "import", Files.writeString(directory.resolve("old.prom"), text).toString());
    var _ = source.write(0, "m", NOW_MS, 1, NodesInProcess.LIMIT);
    Path to = Files.createDirectory(directory.resolve("late"));
    ran(source, "backup", "--to", to.toString());
    for (int days : List.of(12, 3, 1)) {
      var _ = source.write(0, "m", NOW_MS - days * dayMs, 10 + days, NodesInProcess.LIMIT);
    }
    String served = samples(source);
    assertThat(served)
        .containsSubsequence("m 22 ", "m 2 ", "m 11 ", "m 1 ")
        .doesNotContain("m 13 ");

    Path made = Path.of(ran(source, "backup", "--to", to.toString()).strip());

    assertThat(read(made).description().blocks())
        .allMatch(block -> block.endMs() - block.minMs() < dayMs / 4);
    NodesInProcess fresh = start("");
    ran(fresh, "restore", "--from", made.toString());
    assertThat(samples(fresh)).isEqualTo(served);
  }

  @Test
  void aDamagedBlockIsTreatedLikeAMissingOne() throws Exception {
    Path damaged = copy(directory.resolve("damaged"));
    List<BackupBlock> blocks = read(damaged).description().blocks();
    Path meta = damaged.resolve(blocks.get(0).ulid() + "/meta.json");
    String end = "\"maxTime\": " + blocks.get(0).endMs();
    Files.writeString(meta, Files.readString(meta).replace(end, end.replace(": 1", ": 2")));
    Path chunks = damaged.resolve(blocks.get(1).ulid() + "/chunks/000001");
    byte[] bytes = Files.readAllBytes(chunks);
    bytes[bytes.length - 6] ^= 1;
    Files.write(chunks, bytes);
    String[] named =
        blocks.stream()
            .limit(2)
            .map(block ->
                (block.ulid() + " is damaged, with samples from ")
                    + Instant.ofEpochMilli(block.minMs()))
            .toArray(String[]::new);
    NodesInProcess fresh = start("");

    assertThat(refused(fresh, "restore", "--from", damaged.toString()))
        .contains(named)
        .contains("another backup", "nothing was changed", "--accept-loss");
    assertThat(status(fresh, "blocks")).isZero();

    // The node does not read an incomplete backup, so now the command verifies it.
    Path tombstones = damaged.resolve(blocks.get(1).ulid() + "/tombstones");
    Path aside = Files.move(tombstones, directory.resolve("tombstones"));
    assertThat(refused(fresh, "restore", "--from", damaged.toString())).contains(named[0]);
    Files.move(aside, tombstones);

    assertThat(ran(fresh, "restore", "--from", damaged.toString(), "--accept-loss"))
        .contains(named)
        .contains("1 block: 1 imported", "rules shop: added");
    assertThat(refused(fresh, "import", damaged.toString()))
        .contains("it is damaged: its checksum differs", "2 refused");
    ran(fresh, "import", backup.toString());
    assertThat(samples(fresh)).isEqualTo(samples(old));
  }

  /** The only series is in one of the shards. */
  @Test
  void oneShardMayTakeTheWholeRetentionSize() throws Exception {
    long bytes =
        read(backup).description().blocks().stream()
            .mapToLong(block -> block.facts().sizeBytes())
            .sum();
    NodesInProcess fresh = start("shards = 2, storage.retention-size = " + (bytes + 50) + "B");
    ran(fresh, "restore", "--from", backup.toString());
    assertThat(samples(fresh)).isEqualTo(samples(old));
  }

  @Test
  void aDirectoryOfBackupsIsListedAndTheNewestCompleteOneOfAnotherClusterIsTaken()
      throws Exception {
    Path many = Files.createDirectory(directory.resolve("many"));
    copy(many.resolve("20200101T000000Z-0000000000000001"));
    Path wanted = copy(many.resolve("20200102T000000Z-0000000000000002"));
    Path incomplete = copy(many.resolve("20200103T000000Z-0000000000000003"));
    String lost = read(backup).description().blocks().getFirst().ulid().toString();
    Files.delete(incomplete.resolve(lost).resolve("tombstones"));
    NodesInProcess fresh = start("");
    Path own = Path.of(ran(fresh, "backup", "--to", many.toString()).strip());

    assertThat(refused(fresh, "restore", "--from", many.toString()))
        .containsSubsequence(
            own.getFileName().toString(), "1 of its blocks missing", "20200102", "--latest");
    assertThat(
            JsonRecords.readData(
                fresh
                    .get(0, RestoreCommand.RESTORE + "?dir=" + many)
                    .body()
                    .getBytes(StandardCharsets.UTF_8),
                BackupCatalog.class))
        .isEqualTo(BackupCatalog.of(many));
    assertThat(
            JsonRecords.readData(
                fresh
                    .get(0, RestoreCommand.RESTORE + "?dir=" + incomplete)
                    .body()
                    .getBytes(StandardCharsets.UTF_8),
                BackupCatalog.class))
        .isEqualTo(read(incomplete));
    assertThat(refused(fresh, "restore", "--from", many + "/none")).contains("is not a backup");
    assertThat(refused(fresh, "restore", "--from", incomplete.toString()))
        .contains("block " + lost + " is missing");
    assertThat(
            ran(fresh, "restore", "--from", incomplete.toString(), "--accept-loss", "--skip-rules"))
        .contains("2 blocks: 2 imported")
        .doesNotContain("rules shop");

    assertThat(ran(fresh, "restore", "--from", many.toString(), "--latest"))
        .contains("skipping the newer backup 20200103", "restoring " + wanted);
    assertThat(samples(fresh)).isEqualTo(samples(old));

    assertThat(refused(start(""), "restore", "--from", many.toString(), "--latest"))
        .contains("backups of 2 clusters");

    Program.Run verified = Program.run("backups", "verify", many.toString(), "--latest");
    assertThat(verified.out()).contains(own + " is intact", incomplete + " has 1 damaged block");
    assertThat(verified.exitCode()).isEqualTo(5);
    Files.delete(incomplete.resolve("raft-tsdb.json"));
    assertThat(Program.run("backups", "verify", many.toString(), "--latest").exitCode())
        .isEqualTo(5);
    assertThat(Program.run("backups", "delete", "--yes", many.toString()).exitCode()).isEqualTo(5);
    assertThat(Program.run("backups", "delete", "--yes", incomplete.toString()).exitCode())
        .isZero();
    verified = Program.run("backups", "verify", many.toString(), "--latest");
    assertThat(verified.out()).contains(own + " is intact", wanted + " is intact");
    assertThat(verified.exitCode()).isZero();
  }

  @Test
  void aClusterThatIsNotNewKeepsItsSettingsAndRules() throws Exception {
    NodesInProcess used = start("");
    Path text =
        Files.writeString(directory.resolve("used.prom"), "u 1 " + (NOW_MS - 3_600_000) + "\n");
    ran(used, "import", text.toString());
    Map<String, String> before = settings(used);

    assertThat(refused(used, "restore", "--from", backup.toString()))
        .contains("already has imported blocks");
    assertThat(settings(used)).isEqualTo(before);
    assertThat(used.get(0, RULES).body()).doesNotContain("Down");
  }

  @Test
  void rulesAreExportedFromTheClusterOrABackupAndSyncBack() throws Exception {
    NodesInProcess other = start("");
    for (String namespace :
        List.of("a/b", "a_b", "A_B", "../up", "größe", "v1.2", "x".repeat(300))) {
      byte[] group =
          "{name: g, rules: [{record: r, expr: nothing}]}".getBytes(StandardCharsets.UTF_8);
      assertThat(other.post(0, ClusterRules.path(namespace), group).statusCode()).isEqualTo(202);
    }
    Path odd = directory.resolve("odd");
    assertThat(ran(other, "rules", "export", odd.toString()).lines())
        .hasSize(7)
        .allMatch(file -> odd.equals(Path.of(file).getParent()));
    assertThat(ran(other, "rules", "diff", odd.toString())).contains("no difference");
    run(other, ExitCode.USAGE, "rules", "export", odd.toString());

    Path saved = directory.resolve("saved");
    ran(other, "rules", "export", saved.toString(), "--from", backup.toString());
    assertThat(saved.resolve("shop.yml")).content().startsWith("groups:");
    assertThat(ran(old, "rules", "diff", saved.toString())).contains("no difference");
  }

  @Test
  void aBackupWithBlocksFromTheFutureIsRestoredWhole() throws Exception {
    Duration ahead = Duration.ofDays(3);
    long futureMs = NOW_MS + ahead.toMillis();
    NodesInProcess wrong = start("");
    load(wrong, "ahead", "- {name: a, rules: [{record: r, expr: nothing}]}");
    write(wrong, NOW_MS);
    wrong.setClock(0, ahead);
    write(wrong, futureMs);
    Path to = Files.createDirectory(directory.resolve("ahead"));
    String saved = ran(wrong, "backup", "--to", to.toString()).strip();

    NodesInProcess fresh = start("shards = 2");
    String plain = BlockUploader.IMPORT + "?dir=" + saved;
    NodesInProcess running = start("");
    assertThat(running.post(0, plain, new byte[0]).body()).contains("is in the future");
    ran(running, "import", saved);
    ran(fresh, "restore", "--from", saved);
    assertThat(fresh.get(0, RULES).body()).contains("ahead");
    write(fresh, NOW_MS + 1);
    String count = "/api/v1/query?query=count_over_time(m%5B4d%5D)&time=" + (futureMs / 1000 + 1);
    assertThat(fresh.get(0, count).body()).contains("\"3\"");
  }

  /** Retries while the node does not trust its clock. */
  private static void write(NodesInProcess cluster, long timeMs) {
    byte[] line = ("m 1 " + timeMs + "\n").getBytes(StandardCharsets.UTF_8);
    await()
        .atMost(NodesInProcess.LIMIT)
        .until(() -> cluster.post(0, "/api/v1/import/prometheus", line).statusCode() == 204);
  }

  @Test
  void retentionFiltersAreConfirmedAppliedToOldBlocksAndRestored() throws Exception {
    NodesInProcess first = start("shards = 2");
    ran(first, "settings", "--yes", "retention_filter=m{}:150d", "retention_filter={a=\"b\"}:300d");
    assertThat(refused(first, "restore", "--from", backup.toString()))
        .contains("m{}:150d will delete any matching samples", "settings retention_filter= ")
        .doesNotContain("300d");
    ran(first, "restore", "--from", backup.toString(), "--accept-loss");
    // A gap between blocks adds little age, so both shards get a history without long ones.
    StringBuilder daily = new StringBuilder();
    for (int series = 0; series < 8; series++) {
      for (int days = 200; days > 0; days--) {
        long timeMs = NOW_MS - Duration.ofDays(days).toMillis();
        daily.append("other:daily{id=\"" + series + "\"} 1 " + timeMs + "\n");
      }
    }
    ran(first, "import", Files.writeString(directory.resolve("daily.prom"), daily).toString());
    await().atMost(NodesInProcess.LIMIT).until(() -> !samples(first).contains("m 200"));

    String line = "m 250 " + (NOW_MS - Duration.ofDays(250).toMillis()) + "\n";
    assertThat(
            ran(first, "import", Files.writeString(directory.resolve("old.prom"), line).toString()))
        .contains("m{}:150d will delete");
    await().atMost(NodesInProcess.LIMIT).until(() -> !samples(first).contains("m 250"));
    assertThat(samples(first)).contains("m 100").hasLineCount(3);

    Program.Run asked =
        Program.run(
            "settings", "--url=" + first.uri(0, ""), "retention_filter={__name__!~\".+:.+\"}:30d");
    assertThat(asked.exitCode()).isEqualTo(ExitCode.NOT_DONE);
    assertThat(asked.err())
        .containsSubsequence(":30d would delete the samples before", "of 1 series", "add --yes");
    assertThat(refused(first, "settings", "--yes", "retention_filter=m{}:1h"))
        .contains("400", "at least the block range");

    String saved =
        ran(
                first,
                "backup",
                "--to",
                Files.createDirectory(directory.resolve("filtered")).toString())
            .strip();
    NodesInProcess second = start("");
    ran(second, "restore", "--from", saved);
    assertThat(samples(second)).isEqualTo(samples(first));
    assertThat(settings(second)).containsEntry("retention_filter", "m{}:150d, {a=\"b\"}:300d");
    ran(second, "settings", "retention_filter=");
    assertThat(settings(second)).containsEntry("retention_filter", "");

    NodesInProcess shorter = start("storage.retention-time = 200d");
    assertThat(ran(shorter, "restore", "--from", saved, "--accept-loss"))
        .contains("warning: retention_filter {a=\"b\"}:300d has no effect");
    assertThat(settings(shorter)).containsEntry("retention_filter", "m{}:150d, {a=\"b\"}:300d");
  }

  @Test
  void tenantsComeBackWithTheirSettingsMetadataAndRules() throws Exception {
    NodesInProcess shared = start("");
    String path = "/api/v1/import/prometheus";
    shared.post(0, path, "m{team=\"z\"} 1\n".getBytes(StandardCharsets.UTF_8));
    refused(shared, "settings", "tenant_label=team");
    ran(
        shared,
        "settings",
        "--yes",
        "tenant_label=team",
        "max_series_per_tenant=50",
        "max_series_overrides=y=70, z=none",
        "max_rules_per_tenant=20",
        "max_rules_per_tenant.x=none",
        "max_query_samples_per_tenant.y=5000",
        "max_tenants=9",
        "max_exemplars_per_tenant=77",
        "max_tenant_label_bytes=999");
    for (String tenant : List.of("x", "y")) {
      shared.post(
          0,
          path,
          ("# HELP m of " + tenant + "\nm 1\n# HELP n of all\n# TYPE n gauge\nn 1\n")
              .getBytes(StandardCharsets.UTF_8),
          TenantCheck.HEADER,
          tenant);
    }
    assertThat(ran(shared, "tenants")).containsPattern("(?s)x +2 +50 .*y +2 +70 .*z +1 +none ");
    assertThat(ran(shared, "tenants", "x")).containsPattern("LARGEST METRICS +SERIES\\s+m +1");
    String saved =
        ran(shared, "backup", "--to", Files.createDirectory(directory.resolve("shared")).toString())
            .strip();

    assertThat(Path.of(saved, "raft-tsdb.json")).content().contains("\"version\" : 4");
    assertThat(backup.resolve("raft-tsdb.json")).content().contains("\"version\" : 1");
    Path rules =
        Files.writeString(
            directory.resolve("team.yaml"),
            "groups: [{name: g, rules: [{record: a, expr: sum(m)}, {record: b, expr: vector(7), labels: {team: y}}]}]");
    ran(shared, "rules", "load", rules.toString(), "--tenant", "x");
    ran(shared, "settings", "max_rules_per_tenant=1");
    saved = ran(shared, "backup", "--to", directory.resolve("shared").toString()).strip();
    NodesInProcess other = start("");
    ran(other, "settings", "--yes", "tenant_label=org");
    assertThat(refused(other, "restore", "--from", saved)).contains("would not keep apart");
    assertThat(ran(other, "import", saved)).contains("will not be kept apart");

    NodesInProcess fresh = start("shards = 2");
    ran(fresh, "restore", "--from", saved);

    assertThat(settings(fresh)).isEqualTo(settings(shared));
    for (String tenant : List.of("x", "y")) {
      assertThat(fresh.get(0, METADATA, TenantCheck.HEADER, tenant).body())
          .contains("\"m\":", "of " + tenant, "of all");
    }
    assertThat(fresh.get(0, "/rules", TenantCheck.HEADER, "x").body())
        .contains("sum(m)", "vector(7)");
    assertThat(fresh.get(0, "/rules", TenantCheck.HEADER, "y").body()).doesNotContain("sum(m)");
    assertThat(fresh.get(0, "/rules").body()).doesNotContain("sum(m)");
    assertThat(
            ran(
                fresh,
                "rules",
                "export",
                directory.resolve("of-x").toString(),
                "--from",
                saved,
                "--tenant",
                "x"))
        .contains("team.y");

    ran(shared, "rules", "backfill", "team", "g", "--start", "20m", "--tenant", "x");
    String past = "/api/v1/query?query=b&time=" + (System.currentTimeMillis() / 1000 - 600);
    assertThat(shared.get(0, past).body()).contains("\"exported_team\":\"y\",\"team\":\"x\"");
  }
}
