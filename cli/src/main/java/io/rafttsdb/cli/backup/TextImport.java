package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.backup.RetentionCheck.Span;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.MetricDescriptions;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.format.ExactText;
import io.rafttsdb.cli.format.LabelChanges;
import io.rafttsdb.cli.format.SampleBlocks;
import io.rafttsdb.cli.format.SampleReader;
import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.cli.format.SeriesSelector;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.Family;
import io.rafttsdb.node.text.CountedInput;
import io.rafttsdb.node.text.TextInput.UnreadableText;
import io.rafttsdb.storage.api.BlockLabels;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Builds blocks from the samples of a text, one block in memory at a time, and imports them. The
 * cluster would refuse samples after {@code newest}. The scratch directory needs 20 bytes per
 * sample, and the blocks take the samples' place there.
 */
public record TextImport(
    ClusterClient cluster,
    CommandConsole console,
    ImportLosses losses,
    Instant newest,
    Path scratchParent) {

  /** Returns whether the whole text was imported. A size of 0 means unknown. */
  boolean run(
      InputStream in, long sizeBytes, SampleReader text, LabelChanges changes, LabelRules rules)
      throws IOException, InterruptedException {
    try (TemporaryDirectory scratch = new TemporaryDirectory(scratchParent)) {
      SampleBlocks blocks = new SampleBlocks(scratch.directory("samples"));
      ReadingReport report = new ReadingReport();
      long wrongTimes = read(in, sizeBytes, text, changes.selector(), blocks, report);
      if (!losses.allowsMerging(changes.merged(), Progress.hidden(console.command()))) {
        console.say("not done: nothing was imported");
        return false;
      }
      return run(blocks, report.families(), rules) && report.wrongCount() + wrongTimes == 0;
    }
  }

  /** The same for samples that have been collected, and have their final labels. */
  public boolean run(SampleBlocks blocks) throws IOException, InterruptedException {
    return run(blocks, List.of(), LabelRules.NONE);
  }

  private boolean run(SampleBlocks blocks, List<Family> families, LabelRules rules)
      throws IOException, InterruptedException {
    try (TemporaryDirectory scratch = new TemporaryDirectory(scratchParent)) {
      long old = blocks.dropBefore(losses.keptFrom().toEpochMilli());
      List<BuiltBlock> built = build(blocks, scratch.directory("blocks"));
      List<Span> spans = new ArrayList<>();
      for (BuiltBlock block : built) {
        spans.add(ImportLosses.spanOf(block.path()));
      }
      if (!built.isEmpty()
          && !new DuplicateCheck(cluster, console, rules)
              .admitsText(
                  built.getLast().path(),
                  Instant.ofEpochMilli(ImportLosses.rangeOf(built.getFirst().path()).minMs()))) {
        return false;
      }
      long samples = built.stream().mapToLong(BuiltBlock::samples).sum();
      try (Progress sending = Progress.of(console.command(), Progress.Unit.SAMPLES, samples)) {
        List<Path> paths = built.stream().map(BuiltBlock::path).toList();
        if (!losses.admits(
            losses.asStored(new BlockSupply.Local(scratch.path()), paths, spans, sending),
            sending)) {
          return false;
        }
        send(
            built,
            new SeriesChange(
                SeriesChange.Selection.ALL, rules.replicas(), Map.of(), TenantChoice.NONE),
            sending);
        if (old > 0) {
          losses.leftOut(Humanize.samples(old), sending);
        }
        MetricDescriptions.send(families, cluster);
        return losses.conclude(sending);
      }
    }
  }

  /** Returns how many samples were left out for an implausible timestamp. */
  private long read(
      InputStream in,
      long sizeBytes,
      SampleReader text,
      SeriesSelector selector,
      SampleBlocks blocks,
      ReadingReport report)
      throws IOException {
    try (Progress reading = Progress.of(console.command(), Progress.Unit.BYTES, sizeBytes)) {
      reading.step("reading");
      PastSamples past = new PastSamples(blocks, report, newest, (_, _, _) -> {});
      text.read(new CountedInput(in, reading::add), past, report);
      past.requireAny(selector, reading);
      long wrong = report.futureCount();
      if (report.doubt().isPresent()) {
        wrong += blocks.dropWithin(report.oldestMs(), report.newestMs());
      }
      printReport(reading, report);
      report.leftOut().forEach(what -> losses.lose(what, reading));
      if (wrong > 0) {
        reading.say(Humanize.samples(wrong) + " left out: " + wrongTime(report) + report.remedy());
      }
      return wrong;
    }
  }

  /** Shows every sample to the report and to {@code seen}, and collects those up to a time. */
  private static final class PastSamples implements SampleReader.Sink {
    private final SampleBlocks blocks;
    private final ReadingReport report;
    private final long newestMs;
    private final SampleReader.Sink seen;
    private long count;

    PastSamples(SampleBlocks blocks, ReadingReport report, Instant newest, SampleReader.Sink seen) {
      this.blocks = blocks;
      this.report = report;
      this.newestMs = newest.toEpochMilli();
      this.seen = seen;
    }

    @Override
    public void take(Labels series, long timestampMs, long bits) throws IOException {
      if (admit(series, timestampMs, bits)) {
        blocks.take(series, timestampMs, bits);
      }
    }

    @Override
    public void overwrite(
        Labels series, List<String> origin, long timestampMs, int extraNanos, long bits)
        throws IOException {
      if (admit(series, timestampMs, bits)) {
        blocks.overwrite(series, origin, timestampMs, extraNanos, bits);
      }
    }

    private boolean admit(Labels series, long timestampMs, long bits) throws IOException {
      count++;
      report.see(timestampMs, newestMs);
      report.seeValue(bits);
      seen.take(series, timestampMs, bits);
      return timestampMs <= newestMs;
    }

    /** Ends the import of a text that has nothing but invalid lines, or no selected series. */
    void requireAny(SeriesSelector selector, Progress progress) throws UnreadableText {
      if (count == 0 && report.wrongCount() > 0) {
        report.notes().forEach(progress::say);
        report.wrong().forEach(progress::say);
        throw new UnreadableText(
            "no sample was understood, so nothing was imported; invalid lines: "
                + Humanize.count(report.wrongCount())
                + ". If the format was mistaken, name it with --format");
      }
      if (count == 0 && !selector.isAll()) {
        throw new UnreadableText("no series matches " + selector.text());
      }
    }
  }

  private static void reportOverwritten(SampleBlocks blocks, Progress progress) {
    if (blocks.overwritten() > 0) {
      progress.say(
          "values that a later line overwrites, as in InfluxDB: "
              + Humanize.count(blocks.overwritten()));
    }
  }

  private String wrongTime(ReadingReport report) {
    if (report.futureCount() == 0) {
      return report.doubt().orElseThrow();
    }
    return Optional.ofNullable(report.assumedUnit())
        .flatMap(unit -> unit.doubt(report.firstFutureMs(), newest.toEpochMilli()))
        .orElse("their timestamps are later than " + newest);
  }

  private static void printReport(Progress progress, ReadingReport report) {
    report.notes().forEach(progress::say);
    report.wrong().forEach(progress::say);
    if (report.wrongCount() > 0) {
      progress.say(
          "invalid lines: "
              + Humanize.count(report.wrongCount())
              + "; all others are imported. You can correct them and import the text again");
    }
  }

  /** {@code repeated} samples were left out for another value at the same time in the text. */
  private record BuiltBlock(Path path, long samples, long repeated) {}

  /** All blocks are built before any is sent, since the retention by size depends on their sum. */
  private List<BuiltBlock> build(SampleBlocks blocks, Path directory)
      throws IOException, InterruptedException {
    List<BuiltBlock> built = new ArrayList<>();
    try (Progress progress = Progress.of(console.command(), Progress.Unit.SAMPLES, blocks.left())) {
      progress.step("building blocks");
      blocks.make(block -> {
        long repeated = block.refused();
        block
            .writeTo(directory)
            .ifPresent(
                path -> built.add(new BuiltBlock(path, block.samples() - repeated, repeated)));
        progress.add(block.samples());
      });
      reportOverwritten(blocks, progress);
    }
    return built;
  }

  private void send(List<BuiltBlock> built, SeriesChange change, Progress progress)
      throws IOException, InterruptedException {
    BlockUploader.Totals totals = new BlockUploader.Totals();
    BlockUploader sender = new BlockUploader(cluster, Progress.hidden(console.command()), false);
    for (BuiltBlock block : built) {
      progress.step("sending " + block.path().getFileName());
      try (TemporaryDirectory work = new TemporaryDirectory(scratchParent)) {
        SeriesChange.Changed changed = change.on(block.path(), work.directory("changed"), progress);
        Path sent =
            StepImport.withExternalLabels(
                changed.block().orElse(block.path()),
                BlockLabels.NONE,
                changed.hadReplicas(),
                work);
        totals.add(losses.send(sender, sent, BlockLabels.NONE));
      }
      progress.add(block.samples());
    }
    long samples = built.stream().mapToLong(BuiltBlock::samples).sum();
    progress.say(Humanize.samples(samples) + " in " + totals);
    long repeated = built.stream().mapToLong(BuiltBlock::repeated).sum();
    if (repeated > 0) {
      losses.repeatedInText(repeated, progress);
    }
  }

  /** Shows how a text would be imported: its first samples, and what is wrong with it. */
  record Preview(CommandSpec spec, Instant newest, Path scratchParent, boolean acceptsLoss) {

    private static final int SHOWN_MAX = 10;

    /** Reads the whole text, and returns whether an import would accept all of it. */
    boolean run(InputStream in, long sizeBytes, SampleReader text, LabelChanges changes)
        throws IOException, InterruptedException {
      try (TemporaryDirectory scratch = new TemporaryDirectory(scratchParent)) {
        SampleBlocks blocks = new SampleBlocks(scratch.directory("samples"));
        boolean isValid = show(in, sizeBytes, text, changes.selector(), blocks);
        long repeated = reportRepeated(blocks);
        return ImportLosses.allowsMerging(changes.merged(), acceptsLoss, Progress.hidden(spec))
            && isValid
            && (repeated == 0 || acceptsLoss);
      }
    }

    /** Builds the blocks in memory, since samples of equal series and time may be far apart. */
    private long reportRepeated(SampleBlocks blocks) throws IOException, InterruptedException {
      LongAdder repeated = new LongAdder();
      try (Progress progress = Progress.of(spec, Progress.Unit.SAMPLES, blocks.left())) {
        progress.step("comparing samples");
        blocks.make(block -> {
          repeated.add(block.refused());
          progress.add(block.samples());
        });
        reportOverwritten(blocks, progress);
        if (repeated.sum() > 0) {
          progress.say(
              Humanize.samples(repeated.sum())
                  + " would be left out: the text has an earlier value for the same series and time");
        }
      }
      return repeated.sum();
    }

    private boolean show(
        InputStream in,
        long sizeBytes,
        SampleReader text,
        SeriesSelector selector,
        SampleBlocks blocks)
        throws IOException {
      ReadingReport report = new ReadingReport();
      LongAdder count = new LongAdder();
      try (Progress reading = Progress.of(spec, Progress.Unit.BYTES, sizeBytes)) {
        SampleReader.Sink sink =
            (series, timestampMs, bits) -> {
              count.increment();
              if (count.sum() <= SHOWN_MAX) {
                String line =
                    series + " " + ExactText.ofBits(bits) + " " + Instant.ofEpochMilli(timestampMs);
                reading.say(ReadingReport.printable(line));
              }
            };
        PastSamples past = new PastSamples(blocks, report, newest, sink);
        text.read(new CountedInput(in, reading::add), past, report);
        past.requireAny(selector, reading);
        report.notes().forEach(reading::say);
        report.leftOut().forEach(reading::say);
        report.wrong().forEach(reading::say);
        report.doubt().ifPresent(doubt -> reading.say(doubt + report.remedy()));
        reading.say(
            Humanize.samples(count.sum())
                + ", nothing was sent"
                + (report.wrongCount() > 0 ? "; invalid lines: " + report.wrongCount() : "")
                + (report.futureCount() > 0
                    ? "; later than " + newest + ": " + report.futureCount()
                    : ""));
      }
      return report.wrongCount() + report.futureCount() == 0
          && report.doubt().isEmpty()
          && (acceptsLoss || report.leftOut().isEmpty());
    }
  }
}
