package io.rafttsdb.node.placement;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.placement.Replacement.Pending;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Transaction;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class ReplacementsTest {
  private static final UUID CLUSTER = new UUID(1, 2);
  private static final String KEY = "replacements/00000000-0000-0001-0000-000000000002";

  /** The example of docs/format/healing.md, which later versions must read. */
  private static final String STORED =
      """
      {"nodes":[{"name":"node3","http":"b3:9090","raft":"b3:10090","former":"0290ded533ec5d18",\
      "pending":"NODE","healedMs":1798900000000,"reason":"damaged log: ..."}]}\
      """;

  @ParameterizedTest
  @ValueSource(strings = {"NODE", "SHARDS", "NOTHING"})
  void theRecordIsReadAndWrittenAsDocumented(String pending) {
    String text = STORED.replace("NODE", pending);
    MemberAddress node =
        new MemberAddress("node3", new Address("b3", 9090), new Address("b3", 10090));

    Replacements read = Replacements.read(new KeyValue(KEY, text, 7));

    assertThat(read.all())
        .containsExactly(
            new Replacement(
                node,
                "0290ded533ec5d18",
                Pending.valueOf(pending),
                1_798_900_000_000L,
                "damaged log: ..."));
    assertThat(read.toTransaction(CLUSTER))
        .isEqualTo(
            new Transaction(
                List.of(new Transaction.Condition(KEY, 7)),
                List.of(new Transaction.Change(KEY, text)),
                null));
  }
}
