package io.rafttsdb.node.cluster.members;

import io.rafttsdb.raft.Member;
import io.rafttsdb.raft.RaftGroupAdmin;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Waits for new listeners as long as they answer and are wanted. There is no overall timeout: a
 * download may take hours, and giving up costs the shard its leader. Not thread-safe.
 */
public final class CatchUpTimeout implements RaftGroupAdmin.WaitPolicy {

  public static final Duration SILENCE_LIMIT = Duration.ofSeconds(30);

  private final List<Member> newcomers;
  private final Predicate<Member> isWanted;
  private final Ping ping;
  private final LongSupplier nanoTime;
  private final Map<String, Long> seenNanos = new HashMap<>();

  @FunctionalInterface
  public interface Ping {
    boolean answers(Member member) throws InterruptedException;
  }

  public CatchUpTimeout(
      List<Member> newcomers, Predicate<Member> isWanted, Ping ping, LongSupplier nanoTime) {
    this.newcomers = List.copyOf(newcomers);
    this.isWanted = isWanted;
    this.ping = ping;
    this.nanoTime = nanoTime;
    newcomers.forEach(each -> seenNanos.put(each.id(), nanoTime.getAsLong()));
  }

  @Override
  public boolean keepWaiting() throws InterruptedException {
    for (Member each : newcomers) {
      if (!isWanted.test(each)) {
        return false;
      }
      if (ping.answers(each)) {
        seenNanos.put(each.id(), nanoTime.getAsLong());
      }
    }
    long now = nanoTime.getAsLong();
    return seenNanos.values().stream().allMatch(seen -> now - seen < SILENCE_LIMIT.toNanos());
  }
}
