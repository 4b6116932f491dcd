package io.rafttsdb.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.backup.BlockUploader.Outcome;
import io.rafttsdb.cli.backup.RetentionCheck.Loss;
import io.rafttsdb.cli.backup.RetentionCheck.Span;
import io.rafttsdb.cli.command.Answer;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.ProgramName;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.LostBlock;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.BlockImport;
import io.rafttsdb.storage.ShardFiles;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.api.SeriesTally;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;

/**
 * Watches for the ways in which an import can end without its samples being readable: retention,
 * other values at the same times, and a lost block in the same range. For one import.
 */
public final class ImportLosses {

  static final String ACCEPT_LOSS = "--accept-loss";

  private final ClusterClient cluster;
  private final CommandConsole console;
  private final RetentionCheck retention;
  private final boolean acceptsLoss;
  private boolean isBackfill;
  private final List<Span> imported = new ArrayList<>();
  private boolean isAnyTooOld;
  private boolean isAnyRepeated;
  private boolean isUnverified;
  private boolean isAnyLost;
  private long conflicts;
  private long outranked;
  private long differing;

  ImportLosses(ClusterClient cluster, CommandConsole console, Instant now, boolean acceptsLoss)
      throws IOException, InterruptedException {
    this.cluster = cluster;
    this.console = console;
    this.retention = RetentionCheck.of(cluster, now);
    this.acceptsLoss = acceptsLoss;
  }

  /** A backfill fills gaps: it expects to meet values that were recorded before. */
  public static ImportLosses ofBackfill(ClusterClient cluster, CommandConsole console, Instant now)
      throws IOException, InterruptedException {
    ImportLosses losses = new ImportLosses(cluster, console, now, false);
    losses.isBackfill = true;
    return losses;
  }

  static Span spanOf(Path block) throws IOException {
    BlockImport.Range range = rangeOf(block);
    return new Span(range.minMs(), range.endMs(), BlockUploader.sizeOf(block));
  }

  private record Times(long minTime, long maxTime) {}

  /** The range of a block's samples, which may be wider than its meta.json says. */
  static BlockImport.Range rangeOf(Path block) throws IOException {
    try {
      return ShardFiles.importRange(block);
    } catch (IOException e) {
      // The block is refused later, with the reason, by the backup's verification or the node.
      Times meta =
          JsonRecords.read(Files.readAllBytes(block.resolve(SourceBlock.META)), Times.class);
      return new BlockImport.Range(meta.minTime, meta.maxTime);
    }
  }

  /** The start of the retention period; older samples would be dropped right after the import. */
  Instant keptFrom() {
    long retentionMs = retention.settings().retentionMs();
    return retentionMs == Settings.UNLIMITED
        ? Instant.ofEpochMilli(Long.MIN_VALUE)
        : retention.now().minusMillis(retentionMs);
  }

  /** Reports samples or blocks that were not sent because they are before {@link #keptFrom}. */
  void leftOut(String what, Progress progress) {
    isAnyTooOld = true;
    progress.say(
        what
            + " left out, from before "
            + keptFrom().truncatedTo(ChronoUnit.SECONDS)
            + ": that is older than the cluster's retention."
            + " See "
            + ProgramName.calledAs()
            + " settings retention_time=...");
  }

  /** Reports samples that were not sent because their text has several values for one time. */
  void repeatedInText(long samples, Progress progress) {
    isAnyRepeated = true;
    progress.say(
        Humanize.samples(samples)
            + " left out: the text has an earlier value for the same series and time");
  }

  /** Reports samples of the source that can't be imported. */
  void lose(String what, Progress progress) {
    isAnyLost = true;
    progress.say(what);
  }

  /**
   * Reports series that the label options would merge, and returns whether to go on: that can't be
   * undone.
   */
  boolean allowsMerging(SeriesTally merged, Progress progress) {
    return allowsMerging(merged, acceptsLoss, progress);
  }

  static boolean allowsMerging(SeriesTally merged, boolean acceptsLoss, Progress progress) {
    if (merged.isEmpty()) {
      return true;
    }
    progress.say(
        "the labels make "
            + merged.count()
            + " series equal to another, so that their samples are mixed, and lost at equal times: "
            + merged);
    if (!acceptsLoss) {
      progress.say(
          "Keep them apart: --external-label adds a label, and overwrites none. To merge them, pass "
              + ACCEPT_LOSS);
    }
    return acceptsLoss;
  }

  /** Notes a range whose samples must be readable afterwards. */
  void cover(Span span) {
    imported.add(span);
  }

  /** Reports that the description of a backup can't be read. */
  void unverified(String why) {
    isUnverified = true;
    console.say("warning: " + why);
  }

  /** The spans of these blocks with their sizes in the cluster's encoding, where that matters. */
  List<Span> asStored(BlockSupply supply, List<Path> blocks, List<Span> spans, Progress progress)
      throws IOException {
    if (!retention.needsConvertedSizes(spans)) {
      return spans;
    }
    List<Span> stored = new ArrayList<>(spans);
    for (int i = 0; i < blocks.size(); i++) {
      Path block = blocks.get(i);
      supply.hold(List.of(block), progress);
      progress.step("measuring " + block.getFileName());
      try {
        // A span may stand for several blocks, of which this is the first.
        double times = (double) spans.get(i).sizeBytes() / Math.max(1, supply.sizeOf(block));
        stored.set(i, spans.get(i).withSize(Math.round(times * retention.convertedSize(block))));
      } catch (IOException e) {
        // The node still checks its size, and a damaged block must not stop the others.
        progress.note(
            "warning: can't measure block " + block.getFileName() + ": " + CommandErrors.text(e));
      }
    }
    return stored;
  }

  /**
   * Reports what retention would drop, and returns whether to go on. Under the retention by size an
   * import also pushes out blocks that the cluster has, so there it stops.
   */
  boolean admits(List<Span> blocks, Progress progress) {
    retention
        .byTime(blocks)
        .ifPresent(loss -> {
          isAnyTooOld = true;
          progress.say(loss + ". To keep them, import again after: " + command(loss));
        });
    retention.filtersReaching(blocks).forEach(filter -> progress.say(retention.describe(filter)));
    // Where blocks overlap, the cluster may have the samples already. It checks those itself.
    List<Span> surelyNew =
        blocks.stream()
            .filter(block -> retention.stored().stream().noneMatch(old -> overlap(block, old)))
            .toList();
    Loss loss = surelyNew.isEmpty() ? null : retention.bySize(surelyNew).orElse(null);
    if (loss == null) {
      return true;
    }
    progress.say(loss.toString());
    if (!acceptsLoss) {
      String choice =
          isBackfill
              ? "Raise the retention: "
              : "Pass " + ACCEPT_LOSS + ", or raise the retention: ";
      progress.say("Nothing was imported. " + choice + command(loss));
    }
    return acceptsLoss;
  }

  private static String command(Loss loss) {
    return ProgramName.calledAs() + " settings " + loss.sufficient();
  }

  private static boolean overlap(Span one, Span other) {
    return one.minMs() < other.endMs() && other.minMs() < one.endMs();
  }

  /** Imports a block, and returns the outcome as one word. */
  String send(BlockUploader sender, Path block, BlockLabels labels)
      throws IOException, InterruptedException {
    return sendCounting(sender, block, spanOf(block), labels).result();
  }

  Outcome sendCounting(BlockUploader sender, Path block, Span span, BlockLabels labels)
      throws IOException, InterruptedException {
    Outcome outcome = sender.send(block, labels, !acceptsLoss);
    imported.add(span);
    conflicts += outcome.conflicts();
    differing += outcome.differing();
    return outcome;
  }

  /** So many of the conflicts are samples that had lost in their backup already. */
  void excuse(long samples) {
    conflicts -= samples;
    outranked += samples;
  }

  boolean acceptsLoss() {
    return acceptsLoss;
  }

  /** Reports what is not readable after the import, and returns whether that is acceptable. */
  boolean conclude(Progress progress) throws IOException, InterruptedException {
    if (conflicts > 0) {
      progress.say(
          Humanize.samples(conflicts)
              + " left out: the cluster has other values at the same"
              + " times. To replace those, delete them and import again");
    }
    if (differing > 0) {
      progress.say(
          "warning: "
              + Humanize.samples(differing)
              + " left out: the cluster has other values at the same times. That is usual for"
              + " the rules of an HA pair. To replace those, delete them and import again");
    }
    if (outranked > 0) {
      progress.say(
          Humanize.samples(outranked)
              + " left out where blocks of the backup overlap: its"
              + " cluster did not serve them either");
    }
    if (isUnverified && !acceptsLoss) {
      progress.say(
          "Blocks of this backup may be missing or damaged, and where they overlap,"
              + " the wrong values may have been kept. Import another backup, or pass "
              + ACCEPT_LOSS);
    }
    List<LostBlock> lost = lostBlocks();
    for (LostBlock block : lost) {
      progress.say("Queries still fail, because no node has " + DropBlockCommand.describe(block));
      progress.say(
          "To keep what was imported of that range and give up the rest: "
              + ProgramName.calledAs()
              + " drop-block "
              + block.ulid()
              + " "
              + ACCEPT_LOSS);
    }
    if (isAnyLost && !acceptsLoss) {
      progress.say(
          "Some of the source is left out, as said above. "
              + ACCEPT_LOSS
              + " makes that no failure");
    }
    boolean hasOtherValues = conflicts > 0 || isAnyRepeated;
    boolean isComplete =
        (!hasOtherValues || isBackfill) && !isAnyTooOld && !isUnverified && !isAnyLost;
    return lost.isEmpty() && (acceptsLoss || isComplete);
  }

  /** Returns the cluster's lost blocks that overlap the import. */
  private List<LostBlock> lostBlocks() throws IOException, InterruptedException {
    if (imported.isEmpty()) {
      return List.of();
    }
    Answer answer = cluster.request("GET", DropBlockCommand.LOST_BLOCKS).send();
    if (answer.statusCode() != 200) {
      throw new IOException(
          "can't tell whether the samples are readable: " + answer.body().strip());
    }
    return JsonRecords.readData(answer.body().getBytes(UTF_8), LostBlock.Listed.class)
        .blocks()
        .stream()
        .filter(lost ->
            imported.stream()
                .anyMatch(b -> overlap(b, new Span(lost.minTimeMs(), lost.maxTimeMs(), 0))))
        .toList();
  }
}
