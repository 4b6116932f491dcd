package io.rafttsdb.jepsen;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.RaftTsdb;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.testing.Nightly;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import picocli.CommandLine;

/** Every command of the command line, once, by the launcher and on one cluster. */
@Nightly
class EveryCommandTest {

  private static final int NOT_DONE = 5;

  /** These run nodes themselves; {@link CommandLineTest} has them. */
  private static final Set<String> ELSEWHERE = Set.of("demo", "server", "train");

  @RegisterExtension final Workshop workshop = new Workshop();

  private final Launcher launcher = new Launcher(workshop);

  @Test
  void everyCommandDoesWhatItSays() throws Exception {
    Cluster cluster = workshop.cluster(3, "admin-api = true").start();
    NodeProcess node = cluster.others(cluster.awaitLeader()).getFirst();
    String url = node.http().toString();

    assertThat(launcher.run(0, "status", "--url", url).lines())
        .hasSize(5)
        .last()
        .asString()
        .contains("may be stopped now");
    assertThat(launcher.run(0, "placement", "--url", url)).contains("Every shard has a leader");
    assertThat(launcher.run(0, "completion")).contains("replace-node");
    samplesComeAndGo(url);
    diagnosis(url);
    Path backup = aBackupIsMade(node, url);
    members(cluster, node, url);
    cluster.nodes().forEach(each -> assertThat(each.terminate()).isZero());
    withoutTheCluster(node);
    aNewClusterHasTheBackup(backup);
    initPointsClientsAtTheLoadBalancer();
    withoutAnyNode();

    Set<String> commands = new TreeSet<>();
    new CommandLine(new RaftTsdb())
        .getSubcommands()
        .values()
        .forEach(command -> commands.add(command.getCommandName()));
    commands.removeAll(launcher.commandsRun());
    assertThat(commands).as("commands that this test does not run").isEqualTo(ELSEWHERE);
  }

  private void withoutAnyNode() {
    assertThat(launcher.run(0, "help", "query")).contains("--url");
    assertThat(launcher.run(0, "version")).containsPattern("\\d+\\.\\d+\\.\\d+");
    Path certificates = workshop.directory().resolve("certificates");
    launcher.run(0, "certificates", "--out=" + certificates, "a=127.0.0.1");
    assertThat(certificates.resolve("a.crt")).content().contains("BEGIN CERTIFICATE");
    Path users = workshop.directory().resolve("users");
    launcher.run(0, "user", "grafana", "--may=read", "--users=" + users);
    assertThat(users).content().contains("grafana");
  }

  private void diagnosis(String url) {
    assertThat(launcher.run(0, "overview", "--url", url)).contains("Metrics with the most series");
    assertThat(launcher.run(0, "senders", "--url", url)).contains("127.0.0.1");
    assertThat(launcher.run(0, "queries", "--url", url)).contains("room_celsius");
    assertThat(launcher.run(0, "metrics", "--url", url)).contains("known since");
    assertThat(launcher.run(0, "tenants", "--url", url)).contains("has no tenants");
    assertThat(launcher.run(0, "ha", "--url", url)).contains("HA pair");
    Path report = workshop.directory().resolve("report.zip");
    assertThat(launcher.run(0, "report", "--to=" + report, "--url", url)).contains("wrote");
    assertThat(report).isNotEmptyFile();
  }

  private void initPointsClientsAtTheLoadBalancer() throws Exception {
    Path out = workshop.directory().resolve("init");
    assertThat(
            launcher.run(
                0, "init", "--out=" + out, "--load-balancer=tsdb.example.org:443", "a=127.0.0.1"))
        .contains("Wrote the files");

    for (String file :
        List.of("prometheus/remote_write.yml", "grafana/datasources/raft-tsdb.yaml")) {
      assertThat(out.resolve(file)).content().contains("https://tsdb.example.org:443");
    }
    try (InputStream in = Files.newInputStream(out.resolve("a/a.crt"))) {
      X509Certificate certificate =
          (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
      assertThat(certificate.getSubjectAlternativeNames())
          .anyMatch(name -> name.contains("tsdb.example.org"));
    }
  }

  private void samplesComeAndGo(String url) throws Exception {
    assertThat(launcher.run(0, "write", "--url", url, "room_celsius{room=\"b\"} 21.5"))
        .contains("1 sample");
    assertThat(launcher.run(0, "query", "--url", url, "room_celsius")).contains("21.5");
    Instant old = InstantSource.system().instant().minusSeconds(86_400);
    Path csv =
        Files.writeString(
            workshop.directory().resolve("old.csv"),
            "__name__,room,time,value\nroom_celsius,c," + old + ",17.25\n");
    assertThat(launcher.run(0, "import", "--url", url, csv.toString())).contains("1 imported");
    assertThat(launcher.run(0, "export", "--url", url, "--format", "csv", "room_celsius"))
        .contains("room_celsius,b,", ",21.5\n", "room_celsius,c,", ",17.25\n");
    assertThat(launcher.run(0, "settings", "--url", url, "retention_time=30d")).contains("30d");
    launcher.run(0, "relabel", "add", "--url", url, "- {regex: noise, action: labeldrop}");
    assertThat(launcher.run(0, "relabel", "list", "--url", url)).contains("noise");
    launcher.run(0, "relabel", "remove", "--url", url, "1");
    Path rules =
        Files.writeString(
            workshop.directory().resolve("rooms.yml"),
            "groups: [{name: g, rules: [{record: room_warmest, expr: max(room_celsius)}]}]\n");
    assertThat(launcher.run(0, "rules", "check", rules.toString())).contains("1 group, 1 rule");
    assertThat(launcher.run(0, "rules", "load", "--url", url, rules.toString())).contains("rooms");
    assertThat(launcher.run(0, "rules", "list", "--url", url)).contains("rooms");
    assertThat(launcher.run(0, "apply", "--url", url, "--adopt", rules.toString()))
        .contains("rooms");
    assertThat(launcher.run(0, "apply", "--url", url, "--diff", rules.toString()))
        .contains("no difference");
    String exported = workshop.directory().resolve("rules").toString();
    assertThat(launcher.run(0, "rules", "export", "--url", url, exported)).contains("rooms.yml");
    assertThat(launcher.run(0, "bench", "--url", url, "--series", "20", "--duration", "1s"))
        .contains("samples/s");
    assertThat(launcher.run(0, "verify", "--url", url).lines().filter(l -> l.endsWith("same")))
        .hasSize(3);
    assertThat(launcher.run(0, "drop-block", "--url", url)).contains("No block is known");
    assertThat(launcher.run(5, "recover-shard", "0", "--url", url))
        .contains("are recovered with raft-tsdb recover");
  }

  private Path aBackupIsMade(NodeProcess node, String url) throws Exception {
    Path here = Files.createDirectory(workshop.directory().resolve("fetched"));
    String fetched = launcher.run(0, "backup", "--to", here.toString(), "--url", url);
    assertThat(fetched).contains(here + "/", " of new data copied");
    assertThat(launcher.run(0, "backups", "verify", here.toString(), "--latest"))
        .contains("intact");
    String name = launcher.run(0, "snapshot", "--url", url).lines().findFirst().orElseThrow();
    Path backup = node.data().resolve("backups").resolve(name);
    assertThat(backup.resolve("raft-tsdb.json")).exists();
    Path dense = workshop.directory().resolve(name);
    assertThat(launcher.run(0, "convert", backup.toString(), "--to=" + dense, "--encoding=dense"))
        .contains("dense blocks");
    return dense;
  }

  private void members(Cluster cluster, NodeProcess node, String url) throws Exception {
    NodeProcess stranger = workshop.stranger(cluster);
    stranger.start();
    stranger.awaitNotReady("waiting to be added");
    String address = stranger.http().getAuthority();
    String raft = "127.0.0.1:" + stranger.raftPort();
    assertThat(
            launcher.run(
                0, "add-node", stranger.name(), "--http", address, "--raft", raft, "--url", url))
        .contains(stranger.name());
    assertThat(launcher.run(0, "members", "--url", url)).contains(stranger.name());
    launcher.run(0, "move-leader", node.name(), "--url", url);

    stranger.kill();
    Workshop.delete(stranger.data());
    stranger.start();
    stranger.awaitNotReady("replace-node " + stranger.name());
    assertThat(launcher.run(0, "replace-node", stranger.name(), "--url", url))
        .contains(stranger.name());
    stranger.awaitReady();
    assertThat(launcher.run(NOT_DONE, "drain-node", stranger.name(), "--url", url))
        .contains("every node has every shard");
    launcher.run(0, "remove-node", stranger.name(), "--url", url);
    launcher.run(NOT_DONE, "move-leader", stranger.name(), "--url", url);
  }

  private void withoutTheCluster(NodeProcess node) throws Exception {
    Path config = node.data().resolveSibling("node.conf");
    assertThat(launcher.run(0, "repair", "--config", config.toString())).contains("intact");
    Path recovered = workshop.directory().resolve("recovered");
    assertThat(
            launcher.run(
                0,
                "recover",
                "--from",
                node.data().toString(),
                "--config",
                config.toString(),
                "--storage.tsdb.path",
                recovered.toString()))
        .contains("newest sample");
    assertThat(recovered.resolve("identity")).exists();
  }

  private void aNewClusterHasTheBackup(Path backup) throws Exception {
    Cluster restored = workshop.cluster("restored", 1, "admin-api = true").start();
    NodeProcess node = restored.node(1);
    String url = node.http().toString();
    assertThat(launcher.run(0, "restore", "--from", backup.toString(), "--url", url))
        .contains(
            "retention_time: changed from 15d to 30d",
            "rules rooms: added",
            "restored " + backup.getFileName());
    assertThat(Stored.read(node, "room_celsius", Consistency.LINEARIZABLE).series()).hasSize(2);
    assertThat(launcher.run(0, "scale-out", "--shards=2", "--yes", "--url", url))
        .contains("done: the cluster has 2 shards");
    assertThat(launcher.run(0, "delete", "room_celsius{room=\"b\"}", "--yes", "--url", url))
        .contains("Deleted.");
    assertThat(Stored.read(node, "room_celsius", Consistency.LINEARIZABLE).series()).hasSize(1);
  }
}
