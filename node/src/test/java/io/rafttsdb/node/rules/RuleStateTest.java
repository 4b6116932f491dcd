package io.rafttsdb.node.rules;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.rules.file.RuleFile;
import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.rules.state.Parsed;
import io.rafttsdb.node.rules.state.RuleNamespaces;
import io.rafttsdb.node.rules.state.StoredAlerts;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.api.KeyValue;
import java.lang.ref.WeakReference;
import java.util.List;
import org.junit.jupiter.api.Test;

/** What the log has of rules, as it was written once (docs/format/rules.md), is read for ever. */
final class RuleStateTest {

  private static final String SLOT =
      "{\"slotMs\":1797928000000,\"sampleMs\":1797927990000,\"next\":\"node2\","
          + "\"evaluatedMs\":1797928000120,\"nanos\":2500000,\"missed\":3,\"records\":[\"a:b\"],"
          + "\"rules\":[{\"error\":\"\",\"evaluatedMs\":1797928000121,\"nanos\":1000000,"
          + "\"series\":7,\"read\":12}]}";

  private static final String ALERT =
      "{\"rule\":\"Hot{severity=page}\",\"labels\":{\"alertname\":\"Hot\",\"host\":\"a\"},"
          + "\"annotations\":{\"text\":\"it is 7\"},\"state\":\"FIRING\","
          + "\"value\":4619567317775286272,\"activeMs\":1797927900000,\"firedMs\":1797927960000,"
          + "\"keptMs\":0,\"resolvedMs\":0,\"sentMs\":1797927960000}";

  @Test
  void aSlotIsReadAndWrittenTheSame() throws Exception {
    GroupStatus status = JsonRecords.read(SLOT, GroupStatus.class);
    assertThat(status.rules().getFirst().results()).isEqualTo(7);
    assertThat(JsonRecords.toLine(status)).isEqualTo(SLOT);
  }

  /** An apply of one release could never write to nodes of another that compute it differently. */
  @Test
  void theDigestOfANamespaceStaysTheSame() {
    String file =
        "groups: [{name: b, interval: 60s, rules: []}, {name: a, rules: [{record: r, expr: up}]}]";
    assertThat(RuleNamespaces.digest(RuleFile.parse(file)))
        .isEqualTo("69ee0e5aa01dda0788b381f80fa6ce011dd7c3871ebbf361df9c53047affe9b2");
  }

  @Test
  void aSlotOfEarlierNodesIsReadToo() throws Exception {
    String earlier = SLOT.replace(",\"read\":12", "");
    GroupStatus status = JsonRecords.read(earlier, GroupStatus.class);
    assertThat(status.rules().getFirst().findsNothing()).isFalse();
  }

  @Test
  void anAlertIsReadAndWrittenTheSame() throws Exception {
    Alert alert = JsonRecords.read(ALERT, Alert.class);
    assertThat(alert.value()).isEqualTo(7);
    assertThat(JsonRecords.toLine(alert)).isEqualTo(ALERT);
  }

  @Test
  void aSlotWithEveryOptionalFieldIsReadAndWrittenTheSame() throws Exception {
    String stored =
        """
        {"slotMs":1,"sampleMs":2,"next":"node2","evaluatedMs":3,"nanos":4,"missed":5,\
        "records":["a:b"],"rules":[{"error":"it failed","evaluatedMs":6,"nanos":7,"series":8,\
        "read":0,"omitted":10,"refusal":"too old"}],"carryover":{"slowSlots":2,"outageMs":11,\
        "writing":true,"unmarked":{"a:b":15,"c:d":14},"gapFirstMs":12,"gapLastMs":13,\
        "delayMs":16}}\
        """;
    assertThat(JsonRecords.toLine(JsonRecords.read(stored, GroupStatus.class))).isEqualTo(stored);
  }

  @Test
  void compressedAlertsKeepTheirTextsAndTheBitsOfANaN() {
    String stored =
        """
        gzip 566 H4sIAAAAAAAA/6tWKirNSVWyUvLIL6muVdJRyklMSs0pVrKqVsrILy4BSnyYP6MhJk+pVkcpMS8vvySxJDM/\
        DyQPFCgG8kB6Pf0cnUM8w1yB2ssSc0qBQpZGhhYWZhYmxuZGRuYmBqbGhiZA/cklmWWpvkDNhjpKaZlFqSkgtpGOUnZq\
        QQmIaayjVJRanJ9TBpEBailOzQPLmNZyVQ8ZlwIA65m2b1QBAAA=\
        """;
    String line =
        """
        {"rule":"Hot{}","labels":{"host":"😀\\n"},"annotations":{},"state":"INACTIVE",\
        "value":9218868437227405314,"activeMs":1,"firedMs":2,"keptMs":3,"resolvedMs":4,"sentMs":5}\
        """;
    List<Alert> alerts = new StoredAlerts(stored, "").parse();
    assertThat(alerts.getFirst().value()).isNaN();
    assertThat(alerts).map(JsonRecords::toLine).containsExactly(line, line);
  }

  /** Groups come and go under new names, as with one for each branch of a repository. */
  @Test
  void aValueIsParsedOnceAndForgottenWithIt() {
    Parsed<Object> parsed = new Parsed<>(_ -> new Object());
    KeyValue kept = new KeyValue("kept", "a", 1);
    Object ofKept = parsed.of(kept);
    WeakReference<Object> ofDeleted = new WeakReference<>(parsed.of(new KeyValue("gone", "b", 2)));

    await()
        .untilAsserted(() -> {
          System.gc();
          assertThat(parsed.of(kept)).isSameAs(ofKept);
          assertThat(ofDeleted.get()).isNull();
        });
    assertThat(parsed.of(new KeyValue("kept", "a", 3))).isNotSameAs(ofKept);
  }
}
