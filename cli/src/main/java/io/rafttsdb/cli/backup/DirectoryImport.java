package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.backup.BlockUploader.Outcome;
import io.rafttsdb.cli.backup.RetentionCheck.Span;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.BackupDescription;
import io.rafttsdb.node.backup.ThanosMeta;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.storage.BackupBlock;
import io.rafttsdb.storage.BackupDirectory;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.ConversionTarget;
import io.rafttsdb.storage.api.BlockLabels;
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
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Imports the blocks of a directory, oldest first. A refused block does not stop the others. */
record DirectoryImport(
    ClusterOptions cluster, ImportLosses losses, Map<String, String> labels, boolean isDryRun) {

  private static final String META = "meta.json";
  private static final String REFUSED = "refused";
  private static final String SKIPPED = "skipped";
  private static final String HELD_BACK = "held back";

  /** The compaction hint with which Prometheus marks a block of out-of-order samples. */
  private static final String OUT_OF_ORDER = "from-out-of-order";

  /** A local block. One with out-of-order samples is expected to overlap others. */
  private record Found(
      Path path,
      Instant start,
      Instant end,
      boolean isOutOfOrder,
      ThanosMeta thanos,
      BlockLabels labels) {

    static Found of(Path path, Map<String, String> extraLabels) throws IOException {
      JsonObject meta = JsonObject.parse(Files.readAllBytes(path.resolve(META)));
      ThanosMeta thanos = ThanosMeta.read(path);
      BlockImport.Range range = ImportLosses.rangeOf(path);
      return new Found(
          path,
          Instant.ofEpochMilli(range.minMs()),
          Instant.ofEpochMilli(range.endMs()),
          isOutOfOrder(meta),
          thanos,
          BlockLabels.of(thanos.labels(), extraLabels));
    }

    private static boolean isOutOfOrder(JsonObject meta) throws IOException {
      return meta.has("compaction")
          && meta.object("compaction").has("hints")
          && meta.object("compaction").texts("hints").contains(OUT_OF_ORDER);
    }

    String name() {
      return String.valueOf(path.getFileName());
    }

    Span span() throws IOException {
      return new Span(start.toEpochMilli(), end.toEpochMilli(), BlockUploader.sizeOf(path));
    }

    boolean overlaps(Found other) {
      return start.isBefore(other.end) && other.start.isBefore(end);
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

  /** Imports what it can; returns false if anything was left out. */
  boolean run(Path directory) throws IOException, InterruptedException {
    ImportedBackup backup = backupOf(directory);
    List<Path> blocks = new ArrayList<>(blocks(directory));
    List<Path> strays = backup == null ? List.of() : strays(directory, backup.description());
    blocks.removeAll(strays);
    List<Path> incomplete = backup == null ? incomplete(directory) : List.of();
    List<String> unreadable = new ArrayList<>();
    List<Found> all = read(blocks, unreadable);
    List<String> order = new ArrayList<>();
    if (backup != null && !isBlock(directory)) {
      for (BackupBlock block : backup.description().blocks()) {
        order.add(block.ulid().toString());
        if (!isBlock(directory.resolve(order.getLast()))) {
          unreadable.add(missing(block));
        }
      }
    }
    List<Found> kept =
        all.stream()
            .filter(found -> found.end().isAfter(losses.keptFrom()))
            .sorted(Comparator.comparingInt(found -> order.indexOf(found.name())))
            .toList();
    List<Span> spans = new ArrayList<>();
    List<Path> paths = new ArrayList<>();
    for (Found found : kept) {
      if (!found.thanos().isDownsampled()) {
        spans.add(found.span());
        paths.add(found.path());
      }
    }
    long bytes = spans.stream().mapToLong(Span::sizeBytes).sum();
    BlockUploader.Totals totals = new BlockUploader.Totals();
    try (Progress progress = Progress.of(cluster.command(), Progress.Unit.BYTES, bytes)) {
      unreadable.forEach(problem -> {
        progress.say(problem);
        totals.add(REFUSED);
      });
      for (Path stray : strays) {
        progress.say(skipped(stray));
        totals.add(SKIPPED);
      }
      for (Path block : incomplete) {
        progress.say(
            "block "
                + block.getFileName()
                + ": skipped: it has no "
                + META
                + ". Copy it again,"
                + " or pass "
                + ImportLosses.ACCEPT_LOSS
                + " to import without it");
        totals.add(SKIPPED);
      }
      if (backup == null) {
        warnOfOverlaps(progress, kept);
      }
      if (!losses.admits(losses.asStored(paths, spans, progress), progress)) {
        return false;
      }
      BlockUploader sender = new BlockUploader(cluster, progress);
      for (int i = 0; i < kept.size(); i++) {
        String place = "block " + (i + 1) + " of " + kept.size();
        totals.add(take(sender, progress, place, kept.get(i), backup));
      }
      progress.say(totals.toString());
      reportOmissions(progress, directory, all, kept.size());
      if (totals.count(HELD_BACK) > 0) {
        progress.say(
            "An import never overwrites, so importing a held back block now would hide"
                + " the values that the backup's cluster served. Import the whole backup or,"
                + " if that fails, another"
                + " one. To import such blocks anyway, pass "
                + ImportLosses.ACCEPT_LOSS);
      }
      return losses.conclude(progress)
          && totals.count(REFUSED) + totals.count(HELD_BACK) == 0
          && (totals.count(SKIPPED) == 0 || losses.acceptsLoss());
    }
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

  /** Reads each block's metadata, oldest first, and adds failures to {@code unreadable}. */
  private List<Found> read(List<Path> blocks, List<String> unreadable) {
    List<Found> all = new ArrayList<>();
    for (Path block : blocks) {
      try {
        all.add(Found.of(block, labels));
      } catch (IOException e) {
        String why =
            e instanceof FileSystemException
                ? CommandErrors.text(e)
                : "is not valid block metadata";
        unreadable.add("block " + block.getFileName() + ": refused: its " + META + " " + why);
      }
    }
    all.sort(Comparator.comparing(Found::start));
    return all;
  }

  /** Imports a block, prints the outcome and returns it as a short label. */
  private String take(
      BlockUploader sender,
      Progress progress,
      String place,
      Found found,
      @Nullable ImportedBackup backup)
      throws IOException, InterruptedException {
    String result;
    String why = "";
    try {
      Optional<Ulid> awaited = Optional.empty();
      if (backup != null) {
        progress.step("verifying " + found.name());
        backup.verify(found.path());
        awaited =
            losses.acceptsLoss()
                ? awaited
                : backup.awaitedWinner(found.path(), sender, found.labels());
      }
      if (awaited.isPresent()) {
        result = HELD_BACK;
        why =
            ": block "
                + awaited.get()
                + " takes precedence where they overlap, and is not known to be imported";
      } else {
        result = send(sender, found, backup);
      }
    } catch (ClusterOptions.Refused e) {
      result = REFUSED;
      why = ": " + e.getMessage();
    }
    progress.say(
        place
            + ": "
            + found.name()
            + (found.labels().isEmpty() ? "" : " of " + found.labels())
            + ", "
            + found.start()
            + " to "
            + found.end()
            + ": "
            + result
            + why);
    return result;
  }

  private String send(BlockUploader sender, Found found, @Nullable ImportedBackup backup)
      throws IOException, InterruptedException {
    Outcome outcome = send(sender, found);
    if (backup != null) {
      backup.markTaken(found.path());
      if (outcome.conflicts() > 0) {
        losses.excuse(Math.min(outcome.conflicts(), backup.outrankedSamples(found.path())));
      }
    }
    return outcome.result();
  }

  private Outcome send(BlockUploader sender, Found found) throws IOException, InterruptedException {
    if (found.thanos().isDownsampled()) {
      throw new ClusterOptions.Refused("it " + found.thanos().whyNotTaken());
    }
    if (isDryRun) {
      return new Outcome("not sent", 0);
    }
    try {
      return losses.sendCounting(sender, found.path(), found.span(), found.labels());
    } catch (NoSuchFileException e) {
      throw new IOException(
          "found block "
              + found.path()
              + ", but it has disappeared: a running Prometheus has probably compacted it."
              + " Run the command again, or import a snapshot",
          e);
    }
  }

  /**
   * Overlapping blocks without labels may come from different servers, whose series would merge.
   */
  private static void warnOfOverlaps(Progress progress, List<Found> byStart) {
    @Nullable Found longest = null;
    for (Found found : byStart) {
      if (!found.labels().isEmpty() || found.isOutOfOrder() || found.thanos().isDownsampled()) {
        continue;
      }
      if (longest != null && longest.overlaps(found)) {
        progress.say(
            "warning: blocks "
                + longest.name()
                + " and "
                + found.name()
                + " overlap in time and have no external labels. If they come from two"
                + " servers, series with the same labels are merged: import each server's"
                + " blocks separately, with --label"
                + " NAME=VALUE");
        return;
      }
      longest = longest == null || found.end().isAfter(longest.end()) ? found : longest;
    }
  }

  private void reportOmissions(Progress progress, Path directory, List<Found> all, int kept) {
    if (kept < all.size()) {
      losses.leftOut(Humanize.count(all.size() - kept, "block"), progress);
    }
    if (Files.isDirectory(directory.resolve("wal"))) {
      String newest =
          all.stream()
              .map(Found::end)
              .max(Comparator.naturalOrder())
              .map(Object::toString)
              .orElse("the first block");
      progress.say(
          "Samples after "
              + newest
              + " are still in the write-ahead log, which is not imported. To get them, take"
              + " a snapshot of the running Prometheus, and import"
              + " that as well:");
      progress.say("  curl -XPOST http://PROMETHEUS/api/v1/admin/tsdb/snapshot");
      progress.say(
          "  " + ProgramName.calledAs() + " import " + directory.resolve("snapshots") + "/NAME");
    }
  }
}
