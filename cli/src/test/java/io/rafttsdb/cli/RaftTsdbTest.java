package io.rafttsdb.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.rafttsdb.cli.command.ExitCode;
import io.rafttsdb.testing.Integration;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** What the program says of itself, and of what it does not understand. */
@Integration
final class RaftTsdbTest {

  @ParameterizedTest
  @ValueSource(strings = {"", "demo", "server"})
  void helpShowsExamples(String command) {
    Program.Run run = command.isEmpty() ? Program.run("--help") : Program.run(command, "--help");

    assertThat(run.exitCode()).isZero();
    assertThat(run.err()).isEmpty();
    assertThat(run.out().lines().filter(line -> line.contains("  raft-tsdb ")))
        .as("examples on a line each")
        .hasSizeGreaterThanOrEqualTo(3);
    assertThat(run.out())
        .startsWith("Usage: raft-tsdb " + command)
        .containsSubsequence("Examples:", "  raft-tsdb " + command);
  }

  /** An example that the program would refuse is worse than none. */
  @Test
  void everyExampleIsACommandLine() {
    CommandLine program = RaftTsdb.commandLine();
    Stream<CommandLine> all =
        Stream.concat(Stream.of(program), program.getSubcommands().values().stream());
    List<String> examples =
        all.flatMap(command -> Stream.of(command.getCommandSpec().usageMessage().footer()))
            .peek(line -> assertThat(line).hasSizeLessThan(80))
            .map(line -> line.strip().split(" {2,}", 2)[0])
            .toList();

    assertThat(examples).hasSizeGreaterThanOrEqualTo(10);
    for (String example : examples) {
      List<String> words = wordsOf(example);
      assertThat(words.getFirst()).isEqualTo("raft-tsdb");
      assertThat(Program.parse(words.subList(1, words.size())).commandSpec().qualifiedName() + " ")
          .startsWith("raft-tsdb " + words.get(1) + " ");
    }
  }

  /** As a shell divides a line, where single quotes hold a word together. */
  private static List<String> wordsOf(String line) {
    return Pattern.compile("(?:'[^']*'|[^ '])+")
        .matcher(line)
        .results()
        .map(word -> word.group().replace("'", ""))
        .toList();
  }

  @Test
  void serverHelpListsEveryExitCode() {
    assertThat(Program.parse(List.of("server")).commandSpec())
        .satisfies(spec ->
            assertThat(spec.usageMessage().exitCodeList().keySet())
                .containsExactly(
                    "" + ExitCode.OK,
                    "" + ExitCode.DEFECT,
                    "" + ExitCode.USAGE,
                    "" + ExitCode.START_REFUSED,
                    "" + ExitCode.FAILED,
                    "" + ExitCode.DISK_FULL));
  }

  @ParameterizedTest
  @ValueSource(strings = {"version", "--version", "demo --version", "server --version"})
  void versionNamesTheProgram(String arguments) {
    Program.Run run = Program.run(arguments.split(" ", -1));

    assertThat(run.exitCode()).isZero();
    assertThat(run.out()).startsWith("raft-tsdb ");
  }

  /** Bash itself completes: what may follow a word stands in its variable COMPREPLY. */
  @Test
  void completionIsAScriptThatCompletes(@TempDir Path directory) throws Exception {
    Path script =
        Files.writeString(directory.resolve("raft-tsdb"), Program.run("completion").out());
    String ask =
        "source \"$1\"; COMP_WORDS=(raft-tsdb que); COMP_CWORD=1; _complete_raft-tsdb; "
            + "echo \"${COMPREPLY[@]}\"; COMP_WORDS=(raft-tsdb query --ste); COMP_CWORD=2; "
            + "_complete_raft-tsdb; echo \"${COMPREPLY[@]}\"";
    Process bash =
        new ProcessBuilder("bash", "-c", ask, "bash", script.toString())
            .redirectError(ProcessBuilder.Redirect.DISCARD) // bash: no terminal completes here
            .start();
    String out = new String(bash.getInputStream().readAllBytes(), UTF_8);
    assertThat(bash.waitFor()).as(out).isZero();
    assertThat(out.lines().map(String::strip)).containsExactly("queries query", "--step");
  }

  /** Nobody finds an error above the help of all options; and a mistake is no defect. */
  @Test
  void everyCommandReportsAUsageErrorFirstAndPointsToHelp() {
    for (String command : RaftTsdb.commandLine().getSubcommands().keySet()) {
      Program.Run run = Program.run(command, "--no-such-option");
      assertThat(run.exitCode()).as(command).isEqualTo(ExitCode.USAGE);
      assertThat(run.err().lines().toList())
          .hasSizeLessThanOrEqualTo(3)
          .endsWith("Help: raft-tsdb " + command + " --help")
          .first()
          .matches(line -> line.contains("--no-such-option") || line.startsWith("Missing "));
    }
  }

  static Stream<Arguments> mistakes() {
    return Stream.of(
        Arguments.of("Missing required parameter: 'EXPRESSION'", List.of("query")),
        Arguments.of("the argument EXPRESSION is empty", List.of("query", "")),
        Arguments.of("'b' is an unexpected argument", List.of("query", "a", "b")),
        Arguments.of(
            "expected a node address such as http://HOST", List.of("query", "up", "--url", "9090")),
        Arguments.of("only once", List.of("query", "up", "--url", "a", "--url", "b")),
        Arguments.of("\"soon\" is not a duration", List.of("query", "up", "--last", "soon")),
        Arguments.of("--exact requires --csv", List.of("query", "up", "--exact")),
        Arguments.of("the option --from is empty", List.of("restore", "--from", "")),
        Arguments.of("expected NAME=VALUE, got 'a'", List.of("settings", "a")),
        Arguments.of("expected NAME=VALUE, got =5", List.of("settings", "=5")),
        Arguments.of("a is given twice, the second", List.of("settings", "a=1", "a=2")),
        Arguments.of(
            "--write-path: expected a path such as", List.of("bench", "--write-path", "a b")),
        Arguments.of(
            "'--time-zone': 'Mars/Base': Unknown time-zone ID: Mars/Base",
            List.of("import", "a", "--time-zone", "Mars/Base")),
        Arguments.of("'latin9x' is not known", List.of("import", "a", "--encoding", "latin9x")),
        Arguments.of("There is no command 'serve'", List.of("serve", "--help")),
        Arguments.of("There is no command 'serve'", List.of("help", "serve")),
        Arguments.of("There is no command 'lod'", List.of("rules", "lod", "--help")),
        Arguments.of("There is no command 'up'", List.of("up")),
        Arguments.of("There is no option '--lst'", List.of("query", "up", "--lst", "5m")),
        Arguments.of("'--url' before the command", List.of("--url", "a", "status")));
  }

  @ParameterizedTest
  @MethodSource("mistakes")
  void aUsageErrorNamesItsCause(String cause, List<String> words) {
    Program.Run run = Program.run(words.toArray(String[]::new));
    assertThat(run.err().lines().findFirst().orElse("")).contains(cause);
    assertThat(run.err()).containsPattern("\nHelp: raft-tsdb .*--help\n$");
    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void withoutACommandItAsksWhich() {
    Program.Run run = Program.run();

    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("Which command?", "raft-tsdb demo", "raft-tsdb --help");
    assertThat(run.err().lines()).hasSizeLessThanOrEqualTo(20);
  }

  @ParameterizedTest
  @ValueSource(strings = {"./raft-tsdb", "/opt/raft-tsdb/raft-tsdb"})
  void hintsNameTheProgramAsItWasCalled(String name) {
    System.setProperty("rafttsdb.command", name);
    try {
      assertThat(Program.run().err()).contains("\n  " + name + " demo ");
      assertThat(Program.run("query", "--help").out())
          .startsWith("Usage: " + name + " query ")
          .contains(
              "\n  " + name + " query --csv --start 2026-01-01T00:00:00Z --last 2d --step 1h");
      assertThat(Program.run("query").err()).endsWith("Help: " + name + " query --help\n");
      assertThat(Program.run("completion").out()).isEqualTo(completion());
    } finally {
      System.clearProperty("rafttsdb.command");
    }
  }

  /** Of the name on the PATH, which is what the shell completes. */
  private static String completion() {
    String before = System.clearProperty("rafttsdb.command");
    try {
      return Program.run("completion").out();
    } finally {
      System.setProperty("rafttsdb.command", before);
    }
  }

  @Test
  void anUnknownCommandIsRefused() {
    Program.Run run = Program.run("serve");

    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains("'serve'", "server");
  }

  @ParameterizedTest
  @ValueSource(strings = {"server --storage.tsdb.pth=x", "demo --nods 3", "--verbose"})
  void anUnknownOptionIsRefusedByName(String arguments) {
    String[] words = arguments.split(" ", -1);
    Program.Run run = Program.run(words);

    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains(words[words.length == 1 ? 0 : 1]);
    assertThat(run.out()).isEmpty();
  }

  @Test
  void helpIsACommandToo() {
    assertThat(Program.run("help")).isEqualTo(Program.run("--help"));
    assertThat(Program.run("help", "rules", "load"))
        .isEqualTo(Program.run("rules", "load", "--help"));
  }

  @ParameterizedTest
  @CsvSource({
    "--config.file=prometheus.yml, remote_write:",
    "server --config.file prometheus.yml, does not scrape",
    "server --web.external-url=x, raft-tsdb settings external_url=",
    "server --web.enable-lifecycle --log.level=debug, RAFT_TSDB_LOG_LEVEL",
    "server --no-storage.tsdb.wal-compression, leave it out",
    "server --rules.alert.resend-delay=1m, leave it out",
    "--storage.tsdb.path=x, raft-tsdb server --storage.tsdb.path"
  })
  void aPrometheusFlagIsRefusedWithWhatReplacesIt(String arguments, String advice) {
    Program.Run run = Program.run(arguments.split(" ", -1));

    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains(advice).doesNotContain("Possible solutions");
  }
}
