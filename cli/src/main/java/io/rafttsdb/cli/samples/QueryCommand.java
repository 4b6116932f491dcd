package io.rafttsdb.cli.samples;

import io.rafttsdb.cli.command.ArgumentTypes;
import io.rafttsdb.cli.command.ClusterClient.Request;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.client.Consistency;
import io.rafttsdb.client.QueryResult;
import io.rafttsdb.client.RaftTsdbClient;
import io.rafttsdb.client.ReadOptions;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "query",
    header = "Evaluates a PromQL expression.",
    description = {
      "Evaluates a PromQL expression: now, at a time, or over a range.",
      "A range query prints one line per series: a sparkline, and the minimum, maximum"
          + " and last value."
    },
    footer = {
      "  raft-tsdb query 'topk(5,rate(process_cpu_seconds_total[1m]))'",
      "  raft-tsdb query --last 1h 'sum(raft_tsdb_ready)'",
      "  raft-tsdb query --csv --start 2026-01-01T00:00:00Z --last 2d --step 1h up"
    })
public final class QueryCommand
    implements Callable<Integer>, ClusterOptions.ActsAsTenant, CommandErrors.Advising {

  private static final int STEPS_DEFAULT = 60;

  /** Line and column, in Prometheus's format. */
  private static final Pattern PARSE_ERROR =
      Pattern.compile("\\b([0-9]{1,6}):([0-9]{1,6}): parse error");

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  @Parameters(paramLabel = "EXPRESSION", description = "PromQL expression; quote it for the shell.")
  private String expression;

  @Option(
      names = "--time",
      paramLabel = "TIME",
      description = "Evaluation time (default: now): " + ArgumentTypes.TimeConverter.FORMS + ".")
  private @Nullable Instant time;

  @Option(
      names = "--last",
      paramLabel = "DURATION",
      description = "Length of the range, such as 1h or 7d; by default it ends now.")
  private @Nullable Duration last;

  @Option(
      names = "--start",
      paramLabel = "TIME",
      description = "Start of the range, which runs until --end, for --last, or until now.")
  private @Nullable Instant start;

  @Option(names = "--end", paramLabel = "TIME", description = "End of the range.")
  private @Nullable Instant end;

  @Option(
      names = "--step",
      paramLabel = "DURATION",
      description = "Step of a range query (default: 1/60 of the range).")
  private @Nullable Duration step;

  @Option(
      names = "--stale",
      description =
          "Read the node's local state without asking a majority; the result may be stale.")
  private boolean stale;

  @Option(
      names = "--timeout",
      paramLabel = "DURATION",
      description =
          "How long to wait for the result (default: 2m). The node's --query.timeout"
              + " also applies.")
  private Duration timeout = Duration.ofMinutes(2);

  @ArgGroup private Form form = new Form();

  @Option(
      names = "--exact",
      description =
          "With --csv, print labels unchanged. By default a value such as =1+1 becomes"
              + " '=1+1, so that spreadsheets show it as text.")
  private boolean exact;

  private final InstantSource clock = InstantSource.system();

  /** The output format; a table by default. */
  static final class Form {
    @Option(names = "--json", description = "Print the node's JSON response.")
    private boolean json;

    @Option(names = "--csv", description = "Print CSV, one line per value: labels, time, value.")
    private boolean csv;

    Form() {}
  }

  private record Range(Instant start, Instant end, Duration step) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    PrintWriter out = console.out();
    if (exact && !form.csv) {
      throw cluster.usage("--exact requires --csv");
    }
    if (!timeout.isPositive()) {
      throw cluster.usage("--timeout must be more than 0");
    }
    Range range = range(clock.instant());
    if (form.json) {
      Terminal.data(out).println(request(range).within(timeout).send().text());
      return exitCode();
    }
    QueryResult result;
    try (RaftTsdbClient client = cluster.client().connect(timeout)) {
      result = ask(client, range);
    }
    if (form.csv) {
      new QueryOutput.Csv(Terminal.data(out), exact).print(result.value());
      PrintWriter err = console.err();
      result.warnings().forEach(warning -> err.println(Terminal.escaped("warning: " + warning)));
    } else {
      new QueryOutput.Table(
              out, range == null ? null : range.start, range == null ? null : range.step)
          .print(result.value());
      result.warnings().forEach(warning -> console.say("warning: " + warning));
      result.infos().forEach(info -> console.say("info: " + info));
    }
    return exitCode();
  }

  private int exitCode() {
    if (!console.out().checkError()) {
      return ExitCode.OK;
    }
    console.err().println("not done: " + ExportCommand.NOT_WRITTEN);
    return ExitCode.NOT_DONE;
  }

  private QueryResult ask(RaftTsdbClient client, @Nullable Range range)
      throws IOException, InterruptedException {
    ReadOptions options =
        new ReadOptions(stale ? Consistency.STALE : Consistency.LINEARIZABLE, timeout);
    return range == null
        ? client.query(expression, time == null ? clock.instant() : time, options)
        : client.queryRange(expression, range.start, range.end, range.step, options);
  }

  private @Nullable Range range(Instant now) {
    if (last == null && start == null && end == null) {
      if (step != null) {
        throw cluster.usage("--step requires a range: pass --last, or --start and --end");
      }
      return null;
    }
    if (time != null) {
      throw cluster.usage("--time can't be combined with a range (--last, --start or --end)");
    }
    if (start != null && end != null && last != null) {
      throw cluster.usage("pass at most two of --start, --end and --last");
    }
    Instant to = end != null ? end : start != null && last != null ? start.plus(last) : now;
    Instant from = start != null ? start : last == null ? null : to.minus(last);
    if (from == null) {
      throw cluster.usage("--end needs --start or --last");
    }
    if (to.isBefore(from)) {
      throw cluster.usage("the range ends at " + to + ", before it begins at " + from);
    }
    Duration each =
        step != null
            ? step
            : Duration.ofMillis(Math.max(1, Duration.between(from, to).toMillis() / STEPS_DEFAULT));
    return new Range(from, to, each);
  }

  private Request request(@Nullable Range range) {
    Request request =
        cluster
            .client()
            .request("GET", range == null ? "/api/v1/query" : "/api/v1/query_range")
            .with("query", expression)
            .with("consistency", stale ? "stale" : null);
    if (range == null) {
      return request.with("time", time);
    }
    double stepSeconds = range.step.toMillis() / 1000.0;
    return request.with("start", range.start).with("end", range.end).with("step", stepSeconds);
  }

  @Override
  public String mistake(String answer) {
    return answer.contains("consistency=stale reads")
        ? "To read what the node has, add --stale"
        : mistake(expression, answer);
  }

  /** The expression with a caret under the parse error; empty if the response has no position. */
  public static String mistake(String expression, String answer) {
    Matcher place = PARSE_ERROR.matcher(answer);
    if (!place.find()) {
      return "";
    }
    List<String> lines = expression.lines().toList();
    int line = Integer.parseInt(place.group(1));
    int column = Integer.parseInt(place.group(2));
    if (line < 1
        || line > lines.size()
        || column < 1
        || column > lines.get(line - 1).length() + 1) {
      return "";
    }
    // Escaped control characters take more than one column.
    String before = Terminal.escaped(lines.get(line - 1).substring(0, column - 1));
    return "  " + lines.get(line - 1) + "\n  " + before.replaceAll("[^\t]", " ") + "^";
  }
}
