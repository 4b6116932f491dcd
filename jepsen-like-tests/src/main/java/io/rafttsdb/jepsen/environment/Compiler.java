package io.rafttsdb.jepsen.environment;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;

final class Compiler {

  private Compiler() {}

  /**
   * Compiles a C source from this package's resources into a directory and returns the output file.
   */
  static Path compile(String source, Path directory, String result, String... options)
      throws IOException {
    Path copy = directory.resolve(source);
    try (InputStream in = Compiler.class.getResourceAsStream(source)) {
      if (in == null) {
        throw new IOException("no resource " + source);
      }
      Files.copy(in, copy, StandardCopyOption.REPLACE_EXISTING);
    }
    Path compiled = directory.resolve(result);
    List<String> command = new ArrayList<>(List.of("cc", "-O2", "-o", compiled.toString()));
    command.addAll(List.of(options));
    command.add(copy.toString());
    Shell.run("", command);
    return compiled;
  }
}
