package io.rafttsdb.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Path;

/** What a script has printed, and how it has ended. */
record Bash(int exitCode, String output) {

  /** The script finds the checkout in {@code $TOP}. */
  static Bash run(Path directory, String script) throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder("bash", "-euc", script);
    builder.environment().keySet().removeIf(name -> name.startsWith("GIT_")); // as in a hook
    builder.environment().put("TOP", Path.of("..").toAbsolutePath().toString());
    Process process = builder.directory(directory.toFile()).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Bash(process.waitFor(), output);
  }
}
