package io.rafttsdb.raft;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/** Reaches the election state of Ratis 3.3.0, which has no public methods for it. */
final class RatisInternals {

  private RatisInternals() {}

  /** Empty for a leader, a candidate, and a replica that waits to become a member. */
  static Optional<Object> electionTimer(RaftServer.Division division) {
    return Optional.ofNullable(
        ((AtomicReference<?>) field(field(division, "role"), "followerState")).get());
  }

  /**
   * Time since the leader's last message, or since the replica lost its leader; empty if no timer
   * measures it. Ratis's own report says 0 unless the leader votes in the replica's configuration.
   */
  static Optional<Long> leaderSilenceMs(RaftServer.Division division) {
    Object lost = ((AtomicReference<?>) field(field(division, "state"), "lastNoLeaderTime")).get();
    return Optional.ofNullable(lost)
        .filter(_ -> division.getInfo().getLeaderId() == null)
        .or(() -> electionTimer(division).map(timer -> field(timer, "lastRpcTime")))
        .map(since -> ((Timestamp) since).elapsedTimeMs());
  }

  static Object field(Object owner, String name) {
    try {
      Field field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return Objects.requireNonNull(field.get(owner));
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this version of Ratis has no field " + name, e);
    }
  }

  static @Nullable Object invoke(Object owner, String name, Object... arguments)
      throws IOException {
    try {
      Method method =
          Stream.of(owner.getClass().getDeclaredMethods())
              .filter(each ->
                  each.getName().equals(name) && each.getParameterCount() == arguments.length)
              .findFirst()
              .orElseThrow(NoSuchMethodException::new);
      method.setAccessible(true);
      return method.invoke(owner, arguments);
    } catch (InvocationTargetException e) {
      throw new IOException(name + " failed", e.getCause());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this version of Ratis has no method " + name, e);
    }
  }
}
