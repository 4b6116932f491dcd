package io.rafttsdb.cli.diagnosis;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.rafttsdb.cli.command.ClusterOptions;
import io.rafttsdb.cli.command.CommandErrors;
import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.cli.terminal.Progress;
import io.rafttsdb.node.cluster.messages.StatusReport;
import io.rafttsdb.node.diagnosis.BugReportEndpoints;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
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
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "report",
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
      It has no secrets, keys or stored samples. It does have host names, addresses, paths and user names,
      and the logs may quote queries and labels. Read it before you pass it on.
      """;

  private static final Pattern URL_CREDENTIALS = Pattern.compile("://[^/\\s\"]*@");

  @Option(
      names = "--to",
      paramLabel = "FILE",
      description = "A new file (default: raft-tsdb-report-TIME.zip).")
  private @Nullable Path to;

  @Mixin private ClusterOptions cluster;

  private final InstantSource clock = InstantSource.system();

  /** The files that are missing, by the reason. */
  private final Map<String, List<String>> missing = new TreeMap<>();

  @Override
  public Integer call() throws IOException, InterruptedException {
    StatusReport status = cluster.status();
    Instant now = clock.instant().truncatedTo(ChronoUnit.SECONDS);
    Path file =
        requireNonNullElse(
            to, Path.of("raft-tsdb-report-" + now.toString().replaceAll("[-:]", "") + ".zip"));
    Set<String> nodes = new TreeSet<>(Set.of(status.node()));
    status.members().forEach(member -> nodes.add(member.name()));
    StringBuilder contents = new StringBuilder(CONTENTS);
    try (ZipOutputStream zip =
            new ZipOutputStream(Files.newOutputStream(file, StandardOpenOption.CREATE_NEW));
        Progress progress = Progress.of(cluster.command(), Progress.Unit.TIME, 0)) {
      for (String node : nodes) {
        progress.step(node);
        collect(node, node.equals(status.node()), zip);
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
    contents.toString().lines().forEach(cluster::say);
    cluster.say("wrote " + file);
    return ExitCode.OK;
  }

  private void collect(String node, boolean isAsked, ZipOutputStream zip)
      throws IOException, InterruptedException {
    for (Map.Entry<String, String> file : new TreeMap<>(BugReportEndpoints.FILES).entrySet()) {
      String name = node.replaceAll("[^\\w-]", "_") + "/" + file.getKey();
      String text;
      try {
        HttpResponse<String> answer =
            cluster
                .request("GET", BugReportEndpoints.PATH)
                .with("node", node)
                .with("file", file.getKey())
                .send();
        if (isAsked && answer.statusCode() != 200) {
          answer =
              cluster
                  .request("GET", file.getValue())
                  .send(); // it has no cluster, or an earlier release
        }
        if (answer.statusCode() != 200) {
          throw new IOException(ClusterOptions.readable(answer.statusCode(), answer.body()));
        }
        text = answer.body();
      } catch (IOException e) {
        missing.computeIfAbsent(CommandErrors.text(e), _ -> new ArrayList<>()).add(name);
        continue;
      }
      add(zip, name, text);
    }
  }

  private static void add(ZipOutputStream zip, String name, String text) throws IOException {
    zip.putNextEntry(new ZipEntry(name));
    zip.write(URL_CREDENTIALS.matcher(text).replaceAll("://xxx@").getBytes(UTF_8));
  }
}
