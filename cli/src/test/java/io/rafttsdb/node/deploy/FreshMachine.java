package io.rafttsdb.node.deploy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A home directory with a checkout, and a PATH without Java, Maven or conda. Its JDKs and Mavens
 * are scripts that print how they were called. Its launcher wants Java 99, so that it passes over
 * the real JDKs in places like /usr/lib/jvm.
 */
final class FreshMachine implements AutoCloseable {

  static final Duration RUN_MAX = Duration.ofMinutes(1);

  private static final String PROGRAMS =
      "bash cp curl dirname env find grep gzip head ln mkdir mv readlink rm sed sha256sum"
          + " sha512sum shasum sleep tail tar";

  private final Path home;
  private final Map<String, String> environment = new HashMap<>();
  private final List<Process> started = new ArrayList<>();

  record Run(Process process, Path outFile, Path errFile) {

    Run exitsWith(int code) throws Exception {
      assertThat(process.waitFor(RUN_MAX)).as("it ends: %s", err()).isTrue();
      assertThat(process.exitValue()).as("exit code after: %s", err()).isEqualTo(code);
      return this;
    }

    String out() throws IOException {
      return Files.readString(outFile);
    }

    String err() throws IOException {
      return Files.readString(errFile);
    }
  }

  FreshMachine(Path home, ToolMirror mirror) throws IOException {
    this.home = home;
    String launcher = Files.readString(DeployFiles.TOP.resolve("raft-tsdb"));
    executable(path("checkout/raft-tsdb"), launcher.replace("JAVA_FEATURE=25", "JAVA_FEATURE=99"));
    Files.createDirectory(path("checkout/.mvn"));
    for (String script : List.of(".mvn/tools", ".mvn/test-report")) {
      Files.copy(DeployFiles.TOP.resolve(script), path("checkout/" + script));
    }
    Files.createFile(path("checkout/pom.xml"));
    script(path("bin/uname"), "echo Linux x86_64");
    for (String program : PROGRAMS.split(" ", -1)) {
      install(program);
    }
    set("HOME", home);
    set("PATH", path("bin"));
    set("RAFT_TSDB_TEMURIN_URL", mirror.url() + "/temurin");
    set("RAFT_TSDB_MAVEN_URL", mirror.url() + "/maven/");
  }

  Path path(String belowHome) {
    return home.resolve(belowHome);
  }

  void set(String variable, Object value) {
    environment.put(variable, value.toString());
  }

  /** Puts a program of the real machine on the PATH, if that has it. */
  void install(String program) throws IOException {
    Optional<Path> real =
        Stream.of(System.getenv().getOrDefault("PATH", "").split(":", -1))
            .map(directory -> Path.of(directory, program).toAbsolutePath())
            .filter(Files::isExecutable)
            .findFirst();
    if (real.isPresent()) {
      Files.createSymbolicLink(path("bin/" + program), real.get());
    }
  }

  boolean has(String program) {
    return Files.exists(path("bin/" + program));
  }

  /** Starts the launcher in the home directory, outside the checkout. */
  Run launch(String... arguments) throws IOException {
    Path out = path(started.size() + ".out");
    Path err = path(started.size() + ".err");
    ProcessBuilder builder = new ProcessBuilder(path("checkout/raft-tsdb").toString());
    builder.command().addAll(List.of(arguments));
    builder.environment().clear();
    builder.environment().putAll(environment);
    builder.directory(home.toFile()).redirectOutput(out.toFile()).redirectError(err.toFile());
    started.add(builder.start());
    return new Run(started.getLast(), out, err);
  }

  static void writeJre(Path directory) throws IOException {
    script(directory.resolve("bin/java"), "echo \"$0 $*\"");
    Files.writeString(directory.resolve("release"), "JAVA_VERSION=\"99.0.1\"\n");
  }

  static void writeJdk(Path directory) throws IOException {
    writeJre(directory);
    script(directory.resolve("bin/javac"), "");
  }

  static void writeMaven(Path directory, String version) throws IOException {
    script(
        directory.resolve("bin/mvn"),
        """
        [ -x "$JAVA_HOME/bin/java" ] || exit 1
        case $* in
          *--version) echo 'Apache Maven VERSION'; exit ;;
          *' package '*) mkdir -p cli/target/lib; : >cli/target/lib/raft-tsdb.jar ;;
        esac
        printf '%s\\n' "$(pwd -P)" "$JAVA_HOME" "$(command -v java)" "$(command -v mvn)" "$@"
        exit "${MAVEN_EXIT:-0}"
        """
            .replace("VERSION", version));
  }

  static void script(Path file, String body) throws IOException {
    executable(file, "#!/bin/sh\n" + body + "\n");
  }

  private static void executable(Path file, String text) throws IOException {
    Files.createDirectories(file.resolve("..").normalize());
    assertThat(Files.writeString(file, text).toFile().setExecutable(true)).isTrue();
  }

  @Override
  public void close() throws IOException {
    started.forEach(Process::destroy);
    // JUnit warns of each link that leads out of a temporary directory.
    try (Stream<Path> programs = Files.list(path("bin"))) {
      for (Path program : programs.toList()) {
        Files.delete(program);
      }
    }
  }
}
