package io.rafttsdb.node.cluster.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.node.cluster.replica.LocalShard.Stage;
import io.rafttsdb.node.cluster.replica.ReplicaPlan.Step;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ScaleGoal;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.ShardSplit;
import io.rafttsdb.storage.api.Piece;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Node a's decisions while shard 1 is split into 2 and 3, and afterwards. */
class ReplicaPlanTest {
  private static final UUID CLUSTER = new UUID(1, 2);
  private static final List<String> ALL = List.of("a", "b", "c");
  private static final List<String> OTHERS = List.of("b", "c", "d");
  private static final List<Integer> CHILDREN = List.of(2, 3);
  private static final ShardRow PARENT = new ShardRow(1, Piece.WHOLE, ALL, ALL, "");
  private static final ShardRow LEFT = new ShardRow(2, new Piece(0, 2), ALL, ALL, "left");
  private static final ShardRow RIGHT = new ShardRow(3, new Piece(1, 2), ALL, ALL, "right");

  private static final Placement BEFORE =
      new Placement(CLUSTER, 7, 3, 2, List.of(PARENT), null, ScaleGoal.NONE);
  private static final Placement PLANNED =
      BEFORE.withSplit(new ShardSplit(PARENT, CHILDREN, false));
  private static final Placement SWITCHED =
      PLANNED.withRows(List.of(LEFT, RIGHT)).withSplit(new ShardSplit(PARENT, CHILDREN, true));
  private static final Placement ENDED = SWITCHED.withSplit(null);

  private static final LocalShard RUNNING = started(Stage.RUNNING);
  private static final LocalShard SEALED = new LocalShard(Stage.RUNNING, true, "", CHILDREN);

  private static LocalShard started(Stage stage) {
    return new LocalShard(stage, true, "", List.of());
  }

  private static LocalShard fork(String hash) {
    return new LocalShard(Stage.FORKED, false, hash, List.of());
  }

  /** The steps other than keeping things as they are. */
  private static String work(@Nullable Placement table, Map<Integer, LocalShard> local) {
    Map<Integer, Step> steps = new TreeMap<>(ReplicaPlan.of(CLUSTER, "a", table, local).steps());
    steps.values().removeIf(step -> step == Step.KEEP);
    return steps.toString();
  }

  @Test
  void onlyAParentThatIsSealedForTheseChildrenIsForked() {
    LocalShard forOthers = new LocalShard(Stage.RUNNING, true, "", List.of(8, 9));
    assertThat(work(PLANNED, Map.of(1, RUNNING))).isEqualTo("{2=AWAIT_SEAL, 3=AWAIT_SEAL}");
    assertThat(work(PLANNED, Map.of(1, forOthers))).isEqualTo("{2=AWAIT_SEAL, 3=AWAIT_SEAL}");
    assertThat(work(BEFORE, Map.of(1, SEALED))).isEqualTo("{}");
    assertThat(work(PLANNED, Map.of(1, SEALED))).isEqualTo("{2=FORK, 3=FORK}");
  }

  @Test
  void afterACrashOnlyTheMissingChildIsForkedAndNoneStartsBeforeTheSwitch() {
    assertThat(work(PLANNED, Map.of(1, SEALED, 2, fork("left")))).isEqualTo("{3=FORK}");
    assertThat(work(SWITCHED, Map.of(1, SEALED, 2, fork("left")))).isEqualTo("{2=START, 3=FORK}");
  }

  @Test
  void aForkWithAnotherHashNeverStarts() {
    assertThat(work(SWITCHED, Map.of(1, SEALED, 2, fork("wrong"), 3, fork("right"))))
        .isEqualTo("{2=COPY, 3=START}");
  }

  @Test
  void aChildThatHasRunIsNotForkedAgain() {
    assertThat(work(SWITCHED, Map.of(1, SEALED, 2, started(Stage.ABSENT), 3, RUNNING)))
        .isEqualTo("{2=COPY}");
  }

  @Test
  void aVoterThatMissedTheSplitCopiesTheChildren() {
    assertThat(work(ENDED, Map.of(1, SEALED))).isEqualTo("{1=DELETE, 2=COPY, 3=COPY}");
    assertThat(work(SWITCHED, Map.of())).isEqualTo("{2=COPY, 3=COPY}");
  }

  @Test
  void anAbortDeletesTheForksButNotTheParent() {
    assertThat(work(PLANNED.withSplit(null), Map.of(0, RUNNING, 1, SEALED, 2, fork("left"))))
        .isEqualTo("{2=DELETE}");
  }

  @Test
  void theReceiverOfACancelledMoveKeepsItsReplicaWhileItIsAHolder() {
    Placement cancelled = ENDED.withRow(LEFT.withNodes(OTHERS, List.of("a", "b", "c", "d")));
    assertThat(work(cancelled, Map.of(2, RUNNING, 3, RUNNING))).isEqualTo("{}");
    assertThat(work(cancelled, Map.of(2, started(Stage.DISMISSED), 3, RUNNING)))
        .isEqualTo("{2=START}");
    assertThat(work(cancelled, Map.of(2, LocalShard.NOTHING, 3, RUNNING))).isEqualTo("{}");
    assertThat(work(ENDED.withRow(LEFT.withNodes(OTHERS, OTHERS)), Map.of(2, RUNNING, 3, RUNNING)))
        .isEqualTo("{2=DELETE}");
  }

  @Test
  void aDismissedReplicaThatIsWantedAgainIsCopied() {
    assertThat(work(ENDED, Map.of(2, started(Stage.DISMISSED), 3, started(Stage.STOPPED))))
        .isEqualTo("{2=COPY, 3=START}");
  }

  @Test
  void aMissingOrForeignTableOrOneThatPrecedesTheShardDeletesNothing() {
    Map<Integer, LocalShard> local = Map.of(1, RUNNING, 2, RUNNING, 3, fork("right"));
    assertThat(work(null, local)).isEqualTo("{}");
    assertThat(work(BEFORE, local)).isEqualTo("{}");
    assertThat(ReplicaPlan.of(new UUID(9, 9), "a", ENDED, local).steps().values())
        .containsOnly(Step.KEEP);
  }
}
