package io.rafttsdb.node.settings;

import static io.rafttsdb.node.NodesInProcess.LIMIT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.NodesInProcess;
import io.rafttsdb.node.diagnosis.DiagnosisEndpoints;
import io.rafttsdb.raft.settings.ConfiguredSettings;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import io.rafttsdb.testing.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An operator edits the nodes' configuration, restarts them, and gives commands in between. */
@Slow
final class SettingsEditsTest {

  @TempDir private Path directory;

  @SuppressWarnings("NullAway.Init") // each test starts them
  private NodesInProcess nodes;

  private long starts;

  @AfterEach
  void close() {
    nodes.close();
  }

  private static String retention(String time) {
    return "storage.retention-time = " + time;
  }

  private void start(int size, String configuration) throws Exception {
    nodes = new NodesInProcess(directory, size, "");
    for (int node = 0; node < size; node++) {
      nodes.startWith(node, configuration);
    }
    for (int node = 0; node < size; node++) {
      nodes.awaitReady(node);
    }
  }

  /** Each start also edits the window, whose record shows when the node has dealt with all. */
  private void restart(int node, String configuration) throws Exception {
    nodes.handOverAndStop(node);
    long seconds = ++starts;
    nodes.startWith(node, configuration + "\nstorage.out-of-order-window = " + seconds + "s");
    SettingsChange window = SettingsChange.of(Settings.OUT_OF_ORDER_WINDOW, seconds * 1000);
    await()
        .atMost(LIMIT)
        .until(
            () -> ConfiguredSettings.read(nodes.dataOf(node).resolve("shard-0")),
            recorded -> recorded.equals(recorded.after(window)));
    nodes.awaitReady(node);
  }

  private Map<String, String> settings(int node) {
    return SettingsTable.texts(Objects.requireNonNull(nodes.shards(node).settings()));
  }

  private void post(int node, String path, String body, int status) {
    await()
        .atMost(LIMIT)
        .untilAsserted(() -> {
          var answer = nodes.post(node, path, body.getBytes(UTF_8));
          assertThat(answer.statusCode()).as(answer.body()).isEqualTo(status);
        });
  }

  private void command(int node, String parameters) {
    post(node, "/api/v1/cluster/settings?" + parameters, "", 200);
  }

  private void storeASampleOfTenDaysAgo() {
    long timeMs = System.currentTimeMillis() - Duration.ofDays(10).toMillis();
    post(0, "/api/v1/import/prometheus", "m 1 " + timeMs + "\n", 204);
  }

  private String overview(int node) throws Exception {
    return nodes.get(node, DiagnosisEndpoints.OVERVIEW).body();
  }

  @Test
  void anEditOnAllNodesTakesEffectOnce() throws Exception {
    start(3, retention("15d"));
    restart(0, retention("100d"));
    assertThat(settings(0)).containsEntry("retention_time", "100d");
    assertThat(overview(0))
        .contains("n1 was started with retention_time=15d, but the cluster has 100d")
        .doesNotContain("n0 was started");

    command(0, "retention_time=50d");
    restart(1, retention("100d"));
    assertThat(settings(1)).as("the same edit").containsEntry("retention_time", "50d");
    restart(0, retention("100d"));
    assertThat(settings(0)).as("no edit").containsEntry("retention_time", "50d");
    assertThat(overview(0)).contains("`raft-tsdb settings retention_time=100d` applies");

    restart(2, retention("20d"));
    assertThat(settings(2)).as("nothing is that old").containsEntry("retention_time", "20d");
  }

  @Test
  void aNodeThatHasMissedEditsUndoesNoCommand() throws Exception {
    start(3, retention("15d"));
    restart(0, retention("30d"));
    restart(0, retention("60d"));
    command(0, "retention_time=365d");

    restart(1, retention("60d"));
    assertThat(settings(1)).as("both edits at once").containsEntry("retention_time", "365d");
    restart(2, retention("30d"));
    assertThat(settings(2)).as("only the first").containsEntry("retention_time", "365d");
  }

  @Test
  void inAClusterAnEditThatDeletesSamplesWaitsForItsCommand() throws Exception {
    start(3, retention("15d"));
    storeASampleOfTenDaysAgo();

    restart(1, retention("2d"));
    assertThat(settings(1))
        .containsEntry("retention_time", "15d")
        .containsEntry("out_of_order_window", "1s");
    assertThat(overview(0))
        .contains("n1 was started with retention_time=2d", "The edit is not applied")
        .contains("`raft-tsdb settings retention_time=2d --yes`");

    restart(1, retention("2d"));
    assertThat(settings(1)).containsEntry("retention_time", "15d");
    assertThat(overview(0))
        .contains("would delete", "`raft-tsdb settings retention_time=2d --yes`");

    command(1, "retention_time=2d&confirm=true");
    assertThat(overview(1)).doesNotContain("n1 was started with retention_time");
  }

  @Test
  void takingBackAnEditThatWasHeldUndoesNoCommand() throws Exception {
    start(3, retention("100d"));
    storeASampleOfTenDaysAgo();
    command(0, "retention_time=200d");

    restart(1, retention("1d"));
    restart(1, retention("100d"));

    assertThat(settings(1)).containsEntry("retention_time", "200d");
  }

  @Test
  void aSizeInPlaceOfATimeIsReportedAsNoLimitOnTime() throws Exception {
    start(1, retention("15d"));

    restart(0, "storage.retention-size = 100GB");

    assertThat(settings(0)).containsEntry("retention_size", "100GB");
    assertThat(overview(0)).contains("`raft-tsdb settings retention_time=none` applies");
  }

  @Test
  void aSingleNodeAppliesEveryEditAndNothingElse() throws Exception {
    start(1, "");
    storeASampleOfTenDaysAgo();
    restart(0, retention("3d"));
    assertThat(settings(0)).containsEntry("retention_time", "3d");

    command(0, "retention_time=5d");
    restart(0, "");
    restart(0, retention("3d"));
    assertThat(settings(0)).as("left out for one start").containsEntry("retention_time", "5d");

    Files.delete(nodes.dataOf(0).resolve("shard-0/configured"));
    restart(0, retention("30d"));
    assertThat(settings(0)).as("without a record").containsEntry("retention_time", "5d");
    restart(0, retention("40d"));
    assertThat(settings(0)).containsEntry("retention_time", "40d");
  }

  @Test
  void aSingleNodeDeletesNothingForAKeyThatItMayHaveHadBeforeItsRecord() throws Exception {
    start(1, "");
    storeASampleOfTenDaysAgo();
    ConfiguredSettings.OF_OTHERS.write(nodes.dataOf(0).resolve("shard-0"));
    restart(0, "");

    restart(0, retention("3d"));

    assertThat(settings(0)).containsEntry("retention_time", "15d");
  }

  @Test
  void keysOfANewClusterAreOnlyReported() throws Exception {
    start(1, "storage.block-encoding = prometheus");

    restart(0, "storage.block-encoding = dense\nshards = 2");

    assertThat(settings(0)).containsEntry("block_encoding", "prometheus");
    await()
        .atMost(LIMIT)
        .untilAsserted(() ->
            assertThat(overview(0))
                .contains("settings block_encoding=dense`", "`raft-tsdb scale-out --shards 2"));
  }
}
