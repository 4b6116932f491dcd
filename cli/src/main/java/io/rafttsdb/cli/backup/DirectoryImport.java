package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.backup.BlockUploader.Outcome;
import io.rafttsdb.cli.backup.ImportPlan.Step;
import io.rafttsdb.cli.backup.RetentionCheck.Span;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.Refused;
import io.rafttsdb.cli.format.SeriesSelector;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.backup.BackupBlock;
import io.rafttsdb.storage.backup.BackupDirectory;
import io.rafttsdb.storage.backup.ConversionTarget;
import io.rafttsdb.storage.model.Ulid;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Imports the blocks of a directory, oldest first. A refused block does not stop the others. */
record DirectoryImport(
    ClusterClient cluster,
    CommandConsole console,
    ImportLosses losses,
    BlockSupply supply,
    Options options) {

  private static final String META = SourceBlock.META;
  private static final String REFUSED = "refused";
  private static final String SKIPPED = "skipped";
  private static final String HELD_BACK = "held back";

  private static final String NOT_NEEDED = "not needed";

  record Options(LabelRules.Options labels, Path scratch, boolean isDryRun) {}

  /**
   * The directory itself or, as in a bucket of Cortex or Mimir, those of its tenants. Empty if
   * there are no blocks.
   */
  static List<Path> sources(Path directory) throws IOException {
    List<Path> sources =
        new ArrayList<>(blocks(directory).isEmpty() ? List.of() : List.of(directory));
    List<Path> children;
    try (Stream<Path> listed = Files.list(directory)) {
      children =
          listed
              .filter(
                  each -> Files.isDirectory(each) && !isBlock(each) && !each.endsWith("lost+found"))
              .sorted()
              .toList();
    }
    for (Path child : children) {
      if (Files.isReadable(child) && blocks(child).stream().anyMatch(DirectoryImport::isOfBucket)) {
        sources.addAll(
            children); // also those that are unreadable, or whose blocks are plain or incomplete
        break;
      }
    }
    return sources;
  }

  /** Tells a tenant's directory from a snapshot or a backup. */
  private static boolean isOfBucket(Path block) {
    try {
      return SourceBlock.metaOf(block).hasNonNull("thanos");
    } catch (IOException e) {
      return true; // it is reported later
    }
  }

  static List<Path> blocks(Path directory) throws IOException {
    if (isBlock(directory)) {
      return List.of(directory);
    }
    try (Stream<Path> listed = Files.list(directory)) {
      return listed.filter(DirectoryImport::isBlock).sorted().toList();
    }
  }

  private static boolean isBlock(Path directory) {
    return Ulid.isUlid(String.valueOf(directory.getFileName()))
        && Files.exists(directory.resolve(META));
  }

  /** Directories that are named like blocks but lack meta.json, as after an interrupted copy. */
  private static List<Path> incomplete(Path directory) throws IOException {
    try (Stream<Path> listed = Files.list(directory)) {
      return listed
          .filter(each -> Ulid.isUlid(String.valueOf(each.getFileName())) && !isBlock(each))
          .sorted()
          .toList();
    }
  }

  /** Unlike a restore, an import changes no setting. */
  private void warnOfTenants(String label, String ofCluster) {
    if (!label.isEmpty() && !label.equals(ofCluster) && options.labels.tenant() == null) {
      console.say(
          "warning: the backup has tenants by the label "
              + label
              + ", which is not this cluster's tenant_label: their series will not be kept apart");
    }
  }

  /** Imports what it can; returns false if anything was left out. */
  boolean run() throws IOException, InterruptedException {
    ImportedBackup backup = backupOf(supply.directory());
    LabelRules ofCluster = LabelRules.of(options.labels, cluster.settings());
    LabelRules rules = backup == null ? ofCluster : ofCluster.forBackup(backup.tenantLabel());
    BlockUploader.Totals totals = new BlockUploader.Totals();
    List<SourceBlock> all =
        read(
            backup == null ? foreignBlocks(totals) : blocksOf(backup.description(), totals),
            rules,
            totals);
    String tenant = options.labels.tenant();
    if (tenant != null && !narrow(all, tenant, rules.choice())) {
      return false;
    }
    List<SourceBlock> kept =
        all.stream()
            .filter(block -> block.isMarked() || block.end().isAfter(losses.keptFrom()))
            .toList();
    ImportPlan plan = new ImportPlan(kept, rules);
    List<Step> steps = plan.steps();
    if (backup != null) {
      warnOfTenants(backup.tenantLabel(), ofCluster.tenantLabel());
      List<Path> order = backup.description().blocks().stream().map(supply::pathOf).toList();
      steps =
          steps.stream()
              .flatMap(step -> step.blocks().stream())
              .sorted(Comparator.comparingInt(block -> order.indexOf(block.path())))
              .map(Step::new)
              .toList();
    } else if (!explain(plan, steps, rules)) {
      return false;
    }
    List<Span> spans = new ArrayList<>();
    for (Step step : steps) {
      spans.add(spanOf(step));
    }
    try (Progress progress =
        Progress.of(
            console.command(),
            Progress.Unit.BYTES,
            spans.stream().mapToLong(Span::sizeBytes).sum())) {
      int downsampled = reportLeftOut(plan, totals, progress);
      List<Path> paths = steps.stream().map(step -> step.first().path()).toList();
      List<Span> stored;
      if (rules.selects()) { // its share is unknown, so only the nodes check the size
        stored = spans.stream().map(span -> span.withSize(0)).toList();
      } else {
        stored = isOnlyPlanned() ? spans : losses.asStored(supply, paths, spans, progress);
      }
      if (!losses.admits(stored, progress)) {
        return false;
      }
      StepImport importing =
          new StepImport(
              supply,
              new BlockUploader(cluster, progress, backup != null),
              losses,
              options,
              rules,
              new MergeWatch(rules, steps));
      long doneBytes = 0;
      for (int i = 0; i < steps.size(); i++) {
        totals.add(
            take(importing, "block " + (i + 1) + " of " + steps.size(), steps.get(i), backup));
        doneBytes += spans.get(i).sizeBytes();
        progress.advanceTo(doneBytes);
      }
      progress.say(totals.toString());
      if (options.isDryRun) {
        progress.say("This was a dry run. To import, leave out --dry-run");
      }
      reportOmissions(progress, supply.directory(), all, kept.size());
      if (rules.selects() && totals.count(StepImport.EMPTY.result()) == steps.size()) {
        SeriesSelector selector = options.labels.selector();
        progress.say(
            selector.isAll()
                ? "not done: the backup has no samples of the tenant " + tenant
                : "not done: no series"
                    + (tenant == null ? "" : " of the tenant " + tenant)
                    + " matches "
                    + selector.text());
        return false;
      }
      if (totals.count(HELD_BACK) > 0) {
        progress.say(
            "An import never overwrites, so importing a held back block now would hide the values that the backup's cluster served. Import the whole backup or, if that fails, another one. To import such blocks anyway, pass "
                + ImportLosses.ACCEPT_LOSS);
      }
      return losses.conclude(progress)
          && totals.count(REFUSED) + totals.count(HELD_BACK) == downsampled
          && (totals.count(SKIPPED) == 0 || losses.acceptsLoss());
    }
  }

  /**
   * Leaves out other tenants' blocks; false if nothing is left, or it is in doubt whose they are.
   */
  private boolean narrow(List<SourceBlock> blocks, String tenant, TenantChoice choice)
      throws IOException {
    boolean areOfTenants = blocks.stream().anyMatch(SourceBlock::hasTenant);
    if (areOfTenants) {
      blocks.removeIf(block -> !block.hasTenant() || !block.tenant().equals(tenant));
      if (blocks.isEmpty()) {
        console.say("not done: there are no blocks of the tenant " + tenant);
        return false;
      }
    }
    if (areOfTenants || choice.selects()) {
      console.say("plan: only the series of the tenant " + tenant + " are imported");
      return true;
    }
    for (SourceBlock block : blocks) {
      if (!block.tenant().isEmpty() && !block.tenant().equals(tenant)) {
        console.say(
            "not done: these blocks are in the directory of the tenant "
                + block.tenant()
                + ". To give them to another, pass --label "
                + choice.label()
                + "="
                + tenant
                + " instead of --tenant");
        return false;
      }
    }
    // Each index of a bucket would be downloaded twice, so there the newest stands for all.
    List<SourceBlock> checked =
        supply instanceof BlockSupply.Local
            ? blocks
            : blocks.stream()
                .max(Comparator.comparing(SourceBlock::end))
                .filter(_ -> !isOnlyPlanned())
                .stream()
                .toList();
    for (SourceBlock block : checked) {
      supply.holdIndex(block.path(), Progress.hidden(console.command()));
      checkOwner(block, choice);
    }
    return true;
  }

  /** Before any block is sent: only the later ones of a cluster's history may show its tenants. */
  private static void checkOwner(SourceBlock block, TenantChoice choice) {
    try {
      ShardFiles.forEachSeries(
          block.path(),
          series -> {
            boolean _ = block.change().selection().takes(series) && choice.takes(series);
          });
    } catch (IOException _) {
      // It is refused as damaged when its turn comes.
    }
  }

  /** A dry run downloads no block. */
  private boolean isOnlyPlanned() {
    return options.isDryRun && supply instanceof BucketMirror;
  }

  /** The time range of a step, with the size of its largest replica. */
  private Span spanOf(Step step) throws IOException {
    long largest = 0;
    for (List<SourceBlock> replica : step.replicas()) {
      long bytes = 0;
      for (SourceBlock block : replica) {
        bytes += supply.sizeOf(block.path());
      }
      largest = Math.max(largest, bytes);
    }
    return new Span(step.start().toEpochMilli(), step.end().toEpochMilli(), largest);
  }

  private List<Path> foreignBlocks(BlockUploader.Totals totals) throws IOException {
    List<Path> blocks = new ArrayList<>();
    List<Path> sources = sources(supply.directory());
    List<Path> chosen =
        sources.stream()
            .filter(source -> String.valueOf(source.getFileName()).equals(options.labels.tenant()))
            .toList();
    for (Path source : chosen.isEmpty() ? sources : chosen) {
      blocks.addAll(blocks(source));
      for (Path block : incomplete(source)) {
        console.say(
            "block "
                + block.getFileName()
                + ": skipped: it has no "
                + META
                + ". Copy it again, or pass "
                + ImportLosses.ACCEPT_LOSS
                + " to import without it");
        totals.add(SKIPPED);
      }
    }
    return blocks;
  }

  private List<Path> blocksOf(BackupDescription backup, BlockUploader.Totals totals)
      throws IOException {
    for (BackupBlock block : backup.blocks()) {
      if (!isBlock(supply.directory()) && !isBlock(supply.pathOf(block))) {
        console.say(missing(block));
        totals.add(REFUSED);
      }
    }
    for (Path stray : strays(supply.directory(), backup)) {
      console.say(skipped(stray));
      totals.add(SKIPPED);
    }
    return blocks(supply.directory()).stream().filter(backup::names).toList();
  }

  /** Prints the plan, and returns whether to follow it. */
  private boolean explain(ImportPlan plan, List<Step> steps, LabelRules rules)
      throws IOException, InterruptedException {
    plan.summary().forEach(console::say);
    if (steps.stream().anyMatch(Step::fillsOnlyGaps)) {
      console.say(
          "plan: where the cluster has samples of a series already, only their gaps are filled");
    }
    if (plan.lacksTenant()) {
      console.say(
          "not done: these blocks are of a tenant of Mimir, but don't say of which. Name it with --tenant NAME, or import them without a tenant with --label "
              + rules.tenantLabel()
              + "=");
      return false;
    }
    List<String> merges = plan.merges();
    merges.forEach(console::say);
    if (!merges.isEmpty() && !losses.acceptsLoss()) {
      console.say(
          "not done: nothing was imported. To merge them, pass " + ImportLosses.ACCEPT_LOSS);
      return false;
    }
    plan.warnings().forEach(warning -> console.say("warning: " + warning));
    return new DuplicateCheck(cluster, console, rules).admits(plan, supply);
  }

  /** Returns how many it has counted as refused. */
  private int reportLeftOut(ImportPlan plan, BlockUploader.Totals totals, Progress progress) {
    int refused = 0;
    for (ImportPlan.LeftOut each : plan.leftOut()) {
      SourceBlock block = each.block();
      String name = "block " + new Step(block) + ": ";
      String rest =
          each.uncovered().isEmpty()
              ? "Other blocks cover its time"
              : "This time is left out: " + String.join(", ", each.uncovered());
      if (block.isMarked() || each.uncovered().isEmpty()) {
        progress.say(
            name
                + NOT_NEEDED
                + (block.isMarked() ? ": it is marked for deletion. " : ": it is downsampled. ")
                + rest);
        totals.add(NOT_NEEDED);
      } else {
        losses.lose(
            name + REFUSED + ": it " + block.thanos().whyNotTaken() + ". " + rest, progress);
        totals.add(REFUSED);
        refused++;
      }
    }
    return refused;
  }

  private @Nullable ImportedBackup backupOf(Path directory) {
    if (Files.exists(directory.resolve(ConversionTarget.UNFINISHED))) {
      losses.unverified("the conversion into " + directory + " did not finish; run it again");
    }
    try {
      return ImportedBackup.of(directory, isBlock(directory), losses.keptFrom()).orElse(null);
    } catch (IOException e) {
      losses.unverified(
          "the blocks can't be compared with "
              + BackupDirectory.DESCRIPTION
              + ": "
              + CommandErrors.text(e));
      return null;
    }
  }

  /** The blocks in a backup's directory that do not belong to it. */
  static List<Path> strays(Path directory, BackupDescription backup) throws IOException {
    return blocks(directory).stream().filter(block -> !backup.names(block)).toList();
  }

  static String skipped(Path stray) {
    return "block "
        + stray.getFileName()
        + ": skipped: "
        + BackupDirectory.DESCRIPTION
        + " does not name it, so it is not part of the backup. If you want it, import it by itself";
  }

  private static String missing(BackupBlock block) {
    return "block "
        + block.ulid()
        + ", "
        + Instant.ofEpochMilli(block.minMs())
        + " to "
        + Instant.ofEpochMilli(block.endMs())
        + ": refused: its directory or its "
        + META
        + " is missing. Import these samples from another backup";
  }

  private List<SourceBlock> read(List<Path> blocks, LabelRules rules, BlockUploader.Totals totals) {
    List<SourceBlock> all = new ArrayList<>();
    for (Path block : blocks) {
      try {
        all.add(SourceBlock.read(block, supply.directory(), rules));
      } catch (IOException e) {
        String why =
            e instanceof FileSystemException
                ? CommandErrors.text(e)
                : "is not valid block metadata";
        totals.add(REFUSED);
        console.say("block " + block.getFileName() + ": refused: its " + META + " " + why);
      }
    }

    return all;
  }

  /** Imports a step, prints the outcome and returns it as a short label. */
  private String take(
      StepImport importing, String place, Step step, @Nullable ImportedBackup backup)
      throws IOException, InterruptedException {
    String outcome;
    try {
      if (isOnlyPlanned()) {
        outcome = StepImport.NOT_SENT.result();
      } else {
        outcome =
            backup == null
                ? importing.ofForeign(step, spanOf(step)).result()
                : takeFrom(backup, importing, step);
      }
    } catch (Refused e) {
      outcome = REFUSED + ": " + e.getMessage();
    } catch (NoSuchFileException e) {
      throw new IOException(
          "found block "
              + step.first().name()
              + ", but it has disappeared: a running Prometheus or compactor has probably replaced it. Run the command again, or import a snapshot",
          e);
    }
    importing.sender().progress().say(place + ": " + step + ": " + outcome);
    return outcome.split(":", 2)[0];
  }

  private String takeFrom(ImportedBackup backup, StepImport importing, Step step)
      throws IOException, InterruptedException {
    SourceBlock block = step.first();
    Progress progress = importing.sender().progress();
    supply.hold(backup.withWinners(block.path()), progress);
    progress.step("verifying " + block.name());
    backup.verify(block.path());
    Optional<Ulid> awaited =
        losses.acceptsLoss()
            ? Optional.empty()
            : backup.awaitedWinner(block.path(), importing.sender(), block.labels());
    if (awaited.isPresent()) {
      return HELD_BACK
          + ": block "
          + awaited.get()
          + " takes precedence where they overlap, and is not known to be imported";
    }
    Outcome outcome = importing.send(step, block.path(), spanOf(step));
    backup.markTaken(block.path());
    if (outcome.conflicts() > 0) {
      losses.excuse(Math.min(outcome.conflicts(), backup.outrankedSamples(block.path())));
    }
    return outcome.result();
  }

  /** Whether the directory is that of a Prometheus, with samples that are in no block yet. */
  static boolean hasWriteAheadLog(Path directory) throws IOException {
    Path log = directory.resolve("wal");
    if (!Files.isDirectory(log)) {
      return false;
    }
    try (Stream<Path> segments = Files.list(log)) {
      return segments.anyMatch(file -> file.toFile().length() > 0);
    }
  }

  private void reportOmissions(Progress progress, Path directory, List<SourceBlock> all, int kept)
      throws IOException {
    if (kept < all.size()) {
      losses.leftOut(Humanize.count(all.size() - kept, "block"), progress);
    }
    if (hasWriteAheadLog(directory)) {
      String newest =
          all.stream()
              .map(SourceBlock::end)
              .max(Comparator.naturalOrder())
              .map(Object::toString)
              .orElse("the first block");
      losses.lose(
          "Samples after "
              + newest
              + " are still in the write-ahead log, which is not imported. To get them, take"
              + " a snapshot of the running Prometheus, and import"
              + " that as well:",
          progress);
      progress.say("  curl -XPOST http://PROMETHEUS/api/v1/admin/tsdb/snapshot");
      progress.say(
          "  " + ProgramName.calledAs() + " import " + directory.resolve("snapshots") + "/NAME");
    }
  }
}
