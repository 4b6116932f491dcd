package io.rafttsdb.raft.duty;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which bytes of a block count, after what the voters have found. */
class BlockVotesTest {

  private static final Ulid BLOCK = new Ulid(1, 2);
  private static final BlockFacts RIGHT = facts(1);
  private static final BlockFacts WRONG = facts(2);
  private static final BlockFacts THIRD = facts(3);

  private static BlockFacts facts(long digest) {
    return new BlockFacts(new Digest(digest, 0, 0, 0), 100, 1, 1, 1);
  }

  private static BlockVotes votes(int voters, BlockFacts... found) {
    return new BlockVotes(voters, Stream.of(found).map(each -> Map.of(BLOCK, each)).toList());
  }

  @Test
  void aMajorityOfAllVotersDecides() {
    assertThat(votes(3, WRONG).majority(BLOCK)).isEmpty();
    assertThat(votes(3, WRONG, RIGHT).majority(BLOCK)).isEmpty();
    assertThat(votes(3, WRONG, RIGHT, RIGHT).majority(BLOCK)).isEqualTo(Optional.of(RIGHT));
    assertThat(votes(4, RIGHT, RIGHT).majority(BLOCK)).isEmpty();
    assertThat(votes(5, RIGHT, RIGHT, RIGHT).majority(BLOCK)).isEqualTo(Optional.of(RIGHT));
    assertThat(new BlockVotes(1, List.of(Map.of())).majority(BLOCK)).isEmpty();
  }

  @Test
  void votesAreSplitOnceNoMajorityIsPossible() {
    assertThat(votes(3, WRONG, RIGHT).isSplit(BLOCK)).isFalse();
    assertThat(votes(3, WRONG, RIGHT, THIRD).isSplit(BLOCK)).isTrue();
    assertThat(votes(2, WRONG, RIGHT).isSplit(BLOCK)).isTrue();
  }
}
