package io.rafttsdb.cli.backup;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.format.CsvSamples;
import io.rafttsdb.cli.format.SampleReader;
import io.rafttsdb.cli.format.SampleReader.ExpositionSamples;
import io.rafttsdb.cli.format.SampleReader.JsonLineSamples;
import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.cli.format.TextFile;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.ExpositionFormat;
import io.rafttsdb.node.text.EpochUnit;
import io.rafttsdb.node.text.TextInput.UnreadableText;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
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
      "Only what the cluster lacks is added, so run it again after an interruption, or"
          + " import a backup to undo a delete or replace a damaged block. All nodes need"
          + " admin-api = true (--web.enable-admin-api)."
    },
    footer = {
      "  raft-tsdb import /var/lib/prometheus/snapshots/20260131T120000Z-1f2e3d4c",
      "  raft-tsdb import year.om --url http://b1:9090",
      "  raft-tsdb import --format csv --label __name__=room_celsius -   from a pipe"
    },
    exitCodeList = {
      "0:everything was imported",
      "2:invalid options",
      "5:not everything was imported; the output says why"
    })
public final class ImportCommand implements Callable<Integer> {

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
      description =
          "List the blocks and verify those of a backup, or show how a text is parsed, without"
              + " sending anything.")
  private boolean isDryRun;

  @Option(
      names = ImportLosses.ACCEPT_LOSS,
      description = {
        "Import even if the retention by size would then drop blocks, or a backup's block"
            + " would be imported without one that takes precedence over it. Exit with 0"
            + " even if samples are too old,"
            + " the cluster or the text has other values for them, or blocks are skipped."
      })
  private boolean acceptLoss;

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
      if (DirectoryImport.blocks(file).isEmpty()) {
        throw cluster.usage(
            file
                + " has no blocks: expected a Prometheus data directory, a snapshot of one,"
                + " or a block");
      }
      return new DirectoryImport(cluster, losses(), labels, isDryRun).run(file);
    }
    if (!Files.exists(file)) {
      throw cluster.usage(file + " does not exist");
    }
    try (InputStream in = Files.newInputStream(file)) {
      return importText(in, Files.size(file));
    }
  }

  private boolean importText(InputStream file, long sizeBytes)
      throws IOException, InterruptedException {
    Instant newest = clock.instant().plus(AHEAD_MAX);
    return isDryRun
        ? new TextImport.Preview(cluster.command(), newest, scratch, acceptLoss)
            .run(file, sizeBytes, this::read)
        : new TextImport(cluster, losses(), newest, scratch).run(file, sizeBytes, this::read);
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

  private ImportLosses losses() throws IOException, InterruptedException {
    return new ImportLosses(cluster, clock.instant(), acceptLoss);
  }
}
