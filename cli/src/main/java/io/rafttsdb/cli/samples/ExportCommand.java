package io.rafttsdb.cli.samples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.command.ArgumentTypes;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.TemporaryDirectory;
import io.rafttsdb.cli.format.ExactText;
import io.rafttsdb.cli.format.SampleBlocks;
import io.rafttsdb.cli.format.SampleOutput;
import io.rafttsdb.cli.format.SeriesSelector;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.client.Matcher;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import io.rafttsdb.client.ReadQuery;
import io.rafttsdb.client.RequestRefused;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.SampleStream;
import io.rafttsdb.node.api.TextOutput;
import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "export",
    header = "Exports raw samples as text or as Prometheus blocks.",
    description = {
      "Exports raw samples as text or as Prometheus blocks, from one consistent state"
          + " of each shard. raft-tsdb import reads all of these formats. To copy everything,"
          + " see also snapshot."
    },
    footer = {
      "  raft-tsdb export --last 1d 'up{job=\"node\"}'",
      "  raft-tsdb export --format csv --out rooms.csv room_celsius",
      "  raft-tsdb export --format blocks --out blocks --start 2026-01-01T00:00:00Z"
    },
    exitCodeList = {
      "0:everything was exported",
      "2:invalid options",
      "5:the export failed, or it lacks samples that the format can't hold; the output says which"
    })
public final class ExportCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  /** Samples between two progress updates. */
  private static final int COUNTED_AT_ONCE = 10_000;

  static final String NOT_WRITTEN =
      "failed to write the output: the pipe was closed, or the disk is full";

  private static final String ACCEPT_LOSS = "--accept-loss";

  /**
   * How far an open end of the range lies from 1970: about 3,000 years. An import may have brought
   * samples from before 1970, and a wrong clock some from the future.
   */
  private static final long OPEN_END_MS = 100_000_000_000_000L;

  @Parameters(
      arity = "0..1",
      paramLabel = "SELECTOR",
      description = "PromQL series selector; quote it for the shell (default: all series).")
  private String selector = "{__name__=~\".+\"}";

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = "openmetrics, csv or blocks (default: ${DEFAULT-VALUE}).",
      defaultValue = "openmetrics")
  private Format format;

  @Option(
      names = "--out",
      paramLabel = "PATH",
      description =
          "Output file (default: standard output), or the directory for blocks. An export"
              + " that breaks off leaves it as it was.")
  private @Nullable Path path;

  @Option(
      names = "--start",
      paramLabel = "TIME",
      description = "Earliest time to export: " + ArgumentTypes.TimeConverter.FORMS + ".")
  private @Nullable Instant start;

  @Option(names = "--end", paramLabel = "TIME", description = "Latest time to export.")
  private @Nullable Instant end;

  @Option(
      names = "--last",
      paramLabel = "DURATION",
      description = "Export only this much recent data, such as 1h or 7d.")
  private @Nullable Duration last;

  @Option(
      names = "--scratch",
      paramLabel = "DIR",
      description =
          "Scratch directory for building blocks, 20 bytes per sample (default: the"
              + " system's temporary directory).")
  private Path scratchParent = TemporaryDirectory.defaultParent();

  @Option(
      names = "--exact",
      description =
          "Write labels to CSV unchanged. By default a value such as =1+1 becomes '=1+1, so"
              + " that spreadsheets show it as text; raft-tsdb import undoes this.")
  private boolean exact;

  @Option(
      names = ACCEPT_LOSS,
      description =
          "Exit with 0 even if samples are left out: openmetrics can't hold stale markers, and only blocks can hold native histograms.")
  private boolean acceptsLoss;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  private final InstantSource clock = InstantSource.system();

  // What the format can't hold.
  private long staleMarkers;
  private long histograms;

  enum Format {
    OPENMETRICS,
    CSV,
    BLOCKS
  }

  @Override
  public Integer call() throws InterruptedException {
    PrintWriter err = console.err();
    ReadQuery query = query();
    if (exact && format != Format.CSV) {
      throw cluster.usage("--exact requires --format csv: the other formats are always exact");
    }
    if (format == Format.BLOCKS && path == null) {
      throw cluster.usage("--format blocks needs --out DIR");
    }
    try {
      run(query);
      return reportLosses(err) ? ExitCode.OK : ExitCode.NOT_DONE;
    } catch (IOException | RequestRefused e) {
      err.println(
          console.out().checkError()
              ? "not done: " + e.getMessage()
              : CommandErrors.notDone(e, cluster.client()));
    }
    err.flush();
    return ExitCode.NOT_DONE;
  }

  /** Returns whether the export counts as done. */
  private boolean reportLosses(PrintWriter err) {
    if (staleMarkers > 0) {
      err.println(
          Humanize.count(staleMarkers, "stale marker")
              + " left out, so after an import those series would seem to go on for five minutes."
              + " To export them, use --format csv or blocks");
    }
    if (histograms > 0) {
      err.println(
          Humanize.count(histograms, "native histogram")
              + " left out. To export them, use --format blocks");
    }
    if (acceptsLoss || staleMarkers + histograms == 0) {
      return true;
    }
    err.println("All other samples were written. " + ACCEPT_LOSS + " makes that no failure");
    return false;
  }

  private ReadQuery query() {
    if (last != null && (start != null || end != null)) {
      throw cluster.usage("--last can't be combined with --start or --end");
    }
    Instant now = clock.instant();
    Instant from =
        last != null ? now.minus(last) : start != null ? start : Instant.ofEpochMilli(-OPEN_END_MS);
    Instant to = end != null ? end : Instant.ofEpochMilli(OPEN_END_MS);
    if (to.isBefore(from)) {
      throw cluster.usage("the range ends at " + to + ", before it begins at " + from);
    }
    return new ReadQuery(from.toEpochMilli(), to.toEpochMilli(), matchers());
  }

  private List<Matcher> matchers() {
    try {
      return SeriesSelector.parse(selector).matchers().stream()
          .map(each ->
              new Matcher(Matcher.Type.valueOf(each.type().name()), each.name(), each.value()))
          .toList();
    } catch (IllegalArgumentException e) {
      throw cluster.usage(e.getMessage() + "");
    }
  }

  private void run(ReadQuery query) throws IOException, InterruptedException {
    List<String> columns = format == Format.CSV ? labelNames(query) : List.of();
    try (RaftTsdbClient client = cluster.client().connect();
        SampleStream stream = client.stream(query, ReadOptions.DEFAULT)) {
      write(stream, columns);
    }
  }

  private void write(SampleStream stream, List<String> columns)
      throws IOException, InterruptedException {
    Path to = path;
    if (to == null) {
      writeText(stream, columns, new CheckedOutput(Terminal.data(console.out())));
    } else if (format == Format.BLOCKS) {
      writeBlocks(stream, Files.createDirectories(to));
    } else if (isStream(to)) {
      writeFile(stream, columns, to);
    } else {
      try (ReplacedFile file = new ReplacedFile(to, scratchParent)) {
        writeFile(stream, columns, file.draft());
        file.commit();
      }
    }
  }

  /** A pipe, a device, or a name such as /dev/stdout for a file that the caller has open. */
  private static boolean isStream(Path file) {
    return (Files.exists(file) && !Files.isRegularFile(file))
        || Stream.of("/dev/stdout", "/dev/stderr", "/dev/fd", "/proc").anyMatch(file::startsWith);
  }

  private void writeFile(SampleStream stream, List<String> columns, Path file)
      throws IOException, InterruptedException {
    try (OutputStream out = Files.newOutputStream(file)) {
      writeText(stream, columns, out);
    }
  }

  private void writeText(SampleStream stream, List<String> columns, OutputStream to)
      throws IOException, InterruptedException {
    TextOutput out = new TextOutput(to);
    try (Progress progress =
        path == null && Terminal.isInteractive()
            ? Progress.hidden(console.command())
            : Progress.of(console.command(), Progress.Unit.SAMPLES, 0)) {
      SampleOutput text =
          format == Format.CSV
              ? new SampleOutput.Csv(out, columns, exact)
              : new SampleOutput.OpenMetrics(out);
      copy(stream, text, progress);
    } finally {
      out.flush();
    }
  }

  /** The blocks appear in the directory only once all are written. */
  private void writeBlocks(SampleStream stream, Path directory)
      throws IOException, InterruptedException {
    try (TemporaryDirectory scratch = new TemporaryDirectory(scratchParent);
        TemporaryDirectory drafts = new TemporaryDirectory(directory);
        Progress progress = Progress.of(console.command(), Progress.Unit.SAMPLES, 0)) {
      List<Path> written = new ArrayList<>();
      SampleBlocks.BlockSink sink =
          block -> {
            progress.step("writing " + block.name());
            block.writeTo(drafts.path()).ifPresent(written::add);
          };
      copy(stream, new SampleOutput.Blocks(scratch.directory("samples"), sink), progress);
      for (Path draft : written) {
        Path block = directory.resolve(drafts.path().relativize(draft));
        if (Files.exists(block)) { // an earlier export of the same samples, perhaps damaged since
          Files.move(block, draft.resolveSibling(draft.getFileName() + ".earlier"));
        }
        DurableFiles.forceParent(Files.move(draft, block));
        progress.say(block.toString());
      }
    }
  }

  private List<String> labelNames(ReadQuery query) throws IOException, InterruptedException {
    return cluster
        .client()
        .request("GET", "/api/v1/labels")
        .with("match[]", selector)
        .with("start", ExactText.seconds(query.startMs()))
        .with("end", ExactText.seconds(query.endMs()))
        .send()
        .read(DeleteCommand.Names.class)
        .data();
  }

  private void copy(SampleStream stream, SampleOutput output, Progress progress)
      throws IOException, InterruptedException {
    long samples = 0;
    long series = 0;
    while (stream.nextSeries()) {
      series++;
      output.series(stream.labels());
      while (stream.next()) {
        if (stream.isHistogram()) {
          histograms += output.histogram(stream.timestampMs(), stream.histogram()) ? 0 : 1;
        } else if (stream.valueBits() == Sample.STALE_BITS && !output.holdsStaleMarkers()) {
          staleMarkers++;
        } else {
          output.sample(stream.timestampMs(), stream.valueBits());
        }
        if (++samples % COUNTED_AT_ONCE == 0) {
          progress.add(COUNTED_AT_ONCE);
        }
      }
    }
    output.end();
    progress.note(
        Humanize.samples(samples - histograms - staleMarkers) + " of " + series + " series");
  }

  /**
   * Throws the write errors that a PrintWriter hides. Each write must consist of whole characters,
   * and is flushed.
   */
  private static final class CheckedOutput extends OutputStream {

    private final PrintWriter out;

    CheckedOutput(PrintWriter out) {
      this.out = out;
    }

    @Override
    public void write(int ascii) throws IOException {
      write(new byte[] {(byte) ascii});
    }

    @Override
    public void write(byte[] utf8, int from, int length) throws IOException {
      out.write(new String(utf8, from, length, UTF_8));
      if (out.checkError()) {
        throw new IOException(NOT_WRITTEN);
      }
    }
  }
}
