package io.rafttsdb.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * On what the Java processes of a system have spent CPU time so far. The times are read from /proc,
 * which disturbs nothing. The threads' names are cut short there: {@code jcmd}, a Java machine of
 * its own, is asked for them when the measurement is over.
 */
final class ThreadCpu {

  private static final long JCMD_SECONDS_MAX = 20;

  private static final Pattern THREAD = Pattern.compile("^\"(?<name>.*)\".* nid=(?<id>[0-9]+) ");

  /** The first that fits counts. */
  private static final List<Kind> KINDS =
      List.of(
          new Kind("compiling (JIT)", "C[12] CompilerThread.*"),
          new Kind("collecting garbage", "(G1|GC|VM) .*|VM Thread|VM Periodic.*"),
          new Kind("requests: HTTP, snappy, decoding, look-up", "http-.*|ForkJoinPool-.*"),
          new Kind("apply", ".*StateMachineUpdater.*"),
          new Kind("log: write and force", ".*RaftLogWorker.*"),
          new Kind("entries: join and submit", ".*-batcher"),
          new Kind("replication", "grpc-.*|.*AppendLog.*|.*Grpc.*|.*appender.*|.*-server-.*"),
          new Kind("blocks, chunks, snapshots", ".*-(blocks|scrub|flush|snapshot|unmapper)"),
          new Kind("other", ".*"));

  private record Kind(String name, Pattern threads) {
    Kind(String name, String threads) {
      this(name, Pattern.compile(threads));
    }
  }

  private final ProcessTree tree;

  /** By the system's id of the thread. */
  private final Map<String, Double> seconds;

  private ThreadCpu(ProcessTree tree, Map<String, Double> seconds) {
    this.tree = tree;
    this.seconds = seconds;
  }

  static ThreadCpu of(ProcessTree tree) throws IOException {
    return new ThreadCpu(tree, tree.threadCpuSeconds());
  }

  private Map<String, String> names() throws IOException, InterruptedException {
    Map<String, String> names = new HashMap<>();
    for (ProcessHandle each : tree.all().toList()) {
      String command = each.info().command().orElse("");
      if (command.endsWith("/java")) {
        addNames(command.replaceAll("java$", "jcmd"), each.pid(), names);
      }
    }
    return names;
  }

  private static void addNames(String jcmd, long pid, Map<String, String> names)
      throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(jcmd, Long.toString(pid), "Thread.print")
            .redirectError(ProcessBuilder.Redirect.DISCARD)
            .start();
    String text = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (!process.waitFor(JCMD_SECONDS_MAX, TimeUnit.SECONDS)) {
      process.destroyForcibly();
    }
    text.lines()
        .map(THREAD::matcher)
        .filter(Matcher::find)
        .forEach(thread -> names.put(thread.group("id"), thread.group("name")));
  }

  private static String kindOf(String thread) {
    return KINDS.stream()
        .filter(kind -> kind.threads.matcher(thread).matches())
        .findFirst()
        .orElseThrow()
        .name;
  }

  /** A table of what was used since. */
  String since(ThreadCpu start, double samples) throws IOException, InterruptedException {
    Map<String, String> names = names();
    Map<String, Double> byKind = new LinkedHashMap<>();
    KINDS.forEach(kind -> byKind.put(kind.name, 0.0));
    seconds.forEach((id, value) ->
        byKind.merge(
            kindOf(names.getOrDefault(id, "")),
            value - start.seconds.getOrDefault(id, 0.0),
            Double::sum));
    StringBuilder table = new StringBuilder();
    byKind.forEach((kind, value) ->
        table.append(
            String.format(Locale.ROOT, "    %-42s %6.2f CPU s/M%n", kind, value / samples * 1e6)));
    return table.toString();
  }
}
