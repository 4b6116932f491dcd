package io.rafttsdb.cli.samples;

import static java.net.HttpURLConnection.HTTP_NO_CONTENT;
import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.cli.command.ArgumentTypes;
import io.rafttsdb.cli.command.BlockCleaning;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.cli.terminal.Terminal;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.model.Labels;
import java.io.IOException;
import java.net.http.HttpClient;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "delete",
    header = "Deletes the samples of the series that match a selector.",
    description =
        "Deletes the samples of the series that match a selector, after showing them and asking. Without users, all nodes need admin-api = true (--web.enable-admin-api).",
    footer = {
      "  raft-tsdb delete 'requests_total{session!=\"\"}'",
      "  raft-tsdb delete room_celsius --start yesterday"
    },
    exitCodeList = {
      "0:the samples were deleted, or only shown",
      "5:nothing matches, or the delete was not confirmed or failed"
    })
public final class DeleteCommand implements Callable<Integer>, ClusterOptions.ActsAsTenant {

  static final int COUNTED_MAX = 50_000;
  private static final int SHOWN_MAX = 5;
  private static final Duration PRECISION = Duration.ofMinutes(1);

  /** Bounds the search for the oldest sample, but not the delete. */
  private static final Instant EARLIEST = Instant.parse("0001-01-01T00:00:00Z");

  @Parameters(paramLabel = "SELECTOR", description = "A series selector, such as up{job=\"old\"}.")
  private String selector;

  @Option(
      names = "--start",
      paramLabel = "TIME",
      description = "Keep earlier samples. " + ArgumentTypes.TimeConverter.FORMS + ".")
  private @Nullable Instant start;

  @Option(names = "--end", paramLabel = "TIME", description = "Keep later samples.")
  private @Nullable Instant end;

  @Option(names = "--dry-run", description = "Only show what would be deleted.")
  private boolean isDryRun;

  @Option(names = "--yes", description = "Do not ask.")
  private boolean isConfirmed;

  @Option(
      names = "--free-disk",
      description = "Also rewrite the blocks with deleted samples now, and wait for that.")
  private boolean freesDisk;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  private final InstantSource clock = InstantSource.system();

  record Found(List<Map<String, String>> data) {}

  record Names(List<String> data) {}

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (start != null && end != null && end.isBefore(start)) {
      throw cluster.usage("--end: expected a time after --start, got " + end);
    }
    try (HttpClient client = cluster.client().newHttpClient()) {
      if (!preview(client)) {
        if (freesDisk && !isDryRun) {
          console.say("No series matches, so only earlier deletes are carried out.");
          return freeDisk();
        }
        console.say("not done: no series matches");
        return ExitCode.NOT_DONE;
      }
    }
    if (isDryRun) {
      console.say("Nothing was deleted.");
      return ExitCode.OK;
    }
    if (!isConfirmed
        && !Terminal.confirms("Only a backup can bring them back. Delete?", console::say)) {
      return ExitCode.NOT_DONE;
    }
    selected("POST", "/api/v1/admin/tsdb/delete_series", start, end)
        .send()
        .require(HTTP_NO_CONTENT);
    console.say(
        "Deleted. Senders may write these series again; a rule from `raft-tsdb relabel add` can drop them on arrival.");
    console.say(
        "Memory is free now, except for series that still have samples of the last five hours. If a node still runs 0.4.0, it takes up to five hours for all series.");
    if (freesDisk) {
      return freeDisk();
    }
    console.say(
        "Disk space is free once their blocks are next compacted or expire. To free it now, run this again with --free-disk.");
    return ExitCode.OK;
  }

  private int freeDisk() throws IOException, InterruptedException {
    BlockCleaning.await(cluster.client(), console);
    return ExitCode.OK;
  }

  private ClusterClient.Request selected(
      String method, String path, @Nullable Instant from, @Nullable Instant to) {
    return cluster
        .client()
        .request(method, path)
        .with("match[]", selector)
        .with("start", from)
        .with("end", to);
  }

  private List<Map<String, String>> series(
      HttpClient client, @Nullable Instant from, @Nullable Instant to, int limit)
      throws IOException, InterruptedException {
    return JsonRecords.read(
            selected("GET", "/api/v1/series", from, to)
                .with("lookup", true)
                .with("limit", limit)
                .sendWithRetries(client),
            Found.class)
        .data;
  }

  private boolean preview(HttpClient client) throws IOException, InterruptedException {
    List<Map<String, String>> series = series(client, start, end, COUNTED_MAX + 1);
    if (series.isEmpty()) {
      return false;
    }
    List<String> metrics =
        selected("GET", "/api/v1/label/__name__/values", start, end).send().read(Names.class).data;
    console.say(
        (series.size() > COUNTED_MAX ? "More than " : "")
            + Humanize.count(Math.min(series.size(), COUNTED_MAX))
            + " series of "
            + Humanize.count(metrics.size(), "metric")
            + ": "
            + metrics.stream().limit(SHOWN_MAX).collect(Collectors.joining(", "))
            + (metrics.size() > SHOWN_MAX ? ", ..." : ""));
    for (Map<String, String> each : series.subList(0, Math.min(series.size(), SHOWN_MAX))) {
      Labels.Builder labels = Labels.EMPTY.toBuilder();
      each.forEach(labels::set);
      console.say("  " + labels.build());
    }
    Instant from = requireNonNullElse(start, EARLIEST);
    Instant to = requireNonNullElse(end, clock.instant().plus(Duration.ofDays(1)));
    console.say(
        "Their samples from about "
            + edge(client, from, to)
            + " to "
            + edge(client, to, from)
            + (start == null && end == null ? ", which is all that they have" : ""));
    new TenantsReached(cluster.client(), console, client, selector, start, end)
        .show(series, series.size() <= COUNTED_MAX);
    return true;
  }

  /** Narrows one end of the range down to where samples begin, by the index alone. */
  private Instant edge(HttpClient client, Instant outer, Instant inner)
      throws IOException, InterruptedException {
    Duration width = Duration.between(outer, inner);
    if (width.abs().compareTo(PRECISION) <= 0) {
      return outer.truncatedTo(ChronoUnit.SECONDS);
    }
    Instant middle = outer.plusSeconds(width.toSeconds() / 2);
    boolean isEmpty =
        (width.isPositive() ? series(client, outer, middle, 1) : series(client, middle, outer, 1))
            .isEmpty();
    return isEmpty ? edge(client, middle, inner) : edge(client, outer, middle);
  }
}
