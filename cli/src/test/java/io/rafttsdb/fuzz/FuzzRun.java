package io.rafttsdb.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Fuzzes one target in a JVM of its own, with all files in one directory. */
final class FuzzRun {

  /** So small an input must never need this much heap. */
  private static final int INPUT_BYTES_MAX = 16 << 10;

  private static final int HEAP_MIB = 256;

  /** The heap, the JVM, and libFuzzer's copy of the corpus. */
  private static final int RESIDENT_MIB = 2048;

  /** A run goes on after an exception, until it has seen this many different ones. */
  private static final int FINDINGS_MAX = 10;

  /** For the start of the JVM and the corpus of earlier runs. Then the process is killed. */
  private static final Duration GRACE = Duration.ofMinutes(10);

  private final String name;
  private final Path directory;
  private final Path corpus;
  private final Path findings;
  private final FuzzerOutput output = new FuzzerOutput();
  private volatile int exitCode = -1;

  FuzzRun(String name, Path out) {
    this.name = name;
    this.directory = out.resolve(name).toAbsolutePath().normalize();
    this.corpus = directory.resolve("corpus");
    this.findings = directory.resolve("findings");
  }

  void run(Duration duration, Duration perInput, int seed) throws Exception {
    prepare();
    Process jazzer =
        new ProcessBuilder(command(duration, perInput, seed))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    CompletableFuture.delayedExecutor(duration.plus(GRACE).toSeconds(), TimeUnit.SECONDS)
        .execute(jazzer::destroyForcibly);
    try (BufferedReader lines = jazzer.inputReader(UTF_8);
        PrintWriter log = new PrintWriter(Files.newBufferedWriter(log()), true)) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        log.println(line);
        output.add(line);
      }
      exitCode = jazzer.waitFor();
    } finally {
      jazzer.destroyForcibly();
    }
  }

  /** Earlier findings join the corpus, so each is reported again until it is fixed. */
  private void prepare() throws Exception {
    Files.createDirectories(corpus);
    Files.createDirectories(findings);
    for (Path finding : findings()) {
      Files.move(finding, corpus.resolve(finding.getFileName()), REPLACE_EXISTING);
    }
    FuzzTarget target = Targets.create(name);
    List<byte[]> seeds = target.seeds();
    for (int i = 0; i < seeds.size(); i++) {
      Files.write(corpus.resolve("seed-" + i), seeds.get(i));
    }
    HexFormat escaped = HexFormat.of().withPrefix("\\x");
    Files.write(
        directory.resolve("dictionary"),
        Stream.concat(Stream.of("__name__"), target.dictionary().stream())
            .map(word -> '"' + escaped.formatHex(word.getBytes(UTF_8)) + '"')
            .toList());
  }

  private List<String> command(Duration duration, Duration perInput, int seed) {
    return List.of(
        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
        "-ea",
        "-Xmx" + HEAP_MIB + "m",
        "-XX:+UseSerialGC",
        "-XX:-OmitStackTraceInFastThrow", // Jazzer tells findings apart by their stack traces
        "-XX:+UnlockDiagnosticVMOptions",
        "-XX:-ReduceAllocationMerges", // as in the launcher
        "-XX:+EnableDynamicAgentLoading",
        "--enable-native-access=ALL-UNNAMED",
        "--sun-misc-unsafe-memory-access=allow",
        "-D" + JazzerEntry.TARGET_PROPERTY + "=" + name,
        "-cp",
        System.getProperty("java.class.path"),
        "com.code_intelligence.jazzer.Jazzer",
        "--target_class=" + JazzerEntry.class.getName(),
        "--instrumentation_includes=io.rafttsdb.**",
        "--instrumentation_excludes=io.rafttsdb.fuzz.**",
        "--custom_hook_includes=io.rafttsdb.**", // else every library is instrumented too
        "--keep_going=" + FINDINGS_MAX,
        "-max_total_time=" + duration.toSeconds(),
        "-timeout=" + perInput.toSeconds(),
        "-seed=" + seed,
        "-rss_limit_mb=" + RESIDENT_MIB,
        "-max_len=" + INPUT_BYTES_MAX,
        "-dict=dictionary",
        "-artifact_prefix=" + findings + "/",
        "-print_final_stats=1",
        corpus.toString());
  }

  String name() {
    return name;
  }

  Path log() {
    return directory.resolve("log");
  }

  FuzzerOutput output() {
    return output;
  }

  /** The inputs that threw, took too long or needed too much memory. */
  List<Path> findings() throws IOException {
    if (!Files.isDirectory(findings)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(findings)) {
      return files.sorted().toList();
    }
  }

  /** Whether Jazzer ran inputs until its time was over. */
  boolean isComplete() {
    return exitCode == 0 && output.executions() > 0;
  }
}
