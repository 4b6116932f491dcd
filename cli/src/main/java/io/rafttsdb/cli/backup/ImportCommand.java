package io.rafttsdb.cli.backup;

import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.format.CsvSamples;
import io.rafttsdb.cli.format.InfluxSamples;
import io.rafttsdb.cli.format.LabelChanges;
import io.rafttsdb.cli.format.SampleReader;
import io.rafttsdb.cli.format.SampleReader.ExpositionSamples;
import io.rafttsdb.cli.format.SampleReader.JsonLineSamples;
import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.cli.format.SeriesSelector;
import io.rafttsdb.cli.format.TextFile;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.backup.BackupCatalog;
import io.rafttsdb.node.bucket.Bucket;
import io.rafttsdb.node.config.BucketAddress;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.ExpositionFormat;
import io.rafttsdb.node.settings.ProtocolSettings;
import io.rafttsdb.node.settings.SettingsTable;
import io.rafttsdb.node.text.EpochUnit;
import io.rafttsdb.node.text.TextInput.UnreadableText;
import io.rafttsdb.node.text.TextInput.WrongEncoding;
import io.rafttsdb.storage.api.Settings;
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
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "import",
    header = "Imports history from blocks, a bucket or a text file.",
    description = {
      "Imports samples of any age from this machine into a running cluster: Prometheus"
          + " blocks (a data directory or, to include the newest samples, a snapshot), a bucket of Thanos, Cortex or Mimir, or a"
          + " text file with timestamps.",
      "Only what the cluster lacks is added, so run it again after an interruption, or"
          + " import a backup to undo a delete or replace a damaged block. Without users, all nodes need"
          + " admin-api = true (--web.enable-admin-api).",
      "With --tenant, a backup or bucket that has tenants gives only that tenant's series. All"
          + " series of any other source become the tenant's. So that this never happens by accident,"
          + " import needs the option, and refuses a tenant that only RAFT_TSDB_TENANT names."
    },
    footer = {
      "  raft-tsdb import /var/lib/prometheus/snapshots/20260131T120000Z-1f2e3d4c",
      "  raft-tsdb import /backup/NAME --match orders_total",
      "  raft-tsdb import year.om --url http://b1:9090",
      "  raft-tsdb import --format csv --label __name__=room_celsius -   from a pipe"
    },
    exitCodeList = {
      "0:everything was imported",
      "2:invalid options",
      "5:not everything was imported; the output says why"
    })
public final class ImportCommand implements Callable<Integer>, ClusterOptions.SelectsTenant {

  private static final String STDIN = "-";

  /** Nodes refuse samples that are further in the future. */
  private static final Duration AHEAD_MAX = Duration.ofMinutes(10);

  @Parameters(
      paramLabel = "PATH",
      description =
          "A directory of blocks, a block, s3://BUCKET/PREFIX with blocks, a backup, or a text file; - for standard input.")
  private String path;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = {
        "Text format: openmetrics (times in seconds), text (Prometheus's, times in"
            + " milliseconds), csv (labels, time, value), influx (InfluxDB's line protocol) or jsonl (VictoriaMetrics's export)."
            + " By default it is detected from the file name (.om, .prom, .csv, .lp) or the content."
      })
  private TextFile.@Nullable Format format;

  @Option(
      names = "--match",
      paramLabel = "SELECTOR",
      description =
          "Import only the series that match this PromQL selector, by the labels that they have in the source.")
  private @Nullable String match;

  @Option(
      names = "--label",
      paramLabel = "NAME=VALUE",
      description =
          "Set this label on every series, replacing any existing value; NAME= removes it.")
  private Map<String, String> labels = new LinkedHashMap<>();

  @Option(
      names = "--external-label",
      paramLabel = "NAME=VALUE",
      description =
          "Add this label to the series that lack it, as remote write does with Prometheus's external_labels.")
  private Map<String, String> externalLabels = new LinkedHashMap<>();

  @Option(
      names = "--tenant-label",
      paramLabel = "NAME",
      description =
          "For blocks of Cortex, Mimir or Thanos Receive: set this label to the tenant's name. The cluster's tenant_label is set without this option.")
  private @Nullable String tenantLabel;

  @Option(
      names = "--replica-label",
      paramLabel = "NAME",
      description =
          "Join the series that differ only in this label, as those of an HA pair. The cluster's ha_replica_label needs no option.")
  private Set<String> replicaLabels = new LinkedHashSet<>();

  @Option(
      names = DuplicateCheck.OVERRIDE,
      description = "Import even if it seems that queries would then count series twice.")
  private boolean allowsDuplicates;

  @Option(
      names = "--influx-bucket",
      paramLabel = "NAME",
      description = "For line protocol: the InfluxDB 2 bucket that live writes name.")
  private String influxBucket = "";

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
          "Print the plan and check the blocks on this machine, or show how a text is parsed, without"
              + " sending anything.")
  private boolean isDryRun;

  @Option(
      names = ImportLosses.ACCEPT_LOSS,
      description = {
        "Import even if labels would merge series, the retention by size would then drop blocks, or a backup's block"
            + " would be imported without one that takes precedence over it. Exit with 0"
            + " even if samples are too old,"
            + " the cluster or the text has other values for them, or parts of the source are skipped."
      })
  private boolean acceptLoss;

  @Option(
      names = "--scratch",
      paramLabel = "DIR",
      description =
          "Scratch directory for building blocks from text, 20 bytes per sample, and for blocks that are downloaded or rewritten (default:"
              + " the system's temporary directory).")
  private Path scratch = TemporaryDirectory.defaultParent();

  @Mixin private BucketOptions buckets;
  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  private final InstantSource clock = InstantSource.system();

  @Override
  public Integer call() throws IOException, InterruptedException {
    checkOptions();
    if (cluster.tenant().isPresent()
        && cluster.client().settings().getOrDefault(Settings.TENANT_LABEL.name(), "").isEmpty()) {
      console.say("not done: the cluster has no tenants. Set tenant_label first (docs/tenants.md)");
      return ExitCode.NOT_DONE;
    }
    try {
      Optional<BucketAddress> bucket = buckets.address(path);
      return (bucket.isPresent() ? importBucket(bucket.get()) : importAll(Path.of(path)))
          ? ExitCode.OK
          : ExitCode.NOT_DONE;
    } catch (WrongEncoding e) {
      console.say("not done: " + path + ": " + e.getMessage() + TextFile.ENCODING_ADVICE);
      return ExitCode.NOT_DONE;
    } catch (UnreadableText | TenantChoice.NamesAnother e) {
      console.say("not done: " + path + ": " + e.getMessage());
      return ExitCode.NOT_DONE;
    }
  }

  private SeriesSelector selector() {
    try {
      return match == null ? SeriesSelector.ALL : SeriesSelector.parse(match);
    } catch (IllegalArgumentException e) {
      throw cluster.usage("--match: " + e.getMessage());
    }
  }

  private void checkOptions() {
    var _ = selector();
    externalLabels.forEach((name, value) -> {
      if (name.startsWith("__") || value.isEmpty()) {
        throw cluster.usage(
            "--external-label: expected a value, and a name that does not begin with __, got "
                + name
                + "="
                + value
                + ". Leave the replica label out");
      }
    });
    if (!Files.isDirectory(scratch)) {
      throw cluster.usage("--scratch: expected an existing directory, got " + scratch);
    }
  }

  private boolean importBucket(BucketAddress address) throws IOException, InterruptedException {
    try (BackupPlace place = buckets.open(path);
        Bucket bucket = new Bucket(address)) {
      BlockSupply supply;
      try (Progress progress = Progress.of(console.command(), Progress.Unit.TIME, 0)) {
        supply =
            place.name() != null
                    && place.store().names().contains(place.name())
                    && place.catalog() instanceof BackupCatalog.One backup
                ? BlockSupply.ofBackup(place, backup.description(), scratch)
                : BucketMirror.ofBlocks(bucket, address, scratch, progress);
      }
      try (supply) {
        return importBlocks(supply);
      }
    }
  }

  private boolean importBlocks(BlockSupply supply) throws IOException, InterruptedException {
    if (DirectoryImport.sources(supply.directory()).isEmpty()) {
      throw cluster.usage(
          path
              + " has no blocks: expected a Prometheus data directory, a snapshot of one, or a block; for Thanos, Cortex or Mimir, their bucket. If it holds backups, name one of them"
              + (supply instanceof BucketMirror ? "; download a text file first" : ""));
    }
    return new DirectoryImport(
            cluster.client(),
            console,
            losses(),
            supply,
            new DirectoryImport.Options(labelOptions(selector()), scratch, isDryRun))
        .run();
  }

  private LabelRules.Options labelOptions(SeriesSelector selector) {
    return new LabelRules.Options(
        selector,
        externalLabels,
        labels,
        replicaLabels,
        tenantLabel,
        cluster.tenant().orElse(null),
        allowsDuplicates);
  }

  private boolean importAll(Path file) throws IOException, InterruptedException {
    if (!path.equals(STDIN) && Files.notExists(file)) { // it may be in a bucket's copy
      try (BackupPlace place = buckets.open(path)) {
        if (place.name() != null && place.catalog() instanceof BackupCatalog.One backup) {
          try (BlockSupply supply = BlockSupply.ofBackup(place, backup.description(), scratch)) {
            return importBlocks(supply);
          }
        }
      }
    }
    if (path.equals(STDIN)) {
      return importText(System.in, 0);
    }
    if (Files.isDirectory(file)) {
      return importBlocks(new BlockSupply.Local(file));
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
    if (tenantLabel != null) {
      throw cluster.usage("--tenant-label is for blocks; give a text its tenant with --tenant");
    }
    // A dry run needs no cluster, except to learn the tenant's label.
    Map<String, String> settings =
        isDryRun && cluster.tenant().isEmpty()
            ? Map.of(SettingsTable.BUCKET_LABEL.name(), ProtocolSettings.DEFAULT.bucketLabel())
            : cluster.client().settings();
    LabelRules rules = LabelRules.of(labelOptions(SeriesSelector.ALL), settings);
    LabelChanges changes = rules.ofText(selector());
    String bucketLabel = settings.getOrDefault(SettingsTable.BUCKET_LABEL.name(), "");
    SampleReader text = (in, sink, report) -> read(in, sink, report, changes, bucketLabel);
    Instant newest = clock.instant().plus(AHEAD_MAX);
    return isDryRun
        ? new TextImport.Preview(console.command(), newest, scratch, acceptLoss)
            .run(file, sizeBytes, text, changes)
        : new TextImport(cluster.client(), console, losses(), newest, scratch)
            .run(file, sizeBytes, text, changes, rules);
  }

  private void read(
      InputStream file,
      SampleReader.Sink sink,
      ReadingReport report,
      LabelChanges changes,
      String bucketLabel)
      throws IOException {
    BufferedInputStream in =
        new BufferedInputStream(TextFile.open(file, encoding), TextFile.SHOWN_BYTES);
    in.mark(TextFile.SHOWN_BYTES);
    byte[] start = in.readNBytes(TextFile.SHOWN_BYTES);
    in.reset();
    SampleReader reader =
        switch (format == null ? TextFile.formatOf(path, start) : format) {
          case CSV -> new CsvSamples(changes, csvOptions());
          case JSONL -> new JsonLineSamples(changes);
          case INFLUX -> influx(changes, bucketLabel);
          case TEXT -> exposition(ExpositionFormat.TEXT, changes);
          case OPENMETRICS -> exposition(ExpositionFormat.OPEN_METRICS, changes);
        };
    reader.read(in, sink, report);
  }

  private InfluxSamples influx(LabelChanges changes, String bucketLabel) {
    try {
      return new InfluxSamples(
          changes,
          new InfluxSamples.Options(influxBucket, requireNonNullElse(timeFormat, ""), bucketLabel));
    } catch (IllegalArgumentException e) {
      throw cluster.usage("--time-format: " + e.getMessage());
    }
  }

  private CsvSamples.Options csvOptions() {
    if (decimalMark != null && decimalMark != '.' && decimalMark != ',') {
      throw cluster.usage("--decimal-mark: expected . or , and got " + decimalMark);
    }
    return new CsvSamples.Options(columns, seriesLabel, unit, decimalMark, timeFormat, timeZone);
  }

  private ExpositionSamples exposition(ExpositionFormat of, LabelChanges changes) {
    EpochUnit stated = timeFormat == null ? null : EpochUnit.of(timeFormat).orElse(null);
    if (timeFormat != null && stated == null) {
      throw cluster.usage("--time-format: expected s, ms, us, ns or days, got " + timeFormat);
    }
    return new ExpositionSamples(of, stated, changes, clock.millis());
  }

  private ImportLosses losses() throws IOException, InterruptedException {
    return new ImportLosses(cluster.client(), console, clock.instant(), acceptLoss);
  }
}
