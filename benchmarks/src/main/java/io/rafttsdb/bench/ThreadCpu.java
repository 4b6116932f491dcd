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
 * The CPU time of each thread of a system's JVMs. Reading it from /proc disturbs nothing, but
 * thread names are truncated there, so {@code jcmd} is asked for them once the measurement is over.
 *
 * @param seconds by the operating system's thread id
 */
record ThreadCpu(ProcessTree tree, Map<String, Double> seconds) {

  private static final long JCMD_SECONDS_MAX = 20;

  private static final Pattern THREAD = Pattern.compile("^\"(?<name>.*)\".* nid=(?<id>[0-9]+) ");

  static final Kind JIT = new Kind("compiling (JIT)", "C[12] CompilerThread.*");
  static final Kind GC = new Kind("collecting garbage", "(G1|GC|VM) .*");
  static final Kind OTHER = new Kind("other", ".*");

  static final List<Kind> WRITING =
      List.of(
          JIT,
          GC,
          new Kind(
              "requests: HTTP, forwarding, decoding",
              "http-.*|HttpClient-.*|ForkJoinPool-.*|VirtualThread-.*"),
          new Kind("apply", ".*StateMachineUpdater.*"),
          new Kind("log: write and fsync", ".*RaftLogWorker.*"),
          new Kind("entries: batch and submit", ".*-batcher"),
          new Kind(
              "replication",
              "grpc-.*|.*LogAppender.*|.*LeaderStateImpl|.*-(server|client)-.*|timer[0-9]+"),
          new Kind("blocks, chunks, snapshots", ".*-(blocks|scrub|flush|snapshot|unmapper)"),
          OTHER);

  /** Threads by a pattern of their names. In a list, the first kind that matches counts. */
  record Kind(String name, Pattern threads) {
    Kind(String name, String threads) {
      this(name, Pattern.compile(threads));
    }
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

  private static String kindOf(String thread, List<Kind> kinds) {
    return kinds.stream()
        .filter(kind -> kind.threads.matcher(thread).matches())
        .findFirst()
        .orElseThrow()
        .name;
  }

  /** A table of the CPU seconds used since {@code start}, divided by {@code per}. */
  String since(ThreadCpu start, List<Kind> kinds, double per, String unit)
      throws IOException, InterruptedException {
    Map<String, String> names = names();
    Map<String, Double> byKind = new LinkedHashMap<>();
    kinds.forEach(kind -> byKind.put(kind.name, 0.0));
    seconds.forEach((id, value) ->
        byKind.merge(
            kindOf(names.getOrDefault(id, ""), kinds),
            value - start.seconds.getOrDefault(id, 0.0),
            Double::sum));
    StringBuilder table = new StringBuilder();
    byKind.forEach((kind, value) ->
        table.append(String.format(Locale.ROOT, "    %-42s %6.2f %s%n", kind, value / per, unit)));
    return table.toString();
  }
}
