package io.rafttsdb.node.security;

import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.AccessCheck;
import io.rafttsdb.node.http.AccessCheck.Decision;
import io.rafttsdb.node.http.AccessCheck.Pass;
import io.rafttsdb.node.http.LogGate;
import io.rafttsdb.node.monitor.MetricSink;
import io.rafttsdb.node.monitor.MetricSink.MetricSource;
import io.rafttsdb.storage.api.Refusal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks requests against the users, and counts refusals and the uses of old secrets. Nodes may do
 * anything. Thread-safe.
 */
final class Logins implements AccessCheck, MetricSource {
  private static final Logger log = LoggerFactory.getLogger(Logins.class);

  private final Supplier<Users> users;
  private final Refused withoutSecret = new Refused("no_secret");
  private final Refused wrongSecret = new Refused("wrong_secret");
  private final Refused withoutRole = new Refused("role");

  /** By the hash of an old secret. */
  private final Map<String, Uses> oldSecrets = new ConcurrentHashMap<>();

  private record Uses(long count, long lastNanos) {}

  private record Refused(String reason, LongAdder writes, LongAdder others, LogGate gate) {
    Refused(String reason) {
      this(reason, new LongAdder(), new LongAdder(), new LogGate(Duration.ofMinutes(1)));
    }

    Refusal note(Refusal refusal, Access access, Supplier<String> client) {
      (access == Access.SEND ? writes : others).increment();
      if (gate.pass()) {
        log.warn(
            "refused a {} from {} with {}: {}. {} such since the start; at most one a minute is logged",
            access == Access.SEND ? "write" : "request",
            client.get(),
            refusal.status(),
            refusal.reason(),
            writes.sum() + others.sum());
      }
      return refusal;
    }
  }

  Logins(Supplier<Users> users) {
    this.users = users;
  }

  @Override
  public Decision check(
      Access access, @Nullable String authorization, boolean isNode, String address) {
    if (access == Access.ANYONE || isNode) {
      return Pass.TO_ALL;
    }
    if (authorization == null) {
      return withoutSecret.note(new Refusal(401, Users.NO_SECRET), access, () -> address);
    }
    Users.Login login = users.get().of(authorization);
    if (login == null) {
      return wrongSecret.note(
          new Refusal(401, Users.WRONG_SECRET),
          access,
          () ->
              users.get().claimedBy(authorization).map(user -> user.name() + " at ").orElse("")
                  + address);
    }
    if (login.isOld()) {
      oldSecrets.merge(
          login.user().oldSecretHash(),
          new Uses(1, System.nanoTime()),
          (before, now) -> new Uses(before.count + 1, now.lastNanos));
    }
    Refusal refusal = Users.refusal(login.user(), access);
    return refusal == null ? login.pass() : withoutRole.note(refusal, access, () -> address);
  }

  @Override
  public Pass claimedUser(String authorization) {
    Users.Login login = users.get().of(authorization);
    return (login != null ? Optional.of(login.user()) : users.get().claimedBy(authorization))
        .map(user -> new Pass(user.name(), user.label(), user.tenants(), Set.of()))
        .orElse(Pass.NOBODY);
  }

  /** Also forgets the rotations that have ended. */
  List<SecurityReport.Rotation> rotations() {
    List<User> rotating =
        users.get().all().stream().filter(user -> user.oldSecretHash() != null).toList();
    oldSecrets
        .keySet()
        .retainAll(rotating.stream().map(User::oldSecretHash).collect(Collectors.toSet()));
    return rotating.stream().map(this::rotation).toList();
  }

  private SecurityReport.Rotation rotation(User user) {
    Uses uses = oldSecrets.get(user.oldSecretHash());
    return uses == null
        ? new SecurityReport.Rotation(user.name(), 0, null)
        : new SecurityReport.Rotation(
            user.name(),
            uses.count,
            TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - uses.lastNanos));
  }

  @Override
  public void collect(MetricSink sink) {
    String name = "raft_tsdb_logins_refused_total";
    String help = "Requests that were refused for their credentials.";
    for (Refused each : List.of(withoutSecret, wrongSecret, withoutRole)) {
      sink.counter(name, help, each.writes.sum(), "reason", each.reason, "request", "write");
      sink.counter(name, help, each.others.sum(), "reason", each.reason, "request", "other");
    }
    for (SecurityReport.Rotation each : rotations()) {
      sink.counter(
          "raft_tsdb_old_secret_requests_total",
          "Requests with the old secret of a user whose secret is being rotated.",
          each.oldRequests(),
          "user",
          each.user());
    }
  }
}
