package io.rafttsdb.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/** Prints why a test was skipped, and the command that repeats one that failed. */
public final class ConsoleReport implements TestExecutionListener {

  private static final Pattern SEEDED = Pattern.compile(Seeds.NAME_PREFIX + "(\\d+)");
  private static final Pattern PLAIN_WORD = Pattern.compile("[\\w./,:-]+");

  /** They name what tests compare with. {@code .ci/setup} sets them, and a user's shell may not. */
  private static final List<String> VARIABLES =
      List.of("PROMETHEUS_HOME", "VICTORIAMETRICS_HOME", "MIXINS_HOME", "SEAWEEDFS_HOME");

  private final Properties properties;
  private final Map<String, String> environment;
  private final Consumer<String> console;

  /** The cases of a parameterized test would repeat their line. */
  private final Set<String> printed = new HashSet<>();

  private @Nullable TestPlan plan;

  /** For JUnit's service loader. It bypasses {@code System.err}, which Maven sends to a file. */
  public ConsoleReport() {
    this(
        (Properties) System.getProperties().clone(),
        System.getenv(),
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, UTF_8)::println);
    // A misspelt value must end the run, and not select the default tests.
    var _ = Scope.current();
    var _ = Seeds.first();
  }

  ConsoleReport(Properties properties, Map<String, String> environment, Consumer<String> console) {
    this.properties = properties;
    this.environment = environment;
    this.console = console;
  }

  @Override
  public void testPlanExecutionStarted(TestPlan started) {
    plan = started;
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    print("Skipped " + selector(test) + ": " + reason.replace("Assumption failed: ", ""));
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    switch (result.getStatus()) {
      case SUCCESSFUL -> {}
      case ABORTED ->
          executionSkipped(
              test, result.getThrowable().map(Throwable::getMessage).orElse("it gives no reason"));
      case FAILED -> print("A test failed. To repeat it: " + command(test));
    }
  }

  private synchronized void print(String line) {
    if (printed.add(line)) {
      console.accept(line);
    }
  }

  private String command(TestIdentifier test) {
    Map<String, String> options = new TreeMap<>();
    for (String name : properties.stringPropertyNames()) {
      if (name.startsWith("test.") || name.startsWith("rafttsdb.")) {
        options.put(name, properties.getProperty(name));
      }
    }
    options.put("test", selector(test));
    Matcher seeded = SEEDED.matcher(test.getDisplayName());
    if (seeded.matches()) {
      options.put(Seeds.PROPERTY, seeded.group(1) + ".." + seeded.group(1));
    }
    StringBuilder command = new StringBuilder();
    for (String name : VARIABLES) {
      String value = environment.get(name);
      if (value != null) {
        command.append(name).append('=').append(quoted(value)).append(' ');
      }
    }
    command.append("./raft-tsdb test");
    String module = options.remove("test.module");
    if (module != null) {
      command.append(" -pl :").append(module).append(" -am");
    }
    options.forEach(
        (name, value) -> command.append(" -D").append(name).append('=').append(quoted(value)));
    return command.toString();
  }

  /** The test as {@code -Dtest} takes it, or else the nearest container that can be named. */
  private String selector(TestIdentifier test) {
    TestIdentifier parent = plan == null ? null : plan.getParent(test).orElse(null);
    if (parent == null) {
      return "*Test";
    }
    return switch (test.getSource().orElse(null)) {
      // Other engines than Jupiter, such as ArchUnit's, run only whole top-level classes.
      case MethodSource method when isJupiter(test) ->
          method.getClassName() + "#" + method.getMethodName();
      case ClassSource type when isJupiter(test) || parent.getParentId().isEmpty() ->
          type.getClassName();
      case null, default -> selector(parent);
    };
  }

  private static boolean isJupiter(TestIdentifier test) {
    return test.getUniqueIdObject().getEngineId().orElse("").equals("junit-jupiter");
  }

  private static String quoted(String value) {
    return PLAIN_WORD.matcher(value).matches() ? value : "'" + value.replace("'", "'\\''") + "'";
  }
}
