package io.rafttsdb.raft;

import io.rafttsdb.raft.ReplicaFailure.Outcome;
import io.rafttsdb.raft.ReplicaFailure.Unavailable;
import io.rafttsdb.raft.log.CommitMark;
import io.rafttsdb.raft.log.HardState;
import io.rafttsdb.raft.log.RaftPaths;
import io.rafttsdb.raft.settings.ConfiguredSettings;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.SnapshotTaker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Makes a new replica from the leader's snapshot, before its node joins the group.
 *
 * <p>A node that gets a shard back has its old id, but has forgotten its votes. If it replayed the
 * log from the start, an old configuration would make it a voter, and it could elect a stale
 * member. So the snapshot must include a configuration without the node.
 */
public final class ReplicaCopy {
  /** Many heartbeats, so that a voter that is only busy does not count as missing. */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(10);

  private ReplicaCopy() {}

  /**
   * A leader's answer to a node that asks for a copy.
   *
   * @param isMember whether the group still counts on that node, which must then not start anew
   * @param index of the leader's configuration, which the snapshot must include
   * @param hasSnapshot false while the leader is still taking such a snapshot
   */
  public record Offer(boolean isMember, long index, boolean hasSnapshot) {}

  /**
   * Whether a leader finds a voter silent, or too few of them to bear a failure.
   *
   * @param wanted how many voters the shard is to have
   */
  public static boolean lacksVoter(ShardReplica leader, int wanted) {
    List<Member> voters = leader.membership().present().voters();
    Map<String, RaftGroupAdmin.Contact> contacts = leader.membership().contacts();
    return voters.size() < Math.min(wanted, Membership.SAFE_VOTERS)
        || voters.stream()
            .map(voter -> contacts.get(voter.id()))
            .anyMatch(contact -> contact != null && contact.silentMs() > SILENCE_MAX.toMillis());
  }

  /** Answers after a read barrier, and starts a snapshot if one is needed. */
  public static Offer offer(ShardReplica leader, String receiverId, Duration timeout)
      throws Unavailable, InterruptedException {
    long appliedIndex = leader.awaitReadable(timeout);
    Membership members = leader.membership().present();
    if (members.contains(receiverId)) {
      return new Offer(true, members.index(), false);
    }
    if (!members.settled() || members.index() > appliedIndex) {
      throw new Unavailable("a membership change is in progress", Outcome.NOT_STORED);
    }
    SnapshotTaker snapshots = leader.snapshots();
    // A leader that lacks a block takes no new snapshot. An older snapshot is good enough for a
    // node that has not been a voter since.
    if (!leader.files().missingBlocks().isEmpty()
        && !snapshots.mayHaveHad(member -> member.startsWith(receiverId + " "))) {
      return new Offer(false, leader.status().snapshotIndex(), true);
    }
    snapshots.request(members.index());
    leader.wakeLoops();
    return new Offer(false, members.index(), leader.status().snapshotIndex() >= members.index());
  }

  /**
   * Fills the setup's directory with all that a start needs, using what an earlier call left there.
   *
   * @param index of the leader's {@link Offer}
   * @param peers asked for blocks, in this order
   * @param isAwaited whether the shard lacks a voter, so that the rate does not apply
   */
  public static void pull(
      ReplicaSetup setup,
      Member leader,
      long index,
      List<Member> peers,
      LongSupplier bytesPerSecond,
      BooleanSupplier isAwaited)
      throws IOException, InterruptedException {
    ReplicaConfig config = setup.config();
    DoubleSupplier share =
        () -> (double) bytesPerSecond.getAsLong() / config.limits().pullBytesPerSecond();
    LogPosition position;
    try (Shard shard =
        Shard.open(setup.storageOptions(() -> peers, share, isAwaited, Runnable::run))) {
      if (shard.publishedIndex() < index) {
        shard.pull(setup.source().of(leader), setup.source().of(peers), index + 1).close();
      }
      position = shard.snapshots().newest().orElseThrow();
    }
    Path directory = config.directory();
    HardState.begin(RaftPaths.logDirectory(directory, config.groupId()), position.term());
    ConfiguredSettings.OF_OTHERS.after(config.configured()).write(directory);
    new CommitMark(position.term(), position.index()).write(directory);
  }
}
