package io.rafttsdb.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.node.simulation.Ledger.Place;
import io.rafttsdb.node.simulation.Ledger.Value;
import io.rafttsdb.raft.EntryApplier;
import io.rafttsdb.raft.EntryApplier.Result;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.api.AppendResult;
import io.rafttsdb.storage.api.HaSenderStats;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.manifest.BlockFacts;
import io.rafttsdb.storage.manifest.Expiry;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.manifest.RetentionStep;
import io.rafttsdb.storage.model.HaSender;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SelectedExemplars.SeriesExemplars;
import io.rafttsdb.storage.model.Ulid;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * What a child's parent would be without the split: it replays the parent's log up to the seal, and
 * then gets the child's entries. Each child has one of its own, so that the oldest accepted time
 * moves alike in both. It keeps no blocks, since apply reads none, and has no series limits, since
 * those are each shard's own.
 */
final class UnsplitShard {

  private static final BlockFacts EMPTY =
      new BlockFacts(new BlockFacts.Digest(0, 0, 0, 0), 0, 0, 0, 0);

  private static final Matcher ANY_METRIC = new Matcher(Matcher.Type.NOT_EQUAL, "__name__", "");

  private final Shard shard = new Shard();
  private final EntryApplier applier = new EntryApplier(shard);
  private final List<LogCommand> log = new ArrayList<>();

  /** The parts that imports have cut off. They may have times that are still the Head's. */
  private final List<ManifestPart> cutByImports = new ArrayList<>();

  private final Piece piece;
  private final Coverage coverage;

  UnsplitShard(List<LogCommand> beforeTheSeal, Piece piece, Coverage coverage) {
    this.piece = piece;
    this.coverage = coverage;
    beforeTheSeal.forEach(this::apply);
    List<Ulid> blocks = shard.manifest().parts().stream().map(ManifestPart::ulid).toList();
    if (!blocks.isEmpty()) {
      require(new LogCommand.DropBlocks(blocks));
    }
    configure(Objects.requireNonNull(shard.settings()));
  }

  List<LogCommand> log() {
    return List.copyOf(log);
  }

  private Result apply(LogCommand command) {
    log.add(command);
    Set<Ulid> before = shard.manifest().blocks();
    Result result = applier.apply(log.size() - 1L, command);
    if (command instanceof LogCommand.ImportBlock) {
      shard.manifest().parts().stream()
          .filter(part -> !part.isBuilt() && !before.contains(part.ulid()))
          .forEach(cutByImports::add);
    }
    return result;
  }

  private void require(LogCommand command) {
    assertThat(apply(command).command())
        .as("%s without the split", command)
        .isEqualTo(new CommandResult.Done());
  }

  private void configure(Settings settings) {
    require(new LogCommand.Configure(RandomSettings.withoutLimits(settings)));
  }

  /**
   * Takes an entry that the child has just applied; false once the child's limits or a rewind have
   * made them differ.
   */
  boolean follow(LogCommand command, Result result, Shard child) {
    if (command instanceof LogCommand.Append(List<SampleBatch> batches)) {
      return IntStream.range(0, batches.size())
          .allMatch(i -> judge(batches.get(i), result.appends().get(i), child));
    }
    if (command instanceof LogCommand.Commit(Transaction transaction)
        && result.command() instanceof CommandResult.Committed(Transaction.Outcome.Taken taken)) {
      return judge(
          Objects.requireNonNull(transaction.samples()),
          Objects.requireNonNull(taken.samples()),
          child);
    }
    if (command instanceof LogCommand.RewindHead) {
      return false; // where it ends depends on the late samples of the siblings too
    }
    if (command instanceof LogCommand.RestoreExemplars) {
      require(command);
      return !hasEvicted(child);
    }
    if (result.command() instanceof CommandResult.Done) {
      followChange(command, child);
    }
    return true;
  }

  private void followChange(LogCommand command, Shard child) {
    switch (command) {
      case LogCommand.Configure(Settings settings) -> configure(settings);
      case LogCommand.CutHead _,
          LogCommand.CutOutOfOrder _,
          LogCommand.Delete _,
          LogCommand.DropExemplars _ ->
          require(command);
      case LogCommand.Retain(RetentionStep step) -> {
        require(command);
        // Beside an older part, which only the child has, a step is a delete in all series. Even
        // one that finds no sample drops the series whose other samples are already deleted.
        if (child.manifest().hasPartBefore(step.upToMs())) {
          require(new LogCommand.Delete(List.of(ANY_METRIC), 0, 0));
        }
      }
      case LogCommand.ImportBlock block -> {
        require(block);
        require(new LogCommand.DropBlocks(List.of(block.ulid())));
      }
      case LogCommand.Expire(Expiry step) ->
          require(
              new LogCommand.Delete(step.filter().matchers(), step.fromMs(), step.upToMs() - 1));
      default -> {} // about blocks, or about a further split
    }
    for (Ulid waiting : shard.manifest().pendingBlocks()) {
      require(new LogCommand.BlockBuilt(waiting, EMPTY));
    }
  }

  private boolean judge(SampleBatch batch, AppendResult ofChild, Shard child) {
    if (!(ofChild instanceof AppendResult.Applied judged)) {
      return true; // nothing of it was applied
    }
    if (judged.refused().stream()
        .map(AppendResult.Refused::reason)
        .anyMatch(
            Set.of(
                    AppendResult.Reason.SERIES_LIMIT,
                    AppendResult.Reason.METRIC_LIMIT,
                    AppendResult.Reason.TENANT_LIMIT,
                    AppendResult.Reason.TOO_MANY_TENANTS)
                ::contains)) {
      coverage.add(Coverage.Event.CHILD_REACHED_A_LIMIT);
      return false;
    }
    Result expected =
        apply(new LogCommand.Append(List.of(batch.withLabelsFrom(1, child::labelsOf))));
    assertThat(ofChild).as("verdict of child %s", piece).isEqualTo(expected.appends().getFirst());
    if (judged.refusedCount() > 0) {
      coverage.add(Coverage.Event.CHILD_REFUSED_AS_UNSPLIT);
    }
    return !hasEvicted(child);
  }

  /** A tenant may lack exemplars only if it has exactly the child's share of its limit. */
  private boolean hasEvicted(Shard child) {
    TenantSettings tenants = TenantSettings.in(child.settings());
    Map<String, Integer> unlimited = countByTenant(exemplarsOfPiece(), tenants);
    Map<String, Integer> kept = countByTenant(exemplars(child), tenants);
    List<String> lacking =
        unlimited.keySet().stream()
            .filter(tenant -> kept.getOrDefault(tenant, 0) < unlimited.getOrDefault(tenant, 0))
            .toList();
    int share = Math.max(1, tenants.exemplarsMax() / piece.count());
    for (String tenant : lacking) {
      assertThat(kept).as("exemplars of child %s by tenant", piece).containsEntry(tenant, share);
    }
    return !lacking.isEmpty();
  }

  /** Compares the Heads. What has gone into blocks is left to the {@link Ledger}. */
  void check(Shard child, Map<Place, Value> ofChild) {
    assertThat(child.cutUpToMs()).as("cut of child %s", piece).isEqualTo(shard.cutUpToMs());
    assertThat(child.stats().maxMs())
        .as("newest time of child %s", piece)
        .isEqualTo(shard.stats().maxMs());
    assertThat(inHead(ofChild))
        .as("Head of child %s", piece)
        .isEqualTo(inHead(Ledger.samples(shard)));
    assertThat(exemplars(child)).as("exemplars of child %s", piece).isEqualTo(exemplarsOfPiece());
    List<HaSender> senders = shard.haSenderStats().stream().map(HaSenderStats::haSender).toList();
    ofChild.keySet().stream()
        .map(Place::labels)
        .distinct()
        .forEach(labels ->
            assertThat(ownership(child, labels, senders))
                .as("HA owner of %s", labels)
                .isEqualTo(ownership(shard, labels, senders)));
  }

  /** Odd timestamps are those of imported blocks. */
  private Map<Place, Value> inHead(Map<Place, Value> samples) {
    Map<Place, Value> kept = new HashMap<>(samples);
    kept.keySet()
        .removeIf(place ->
            place.timestampMs() < shard.cutUpToMs()
                || place.timestampMs() % 2 != 0
                || cutByImports.stream()
                    .anyMatch(part -> part.overlaps(place.timestampMs(), place.timestampMs() + 1))
                || !piece.contains(place.labels()));
    return kept;
  }

  private List<SeriesExemplars> exemplarsOfPiece() {
    return exemplars(shard).stream().filter(each -> piece.contains(each.labels())).toList();
  }

  private static Map<String, Integer> countByTenant(
      List<SeriesExemplars> series, TenantSettings tenants) {
    Map<String, Integer> counts = new HashMap<>();
    series.forEach(each ->
        counts.merge(tenants.tenantOf(each.labels()), each.exemplars().size(), Integer::sum));
    return counts;
  }

  private static List<SeriesExemplars> exemplars(Shard of) {
    return of.exemplars(List.of(List.of()), Long.MIN_VALUE, Long.MAX_VALUE).series();
  }

  /** What a leader asks when it drops duplicates, which apply then never sees. */
  private static List<Object> ownership(Shard of, Labels labels, List<HaSender> senders) {
    long ref = of.refOf(labels);
    return ref == SampleBatch.NO_REF
        ? List.of()
        : List.of(
            of.lateMsOf(ref),
            of.guessedIntervalMsOf(ref),
            senders.stream().map(sender -> of.judge(ref, sender, of.stats().maxMs())).toList());
  }
}
