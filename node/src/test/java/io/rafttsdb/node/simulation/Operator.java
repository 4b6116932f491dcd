package io.rafttsdb.node.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.LogCommand.CommandResult;
import io.rafttsdb.node.config.Address;
import io.rafttsdb.node.config.MemberAddress;
import io.rafttsdb.node.ingest.WritePath.Decoded;
import io.rafttsdb.node.placement.Replacement;
import io.rafttsdb.node.placement.Replacements;
import io.rafttsdb.node.query.RuleOwner;
import io.rafttsdb.node.rules.state.Carryover;
import io.rafttsdb.node.rules.state.GroupKey;
import io.rafttsdb.node.rules.state.GroupStatus;
import io.rafttsdb.node.settings.RuleSettings;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.simulation.Ledger.Place;
import io.rafttsdb.node.simulation.Request.Sample;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.raft.duty.UlidSource;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.Shard;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.ShardSnapshot;
import io.rafttsdb.storage.api.AppendResult.Applied;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.ClusterVersions;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.ShardRouting;
import io.rafttsdb.storage.api.TenantSettings;
import io.rafttsdb.storage.api.Transaction;
import io.rafttsdb.storage.api.Transaction.Change;
import io.rafttsdb.storage.api.Transaction.Condition;
import io.rafttsdb.storage.api.Transaction.Outcome;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.compat.OldVersions;
import io.rafttsdb.storage.model.Exemplar;
import io.rafttsdb.storage.model.Labels;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.MetricMetadata;
import io.rafttsdb.storage.model.SampleBatch;
import io.rafttsdb.storage.model.SelectedExemplars.SeriesExemplars;
import io.rafttsdb.storage.model.SeriesExemplar;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/** The commands that come neither from senders nor from the planner of blocks. */
record Operator(
    List<TwinShard> shards,
    Chance chance,
    Scrapers scrapers,
    UlidSource names,
    long rangeMs,
    Path directory) {

  /** Does at most a few things. */
  void act() throws IOException, InterruptedException {
    if (chance.oneIn(40, Feature.DELETES)) {
      delete();
    }
    if (chance.oneIn(60, Feature.DELETES)) {
      removeTenant();
    }
    if (chance.oneIn(100, Feature.IMPORTS)) {
      importBlock(scrapers.nowMs() - chance.between(0, 6 * rangeMs));
    }
    if (chance.oneIn(12, Feature.TRANSACTIONS)) {
      evaluateRule();
    }
    if (chance.oneIn(25, Feature.STRAY_ENTRIES)) {
      stray(chance.oneOf(shards));
    }
    if (chance.oneIn(100)) {
      chance.oneOf(shards).commit(new LogCommand.Freeze(names.next()));
    }
  }

  /** Restores a backup that ends now. */
  void restore() throws IOException, InterruptedException {
    long upToMs = scrapers.nowMs();
    shards.forEach(shard -> shard.commit(new LogCommand.Restore(upToMs, upToMs - 1, "")));
    importBlock(upToMs);
  }

  /** Restores exemplars that are older than some written ones, also of a series without samples. */
  void restoreExemplars() {
    for (TwinShard shard : shards) {
      List<Labels> series = new ArrayList<>();
      exemplars(shard.leader()).forEach(each -> series.add(each.labels()));
      series.add(Labels.of(Labels.METRIC_NAME, "gone", "instance", instance(), "pod", "p0"));
      series.removeIf(labels -> !shardOf(labels).equals(shard));
      List<SeriesExemplar> saved = new ArrayList<>();
      for (Labels labels : series) {
        long timestampMs = scrapers.nowMs() - chance.between(0, 6 * rangeMs);
        saved.add(new SeriesExemplar(labels, new Exemplar(Request.TRACE, timestampMs, 0)));
      }
      saved.forEach(shard.ledger::sent);
      boolean isKnown = shard.leader().clusterVersion() >= ClusterVersions.LATE_SAMPLES;
      LogCommand command = new LogCommand.RestoreExemplars(saved);

      assertThat(shard.commit(command).command())
          .isInstanceOf(isKnown ? CommandResult.Done.class : CommandResult.Refused.class);

      List<SeriesExemplars> once = exemplars(shard.leader());
      shard.commit(command);
      assertThat(exemplars(shard.leader())).as("exemplars after a repeat").isEqualTo(once);
    }
  }

  /** Takes a Head into the future, as a clock does that is two days ahead for a moment. */
  void writeByWrongClock() {
    Labels labels = Labels.of(Labels.METRIC_NAME, "recorded", "instance", instance());
    long aheadMs = (scrapers.nowMs() + Duration.ofDays(2).toMillis()) & ~1;
    List<Sample> samples =
        List.of(
            Sample.plain(labels, aheadMs, scrapers.valueOf(labels)),
            Sample.plain(labels, aheadMs - 2, scrapers.valueOf(labels)));
    TwinShard shard = shardOf(labels);
    SampleBatch batch = batch(samples);
    samples.forEach(shard.ledger::sent);
    Applied judged =
        (Applied) shard.commit(new LogCommand.Append(List.of(batch))).appends().getFirst();
    Writes.acknowledge(shard, samples, new Decoded(batch, 0, Long.MIN_VALUE), judged);
  }

  private void delete() {
    Matcher.Type type = chance.oneOf(List.of(Matcher.Type.values()));
    boolean isRegex = type.symbol().endsWith("~");
    boolean isNegated = type.symbol().startsWith("!");
    String value = isRegex ? chance.oneOf(List.of("i[01]", "i1|i2", ".*0")) : instance();
    long minMs = scrapers.nowMs() - chance.between(0, 6 * rangeMs);
    long maxMs = minMs + chance.between(0, 3 * rangeMs);
    var delete = new LogCommand.Delete(List.of(new Matcher(type, "instance", value)), minMs, maxMs);
    for (TwinShard shard : shards) {
      shard.checkAnswers();
      if (shard.commit(delete).command() instanceof CommandResult.Done) {
        shard.ledger.deleted(place ->
            place.labels().get("instance").matches(value) != isNegated
                && place.timestampMs() >= minMs
                && place.timestampMs() <= maxMs);
      }
    }
    if (chance.oneIn(2)) {
      scrapers.repeatRequestsOf(minMs, maxMs);
    }
  }

  /** Its samples go by a delete like any other. */
  private void removeTenant() {
    List<MetricMetadata> metadata = shards.getFirst().leader().metadata().families();
    String owner = metadata.isEmpty() ? "" : chance.oneOf(metadata).tenant();
    String tenant = owner.isEmpty() ? "p" + chance.below(4) : owner;
    for (TwinShard shard : shards) {
      Shard leader = shard.leader();
      boolean isKnown = leader.clusterVersion() >= OldVersions.TENANT_RULES;
      TenantSettings tenants = TenantSettings.in(leader.settings());
      List<SeriesExemplars> exemplars = new ArrayList<>(exemplars(leader));
      List<MetricMetadata> families = new ArrayList<>(leader.metadata().families());
      exemplars.removeIf(each -> isKnown && tenants.tenantOf(each.labels()).equals(tenant));
      families.removeIf(each -> isKnown && each.tenant().equals(tenant));

      shard.commit(new LogCommand.DropExemplars(tenant));
      shard.commit(new LogCommand.DropMetadata(tenant));

      assertThat(exemplars(leader)).as("exemplars without %s", tenant).isEqualTo(exemplars);
      assertThat(leader.metadata().families())
          .as("metadata without %s", tenant)
          .isEqualTo(families);
    }
  }

  private static List<SeriesExemplars> exemplars(Shard of) {
    return of.exemplars(List.of(List.of()), Long.MIN_VALUE, Long.MAX_VALUE).series();
  }

  private String instance() {
    return "i" + chance.below(Scrapers.TARGETS);
  }

  /** Imports a block with a few samples before a time, of series that scrapes may have too. */
  private void importBlock(long endMs) throws IOException, InterruptedException {
    List<Sample> samples = new ArrayList<>();
    for (int i = 0; i < Scrapers.TARGETS; i++) {
      Labels labels =
          Labels.of(
              Labels.METRIC_NAME,
              "temperature",
              "cluster",
              Scrapers.CLUSTER,
              "instance",
              "i" + i,
              "pod",
              "p" + chance.below(4));
      for (long ms = endMs - chance.between(3, 2 * rangeMs); ms < endMs - 2; ms += rangeMs / 3) {
        samples.add(Sample.plain(labels, ms | 1, scrapers.valueOf(labels)));
      }
    }
    // Only earlier releases import below this version, and they leave out what they would hide.
    for (TwinShard shard : shards) {
      if (shard.leader().clusterVersion() < ClusterVersions.LATE_SAMPLES) {
        var stored = shard.ledger.check(shard.leader());
        samples.removeIf(each -> stored.containsKey(new Place(each.labels(), each.timestampMs())));
      }
    }
    if (samples.isEmpty()) {
      return;
    }
    Path block = writeBlock(samples);
    List<ShardFiles> files = shards.stream().map(shard -> shard.steady.storage().files()).toList();
    try (BlockImport staging = ShardFiles.beginImport(block, BlockLabels.NONE, files)) {
      for (int i : staging.shards()) {
        BlockImport.Staged staged = staging.stage(i, names::next);
        TwinShard shard = shards.get(i);
        boolean mustConflict = overtake(shard, samples);
        for (BackupBlock piece : staged.pieces()) {
          enter(shard, piece);
        }
        staged = staging.isOvertaken(i, staged) ? staging.recount(i, staged) : staged;
        if (mustConflict) {
          assertThat(staged.conflicts()).as("conflicts of %s", block).isPositive();
        }
        staging
            .toConfirm(i, staged)
            .ifPresent(piece -> shard.commit(new LogCommand.ConfirmImport(piece)));
      }
    }
    for (Sample sample : samples) {
      Ledger ledger = shardOf(sample.labels()).ledger;
      ledger.sent(sample);
      ledger.acknowledged(new Place(sample.labels(), sample.timestampMs()));
    }
  }

  /**
   * May write another value for a sample that is being imported, and returns whether the shard then
   * has one at that time. The ledger has read it then, and so insists that it stays.
   */
  private boolean overtake(TwinShard shard, List<Sample> imported) {
    List<Sample> own =
        imported.stream().filter(each -> shardOf(each.labels()).equals(shard)).toList();
    if (own.isEmpty()
        || shard.leader().clusterVersion() < ClusterVersions.LATE_SAMPLES
        || chance.oneIn(3)) {
      return false;
    }
    Sample rival = chance.oneOf(own);
    Sample sample =
        Sample.plain(rival.labels(), rival.timestampMs(), scrapers.valueOf(rival.labels()));
    shard.ledger.sent(sample);
    shard.commit(new LogCommand.Append(List.of(batch(List.of(sample)))));
    Place place = new Place(sample.labels(), sample.timestampMs());
    return shard.ledger.check(shard.leader()).containsKey(place);
  }

  private Path writeBlock(List<Sample> samples) throws IOException, InterruptedException {
    Ulid name = names.next();
    try (Shard other = new Shard()) {
      other.configure(new Settings(Settings.BLOCK_RANGE_DEFAULT_MS, 0));
      other.append(batch(samples));
      other.publish(0);
      try (ShardSnapshot snapshot = other.snapshot()) {
        snapshot.writeBlocks(Files.createDirectories(directory), name);
      }
    }
    return directory.resolve(name.toString());
  }

  /** The twin fetches a piece that the other node has written, and an entry names it. */
  private static void enter(TwinShard shard, BackupBlock piece)
      throws IOException, InterruptedException {
    BlockSource source = new BlockSource(shard.steady.storage().servedFiles());
    shard.twin.storage().blocks().stage(piece.ulid(), piece.facts(), source);
    var command =
        new LogCommand.ImportBlock(
            piece.ulid(), piece.minMs(), piece.endMs(), piece.facts(), piece.encoding());
    assertThat(shard.commit(command).command()).isEqualTo(new CommandResult.Done());
  }

  /** Commits a rule's result together with its state, if no other node has done so first. */
  private void evaluateRule() {
    RuleOwner owner = ruleOwner();
    Labels labels = owner.claim(Labels.of(Labels.METRIC_NAME, "recorded", "instance", instance()));
    TwinShard shard = shardOf(labels);
    String group = "" + chance.below(3);
    String key =
        owner.isTenant() ? new GroupKey(owner.tenant(), "ns", group).slotKey() : "rules/" + group;
    long revision =
        shard.leader().keyValues(key).stream()
            .mapToLong(KeyValue::revision)
            .findFirst()
            .orElse(KeyValue.ABSENT);
    long timestampMs = (scrapers.nowMs() - chance.between(0, rangeMs)) & ~1;
    List<Sample> samples = List.of(Sample.plain(labels, timestampMs, scrapers.valueOf(labels)));
    SampleBatch batch = batch(samples);
    Transaction transaction =
        new Transaction(
            List.of(new Condition(key, chance.oneIn(5) ? revision + 1 : revision)),
            withNewerState(shard, new Change(key, chance.oneIn(5) ? null : "at " + timestampMs)),
            batch);
    if (shard.commit(new LogCommand.Commit(transaction)).command()
        instanceof CommandResult.Committed(Outcome.Taken taken)) {
      samples.forEach(shard.ledger::sent);
      Applied judged = (Applied) Objects.requireNonNull(taken.samples());
      Writes.acknowledge(shard, samples, new Decoded(batch, 0, Long.MIN_VALUE), judged);
    }
  }

  /** Once the cluster allows it, most rules are those of tenants, who are the pods. */
  private RuleOwner ruleOwner() {
    Shard first = shards.getFirst().leader();
    TenantSettings tenants = TenantSettings.in(first.settings());
    int pod = Math.floorMod(scrapers.nowMs() / 1000, 5);
    return first.clusterVersion() >= OldVersions.TENANT_RULES && tenants.isOn() && pod < 4
        ? new RuleOwner("p" + pod, tenants)
        : RuleOwner.OPERATOR;
  }

  /** Adds the key-values of the first shard that came with later cluster versions. */
  private List<Change> withNewerState(TwinShard shard, Change change) {
    List<Change> changes = new ArrayList<>(List.of(change));
    int version = shard.equals(shards.getFirst()) ? shard.leader().clusterVersion() : 0;
    int second = Math.floorMod(scrapers.nowMs() / 1000, 60);
    if (version >= OldVersions.RECOVERY) {
      changes.add(
          new Change(RuleSettings.PREFIX + SettingsTable.LOOKBACK.name(), (1 + second) + "m"));
      changes.add(new Change("explicit-settings/retention", "yes"));
      changes.add(new Change("rule-fills/ns/g", second < 20 ? null : "" + scrapers.nowMs()));
    }
    if (change.key().startsWith("tenant-")) {
      String tenant = change.key().split("/", -1)[1];
      changes.add(new Change("tenant-rules/" + tenant + "/ns", change.value()));
      changes.add(new Change("tenant-rules-changed", "yes"));
    }
    if (version >= ClusterVersions.FLOOR) {
      MemberAddress node =
          new MemberAddress("node3", new Address("b3", 9090), new Address("b3", 10090));
      Replacement healing =
          new Replacement(
              node, "0290ded533ec5d18", Replacement.Pending.NODE, scrapers.nowMs(), "damaged log");
      changes.addAll(Replacements.NONE.with(healing).toTransaction(new UUID(1, 2)).changes());
    }
    if (version >= ClusterVersions.LATE_SAMPLES) {
      long nowMs = scrapers.nowMs();
      changes.add(new Change("rule-pulse", nowMs + " " + (second < 30 ? 0 : nowMs - 1000)));
      Carryover delay = Carryover.NONE.withDelay(second < 20 ? 0 : 60_000);
      GroupStatus slot =
          new GroupStatus(nowMs, nowMs, "a", nowMs, 0, 0, List.of(), List.of(), delay);
      changes.add(new Change(new GroupKey("ns", "deltas").slotKey(), JsonRecords.toLine(slot)));
    }
    return changes;
  }

  /** Repeats an earlier command about blocks or versions, which must not change any answer. */
  private void stray(TwinShard shard) {
    List<LogCommand> earlier = shard.commands().stream().filter(Operator::mayComeTwice).toList();
    if (earlier.isEmpty() || chance.oneIn(4)) {
      shard.commitMalformed();
    } else {
      LogCommand again =
          earlier.get(earlier.size() - 1 - chance.below(Math.min(earlier.size(), 8)));
      if (!namesDroppedBlock(shard, again)) {
        shard.commit(again);
      }
    }
  }

  /**
   * A leader draws new ULIDs for each attempt at a cut, and proposes it once. So no log cuts under
   * the ULID of a block that was built and dropped, whose files a replica may still have.
   */
  private static boolean namesDroppedBlock(TwinShard shard, LogCommand command) {
    return command instanceof LogCommand.CutOutOfOrder(var ranges)
        && shard.commands().stream()
            .anyMatch(each ->
                each instanceof LogCommand.BlockBuilt(Ulid built, _)
                    && ranges.stream().anyMatch(range -> range.ulid().equals(built))
                    && !shard.leader().manifest().isTaken(built));
  }

  private static boolean mayComeTwice(LogCommand command) {
    return command instanceof LogCommand.CutHead
        || command instanceof LogCommand.CutOutOfOrder
        || command instanceof LogCommand.RewindHead
        || command instanceof LogCommand.BlockBuilt
        || command instanceof LogCommand.Compact
        || command instanceof LogCommand.Split
        || command instanceof LogCommand.DropBlocks
        || command instanceof LogCommand.ConfirmImport
        || command instanceof LogCommand.Retain
        || command instanceof LogCommand.Restore
        || command instanceof LogCommand.ClusterVersion;
  }

  private TwinShard shardOf(Labels labels) {
    return shards.get(ShardRouting.shardOf(labels, shards.size()));
  }

  private static SampleBatch batch(List<Sample> samples) {
    SampleBatch.Builder batch = new SampleBatch.Builder();
    samples.forEach(
        each -> batch.series(each.labels()).sample(each.timestampMs(), each.valueBits()));
    return batch.build();
  }
}
