package io.rafttsdb.node.query;

import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.node.admission.PooledBudget;
import io.rafttsdb.node.api.AdminApi;
import io.rafttsdb.node.api.ApiError;
import io.rafttsdb.node.api.PrometheusApi;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.http.UserLabel;
import io.rafttsdb.node.peer.PeerTransport;
import io.rafttsdb.node.shard.ShardLeaders;
import io.rafttsdb.node.shard.ShardTable;
import io.rafttsdb.promql.PromQl;
import io.rafttsdb.promql.QueryLimits;
import io.rafttsdb.promql.ast.Expr.Span;
import io.rafttsdb.promql.ast.Expr.VectorSelector;
import io.rafttsdb.promql.ast.Modifiers;
import io.rafttsdb.promql.ast.Printer;
import io.rafttsdb.raft.ReplicaFailure;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.RegexCompiler;
import io.rafttsdb.storage.model.RequestBudget;
import io.rafttsdb.storage.regex.LiteralRegex;
import io.rafttsdb.storage.regex.RegexLimits;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;

/**
 * Prometheus's {@code delete_series} and {@code clean_tombstones} under {@code /api/v1/admin/tsdb}.
 * Any node accepts them, for all shards, if it was started with the admin API.
 */
public final class AdminEndpoints {

  private static final String DELETE_SERIES = "/api/v1/admin/tsdb/delete_series";
  private static final String CLEAN_TOMBSTONES = "/api/v1/admin/tsdb/clean_tombstones";

  private static final Duration DELETE_LIMIT = Duration.ofSeconds(30);

  /** Blocks are rewritten one at a time; a repeated request continues the wait. */
  private static final Duration CLEAN_LIMIT = Duration.ofMinutes(10);

  private final AdminApi admin;
  private final Reads reads;
  private final PromQl parser = new PromQl(QueryLimits.DEFAULT);
  private final ShardLeaders leaders;
  private final InstantSource clock;

  public AdminEndpoints(
      ShardTable table,
      ReadEndpoints queries,
      PeerTransport client,
      InstantSource clock,
      boolean isEnabled) {
    this.clock = clock;
    this.reads = queries.reads();
    this.admin = new AdminApi(table, isEnabled);
    this.leaders = new ShardLeaders(table, client);
  }

  public void register(Router.Builder router) {
    router.post(
        TenantRemoval.PATH,
        Access.ADMIN,
        PrometheusApi.handler(new TenantRemoval(admin, leaders)::answer));
    for (String method : List.of("POST", "PUT")) {
      router
          .add(method, DELETE_SERIES, Access.ADMIN_OWN, PrometheusApi.handler(this::deleteSeries))
          .add(
              method, CLEAN_TOMBSTONES, Access.ADMIN, PrometheusApi.handler(this::cleanTombstones));
    }
  }

  private HttpReply deleteSeries(HttpRequest sent) throws ApiError, InterruptedException {
    admin.requireEnabled();
    DeleteMistakes.refuse(sent, clock.instant());
    if (DeleteMistakes.isDryRun(sent)) {
      // Never passed on: a leader of release 0.2.0 would ignore the parameter, and delete.
      return new LookupEndpoints(parser, reads).series(sent);
    }
    return reads.withBudget(sent, budget -> deleteSeries(sent, budget));
  }

  private HttpReply deleteSeries(HttpRequest sent, PooledBudget budget)
      throws ApiError, InterruptedException {
    HttpRequest request =
        reads.parse(Reads.Kind.LOOKUP, sent, budget, _ -> rewritten(sent, budget));
    ReadParameters parameters = new ReadParameters(request);
    List<List<Matcher>> matcherSets =
        reads.parse(
            Reads.Kind.LOOKUP, request, budget, _ -> parameters.matcherSets(parser, budget));
    if (matcherSets.isEmpty()) {
      throw ApiError.badData("no match[] parameter provided");
    }
    long startMs = parameters.timeMs("start", Long.MIN_VALUE);
    long endMs = parameters.timeMs("end", Long.MAX_VALUE);
    if (startMs > endMs) {
      return HttpReply.noContent(); // an empty range, as in Prometheus
    }
    AdminFanOut.Work delete =
        shard -> {
          for (List<Matcher> matchers : matcherSets) {
            if (!await(shard.proposals().delete(matchers, startMs, endMs), DELETE_LIMIT)) {
              return false;
            }
          }
          return true;
        };
    return new AdminFanOut(leaders, request, delete, DELETE_LIMIT).answer();
  }

  /**
   * Rewrites the selectors for the leader that gets the forwarded request. It knows nothing about
   * the user, so the user's label is added. It may run an older release, so regular expressions get
   * the form that all releases evaluate correctly.
   */
  private HttpRequest rewritten(HttpRequest request, PooledBudget budget) throws ApiError {
    UserLabel label = request.userLabel();
    long beforeBytes = budget.memory().usedBytes();
    List<List<Matcher>> matcherSets = new ReadParameters(request).matcherSets(parser, budget);
    long parsedBytes = budget.memory().usedBytes() - beforeBytes;
    List<String> selectors = new ArrayList<>();
    boolean isChanged = false;
    for (List<Matcher> matchers : matcherSets) {
      checkSizes(matchers, budget); // before the stored form is compiled
      List<Matcher> all = new ArrayList<>(matchers.stream().map(Matcher::toStored).toList());
      if (label != null) {
        all.add(ShardedStorage.matcher(label));
      }
      isChanged |= !all.equals(matchers);
      selectors.add(Printer.print(new VectorSelector(all, Modifiers.NONE, new Span(0, 0)), budget));
    }
    budget.release(parsedBytes);
    return isChanged ? request.with(ReadParameters.SELECTORS, selectors) : request;
  }

  /**
   * Limits regex sizes: the matchers go into the log, and replicas of older versions compile each
   * regex as a whole. Each is charged on its own, since replicas do not share equal ones.
   */
  private static void checkSizes(List<Matcher> matchers, RequestBudget budget) throws ApiError {
    for (Matcher matcher : matchers) {
      boolean isRegex =
          matcher.type() == Matcher.Type.REGEX || matcher.type() == Matcher.Type.NOT_REGEX;
      try {
        if (isRegex && LiteralRegex.alternatives(matcher.value()) == null) {
          RegexLimits.check(matcher.value());
          var _ =
              new RegexCompiler(budget).matcher(matcher.type(), matcher.name(), matcher.value());
        }
      } catch (IllegalArgumentException e) {
        throw ApiError.badParameter("match[]", String.valueOf(e.getMessage()));
      }
    }
  }

  private HttpReply cleanTombstones(HttpRequest request) throws ApiError, InterruptedException {
    admin.requireEnabled();
    AdminFanOut.Work clean = shard -> await(shard.proposals().cleanTombstones(), CLEAN_LIMIT);
    return new AdminFanOut(leaders, request, clean, CLEAN_LIMIT).answer();
  }

  /** Returns false if the shard is sealed. */
  static boolean await(CompletableFuture<CommandResult> future, Duration limit)
      throws ApiError, InterruptedException {
    try {
      CommandResult result = ReplicaFailure.await(future, limit);
      if (result instanceof CommandResult.Refused(String reason)) {
        throw ApiError.unavailable(reason);
      }
      return !(result instanceof CommandResult.Sealed);
    } catch (ReplicaFailure.TooLarge e) {
      throw ApiError.badData(
          "a selector is too long for a log entry of 4 MiB; split it into several delete requests");
    } catch (ReplicaFailure e) {
      throw ApiError.unavailable(e.getMessage() + "; retrying is safe");
    } catch (TimeoutException e) {
      throw new ApiError(
          ApiError.Type.TIMEOUT,
          "the operation timed out after " + limit.toSeconds() + " s; retrying is safe");
    }
  }
}
