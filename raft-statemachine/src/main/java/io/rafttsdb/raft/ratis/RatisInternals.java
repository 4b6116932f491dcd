package io.rafttsdb.raft.ratis;

import static java.lang.invoke.MethodType.methodType;

import java.io.IOException;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.MemoizedSupplier;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/**
 * All reflection into Ratis. Much of it is first needed during an outage, so every field and method
 * is looked up at startup, by its exact signature.
 */
final class RatisInternals {
  /** The full name of the gRPC method that appends entries. */
  static final String APPEND_ENTRIES =
      RaftServerProtocolServiceGrpc.getAppendEntriesMethod().getFullMethodName();

  private static final Class<?> DIVISION = type("impl.RaftServerImpl");
  private static final Class<?> SERVER_STATE = type("impl.ServerState");
  private static final Class<?> ROLE_INFO = type("impl.RoleInfo");
  private static final Class<?> FOLLOWER_STATE = type("impl.FollowerState");
  private static final Class<?> LEADER_ELECTION = type("impl.LeaderElection");
  private static final Class<?> LOG_WORKER = type("raftlog.segmented.SegmentedRaftLogWorker");

  private static final Field STATE = field(DIVISION, SERVER_STATE, "state");
  private static final Field LOG = field(SERVER_STATE, MemoizedSupplier.class, "log");
  private static final Field LOG_STORAGE =
      field(SegmentedRaftLog.class, RaftStorage.class, "storage");
  private static final Field WORKER = field(SegmentedRaftLog.class, LOG_WORKER, "fileLogWorker");
  private static final Field WORKER_EXECUTOR =
      field(LOG_WORKER, ExecutorService.class, "workerThreadExecutor");
  private static final Field ROLE = field(DIVISION, ROLE_INFO, "role");
  private static final Field TIMER = field(ROLE_INFO, AtomicReference.class, "followerState");
  private static final Field TIMER_END = field(FOLLOWER_STATE, CompletableFuture.class, "stopped");
  private static final Field ELECTION = field(ROLE_INFO, AtomicReference.class, "leaderElection");
  private static final Field ELECTION_END =
      field(LEADER_ELECTION, CompletableFuture.class, "stopped");
  private static final Field LAST_MESSAGE = field(FOLLOWER_STATE, Timestamp.class, "lastRpcTime");
  private static final Field LEADER_LOST =
      field(SERVER_STATE, AtomicReference.class, "lastNoLeaderTime");

  private static final Method LAST_ENTRY = method(SERVER_STATE, TermIndex.class, "getLastEntry");
  private static final Method VOTED_FOR = method(SERVER_STATE, RaftPeerId.class, "getVotedFor");
  private static final Method GRANT_VOTE =
      method(SERVER_STATE, void.class, "grantVote", RaftPeerId.class);
  private static final Method ADOPT =
      method(SERVER_STATE, boolean.class, "setRaftConf", LogEntryProto.class);
  private static final Method PERSIST = method(SERVER_STATE, void.class, "persistMetadata");
  private static final Method FOLLOW =
      method(
          DIVISION,
          CompletableFuture.class,
          "changeToFollowerAndPersistMetadata",
          long.class,
          boolean.class,
          Object.class);
  private static final Method DROP_APPENDERS =
      method(type("impl.LeaderStateImpl"), void.class, "stopAndRemoveSenders", Predicate.class);
  private static final Method CATCH_UP =
      method(type("impl.FollowerInfoImpl"), void.class, "catchUp");

  private RatisInternals() {}

  /** Throws a LinkageError that names what this version of Ratis lacks. */
  static void resolve() {
    // The call initializes this class.
  }

  /** What Ratis waits for when it stops an election timer; empty while none runs. */
  static Optional<CompletableFuture<?>> timerEnd(RaftServer.Division division) {
    return electionTimer(division).map(timer -> (CompletableFuture<?>) read(TIMER_END, timer));
  }

  static boolean isElecting(RaftServer.Division division) {
    Object election = ((AtomicReference<?>) read(ELECTION, read(ROLE, division))).get();
    return election != null && !((CompletableFuture<?>) read(ELECTION_END, election)).isDone();
  }

  /** Empty for a leader, a candidate, and a replica that waits to become a member. */
  private static Optional<Object> electionTimer(RaftServer.Division division) {
    return Optional.ofNullable(((AtomicReference<?>) read(TIMER, read(ROLE, division))).get());
  }

  /**
   * Time since the leader's last message, or since the replica lost its leader; empty if no timer
   * measures it. Ratis's own report says 0 unless the leader votes in the replica's configuration.
   */
  static Optional<Long> leaderSilenceMs(RaftServer.Division division) {
    Object lost = ((AtomicReference<?>) read(LEADER_LOST, read(STATE, division))).get();
    return Optional.ofNullable(lost)
        .filter(_ -> division.getInfo().getLeaderId() == null)
        .or(() -> electionTimer(division).map(timer -> read(LAST_MESSAGE, timer)))
        .map(since -> ((Timestamp) since).elapsedTimeMs());
  }

  /** Of the log, or else of the snapshot; null without both. */
  static @Nullable TermIndex lastEntry(RaftServer.Division division) throws IOException {
    return (TermIndex) invoke(LAST_ENTRY, read(STATE, division));
  }

  static @Nullable RaftPeerId votedFor(RaftServer.Division division) throws IOException {
    return (RaftPeerId) invoke(VOTED_FOR, read(STATE, division));
  }

  /** Stores a term, and ends a candidacy. A listener stays one. */
  static void follow(RaftServer.Division division, long term, String reason) throws IOException {
    invoke(FOLLOW, division, term, true, reason);
  }

  static void storeVote(RaftServer.Division division, RaftPeerId candidate) throws IOException {
    invoke(GRANT_VOTE, read(STATE, division), candidate);
    invoke(PERSIST, read(STATE, division));
  }

  /** Does nothing for other entries, or if the configuration is known. */
  static void adoptConfiguration(RaftServer.Division division, LogEntryProto entry)
      throws IOException {
    invoke(ADOPT, read(STATE, division), entry);
  }

  static void setLogStorage(RaftServer.Division division, RaftStorage storage) {
    try {
      LOG_STORAGE.set(((MemoizedSupplier<?>) read(LOG, read(STATE, division))).get(), storage);
    } catch (IllegalAccessException e) {
      throw new LinkageError("can't write " + LOG_STORAGE, e);
    }
  }

  static ExecutorService logExecutor(RaftServer.Division division) {
    return (ExecutorService) read(WORKER_EXECUTOR, read(WORKER, division.getRaftLog()));
  }

  static void dropAppenders(LeaderState leader, Predicate<LogAppender> which) {
    invokeInMemory(DROP_APPENDERS, leader, which);
  }

  static void markCaughtUp(FollowerInfo follower) {
    invokeInMemory(CATCH_UP, follower);
  }

  private static Class<?> type(String name) {
    try {
      return Class.forName(RaftServer.class.getPackageName() + "." + name);
    } catch (ClassNotFoundException e) {
      throw missing(name);
    }
  }

  static Field field(Class<?> owner, Class<?> type, String name) {
    Field field =
        Stream.of(owner.getDeclaredFields())
            .filter(each -> each.getName().equals(name) && each.getType().equals(type))
            .findFirst()
            .orElseThrow(
                () -> missing(owner.getName() + "." + name + " of type " + type.getName()));
    field.setAccessible(true);
    return field;
  }

  static Method method(Class<?> owner, Class<?> result, String name, Class<?>... parameters) {
    MethodType signature = methodType(result, parameters);
    Method method =
        Stream.of(owner.getDeclaredMethods())
            .filter(each ->
                each.getName().equals(name)
                    && methodType(each.getReturnType(), each.getParameterTypes()).equals(signature))
            .findFirst()
            .orElseThrow(() -> missing(owner.getName() + "." + name + signature));
    method.setAccessible(true);
    return method;
  }

  private static LinkageError missing(String what) {
    return new LinkageError("Ratis has no " + what);
  }

  private static Object read(Field field, Object owner) {
    try {
      return Objects.requireNonNull(field.get(owner));
    } catch (IllegalAccessException e) {
      throw new LinkageError("can't read " + field, e);
    }
  }

  private static @Nullable Object invoke(Method method, Object owner, Object... arguments)
      throws IOException {
    try {
      return method.invoke(owner, arguments);
    } catch (InvocationTargetException e) {
      throw new IOException(method.getName() + " failed", e.getCause());
    } catch (IllegalAccessException e) {
      throw new LinkageError("can't call " + method, e);
    }
  }

  private static void invokeInMemory(Method method, Object owner, Object... arguments) {
    try {
      invoke(method, owner, arguments);
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }
}
