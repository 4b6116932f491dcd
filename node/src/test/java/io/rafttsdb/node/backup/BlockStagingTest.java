package io.rafttsdb.node.backup;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class BlockStagingTest {

  private final Set<String> down = ConcurrentHashMap.newKeySet();
  private final Set<String> withBlock = ConcurrentHashMap.newKeySet();
  private final AtomicLong nowNanos = new AtomicLong();
  private final AtomicReference<Membership> members =
      new AtomicReference<>(voters(1, "a", "b", "c"));

  private static Member member(String name) {
    return new Member(name, "0123456789abcdef", "127.0.0.1:1", "127.0.0.1:2");
  }

  private static Membership voters(long index, String... names) {
    return new Membership(
        index, true, Stream.of(names).map(BlockStagingTest::member).toList(), List.of());
  }

  private BlockStaging staging(Runnable afterCopy) {
    down.add("c");
    return new BlockStaging(
        new Ulid(1, 1),
        member("a"),
        () -> requireNonNull(members.get()),
        node -> {
          if (down.contains(node.name())) {
            throw new IOException(node.name() + " is down");
          }
          withBlock.add(node.name());
          afterCopy.run();
        },
        nowNanos::get);
  }

  @Test
  void aBlockIsStagedAgainIfAVoterThatHasItMovesAway() throws Exception {
    staging(() -> members.set(voters(2, "a", "c", "d"))).awaitMajority();

    assertThat(withBlock).containsExactlyInAnyOrder("b", "d");
  }

  @Test
  void nothingIsCopiedTwiceWhileTheVotersStay() throws Exception {
    BlockStaging staging = staging(() -> {});
    staging.awaitMajority();
    withBlock.clear();

    staging.awaitMajority();

    assertThat(withBlock).isEmpty();
  }

  @Test
  void theCopiesAreCountedAgainIfOneMayHaveExpiredWhileOthersWereMade() throws Exception {
    BlockStaging staging = staging(() -> nowNanos.addAndGet(BlockImport.STAGED_MAX.toNanos()));
    staging.awaitMajority();
    withBlock.clear();

    staging.awaitMajority();

    assertThat(withBlock).containsExactly("b");
  }

  @Test
  void aNodeThatHasLeftDoesNotCountTowardsTheMajority() throws Exception {
    BlockStaging staging = staging(() -> {});
    staging.awaitMajority();
    members.set(voters(2, "a", "c", "d"));
    down.add("d");

    assertThatThrownBy(staging::awaitMajority)
        .hasMessageContaining("could not be copied to a majority");
  }
}
