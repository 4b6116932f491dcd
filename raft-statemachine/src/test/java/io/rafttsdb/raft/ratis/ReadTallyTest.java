package io.rafttsdb.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.Test;

class ReadTallyTest {
  private static final long TERM = 3;
  private static final long MEMBERS = 10;
  private static final long COMMIT = 20;
  private static final GroupState LEADING = new GroupState(TERM, COMMIT, MEMBERS);
  private static final GroupState FOLLOWING = new GroupState(TERM, GroupState.NONE, MEMBERS);

  private static RaftPeerId node(int number) {
    return RaftPeerId.valueOf("node" + number);
  }

  /** Five voters, of which the first leads, and a reader that does not vote. */
  private static CompletableFuture<Long> index(GroupState... answers) {
    ReadTally tally =
        new ReadTally(Set.of(node(0), node(1), node(2), node(3), node(4)), MEMBERS, node(0), 6);
    tally.add(node(5), FOLLOWING);
    for (int i = answers.length - 1; i >= 0; i--) {
      tally.add(node(i), answers[i]);
    }
    return tally.index;
  }

  @Test
  void threeVotersAreEnoughAndAListenerDoesNotCount() {
    assertThat(index(LEADING, FOLLOWING, FOLLOWING)).isCompletedWithValue(COMMIT);
    assertThat(index(LEADING, FOLLOWING)).isNotDone();
  }

  @Test
  void aLaterTermOrNoAnswerDoesNotCount() {
    GroupState later = new GroupState(TERM + 1, GroupState.NONE, MEMBERS);
    assertThat(index(LEADING, FOLLOWING, later, later, GroupState.UNKNOWN))
        .isCompletedWithValue(GroupState.NONE);
  }

  @Test
  void theLeaderMustLeadTheSameMembers() {
    for (GroupState leader :
        List.of(
            FOLLOWING,
            GroupState.UNKNOWN,
            new GroupState(TERM, COMMIT, MEMBERS + 1),
            new GroupState(TERM, MEMBERS - 1, MEMBERS))) {
      assertThat(index(leader, FOLLOWING, FOLLOWING)).isCompletedWithValue(GroupState.NONE);
    }
  }

  @Test
  void theMessagesKeepTheirBytes() throws IOException {
    assertBytes(
        GroupsQuestion.CODEC,
        new GroupsQuestion(1, "a", "b", List.of(new GroupsQuestion.Group(new UUID(2, 3), 4))),
        "0000000000000001 000161 000162 0001 00000000000000020000000000000003 0000000000000004");
    assertBytes(
        GroupsAnswer.CODEC,
        new GroupsAnswer(1, List.of(LEADING)),
        "0000000000000001 0001 0000000000000003 0000000000000014 000000000000000a");
  }

  private static <T> void assertBytes(DataCodec<T> codec, T message, String hex)
      throws IOException {
    byte[] bytes = HexFormat.of().parseHex(hex.replace(" ", ""));
    assertThat(codec.stream(message).readAllBytes()).isEqualTo(bytes);
    assertThat(codec.parse(new ByteArrayInputStream(bytes))).isEqualTo(message);
  }
}
