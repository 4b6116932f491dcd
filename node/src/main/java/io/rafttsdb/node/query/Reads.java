package io.rafttsdb.node.query;

import io.rafttsdb.node.admission.Deadline;
import io.rafttsdb.node.admission.MemoryPool;
import io.rafttsdb.node.admission.MemoryRefused;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.admission.RequestTimedOut;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.Permits;
import io.rafttsdb.node.api.ReadToken;
import io.rafttsdb.node.api.ReadyShards;
import io.rafttsdb.node.config.NodeConfig.QueryPolicy;
import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.TenantCheck;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.read.Consistency;
import io.rafttsdb.node.read.Demand;
import io.rafttsdb.node.read.ShardLocator;
import io.rafttsdb.node.read.ShardReadServer;
import io.rafttsdb.node.schedule.Pause;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.node.usage.LastRead;
import io.rafttsdb.node.usage.MetricReads;
import io.rafttsdb.node.usage.QueryCosts;
import io.rafttsdb.node.usage.QueryReport;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.value.QueryException.QueryTimedOut;
import io.rafttsdb.storage.api.QueryFailure.EngineClosed;
import io.rafttsdb.storage.model.BudgetScope;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RequestBudget;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Admits the reads of a node. A read gets one budget of memory and time, is parsed within it, waits
 * for the read index that its consistency demands, and evaluates under a permit of its kind.
 * Thread-safe.
 *
 * <p>A read that finds the memory taken by others never waits while holding some: it releases its
 * share, waits for 1.5 times what it needed, and starts again. The third attempt waits for the most
 * that one read may have. So one of several large reads always completes. It can't queue for the
 * memory of other nodes, so it then starts again after a pause.
 */
public final class Reads {

  /** Memory of any reply until it is sent: buffers and the compressor. */
  private static final long REPLY_BYTES = 512 << 10;

  /** Enough to parse an everyday query, so that a read's share does not grow before it waits. */
  private static final long PARSING_BYTES = 64 << 10;

  /** Longest wait for memory, per attempt. */
  private static final Duration MEMORY_WAIT_MAX = Duration.ofSeconds(10);

  private static final int RUNS_MAX = 3;

  /**
   * After other nodes had no memory. It doubles, and all pauses stay within one wait for memory.
   */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(300);

  /** As in Prometheus. */
  static final int REMOTE_READS_MAX = 10;

  private static final int LOOKUPS_MAX = 10;
  private static final int RULE_GROUPS_MAX = 4;

  /** Four reads of each replica on a node that has the most. */
  private static final int SHARD_READS_MAX = 64;

  /** A larger request takes long enough to parse that it needs a permit for that too. */
  private static final int QUICKLY_PARSED_BYTES = 16 << 10;

  /** Attempts of a read whose storage is replaced by a received snapshot each time. */
  private static final int ATTEMPTS_MAX = 3;

  private final Gate gate;
  private final QueryCosts queries;
  private final MetricReads metrics;
  private final MemoryPool pool;
  private final QueryLimits limits;
  private final boolean isRemoteShardsOnly;
  private final Map<Kind, Permits> permits = new EnumMap<>(Kind.class);

  Reads(Gate gate, MemoryPool pool, QueryPolicy policy, QueryCosts queries, MetricReads metrics) {
    this.queries = queries;
    this.metrics = metrics;
    this.gate = gate;
    this.pool = pool;
    this.limits = policy.limits();
    this.isRemoteShardsOnly = policy.isRemoteShardsOnly();
    int atOnce = (int) policy.concurrencyMax();
    permits.put(Kind.QUERY, new Permits("queries", atOnce, "--query.max-concurrency"));
    permits.put(Kind.LOOKUP, new Permits("lookups", LOOKUPS_MAX));
    permits.put(Kind.REMOTE_READ, new Permits("remote reads", REMOTE_READS_MAX));
    permits.put(Kind.RULE_GROUP, new Permits("rule groups", RULE_GROUPS_MAX));
    permits.put(Kind.TENANT_RULE_GROUP, new Permits("rule groups of tenants", RULE_GROUPS_MAX));
    permits.put(Kind.SLOW_TENANT_RULE_GROUP, new Permits("slow rule groups", RULE_GROUPS_MAX / 2));
    permits.put(Kind.SHARD_READ, new Permits("shard reads", SHARD_READS_MAX));
    permits.put(Kind.SHARD_STREAM, new Permits("shard streams", SHARD_READS_MAX));
    permits.put(Kind.SHARD_RULE, new Permits("shard reads of rules", SHARD_READS_MAX));
  }

  /** Waits until the storage satisfies a demand. Tests replace it to read without Raft. */
  @FunctionalInterface
  interface Gate {
    View await(Demand demand, Duration timeout) throws ApiError, InterruptedException;

    static Gate of(ShardTable table, ShardLocator locator, InstantSource clock) {
      return (demand, timeout) -> {
        ShardMap map = ReadyShards.of(table);
        ShardedStorage storage = new ShardedStorage(locator.open(map, demand, timeout));
        return new View(storage, demand.consistency(), clock.millis(), map.clusterId());
      };
    }
  }

  /** Each kind has its own permits. */
  enum Kind {
    QUERY,
    /** Of series, label names and label values. */
    LOOKUP,
    REMOTE_READ,
    RULE_GROUP,
    /** Apart, so that tenants can't hold up the operator's alerts. */
    TENANT_RULE_GROUP,
    /** Taken in addition, so that slow groups leave half of those permits to the others. */
    SLOW_TENANT_RULE_GROUP,
    /** Of one shard, for another node. */
    SHARD_READ,
    /** The same for a streamed remote read, whose slow client must not hold up queries. */
    SHARD_STREAM,
    /** The same for a rule, which queries must not hold up. */
    SHARD_RULE
  }

  /** The storage that a read may see, and the time by this node's clock. */
  record View(
      ShardedStorage storage, Consistency consistency, long timeMs, @Nullable UUID clusterId) {

    /** The log index of each shard at which it was read. */
    static final String INDEX_HEADER = "X-Raft-Tsdb-Index";

    /** The time of the read, in milliseconds since 1970. */
    private static final String TIME_HEADER = "X-Raft-Tsdb-Time";

    /** Limits the view to the series with a user's label; null for no limit. */
    View restrictedTo(@Nullable UserLabel label) {
      return label == null
          ? this
          : new View(storage.restrictedTo(label), consistency, timeMs, clusterId);
    }

    /**
     * Adds the read's headers. {@code indexes} has each shard's; it is empty if nothing was read.
     */
    HttpReply mark(HttpReply reply, List<Long> indexes) {
      HttpReply marked =
          reply
              .withHeader(HttpReply.CONSISTENCY_HEADER, consistency.toString())
              .withHeader(TIME_HEADER, Long.toString(timeMs));
      if (indexes.isEmpty()) {
        return marked;
      }
      marked =
          marked.withHeader(
              INDEX_HEADER, indexes.stream().map(String::valueOf).collect(Collectors.joining(",")));
      if (clusterId == null || indexes.stream().allMatch(index -> index < 0)) {
        return marked;
      }
      return marked.withHeader(ReadToken.HEADER, ReadToken.ofAll(clusterId, indexes).toString());
    }
  }

  /** Parses a request within its budget. It runs again if the read starts over. */
  @FunctionalInterface
  interface Parsing<T> {
    T parse(RequestBudget budget) throws ApiError;
  }

  /** Builds a reply, and charges the read's budget before it allocates. */
  @FunctionalInterface
  interface Answer {
    HttpReply to(Read read) throws ApiError, InterruptedException;
  }

  /** The same for a request that reads no series. */
  @FunctionalInterface
  interface Task {
    HttpReply run(PooledBudget budget) throws ApiError, InterruptedException;
  }

  record Read(View view, PooledBudget budget, Permits permits, String tenant, QueryCosts.Run run) {

    ShardedStorage storage() {
      return view.storage();
    }

    ShardedStorage.Querier querier() {
      return view.storage().querier(budget);
    }

    /** A new one, of which nothing is taken yet. */
    SampleQuota quota() {
      return view.storage().quotaOf(tenant);
    }

    Duration left() {
      return budget.deadline().left();
    }

    Permits.Permit permit() throws ApiError, InterruptedException {
      return permits.acquire(tenant, left());
    }

    /** Runs the expensive part of the read under a permit. */
    <T> T call(Permits.Work<T> work) throws ApiError, InterruptedException {
      return permits.call(tenant, left(), work);
    }

    /** Runs a lookup under a permit. What it leaves charged stays so until the reply is sent. */
    <T> T lookUp(Function<BudgetScope, T> lookup) throws ApiError, InterruptedException {
      return call(() -> lookup.apply(new BudgetScope(budget)));
    }

    HttpReply mark(HttpReply reply, List<Long> indexes) {
      return view.mark(reply, indexes);
    }
  }

  Permits permits(Kind kind) {
    return Objects.requireNonNull(permits.get(kind));
  }

  MemoryPool memory() {
    return pool;
  }

  /** This node's limits on its clients' reads; rules have their own. */
  QueryLimits limits() {
    return limits;
  }

  boolean isRemoteShardsOnly() {
    return isRemoteShardsOnly;
  }

  /** Notes which metrics a client reads, unless it says that it only looks up what there is. */
  void note(HttpRequest request, List<List<Matcher>> selectors) {
    if (!"true".equals(request.parameter("lookup"))) {
      metrics.note(selectors, request.userLabel(), LastRead.Reader.QUERY);
    }
  }

  void note(RuleOwner owner, List<List<Matcher>> selectors) {
    metrics.note(selectors, owner.label(), LastRead.Reader.RULE);
  }

  /** The only way to the storage, so that a user's label always restricts what is seen. */
  View view(Demand demand, Duration timeout) throws ApiError, InterruptedException {
    return gate.await(demand, timeout).restrictedTo(demand.label());
  }

  HttpReply answer(Kind kind, HttpRequest request, Demand demand, Parsing<Answer> parsing)
      throws ApiError, InterruptedException {
    return answer(kind, request, demand, limits.timeout(), parsing);
  }

  /**
   * Admits, parses and answers a read; its memory stays reserved until the reply is sent. It is
   * canceled if the client goes away, and starts again if a received snapshot has just replaced the
   * storage.
   */
  HttpReply answer(
      Kind kind, HttpRequest request, Demand demand, Duration timeout, Parsing<Answer> parsing)
      throws ApiError, InterruptedException {
    request.client().whenGone(Thread.currentThread()::interrupt);
    Deadline deadline = Deadline.after(timeout);
    QueryCosts.Run run = queries.begin(QueryReport.Asked.of(request));
    Task read =
        budget -> {
          run.uses(budget.memory());
          Answer answer = parse(kind, request, budget, parsing);
          View view = view(demand, timeout);
          if (view.storage().hasTenants() && request.predatesTenants()) {
            throw ApiError.unavailable(TenantCheck.JUST_SET);
          }
          return answer.to(new Read(view, budget, permits(kind), request.tenant(), run));
        };
    boolean hasFailed = true;
    try {
      HttpReply reply = retryIfStorageIsReplaced(request.tenant(), deadline, read);
      hasFailed = false;
      return kind == Kind.REMOTE_READ ? listedWhileSent(reply, request) : reply;
    } catch (ApiError | InterruptedException | RuntimeException e) {
      if (run.isCanceled()) {
        throw new ApiError(
            ApiError.Type.EXECUTION,
            "query was canceled by an administrator"); // no client retries this status
      }
      throw e;
    } finally {
      run.end(hasFailed);
    }
  }

  /** A stream does its work while it is sent. */
  private HttpReply listedWhileSent(HttpReply reply, HttpRequest request) {
    if (!(reply.body() instanceof HttpReply.Streamed(HttpReply.BodyWriter writer))) {
      return reply;
    }
    HttpReply.BodyWriter listed =
        out -> {
          QueryCosts.Run run = queries.begin(QueryReport.Asked.of(request));
          boolean hasFailed = true;
          try {
            writer.writeTo(out);
            hasFailed = false;
          } finally {
            run.end(hasFailed);
          }
        };
    return new HttpReply(
        reply.status(),
        reply.contentType(),
        reply.headers(),
        new HttpReply.Streamed(listed),
        reply.afterwards());
  }

  private HttpReply retryIfStorageIsReplaced(String tenant, Deadline deadline, Task read)
      throws ApiError, InterruptedException {
    for (int tries = 1; ; tries++) {
      try {
        return withBudget(tenant, deadline, read);
      } catch (EngineClosed e) {
        if (tries == ATTEMPTS_MAX) {
          throw e;
        }
      }
    }
  }

  /** Answers a request whose only cost is parsing it. */
  HttpReply answerFromText(HttpRequest request, Parsing<HttpReply> parsing)
      throws ApiError, InterruptedException {
    return withBudget(request, budget -> parse(Kind.LOOKUP, request, budget, parsing));
  }

  /** Answers a request that needs a budget, but no read index. */
  HttpReply withBudget(HttpRequest request, Task task) throws ApiError, InterruptedException {
    return withBudget(request.tenant(), Deadline.after(limits.timeout()), task);
  }

  private HttpReply withBudget(String tenant, Deadline deadline, Task task)
      throws ApiError, InterruptedException {
    for (Duration pause = FIRST_PAUSE; ; pause = pause.multipliedBy(2)) {
      try {
        return withLocalMemory(tenant, deadline, task);
      } catch (MemoryRefused e) {
        if (e.kind() != MemoryRefused.Kind.TAKEN_ELSEWHERE
            || pause.multipliedBy(2).compareTo(deadline.leftUpTo(MEMORY_WAIT_MAX)) > 0) {
          throw e;
        }
      }
      Pause.of(pause);
    }
  }

  private HttpReply withLocalMemory(String tenant, Deadline deadline, Task task)
      throws ApiError, InterruptedException {
    long bytes = REPLY_BYTES + PARSING_BYTES;
    for (int runs = 1; ; runs++) {
      PooledBudget budget =
          new PooledBudget(
              pool.takeFor(tenant, bytes, deadline.leftUpTo(MEMORY_WAIT_MAX)), deadline);
      boolean isHeld = false;
      try {
        budget.charge(REPLY_BYTES);
        HttpReply reply = task.run(budget);
        budget.memory().keepUsed();
        isHeld = true;
        return reply.holding(budget::close);
      } catch (MemoryRefused e) {
        if (e.kind() != MemoryRefused.Kind.TAKEN || runs == RUNS_MAX || deadline.left().isZero()) {
          throw e;
        }
        bytes = runs + 1 < RUNS_MAX ? e.neededBytes() + e.neededBytes() / 2 : Long.MAX_VALUE;
      } catch (ApiError.Unchecked e) {
        throw ApiError.of(e);
      } catch (RequestTimedOut | QueryTimedOut e) {
        throw timedOut(deadline.timeout());
      } finally {
        if (!isHeld) {
          budget.close();
        }
      }
    }
  }

  /** Begins with Prometheus's words, which clients may look for. */
  private ApiError timedOut(Duration timeout) {
    String limit = timeout.equals(limits.timeout()) ? "--query.timeout" : "the parameter timeout";
    return new ApiError(
        ApiError.Type.TIMEOUT,
        "query timed out in expression evaluation: "
            + limit
            + " is "
            + PrometheusDuration.format(timeout)
            + "; raise it, or ask for fewer series or a shorter time");
  }

  <T> T parse(Kind kind, HttpRequest request, PooledBudget budget, Parsing<T> parsing)
      throws ApiError, InterruptedException {
    return sizeOf(request) <= QUICKLY_PARSED_BYTES
        ? parsing.parse(budget)
        : permits(kind)
            .call(request.tenant(), budget.deadline().left(), () -> parsing.parse(budget));
  }

  private static long sizeOf(HttpRequest request) {
    long parameters = 0;
    for (List<String> values : request.parameters().values()) {
      for (String value : values) {
        parameters += value.length();
      }
    }
    return Math.max(parameters, request.body().length);
  }

  /** Runs another node's read under a permit, without waiting for one. */
  void serve(ShardReadServer.Purpose purpose, String tenant, Runnable work)
      throws ApiError, InterruptedException {
    Kind kind =
        switch (purpose) {
          case QUERY -> Kind.SHARD_READ;
          case STREAM -> Kind.SHARD_STREAM;
          case RULE -> Kind.SHARD_RULE;
        };
    permits(kind).runNow(tenant, work);
  }
}
