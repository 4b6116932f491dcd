package io.rafttsdb.cli.diagnosis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.cluster.messages.StatusReport;
import io.rafttsdb.node.diagnosis.BugReportEndpoints;
import io.rafttsdb.node.diagnosis.DiagnosisEndpoints;
import io.rafttsdb.node.text.Passwords;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "report",
    header = "Writes an archive for a bug report.",
    description = {
      "Writes an archive for a bug report, with each node's version, status, settings, metrics, threads and recent log lines. Needs no majority.",
      "Threads and logs need an admin without a label or, without users, admin-api = true."
    },
    footer = "  raft-tsdb report --to incident.zip",
    exitCodeList = {"0:the archive was written; it names what is missing", "5:it was not"})
public final class ReportCommand implements Callable<Integer> {

  private static final String CONTENTS =
      """
      This report has a folder for each node:
        version.json, status.json  its release, role, members and resources
        configuration.json         its configuration
        vitals.json                the cluster's settings, and its problems, events and last hour
        metrics.txt                its own metrics
        threads.txt, log.txt       its platform threads, and its last 1,000 log lines
      senders.json, queries.json and largest.json have the cluster's senders, costliest queries and largest metrics.
      It has no secrets, keys or stored samples. It does have host names, addresses, paths and user names,
      and quotes queries and labels. Read it before you pass it on.
      """;

  private static final Map<String, String> OF_CLUSTER =
      Map.of(
          "senders.json",
          DiagnosisEndpoints.SENDERS,
          "queries.json",
          DiagnosisEndpoints.QUERIES,
          "largest.json",
          "/api/v1/status/tsdb");

  @Option(
      names = "--to",
      paramLabel = "FILE",
      description = "A new file (default: raft-tsdb-report-TIME.zip).")
  private @Nullable Path to;

  @Mixin private ClusterOptions cluster;
  @Mixin private CommandConsole console;

  private final InstantSource clock = InstantSource.system();

  /** The files that are missing, by the reason. */
  private final Map<String, List<String>> missing = new TreeMap<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    StatusReport status = cluster.client().status();
    Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
    Path file =
        requireNonNullElse(
            to, Path.of("raft-tsdb-report-" + now.toString().replaceAll("[-:]", "") + ".zip"));
    Set<String> nodes = new TreeSet<>(Set.of(status.node()));
    status.members().forEach(member -> nodes.add(member.name()));
    StringBuilder contents = new StringBuilder(CONTENTS);
    try (ZipOutputStream zip =
            new ZipOutputStream(Files.newOutputStream(file, StandardOpenOption.CREATE_NEW));
        Progress progress = Progress.of(console.command(), Progress.Unit.TIME, 0)) {
      for (String node : nodes) {
        progress.step(node);
        collect(node, node.equals(status.node()), zip);
      }
      for (var each : OF_CLUSTER.entrySet()) {
        fetch(each.getKey(), List.of(cluster.client().request("GET", each.getValue())), zip);
      }
      missing.forEach((why, files) ->
          contents
              .append("Missing: ")
              .append(String.join(", ", files))
              .append("\n  ")
              .append(why)
              .append('\n'));
      add(zip, "README.txt", "Made at " + now + " through " + status.node() + ".\n" + contents);
    }
    contents.toString().lines().forEach(console::say);
    console.say("wrote " + file);
    return ExitCode.OK;
  }

  private void collect(String node, boolean isAsked, ZipOutputStream zip)
      throws IOException, InterruptedException {
    for (Map.Entry<String, String> file : new TreeMap<>(BugReportEndpoints.FILES).entrySet()) {
      String name = node.replaceAll("[^\\w-]", "_") + "/" + file.getKey();
      ClusterClient.Request relayed =
          cluster
              .client()
              .request("GET", BugReportEndpoints.PATH)
              .with("node", node)
              .with("file", file.getKey());
      // The node that is asked may have no cluster, and then answers only for itself.
      fetch(
          name,
          isAsked
              ? List.of(relayed, cluster.client().request("GET", file.getValue()))
              : List.of(relayed),
          zip);
    }
  }

  private void fetch(String name, List<ClusterClient.Request> ways, ZipOutputStream zip)
      throws IOException, InterruptedException {
    String why = "";
    for (ClusterClient.Request way : ways) {
      String text;
      try {
        text = way.within(Duration.ofSeconds(20)).send().text();
      } catch (IOException e) {
        why = CommandErrors.text(e);
        continue;
      }
      add(zip, name, text);
      return;
    }
    missing.computeIfAbsent(why, _ -> new ArrayList<>()).add(name);
  }

  private static void add(ZipOutputStream zip, String name, String text) throws IOException {
    zip.putNextEntry(new ZipEntry(name));
    zip.write(Passwords.hiddenInText(text).getBytes(UTF_8));
  }
}
