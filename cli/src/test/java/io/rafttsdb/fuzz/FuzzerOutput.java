package io.rafttsdb.fuzz;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The figures in the lines that libFuzzer prints. One thread adds lines, any thread reads. */
final class FuzzerOutput {

  private static final Pattern STATUS = Pattern.compile("#(\\d+)\\s+\\w+\\s+cov: (\\d+) .*");
  private static final Pattern TOTAL = Pattern.compile("stat::number_of_executed_units: (\\d+)");

  private volatile long executions;
  private volatile long edges;

  void add(String line) {
    Matcher status = STATUS.matcher(line);
    Matcher total = TOTAL.matcher(line);
    if (status.matches()) {
      executions = Long.parseLong(status.group(1));
      edges = Long.parseLong(status.group(2));
    } else if (total.matches()) {
      executions = Long.parseLong(total.group(1));
    }
  }

  long executions() {
    return executions;
  }

  /** The edges of the control flow that some input has reached. */
  long edges() {
    return edges;
  }
}
