package io.rafttsdb.raft;

import java.lang.reflect.Field;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.RaftServer;

/**
 * Prevents a deadlock of Ratis 3.3.0. When a listener becomes a voter, Ratis waits for the end of
 * its election timer's thread while it holds the lock that this thread takes each time it wakes up.
 * Nothing needs that wait: a stopped timer starts no election. No public method skips it.
 */
final class ListenerTimer {

  private ListenerTimer() {}

  /** Makes Ratis take a listener's timer for ended as soon as it stops it. */
  static void release(RaftServer.Division division) {
    if (division.getInfo().isListener()) {
      endOf(division).ifPresent(end -> end.complete(null));
    }
  }

  /** What Ratis waits for; empty while no timer runs. */
  static Optional<CompletableFuture<?>> endOf(RaftServer.Division division) {
    Object timer = ((AtomicReference<?>) field(field(division, "role"), "followerState")).get();
    return Optional.ofNullable(timer).map(each -> (CompletableFuture<?>) field(each, "stopped"));
  }

  private static Object field(Object owner, String name) {
    try {
      Field field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return Objects.requireNonNull(field.get(owner));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this version of Ratis has no field " + name, e);
    }
  }
}
