package io.rafttsdb.cli.samples;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.command.MetricDescriptions;
import io.rafttsdb.cli.format.LabelChanges;
import io.rafttsdb.cli.format.SampleReader.ExpositionSamples;
import io.rafttsdb.cli.format.SampleReader.ReadingReport;
import io.rafttsdb.cli.format.TextFile;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.Sample;
import io.rafttsdb.client.SampleOutcome;
import io.rafttsdb.client.SampleWriter;
import io.rafttsdb.client.WriterOptions;
import io.rafttsdb.client.WriterOptions.WhenFull;
import io.rafttsdb.node.ingest.exposition.ExpositionParser.ExpositionFormat;
import io.rafttsdb.node.text.EpochUnit;
import io.rafttsdb.node.text.TextInput.WrongEncoding;
import io.rafttsdb.storage.model.Labels;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "write",
    header = "Writes a few samples in the Prometheus text format.",
    description = {
      "Writes samples in the Prometheus text format, NAME{LABEL=\"VALUE\"} NUMBER with"
          + " an optional timestamp in milliseconds, and reports the outcome. Without"
          + " arguments it reads standard input. For many samples, use import."
    },
    footer = {
      "  raft-tsdb write 'room_celsius{room=\"b\"} 21.5'",
      "  raft-tsdb write < samples.txt        one sample per line"
    },
    exitCodeList = {
      "0:a majority of the nodes has all samples on disk",
      "2:invalid options, or the input can't be read to its end",
      "5:some were not written or their outcome is unknown; the output says which"
    })
public final class WriteCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  private static final int PROBLEMS_MAX = 10;

  /** No batching delay, so that a few typed samples are sent at once. */
  private static final WriterOptions OPTIONS =
      new WriterOptions(1, 2000, Duration.ZERO, 20_000, WhenFull.BLOCK, Duration.ofSeconds(30));

  @Parameters(
      arity = "0..*",
      paramLabel = "SAMPLE",
      description = "A sample; quote it for the shell.")
  private List<String> lines = new ArrayList<>();

  @Option(
      names = "--time",
      paramLabel = "TIME",
      description =
          "Time of samples that have none: seconds since 1970 or 2026-01-31T12:00:00Z"
              + " (default: now).")
  private @Nullable Instant time;

  @Option(
      names = "--encoding",
      paramLabel = "CHARSET",
      description =
          "Encoding of standard input without a byte order mark, such as windows-1252 (default: UTF-8).")
  private @Nullable Charset encoding;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  private final InstantSource clock = InstantSource.system();

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = console.out();
    Instant at = time == null ? clock.instant() : time;
    ExpositionSamples text =
        new ExpositionSamples(
            ExpositionFormat.TEXT, null, LabelChanges.setting(Map.of()), at.toEpochMilli());
    ReadingReport report = new ReadingReport();
    Queue<String> problems = new ArrayBlockingQueue<>(PROBLEMS_MAX);
    boolean isRead = true;
    try (RaftTsdbClient client = cluster.client().connect();
        SampleWriter writer = new SampleWriter(client, OPTIONS)) {
      try (InputStream in = input()) {
        text.read(in, (series, ms, bits) -> write(writer, series, ms, bits, problems), report);
      } catch (InterruptedIOException e) {
        throw new InterruptedException(e.getMessage());
      } catch (IOException e) {
        String source = lines.isEmpty() ? "standard input" : "the arguments";
        String advice = e instanceof WrongEncoding ? TextFile.ENCODING_ADVICE : "";
        console.say("not done: can't read " + source + ": " + CommandErrors.text(e) + advice);
        isRead = false;
      }
      writer.flush();
      report.wrong().forEach(line -> out.println(Terminal.escaped("not written: " + line)));
      if (report.wrongCount() > report.wrong().size()) {
        out.println(
            "not written: " + Humanize.count(report.wrongCount(), "invalid line") + " in all");
      }
      report.leftOut().forEach(out::println);
      problems.forEach(problem -> out.println(Terminal.escaped(problem)));
      out.println(
          "acknowledged (on disk on a majority of nodes): "
              + Humanize.samples(writer.acknowledged())
              + (writer.refused() > 0 ? "; refused: " + Humanize.samples(writer.refused()) : "")
              + (writer.unknown() > 0 ? "; unknown: " + Humanize.samples(writer.unknown()) : ""));
      if (writer.refused() + writer.unknown() > 0) {
        return ExitCode.NOT_DONE;
      }
      MetricDescriptions.send(report.families(), cluster.client());
      if (report.wrongCount() > 0 || !report.leftOut().isEmpty()) {
        return ExitCode.NOT_DONE;
      }
      return isRead ? ExitCode.OK : ExitCode.USAGE;
    }
  }

  private InputStream input() throws IOException {
    return lines.isEmpty()
        ? TextFile.open(System.in, encoding)
        : TextFile.open(
            new ByteArrayInputStream((String.join("\n", lines) + "\n").getBytes(UTF_8)), null);
  }

  private static void write(
      SampleWriter writer, Labels series, long timestampMs, long bits, Queue<String> problems)
      throws InterruptedIOException {
    Map<String, String> labels = new LinkedHashMap<>();
    series.forEach(labels::put);
    try {
      CompletableFuture<Void> _ =
          writer
              .write(labels, Sample.ofBits(timestampMs, bits))
              .thenAccept(outcome -> {
                switch (outcome) {
                  case SampleOutcome.Acknowledged _ -> {}
                  case SampleOutcome.Refused(String reason) ->
                      problems.offer(
                          "refused: "
                              + series
                              + ": "
                              + reason
                              + EpochUnit.MILLISECONDS
                                  .doubt(timestampMs, InstantSource.system().millis())
                                  .map(doubt -> ": " + doubt)
                                  .orElse(""));
                  case SampleOutcome.Unknown(String lastError) ->
                      problems.offer(
                          "outcome unknown, safe to retry: " + series + ": " + lastError);
                }
              });
    } catch (InterruptedException e) {
      throw new InterruptedIOException("interrupted while writing samples");
    }
  }
}
