package io.rafttsdb.node.cluster.recovery;

import io.rafttsdb.node.cluster.messages.PeerClient;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.http.Access;
import io.rafttsdb.node.http.HttpReply;
import io.rafttsdb.node.http.HttpRequest;
import io.rafttsdb.node.http.Router;
import io.rafttsdb.node.placement.Replacements;
import io.rafttsdb.node.placement.Survey;
import io.rafttsdb.node.shard.ClusterStore;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardMap;
import io.rafttsdb.node.shard.ShardRebuild;
import io.rafttsdb.node.shard.ShardRow;
import io.rafttsdb.node.shard.StoreUnavailable;
import io.rafttsdb.storage.api.Refusal;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** Previews, starts and shows the recovery of one shard, on any node. See docs/http-api.md. */
public record RecoverShardEndpoint(ClusterStore store, PeerClient peers) {

  public static final String PATH = "/api/v1/cluster/recover-shard";

  private static final Set<String> PARAMETERS = Set.of("shard", "from", "accept_loss");
  private static final Duration BARRIER_LIMIT = Duration.ofSeconds(10);

  public void register(Router.Builder router) {
    router
        .get(PATH, Access.ADMIN, request -> answer(request, false))
        .post(PATH, Access.ADMIN, request -> answer(request, true));
  }

  private HttpReply answer(HttpRequest request, boolean starts) throws InterruptedException {
    String number = request.parameter("shard");
    if (number == null
        || !number.matches("[0-9]{1,3}")
        || !PARAMETERS.containsAll(request.parameters().keySet())
        || !Set.of("true", "false").containsAll(request.parameterValues("accept_loss"))) {
      return HttpReply.text(
          400, "expected shard=NUMBER, and optionally from=NAME and accept_loss=true");
    }
    int shard = Integer.parseInt(number);
    try {
      ShardMap shards = store.table().confirmed(BARRIER_LIMIT);
      if (shard == Placement.HOME_SHARD || !shards.hasScaledOut()) {
        return HttpReply.text(
            409,
            "shard 0, and a cluster that has never scaled out, are recovered with raft-tsdb recover");
      }
      if (shard >= shards.placement().nextShard()) {
        return HttpReply.text(
            409,
            "the cluster has no shard " + shard + "; its shards are " + shards.routes().shards());
      }
      Survey survey = peers.survey(shards, _ -> true);
      ShardRow row = survey.table().row(shard).orElse(null);
      if (row == null) {
        return retired(survey, shard);
      }
      return row.awaitsSuccessor() && !starts
          ? progress(survey, Objects.requireNonNull(row.rebuild()))
          : recover(new LostShard(survey, row), request, shards.self().id(), starts);
    } catch (StoreUnavailable e) {
      return HttpReply.unavailable(
          e.getMessage() + ". If shard 0 has lost its majority too, use raft-tsdb recover");
    }
  }

  private HttpReply recover(LostShard lost, HttpRequest request, String self, boolean starts)
      throws StoreUnavailable, InterruptedException {
    Optional<Refusal> refusal = lost.refusal();
    if (refusal.isEmpty()) {
      refusal =
          lost.refusalForOldFiles(
              Replacements.in(store.table().current()),
              PeerClient.askAll(
                  lost.survey().members().all(),
                  member -> peers.healingReport(MemberAddress.of(member)).hasOldFiles()));
    }
    if (refusal.isPresent()) {
      return HttpReply.text(409, refusal.get().reason());
    }
    Survey survey = lost.survey();
    String from = request.parameter("from");
    Optional<String> survivor =
        lost.survivors().stream()
            .filter(node -> from == null || survey.nameOf(node).equals(from))
            .findFirst();
    if (from != null && survivor.isEmpty()) {
      return HttpReply.text(
          409,
          from
              + " has no replica of shard "
              + lost.source()
              + "; the survivors are "
              + lost.survivors().stream().map(survey::nameOf).toList());
    }
    boolean acceptsLoss = "true".equals(request.parameter("accept_loss"));
    if (survivor.isEmpty() && !acceptsLoss) {
      return HttpReply.text(
          409,
          "no member has a replica of shard "
              + lost.source()
              + ", so all its samples are lost. --accept-loss replaces it with an empty shard");
    }
    if (!starts) {
      return preview(lost, survivor);
    }
    boolean seeksNewest = from == null && survivor.filter(lost::isPinned).isEmpty();
    ShardRebuild present = lost.row().rebuild();
    if (present != null
        && lost.row().awaitsSuccessor()
        && problem(survey, present).isEmpty()
        && seeksNewest == present.seeksNewest()
        && (seeksNewest || survivor.orElse(self).equals(present.survivor()))
        && (present.acceptsLoss() || !acceptsLoss)) {
      return progress(survey, present);
    }
    Placement ordered = lost.ordered(survivor.orElse(self), acceptsLoss, seeksNewest);
    return store.update(ordered)
        ? recovering(
            survey, Objects.requireNonNull(ordered.row(lost.row().shard()).orElseThrow().rebuild()))
        : HttpReply.unavailable("the placement table has just changed; try again");
  }

  private static HttpReply preview(LostShard lost, Optional<String> survivor) {
    return HttpReply.json(
        new RecoveryState(
            "lost",
            "shard "
                + lost.row().shard()
                + ", with 1/"
                + lost.row().piece().count()
                + " of the series, has lost its majority",
            survivor.map(lost.survey()::nameOf).orElse(""),
            lost.survivors().stream()
                .map(node -> describe(lost.survey().nameOf(node), lost.replicaOn(node)))
                .toList()));
  }

  private static RecoveryState.Survivor describe(String node, ReplicaReport replica) {
    ReplicaReport.Log log = replica.log();
    return new RecoveryState.Survivor(
        node,
        log == null ? null : log.term(),
        log == null ? null : log.index(),
        replica.group().appliedIndex(),
        replica.size().series(),
        replica.size().missingBlocks());
  }

  private static HttpReply retired(Survey survey, int shard) {
    return survey.table().rebuilds().stream()
        .filter(rebuild -> rebuild.from() == shard)
        .findFirst()
        .map(rebuild -> progress(survey, rebuild))
        .orElseGet(
            () -> HttpReply.json(state("done", "shard " + shard + " no longer holds series")));
  }

  private static HttpReply progress(Survey survey, ShardRebuild rebuild) {
    String successor = "shard " + rebuild.into();
    if (survey
        .replicas(rebuild.into())
        .anyMatch(each -> each.group().isLeader() && each.group().isReady())) {
      return HttpReply.json(
          state("done", successor + " has taken over from shard " + rebuild.from()));
    }
    String problem = problem(survey, rebuild);
    return problem.isEmpty()
        ? recovering(survey, rebuild)
        : HttpReply.json(
            state(
                "failed", successor + " on " + survey.nameOf(rebuild.survivor()) + ": " + problem));
  }

  private static HttpReply recovering(Survey survey, ShardRebuild rebuild) {
    String node = survey.nameOf(rebuild.survivor());
    return HttpReply.json(
        state(
            "recovering",
            node + " is building shard " + rebuild.into() + " from shard " + rebuild.from()));
  }

  private static String problem(Survey survey, ShardRebuild rebuild) {
    if (!survey.reports().containsKey(rebuild.survivor())) {
      return "the node does not answer; it carries on when it is back";
    }
    return survey.table().rows().stream()
        .filter(row -> row.awaitsSuccessor() && rebuild.equals(row.rebuild()))
        .findFirst()
        .flatMap(row -> new LostShard(survey, row).obstacle(rebuild))
        .or(() -> survey.replica(rebuild.survivor(), rebuild.into()).map(ReplicaReport::problem))
        .orElse("");
  }

  private static RecoveryState state(String state, String text) {
    return new RecoveryState(state, text, null, null);
  }
}
