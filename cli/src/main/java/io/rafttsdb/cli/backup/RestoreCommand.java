package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.backup.BackupChoice.Chosen;
import io.rafttsdb.cli.backup.BlockUploader.Outcome;
import io.rafttsdb.cli.backup.RetentionCheck.Loss;
import io.rafttsdb.cli.backup.RetentionCheck.Span;
import io.rafttsdb.cli.command.ClusterClient.Request;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.command.TooLarge;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.AdminAnswer;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.node.backup.BackupEndpoints;
import io.rafttsdb.node.backup.BackupState;
import io.rafttsdb.node.backup.ExemplarBatches;
import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.settings.RetentionFilterText;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.RetentionFilter;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.BackupSource;
import io.rafttsdb.storage.backup.ExemplarFile;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "restore",
    header = "Restores a backup into a new cluster.",
    description = {
      "Restores a backup into a new cluster of any size: first the settings, then the blocks,"
          + " then metric metadata and rules. Settings and rules that the new cluster was given"
          + " are kept. Refuses if a block is damaged, or the retention would drop one.",
      "The cluster must not have made or imported a block yet. Without users, its nodes need"
          + " admin-api = true (--web.enable-admin-api)."
          + " Writes can continue where the backup ends. If interrupted,"
          + " run it again to resume."
    },
    footer = {
      "  raft-tsdb restore --from /backup                  list the backups",
      "  raft-tsdb restore --from /backup --latest --send-alerts",
      "  raft-tsdb restore --from /backup/20261125T081500Z-0f3a77c1d2e4b596"
    },
    exitCodeList = {
      "0:the backup was restored",
      "2:invalid options",
      "5:nothing or not everything was restored; the output says why"
    })
public final class RestoreCommand implements Callable<Integer> {

  static final String RESTORE = "/api/v1/admin/tsdb/restore";

  /** The result of a block that would exceed the retention by size, and of those after it. */
  private static final String NO_ROOM = "left out";

  /** How a node refuses such a block. Other refusals mention retention_size too. */
  private static final String OVER_SIZE_LIMIT = "would exceed its share of retention_size";

  private static final String RETENTION_TIME = "retention_time";

  @Option(
      names = "--from",
      required = true,
      paramLabel = "DIR",
      description =
          "A backup, or a directory of backups, on this machine or on the node given by --url. Or s3://BUCKET/PREFIX, with or without /NAME.")
  private String from;

  @Option(
      names = "--latest",
      description = "Take the newest complete backup from a directory of backups.")
  private boolean takesLatest;

  @Option(
      names = "--send-alerts",
      description =
          "Also restore the Alertmanagers, so that the cluster sends alerts. Leave it out in a"
              + " drill.")
  private boolean sendsAlerts;

  @Option(names = "--skip-rules", description = "Do not restore recording and alerting rules.")
  private boolean skipsRules;

  @Option(
      names = "--accept-loss",
      description =
          "Go on even if the retention drops blocks, some are missing or damaged, or samples may"
              + " come back with other values.")
  private boolean acceptsLoss;

  @Option(
      names = "--scratch",
      paramLabel = "DIR",
      description =
          "Where the blocks of a bucket are downloaded to; it needs room for the largest block and those that overlap it (default: the system's temporary directory).")
  private Path scratch = TemporaryDirectory.defaultParent();

  @Mixin private BucketOptions buckets;
  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  private final InstantSource clock = InstantSource.system();

  /** Samples that lost to another value, though the backup does not record that they should. */
  private long unexplainedConflicts;

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (BackupPlace place = buckets.open(from)) {
      Chosen chosen =
          new BackupChoice(console.command(), cluster.client(), takesLatest)
              .choose(place)
              .orElse(null);
      if (chosen == null) {
        return ExitCode.NOT_DONE;
      }
      console.say("restoring " + chosen.place());
      try (BlockSupply supply =
          BlockSupply.ofBackup(chosen.place(), chosen.backup().description(), scratch)) {
        return restore(chosen, supply) ? ExitCode.OK : ExitCode.NOT_DONE;
      }
    }
  }

  private boolean restore(Chosen chosen, BlockSupply supply)
      throws IOException, InterruptedException {
    BackupDescription backup = chosen.backup().description();
    StateRestore state =
        new StateRestore(
            cluster.client(),
            console,
            Objects.requireNonNullElse(backup.state(), BackupState.NONE));
    if (!state.keepsTenants()) {
      return false;
    }
    RetentionCheck retention =
        RetentionCheck.of(cluster.client(), clock.instant()).withSettings(state.plannedSettings());

    BackupCheck check = new BackupCheck(cluster.client(), console, chosen, supply);
    List<BackupBlock> blocks = check.intactBlocks();
    List<Span> spans = check.spans(blocks, retention.withStoredFrom(backup.upToMs()));
    if (!mayGoOn(backup, blocks, spans, retention)) {
      return false;
    }
    // This refuses a cluster that is not new, so it comes before any other change.
    boolean isOnNode = prepare(supply.directory(), backup);
    state.restoreSettings();
    // These come after the tenants' limits, and before the blocks, whose filters then reach them.
    Optional<String> lost = restoreExemplars(chosen, supply.directory());
    lost.ifPresent(why -> console.say("exemplars: not restored: " + why));
    SizeLimitWatch sizes = new SizeLimitWatch(cluster.client(), retention.settings());
    BlockUploader.Totals totals = importBlocks(chosen, supply, blocks, isOnNode, sizes);
    state.restoreMetadata();
    if (!skipsRules) {
      state.restoreRules();
    }
    state.restoreAlertmanagers(sendsAlerts);
    if (backup.state() == null) {
      console.say(
          "this backup is from an earlier release and has no rules, settings or metadata: load the"
              + " rules and change the settings yourself");
    }
    List<String> omissions = new ArrayList<>(state.omissions());
    if (lost.isPresent() && !acceptsLoss) {
      omissions.add("exemplars");
    }
    return finish(backup.name() + ": " + totals, omissions, totals.count(NO_ROOM), sizes);
  }

  /** Returns why they are damaged or refused, which must not keep the samples from coming back. */
  private Optional<String> restoreExemplars(Chosen chosen, Path directory)
      throws IOException, InterruptedException {
    ExemplarFile file = chosen.backup().description().exemplars();
    if (file == null) {
      return Optional.empty();
    }
    try {
      if (Files.exists(directory.resolve(BackupDirectory.DESCRIPTION))) {
        BackupSource source = chosen.source(Progress.hidden(console.command()));
        Optional<String> damage =
            chosen.place().directory().isPresent()
                ? file.damageIn(directory)
                : file.damageIn(source);
        if (damage.isPresent()) {
          return damage;
        }
        try (InputStream content = source.openExemplars()) {
          ExemplarBatches.forEach(
              content,
              batch -> StateRestore.send(exemplars().body(BodyPublishers.ofByteArray(batch))));
        }
      } else {
        StateRestore.send(exemplars().with("dir", directory));
      }
    } catch (Refused e) {
      return Optional.of("the node " + e.getMessage());
    }
    console.say("exemplars: restored");
    return Optional.empty();
  }

  private Request exemplars() throws IOException, InterruptedException {
    Request request = cluster.client().transfer("POST", RESTORE);
    return request.with(BackupEndpoints.EXEMPLARS, true).within(BlockUploader.IMPORT_LIMIT);
  }

  /** Prints what would be lost; true if that is nothing, or if the user has accepted it. */
  private boolean mayGoOn(
      BackupDescription backup,
      List<BackupBlock> blocks,
      List<Span> spans,
      RetentionCheck retention) {
    boolean isIntact = blocks.size() == backup.blocks().size();
    if (!isIntact) {
      console.say(
          "To get those samples, restore another backup, or import one that has them after this"
              + " restore");
      warnOfLostWinners(backup, blocks);
    }
    // Earlier blocks are from an interrupted run. Later ones come under the restored retention too.
    List<Span> all = new ArrayList<>(retention.withStoredFrom(backup.upToMs()).stored());
    all.addAll(spans);
    List<Loss> losses = retention.withStoredFrom(Long.MAX_VALUE).losses(all);
    losses.forEach(loss -> console.say(loss.toString()));
    List<RetentionFilter> filters = retention.filtersReaching(all);
    filters.forEach(filter -> console.say(retention.describe(filter)));
    boolean filtersLoseMore =
        filters.stream().anyMatch(filter -> losesMore(filter, backup, retention));
    if (acceptsLoss || (isIntact && losses.isEmpty() && !filtersLoseMore)) {
      return true;
    }
    if (filtersLoseMore) {
      console.say("To keep those samples, first set longer filters, or none:");
      console.say("  " + StateRestore.settingsCommand(cluster.client(), "retention_filter="));
    }
    if (!losses.isEmpty()) {
      String changes =
          losses.stream().map(loss -> remedy(loss, backup)).collect(Collectors.joining(" "));
      console.say("To keep them, first raise the retention:");
      console.say("  " + StateRestore.settingsCommand(cluster.client(), changes));
    }
    console.say(
        "not done: nothing was changed. To restore without those samples, add --accept-loss");
    return false;
  }

  /** Whether a filter deletes more than the backup's cluster had deleted, or was about to. */
  private static boolean losesMore(
      RetentionFilter filter, BackupDescription backup, RetentionCheck retention) {
    BackupState state = Objects.requireNonNullElse(backup.state(), BackupState.NONE);
    long oneStepAgoMs =
        retention.now().toEpochMilli() - filter.stepMs(retention.settings().blockRangeMs());
    return RetentionFilterText.parse(
            state.settings().getOrDefault(Settings.RETENTION_FILTER.name(), ""))
        .stream()
        .filter(saved -> saved.matchers().equals(filter.matchers()))
        .noneMatch(saved -> saved.keptFromMs(backup.upToMs()) >= filter.keptFromMs(oneStepAgoMs));
  }

  private void warnOfLostWinners(BackupDescription backup, List<BackupBlock> intact) {
    for (BackupBlock block : intact) {
      backup.winnersOver(block).stream()
          .filter(winner -> !intact.contains(winner))
          .findFirst()
          .ifPresent(lost ->
              console.say(
                  "warning: block "
                      + block.ulid()
                      + " overlaps block "
                      + lost.ulid()
                      + ", which takes precedence. Without that block it may bring back values that the"
                      + " old cluster did not serve, and a later import does not replace them"));
    }
  }

  /** The least retention time that suffices today drops history tomorrow, unlike the backup's. */
  private static String remedy(Loss loss, BackupDescription backup) {
    BackupState state = Objects.requireNonNullElse(backup.state(), BackupState.NONE);
    String saved = state.settings().get(RETENTION_TIME);
    String prefix = RETENTION_TIME + "=";
    if (saved == null || !loss.sufficient().startsWith(prefix)) {
      return loss.sufficient();
    }
    Duration least = PrometheusDuration.parse(loss.sufficient().substring(prefix.length()));
    boolean isLonger = saved.equals("none") || PrometheusDuration.parse(saved).compareTo(least) > 0;
    return isLonger ? prefix + saved : loss.sufficient();
  }

  /** Closes the time before the backup's end, and returns whether the node can read the backup. */
  private boolean prepare(Path directory, BackupDescription backup)
      throws IOException, InterruptedException {
    try {
      return prepare(directory, backup.withoutState().toBytes());
    } catch (TooLarge e) {
      // Only the times are needed if the blocks come from here. Otherwise the node reads its own
      // description.
      return Files.exists(directory.resolve(BackupDirectory.DESCRIPTION))
          ? prepareWithoutBlocks(directory, backup.withoutState().withBlocks(List.of()))
          : prepare(directory, new byte[0]);
    }
  }

  private boolean prepareWithoutBlocks(Path directory, BackupDescription backup)
      throws IOException, InterruptedException {
    try {
      return prepare(directory, backup.toBytes());
    } catch (TooLarge e) {
      boolean isHere = prepare(directory, backup.withoutTurns().toBytes());
      console.say(
          "the turns of OTLP senders were too large for a request and are left out, so the rate of"
              + " copies that share a series may jump once");
      return isHere;
    }
  }

  private boolean prepare(Path directory, byte[] description)
      throws IOException, InterruptedException {
    Request request =
        cluster
            .client()
            .transfer("POST", RESTORE)
            .with("dir", directory)
            .with(BackupEndpoints.SETS_MISSING, true)
            .body(BodyPublishers.ofByteArray(description));
    return request
        .within(BlockUploader.IMPORT_LIMIT)
        .send()
        .data(AdminAnswer.Restoring.class)
        .here();
  }

  private BlockUploader.Totals importBlocks(
      Chosen chosen,
      BlockSupply supply,
      List<BackupBlock> blocks,
      boolean isOnNode,
      SizeLimitWatch sizes)
      throws IOException, InterruptedException {
    Path directory = supply.directory();
    BlockUploader.Totals totals = new BlockUploader.Totals();
    // The node also denies having a backup that is there, but incomplete.
    boolean isSent =
        supply instanceof BucketMirror
            || (!isOnNode && blocks.stream().allMatch(block -> block.isIn(directory)));
    long bytes = blocks.stream().mapToLong(block -> block.facts().sizeBytes()).sum();
    try (Progress progress =
        isSent
            ? Progress.of(console.command(), Progress.Unit.BYTES, bytes)
            : Progress.of(console.command(), Progress.Unit.BLOCKS, blocks.size())) {
      BlockUploader sender = new BlockUploader(cluster.client(), progress, true);
      for (int i = 0; i < blocks.size(); i++) {
        String name = blocks.get(i).ulid().toString();
        Path block = directory.resolve(name);
        Outcome outcome =
            totals.count(NO_ROOM) > 0
                ? new Outcome(NO_ROOM)
                : importBlock(supply, block, isSent, sender);
        String result = outcome.result();
        progress.say("block " + (i + 1) + " of " + blocks.size() + ": " + name + " " + result);
        long unexplained = outcome.conflicts();
        if (unexplained > 0
            && blocks.containsAll(chosen.backup().description().winnersOver(blocks.get(i)))) {
          unexplained -= outrankedSamples(chosen, supply, blocks.get(i), isSent, progress);
        }
        if (unexplained > 0) {
          unexplainedConflicts += unexplained;
          progress.say(
              "block "
                  + name
                  + ": "
                  + Humanize.samples(unexplained)
                  + " left out, since"
                  + " the cluster has other values at the same times");
        }
        totals.add(result);
        sizes.look();
      }
    }
    return totals;
  }

  /**
   * Counts the block's samples that other blocks outrank. This machine counts them if it sends the
   * blocks, and the node otherwise.
   */
  private long outrankedSamples(
      Chosen chosen, BlockSupply supply, BackupBlock block, boolean isSent, Progress progress)
      throws IOException, InterruptedException {
    if (isSent) {
      supply.hold(
          Stream.concat(Stream.of(block), chosen.backup().description().winnersOver(block).stream())
              .map(supply::pathOf)
              .toList(),
          progress);
      return chosen.backup().description().outrankedSamples(block, supply.directory());
    }
    return cluster
        .client()
        .transfer("GET", RESTORE)
        .with("dir", supply.directory())
        .with("block", block.ulid())
        .with("outranked", true)
        .within(BlockUploader.IMPORT_LIMIT)
        .send()
        .data(AdminAnswer.Outranked.class)
        .outranked();
  }

  private Outcome importBlock(BlockSupply supply, Path block, boolean isSent, BlockUploader sender)
      throws IOException, InterruptedException {
    try {
      if (!isSent) {
        return take(block, sender);
      }
      supply.hold(List.of(block), sender.progress());
      return sender.send(block, BlockLabels.NONE, !acceptsLoss);
    } catch (Refused e) {
      if (!String.valueOf(e.getMessage()).contains(OVER_SIZE_LIMIT)) {
        throw e;
      }
      return new Outcome(NO_ROOM); // rules and metadata are restored all the same
    }
  }

  /** Has the node import a block from its own disk. */
  private Outcome take(Path block, BlockUploader sender) throws IOException, InterruptedException {
    Progress progress = sender.progress();
    progress.step(String.valueOf(block.getFileName()));
    Outcome outcome = BlockUploader.outcome(sender.importRequest(!acceptsLoss).with("dir", block));
    progress.add(1);
    return outcome;
  }

  private boolean finish(
      String summary, List<String> omissions, int leftOut, SizeLimitWatch sizes) {
    List<String> lacking = new ArrayList<>(omissions);
    if (leftOut > 0) {
      console.say(
          "the blocks take more space in this cluster than in the backup, and the next one would"
              + " exceed retention_size. Raise it and run the restore again, or add --accept-loss"
              + " to let the oldest blocks be dropped");
      lacking.add("the newest " + Humanize.count(leftOut, "block"));
    }
    if (unexplainedConflicts > 0 && !acceptsLoss) {
      console.say(
          "the values that were kept may differ from what the old cluster served. To accept them,"
              + " run the restore again with --accept-loss. To replace them, delete them and"
              + " import the backup");
      lacking.add(Humanize.samples(unexplainedConflicts));
    }
    if (sizes.isExceeded() && !acceptsLoss) {
      console.say(
          "the blocks take more space in this cluster than in the backup, and retention_size drops"
              + " the oldest. Raise it, then run the restore again");
      lacking.add("the oldest blocks");
    }
    console.say(
        lacking.isEmpty()
            ? "restored " + summary
            : "not done: restored " + summary + ", but not " + String.join(", ", lacking));
    return lacking.isEmpty();
  }
}
