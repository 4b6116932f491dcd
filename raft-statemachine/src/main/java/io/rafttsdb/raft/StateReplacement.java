package io.rafttsdb.raft;

import io.rafttsdb.raft.check.ConsistencyCheck;
import io.rafttsdb.storage.LogPosition;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.FailureText;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces the state of a replica that has diverged from the majority. Its log is correct, so a
 * majority's snapshot plus the rest of the local log give the correct state at the next start.
 *
 * <p>The snapshot must end within the local log. Ratis keeps running meanwhile, and would refuse
 * the entries that a later snapshot covers, so that the log could never continue.
 *
 * <p>After a crash the node starts from its newest snapshot; if that is its own, the divergence is
 * found again. Single-threaded.
 */
final class StateReplacement implements ConsistencyCheck.Replacement<Member> {
  private static final Logger LOG = LoggerFactory.getLogger(StateReplacement.class);
  private static final Duration BACK_OFF_MIN = Duration.ofSeconds(1);
  private static final Duration BACK_OFF_MAX = Duration.ofSeconds(30);

  private final Shard storage;
  private final RaftGroupClient raft;
  private final SnapshotSource source;
  private final SnapshotInstaller installer;
  private Duration retry = BACK_OFF_MIN;
  private long notBeforeNanos = System.nanoTime();

  StateReplacement(
      Shard storage, RaftGroupClient raft, SnapshotSource source, SnapshotInstaller installer) {
    this.storage = storage;
    this.raft = raft;
    this.installer = installer;
    this.source = source;
  }

  /**
   * Tries to fetch a snapshot that includes the entry {@code index}, unless it is too soon after a
   * failure. True once a restart will load the majority's state.
   */
  @Override
  public boolean step(List<Member> majority, long index) throws InterruptedException {
    if (System.nanoTime() - notBeforeNanos < 0) {
      return false;
    }
    try {
      long firstIndex = Math.max(index, installer.installedIndex()) + 1;
      installer.keepOnly(pullFrom(majority, Math.max(raft.firstLogIndex(), firstIndex)));
      return true;
    } catch (IOException e) {
      LOG.warn(
          "this node's data has diverged, and downloading a good copy from the other"
              + " nodes failed; it serves no reads and is retrying in {} s: {}",
          retry.toSeconds(),
          FailureText.of(e));
      notBeforeNanos = System.nanoTime() + retry.toNanos();
      retry = Collections.min(List.of(retry.multipliedBy(2), BACK_OFF_MAX));
      return false;
    }
  }

  private LogPosition pullFrom(List<Member> majority, long firstIndex)
      throws IOException, InterruptedException {
    IOException failure = new IOException("no node of the majority is known");
    for (Member member : majority) {
      LongSupplier lastIndex = () -> Math.min(storage.publishedIndex(), raft.progress().forced());
      try (Shard.Pulled state =
          storage.pull(source.of(member), source.of(majority), firstIndex, lastIndex)) {
        return state.position(); // the next start loads it again, and then the log
      } catch (IOException e) {
        e.addSuppressed(failure);
        failure = e;
      }
    }
    throw failure;
  }
}
