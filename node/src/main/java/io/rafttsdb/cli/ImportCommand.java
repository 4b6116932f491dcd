package io.rafttsdb.cli;

import io.rafttsdb.cli.ShutdownHook.TemporaryDirectory;
import io.rafttsdb.cli.format.CsvSamples;
import io.rafttsdb.cli.format.SampleReader;
import io.rafttsdb.cli.format.SampleReader.ExpositionSamples;
import io.rafttsdb.cli.format.SampleReader.JsonLineSamples;
import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.cli.format.TextFile;
import io.rafttsdb.node.backup.ThanosMeta;
import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.ExpositionFormat;
import io.rafttsdb.node.text.EpochUnit;
import io.rafttsdb.node.text.JsonObject;
import io.rafttsdb.node.text.TextInput.UnreadableText;
import io.rafttsdb.storage.model.BlockLabels;
import io.rafttsdb.storage.model.Ulid;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "import",
    description = {
      "Imports samples of any age from this machine into a running cluster: Prometheus"
          + " blocks (a data directory or, to include the newest samples, a snapshot), or a"
          + " text file with timestamps.",
      "If interrupted, run it again: blocks that are already imported are skipped. All"
          + " nodes need --web.enable-admin-api."
    },
    footer = {
      "  raft-tsdb import /var/lib/prometheus/snapshots/20260131T120000Z-1f2e3d4c",
      "  raft-tsdb import year.om --url http://b1:9090",
      "  raft-tsdb import --format csv --label __name__=room_celsius -   from a pipe"
    },
    exitCodeList = {
      "0:everything was imported",
      "2:wrong options",
      "5:not everything was imported; the output says why"
    })
final class ImportCommand implements Callable<Integer> {

  private static final String STDIN = "-";

  /** Nodes refuse samples that are further in the future. */
  private static final Duration AHEAD_MAX = Duration.ofMinutes(10);

  @Parameters(
      paramLabel = "PATH",
      description = "A directory of blocks, a block, or a text file; - for standard input.")
  private String path;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = {
        "Text format: openmetrics (times in seconds), text (Prometheus's, times in"
            + " milliseconds), csv (labels, time, value) or jsonl (VictoriaMetrics's export)."
            + " By default it is detected from the file name (.om, .prom, .csv) or the content."
      })
  private TextFile.@Nullable Format format;

  @Option(
      names = "--label",
      paramLabel = "NAME=VALUE",
      description =
          "Set this label on every series, replacing any existing value; NAME= removes it.")
  private Map<String, String> labels = new LinkedHashMap<>();

  @Option(
      names = "--encoding",
      paramLabel = "CHARSET",
      description =
          "Encoding of a text without a byte order mark, such as windows-1252 (default: UTF-8).")
  private @Nullable Charset encoding;

  @Option(
      names = "--time-format",
      paramLabel = "FORMAT",
      description = {
        "Format of timestamps: s, ms, us or ns since 1970, days (as in spreadsheets) or,"
            + " for CSV, a pattern such as 'd/M/yyyy H:mm' (default: inferred from the text)."
      })
  private @Nullable String timeFormat;

  @Option(
      names = "--time-zone",
      paramLabel = "ZONE",
      description = "Time zone of CSV dates that have none, such as Europe/Berlin (default: UTC).")
  private @Nullable ZoneId timeZone;

  @Option(
      names = "--columns",
      paramLabel = "NAMES",
      split = ",",
      description = {
        "Names of the CSV columns, overriding their titles: time, value or a label name."
            + " A column with an empty name is skipped."
      })
  private List<String> columns = new ArrayList<>();

  @Option(
      names = "--series-label",
      paramLabel = "NAME",
      description = {
        "For CSV with one series per column: the label that gets the column's title as"
            + " its value, which may be __name__."
      })
  private @Nullable String seriesLabel;

  @Option(
      names = "--decimal-mark",
      paramLabel = "MARK",
      description = "Decimal mark in CSV: . or , (default: inferred from the text).")
  private @Nullable Character decimalMark;

  @Option(
      names = "--unit",
      paramLabel = "TEXT",
      description = "Unit suffix to strip from each CSV value.")
  private String unit = "";

  @Option(
      names = "--dry-run",
      description = "List the blocks, or show how a text is parsed, without sending anything.")
  private boolean isDryRun;

  @Option(
      names = "--scratch",
      paramLabel = "DIR",
      description =
          "Scratch directory for building blocks from text, 20 bytes per sample (default:"
              + " the system's temporary directory).")
  private Path scratch = TemporaryDirectory.defaultParent();

  @Mixin private ClusterOptions cluster;

  private final InstantSource clock = InstantSource.system();

  @Override
  public Integer call() throws IOException, InterruptedException {
    try {
      return importAll(Path.of(path)) ? ExitCode.OK : ExitCode.NOT_DONE;
    } catch (UnreadableText e) {
      cluster.out().println("not done: " + path + ": " + e.getMessage());
      return ExitCode.NOT_DONE;
    }
  }

  private boolean importAll(Path file) throws IOException, InterruptedException {
    if (path.equals(STDIN)) {
      return importText(System.in, 0);
    }
    if (Files.isDirectory(file)) {
      if (BlockImport.blocks(file).isEmpty()) {
        throw cluster.usage(
            file
                + " has no blocks: expected a Prometheus's data directory, a snapshot of one,"
                + " or a block");
      }
      return new BlockImport(cluster, keptFrom(), labels, isDryRun).run(file);
    }
    if (!Files.exists(file)) {
      throw cluster.usage(file + " is not there");
    }
    try (InputStream in = Files.newInputStream(file)) {
      return importText(in, Files.size(file));
    }
  }

  private boolean importText(InputStream file, long sizeBytes)
      throws IOException, InterruptedException {
    Instant newest = clock.instant().plus(AHEAD_MAX);
    return isDryRun
        ? new TextImport.Preview(cluster.command(), newest).run(file, sizeBytes, this::read)
        : new TextImport(cluster, keptFrom(), newest, scratch).run(file, sizeBytes, this::read);
  }

  private void read(InputStream file, SampleReader.Sink sink, ReadingReport report)
      throws IOException {
    BufferedInputStream in =
        new BufferedInputStream(TextFile.open(file, encoding), TextFile.SHOWN_BYTES);
    in.mark(TextFile.SHOWN_BYTES);
    byte[] start = in.readNBytes(TextFile.SHOWN_BYTES);
    in.reset();
    SampleReader reader =
        switch (format == null ? TextFile.formatOf(path, start) : format) {
          case CSV -> new CsvSamples(labels, csvOptions());
          case JSONL -> new JsonLineSamples(labels);
          case TEXT -> exposition(ExpositionFormat.TEXT);
          case OPENMETRICS -> exposition(ExpositionFormat.OPEN_METRICS);
        };
    reader.read(in, sink, report);
  }

  private CsvSamples.Options csvOptions() {
    if (decimalMark != null && decimalMark != '.' && decimalMark != ',') {
      throw cluster.usage("--decimal-mark: expected . or , and got " + decimalMark);
    }
    return new CsvSamples.Options(columns, seriesLabel, unit, decimalMark, timeFormat, timeZone);
  }

  private ExpositionSamples exposition(ExpositionFormat of) {
    EpochUnit stated = timeFormat == null ? null : EpochUnit.of(timeFormat).orElse(null);
    if (timeFormat != null && stated == null) {
      throw cluster.usage("--time-format: expected s, ms, us, ns or days, got " + timeFormat);
    }
    return new ExpositionSamples(of, stated, labels, clock.millis());
  }

  /**
   * The start of the cluster's retention period; older data would be deleted right after import.
   */
  private Instant keptFrom() throws IOException, InterruptedException {
    String retention = cluster.settings().text("retention_time");
    return retention.equals("none")
        ? Instant.ofEpochMilli(Long.MIN_VALUE)
        : clock.instant().minus(PrometheusDuration.parse(retention));
  }

  /** Imports the blocks of a directory, oldest first. A refused block does not stop the others. */
  record BlockImport(
      ClusterOptions cluster, Instant keptFrom, Map<String, String> labels, boolean isDryRun) {

    private static final String META = "meta.json";
    private static final String REFUSED = "refused";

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
        return new Found(
            path,
            Instant.ofEpochMilli(meta.number("minTime")),
            Instant.ofEpochMilli(meta.number("maxTime")),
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

      boolean overlaps(Found other) {
        return start.isBefore(other.end) && other.start.isBefore(end);
      }
    }

    private static List<Path> blocks(Path directory) throws IOException {
      if (isBlock(directory)) {
        return List.of(directory);
      }
      try (Stream<Path> listed = Files.list(directory)) {
        return listed.filter(BlockImport::isBlock).sorted().toList();
      }
    }

    private static boolean isBlock(Path directory) {
      return Ulid.isUlid(String.valueOf(directory.getFileName()))
          && Files.exists(directory.resolve(META));
    }

    /** Imports what it can; returns false if any block was refused. */
    boolean run(Path directory) throws IOException, InterruptedException {
      List<String> unreadable = new ArrayList<>();
      List<Found> all = read(directory, unreadable);
      List<Found> kept = all.stream().filter(found -> found.end().isAfter(keptFrom)).toList();
      long bytes = 0;
      for (Found found : kept) {
        bytes += BlockUploader.sizeOf(found.path());
      }
      BlockUploader.Totals totals = new BlockUploader.Totals();
      try (Progress progress = Progress.of(cluster.command(), Progress.Unit.BYTES, bytes)) {
        unreadable.forEach(problem -> {
          progress.say(problem);
          totals.add(REFUSED);
        });
        warnOfOverlaps(progress, kept);
        BlockUploader sender = new BlockUploader(cluster, progress);
        for (int i = 0; i < kept.size(); i++) {
          String place = "block " + (i + 1) + " of " + kept.size();
          totals.add(take(sender, progress, place, kept.get(i)));
        }
        progress.say(totals.toString());
        reportOmissions(progress, directory, all, kept.size());
      }
      return totals.count(REFUSED) == 0;
    }

    /** Reads each block's metadata, oldest first, and adds failures to {@code unreadable}. */
    private List<Found> read(Path directory, List<String> unreadable) throws IOException {
      List<Found> all = new ArrayList<>();
      for (Path block : blocks(directory)) {
        try {
          all.add(Found.of(block, labels));
        } catch (IOException e) {
          String why =
              e instanceof FileSystemException ? CommandErrors.text(e) : "describes no block";
          unreadable.add("block " + block.getFileName() + ": refused: its " + META + " " + why);
        }
      }
      all.sort(Comparator.comparing(Found::start));
      return all;
    }

    /** Imports a block, prints the outcome and returns it as a short label. */
    private String take(BlockUploader sender, Progress progress, String place, Found found)
        throws IOException, InterruptedException {
      String result;
      String why = "";
      try {
        result = send(sender, found);
      } catch (ClusterOptions.Refused e) {
        result = REFUSED;
        why = ": " + e.getMessage();
      }
      progress.say(
          (place + ": " + found.name() + (found.labels().isEmpty() ? "" : " of " + found.labels()))
              + (", " + found.start() + " to " + found.end() + ": " + result + why));
      return result;
    }

    private String send(BlockUploader sender, Found found)
        throws IOException, InterruptedException {
      if (found.thanos().isDownsampled()) {
        throw new ClusterOptions.Refused("it " + found.thanos().whyNotTaken());
      }
      if (isDryRun) {
        return "not sent";
      }
      try {
        return sender.send(found.path(), found.labels());
      } catch (NoSuchFileException e) {
        throw new IOException(
            ("found block "
                    + found.path()
                    + " at first, and then no more: a Prometheus runs on this")
                + " directory and has merged it. Run the command again, or import a snapshot",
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
              ("warning: blocks "
                      + longest.name()
                      + " and "
                      + found.name()
                      + " are of the same time")
                  + " and have no external labels. If they are of two servers, series of the same"
                  + " labels become one: import each server's blocks by themselves, with --label"
                  + " NAME=VALUE");
          return;
        }
        longest = longest == null || found.end().isAfter(longest.end()) ? found : longest;
      }
    }

    private void reportOmissions(Progress progress, Path directory, List<Found> all, int kept) {
      if (kept < all.size()) {
        progress.say(
            ((all.size() - kept) + " blocks were left out: they end before " + keptFrom)
                + ", and the cluster keeps no samples for so long. See "
                + (RaftTsdb.calledAs() + " settings retention_time=..."));
      }
      if (Files.isDirectory(directory.resolve("wal"))) {
        String newest =
            all.stream()
                .map(Found::end)
                .max(Comparator.naturalOrder())
                .map(Object::toString)
                .orElse("the first block");
        progress.say(
            ("What came after "
                    + newest
                    + " is not in blocks yet, but in a write-ahead log, which is")
                + " not read. To have it too, let the running Prometheus make a snapshot, and import"
                + " that as well:");
        progress.say("  curl -XPOST http://PROMETHEUS/api/v1/admin/tsdb/snapshot");
        progress.say(
            "  " + RaftTsdb.calledAs() + " import " + directory.resolve("snapshots") + "/NAME");
      }
    }
  }
}
