package io.rafttsdb.node.backup;

import io.rafttsdb.node.backup.BackupFailure.Kind;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.Membership;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps an imported block on a majority of a shard's voters until its log entry is committed. A
 * replica may move meanwhile, and its successor fetches only the blocks that the manifest names.
 */
final class BlockStaging {

  private static final int VOTERS_MAX = 64;

  /** How often the voters may change, or be found changing, before the import gives up. */
  private static final int ROUNDS_MAX = 40;

  private static final Duration PAUSE = Duration.ofMillis(250);

  private final Ulid block;
  private final Member self;
  private final Members members;
  private final Copier copier;
  private final LongSupplier nanoClock;

  /** The members of whose voters a majority has the block. */
  private @Nullable Membership covered;

  private long countBeganNanos;

  /** Reads the shard's members, with all changes that were committed before the call. */
  @FunctionalInterface
  interface Members {
    Membership read() throws BackupFailure, InterruptedException;
  }

  /** Has a node fetch the block from this one; quick if it has it already. */
  @FunctionalInterface
  interface Copier {
    void copyTo(Member node) throws IOException, InterruptedException;
  }

  BlockStaging(Ulid block, Member self, Members members, Copier copier, LongSupplier nanoClock) {
    this.block = block;
    this.self = self;
    this.members = members;
    this.copier = copier;
    this.nanoClock = nanoClock;
  }

  static BlockStaging of(HeldShard shard, Ulid block, Copier copier) {
    Members members =
        () -> {
          shard.catchUp();
          return shard.replica().membership().present();
        };
    return new BlockStaging(block, shard.replica().self(), members, copier, System::nanoTime);
  }

  /** Waits until a majority of the present voters has the block on disk, which may take hours. */
  void awaitMajority() throws BackupFailure, InterruptedException {
    if (nanoClock.getAsLong() - countBeganNanos > BlockImport.STAGED_MAX.toNanos() / 2) {
      covered = null; // A copy that was counted early may have expired before the entry.
    }
    for (int round = 0; round < ROUNDS_MAX; round++) {
      Membership present = members.read();
      if (present.equals(covered)) {
        return;
      }
      if (present.settled()) {
        countBeganNanos = nanoClock.getAsLong();
        copyToMajority(present.voters());
        covered = present;
      } else {
        Pause.of(PAUSE);
      }
    }
    throw new BackupFailure(
        Kind.NOT_NOW,
        "the shard's voters kept changing while block " + block + " was copied; try again");
  }

  private void copyToMajority(List<Member> voters) throws BackupFailure, InterruptedException {
    List<Member> others = voters.stream().filter(voter -> !voter.id().equals(self.id())).toList();
    int needed = voters.size() / 2 + 1 - (voters.size() - others.size());
    ArrayBlockingQueue<String> answers = new ArrayBlockingQueue<>(VOTERS_MAX);
    List<Thread> asking = new ArrayList<>();
    for (Member other : others) {
      asking.add(
          Thread.ofVirtual().name("stage-" + other.name()).start(() -> answers.add(staged(other))));
    }
    List<String> failures = new ArrayList<>();
    try {
      for (int here = 0; here < needed; ) {
        String answer = answers.take();
        if (answer.isEmpty()) {
          here++;
          continue;
        }
        failures.add(answer);
        if (others.size() - failures.size() < needed) {
          throw new BackupFailure(
              Kind.NOT_NOW,
              "block " + block + " could not be copied to a majority of the voters: " + failures);
        }
      }
    } finally {
      asking.forEach(Thread::interrupt);
    }
  }

  /** Returns why the node could not fetch the block, or an empty string on success. */
  private String staged(Member node) {
    try {
      copier.copyTo(node);
      return "";
    } catch (IOException e) {
      return String.valueOf(e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return "ended";
    }
  }
}
