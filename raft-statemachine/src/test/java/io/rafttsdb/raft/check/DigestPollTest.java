package io.rafttsdb.raft.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.check.DigestPoll.Verdict;
import io.rafttsdb.storage.api.Decisions;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DigestPollTest {
  private static final long INDEX = 10;

  /**
   * A letter for each member: its digest, or {@code <} if it is behind, {@code >} if it has
   * forgotten the entry, {@code -} if it is silent. The first one asks.
   */
  @ParameterizedTest
  @CsvSource({
    "a, '', Agreed",
    "a, bb, Agreed",
    "aa-, '', Agreed",
    "aab, '', Agreed",
    "abb, '', Outvoted",
    "ab, '', Undecided",
    "ab-, '', Undecided",
    "ab<, a, Undecided",
    "ab>, b, Undecided",
    "abc, '', Undecided",
    "aabb-, '', Undecided",
    "aabbb, '', Outvoted",
    "a--aa, '', Agreed",
  })
  void onlyAMajorityOfAllVotersDecides(String voters, String listeners, String expected) {
    String all = voters + listeners;
    List<Member> members =
        IntStream.range(0, all.length())
            .mapToObj(i -> new Member("node" + i, "abc", "host:1" + i, "host:2" + i))
            .toList();
    DigestPoll<Member> poll =
        new DigestPoll<>(
            members.getFirst(),
            new Decisions(INDEX, all.charAt(0), 1),
            members.subList(0, voters.length()));
    for (int i = 1; i < all.length(); i++) {
      char answer = all.charAt(i);
      if (answer != '-') {
        OptionalLong digest =
            Character.isLetter(answer) ? OptionalLong.of(answer) : OptionalLong.empty();
        poll.add(members.get(i), new DigestReport(answer == '<' ? INDEX - 1 : INDEX, digest, true));
      }
      assertThat(poll.awaits(members.get(i))).isEqualTo(answer == '-' || answer == '<');
    }
    Verdict<Member> verdict = poll.verdict();
    assertThat(verdict.getClass().getSimpleName()).isEqualTo(expected);
  }
}
