package io.rafttsdb.fuzz;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The program behind {@code node/fuzz}, which explains the options. */
@Command(name = "node/fuzz")
final class Fuzz implements Callable<Integer> {

  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(30);
  private static final int FAILED = 1;
  private static final int USAGE = 2;

  @Option(names = "--minutes")
  private double minutes = 10;

  @Option(names = "--jobs")
  private int jobs = Runtime.getRuntime().availableProcessors();

  @Option(names = "--timeout")
  private int timeoutSeconds = 10;

  /** With 0, Jazzer draws one. */
  @Option(names = "--seed")
  private int seed;

  @Option(names = "--out")
  private Path out = Path.of(System.getProperty("raft-tsdb.home", "."), "node/target/fuzz");

  @Option(names = "--replay")
  private @Nullable Path replay;

  @Parameters(paramLabel = "TARGET")
  private List<String> targets = new ArrayList<>();

  private final List<FuzzRun> running = new CopyOnWriteArrayList<>();

  public static void main(String[] arguments) {
    Runtime.getRuntime().addShutdownHook(new Thread(Fuzz::stopFuzzers));
    System.exit(
        new CommandLine(new Fuzz())
            .setParameterExceptionHandler((e, _) -> usage(String.valueOf(e.getMessage())))
            .execute(arguments));
  }

  private static void stopFuzzers() {
    ProcessHandle.current().children().forEach(ProcessHandle::destroyForcibly);
  }

  private static int usage(String problem) {
    System.err.println("node/fuzz: " + problem + "; see node/fuzz --help");
    return USAGE;
  }

  @Override
  public Integer call() throws Exception {
    Duration duration = Duration.ofSeconds(Math.round(minutes * 60));
    if (!duration.isPositive() || jobs < 1 || timeoutSeconds < 1) {
      return usage("--minutes, --jobs and --timeout must be above 0");
    }
    for (String target : targets) {
      if (!Targets.names().contains(target)) {
        return usage("unknown target " + target);
      }
    }
    if (replay != null) {
      return replay(replay);
    }
    List<String> names = targets.isEmpty() ? Targets.names() : targets;
    List<FuzzRun> runs = names.stream().distinct().map(name -> new FuzzRun(name, out)).toList();
    print(
        "Targets: %d, %d at a time, %s each. The corpus and the logs are in %s",
        runs.size(), Math.min(jobs, runs.size()), clock(duration), out);
    fuzz(runs, duration);
    return report(runs);
  }

  private int replay(Path input) throws Exception {
    if (targets.size() != 1 || !Files.isRegularFile(input)) {
      return usage("--replay needs an existing file and one target");
    }
    boolean isAccepted = Targets.create(targets.getFirst()).run(Files.readAllBytes(input));
    print("No finding: the input is %s.", isAccepted ? "accepted" : "refused, wholly or in part");
    return 0;
  }

  private void fuzz(List<FuzzRun> runs, Duration duration) throws Exception {
    long startNanos = System.nanoTime();
    ExecutorService pool = Executors.newFixedThreadPool(jobs);
    List<Future<?>> results = new ArrayList<>();
    for (FuzzRun run : runs) {
      results.add(
          pool.submit(() -> {
            running.add(run);
            try {
              run.run(duration, Duration.ofSeconds(timeoutSeconds), seed);
            } finally {
              running.remove(run);
            }
            progress(run, "ended", startNanos);
            return run;
          }));
    }
    pool.shutdown();
    while (!pool.awaitTermination(PROGRESS_INTERVAL.toSeconds(), TimeUnit.SECONDS)) {
      for (FuzzRun run : running) {
        progress(run, "running", startNanos);
      }
    }
    for (Future<?> result : results) {
      result.get();
    }
  }

  private static void progress(FuzzRun run, String state, long startNanos) throws IOException {
    print(
        "%6s  %-14s  %-7s  executions %,d, edges %,d, findings %d",
        clock(Duration.ofNanos(System.nanoTime() - startNanos)),
        run.name(),
        state,
        run.output().executions(),
        run.output().edges(),
        run.findings().size());
  }

  private static int report(List<FuzzRun> runs) throws IOException {
    List<String> problems = new ArrayList<>();
    int failed = 0;
    print("%n%-14s %13s %14s %9s", "target", "executions", "edges covered", "findings");
    for (FuzzRun run : runs) {
      List<Path> findings = run.findings();
      print(
          "%-14s %,13d %,14d %9d",
          run.name(), run.output().executions(), run.output().edges(), findings.size());
      if (!findings.isEmpty() || !run.isComplete()) {
        failed++;
        String what = findings.isEmpty() ? ": the fuzzer failed" : " has findings";
        problems.add(run.name() + what + "; see " + run.log());
        findings.forEach(file -> problems.add("  node/fuzz --replay " + file + " " + run.name()));
      }
    }
    print("");
    problems.forEach(System.out::println);
    print("%d passed, %d failed", runs.size() - failed, failed);
    return failed == 0 ? 0 : FAILED;
  }

  private static String clock(Duration time) {
    return String.format(Locale.ROOT, "%d:%02d", time.toMinutes(), time.toSecondsPart());
  }

  @SuppressWarnings("AnnotateFormatMethod") // the annotation is not on the class path
  private static void print(String format, Object... arguments) {
    System.out.println(String.format(Locale.ROOT, format, arguments));
  }
}
