package io.rafttsdb.node.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.StringTokenizer;

/** Reads the small text files of the kernel. */
record ProcFiles(Path root) {

  /** Enough for a machine with hundreds of cores; the rest of a longer file is ignored. */
  private static final int BYTES_MAX = 1 << 20;

  /** The lines of a file; empty if it can't be read. */
  List<String> lines(String name) {
    try (InputStream in = Files.newInputStream(root.resolve(name))) {
      return new String(in.readNBytes(BYTES_MAX), UTF_8).lines().toList();
    } catch (IOException e) {
      return List.of(); // not Linux, or no permission
    }
  }

  /** The fields of each line of a file that has at least so many. */
  List<String[]> rows(String name, int fieldsMin) {
    List<String[]> rows = new ArrayList<>();
    for (String line : lines(name)) {
      String[] row = fields(line);
      if (row.length >= fieldsMin) {
        rows.add(row);
      }
    }
    return rows;
  }

  /** The number after a line's first words; empty if there is no such line or number. */
  OptionalDouble numberAfter(String name, String words) {
    return lines(name).stream()
        .filter(line -> line.startsWith(words))
        .mapToDouble(line -> number(fields(line.substring(words.length()))[0]))
        .filter(Double::isFinite)
        .findFirst();
  }

  /** The number of entries in a directory; 0 if it can't be read. */
  long count(String name) {
    try (var files = Files.list(root.resolve(name))) {
      return files.count();
    } catch (IOException e) {
      return 0;
    }
  }

  /** Splits at white space, without compiling a pattern for each of hundreds of lines. */
  static String[] fields(String line) {
    StringTokenizer words = new StringTokenizer(line);
    String[] fields = new String[words.countTokens()];
    for (int i = 0; i < fields.length; i++) {
      fields[i] = words.nextToken();
    }
    return fields.length == 0 ? new String[] {""} : fields;
  }

  /** Parses a decimal number; NaN if the text is not one. */
  static double number(String text) {
    try {
      return Double.parseDouble(text);
    } catch (NumberFormatException e) {
      return Double.NaN;
    }
  }
}
