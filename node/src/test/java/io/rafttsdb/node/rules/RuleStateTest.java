package io.rafttsdb.node.rules;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.rafttsdb.node.rules.state.Alert;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.rules.state.RuleStore;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.api.KeyValue;
import java.lang.ref.WeakReference;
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
    GroupStatus status = JsonObject.parse(SLOT.getBytes(UTF_8), GroupStatus::of);
    assertThat(status.rules().getFirst().results()).isEqualTo(7);
    assertThat(status.json().toLine()).isEqualTo(SLOT);
  }

  @Test
  void aSlotOfEarlierNodesIsReadToo() throws Exception {
    String earlier = SLOT.replace(",\"read\":12", "");
    GroupStatus status = JsonObject.parse(earlier.getBytes(UTF_8), GroupStatus::of);
    assertThat(status.rules().getFirst().findsNothing()).isFalse();
  }

  @Test
  void anAlertIsReadAndWrittenTheSame() throws Exception {
    Alert alert = JsonObject.parse(ALERT.getBytes(UTF_8), Alert::of);
    assertThat(alert.value()).isEqualTo(7);
    assertThat(alert.json().toLine()).isEqualTo(ALERT);
  }

  /** Groups come and go under new names, as with one for each branch of a repository. */
  @Test
  void aValueIsParsedOnceAndForgottenWithIt() {
    RuleStore.Parsed<Object> parsed = new RuleStore.Parsed<>(_ -> new Object());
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
