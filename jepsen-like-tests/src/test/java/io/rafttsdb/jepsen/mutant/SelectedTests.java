package io.rafttsdb.jepsen.mutant;

import io.rafttsdb.jepsen.EarlierProgram;
import java.lang.reflect.Method;
import java.net.BindException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.platform.engine.CancellationToken;
import org.junit.platform.engine.DiscoverySelector;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherExecutionRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** The program of a {@link DetectorProcess}: runs tests until one fails. */
final class SelectedTests implements TestExecutionListener {

  static final int ALL_PASSED = 0;
  static final int ONE_FAILED = 10;
  static final int DID_NOT_RUN = 11;
  static final int NO_HISTORY = 12;

  private final CancellationToken rest = CancellationToken.create();
  private int passed;
  private int failed;
  private boolean lacksHistory;

  /** What is made before tests, or cleared away after them, may fail for many reasons. */
  private boolean surroundingsFailed;

  private SelectedTests() {}

  /**
   * Runs tests.
   *
   * @param tests each as {@code CLASS#METHOD}; a method with parameters is named without them
   */
  public static void main(String[] tests) throws ClassNotFoundException {
    System.exit(new SelectedTests().run(List.of(tests)));
  }

  private int run(List<String> tests) throws ClassNotFoundException {
    List<DiscoverySelector> selected = new ArrayList<>();
    for (String test : tests) {
      selected.add(selector(test));
    }
    LauncherDiscoveryRequest discovery =
        LauncherDiscoveryRequestBuilder.request().selectors(selected).build();
    LauncherFactory.create()
        .execute(
            LauncherExecutionRequestBuilder.request(discovery)
                .cancellationToken(rest)
                .listeners(this)
                .build());
    if (failed > 0) {
      return ONE_FAILED;
    }
    if (lacksHistory) {
      return NO_HISTORY;
    }
    return passed > 0 && !surroundingsFailed ? ALL_PASSED : DID_NOT_RUN;
  }

  private static DiscoverySelector selector(String test) throws ClassNotFoundException {
    int end = test.indexOf('#');
    Class<?> type = Class.forName(test.substring(0, end));
    Method method =
        Arrays.stream(type.getDeclaredMethods())
            .filter(each -> each.getName().equals(test.substring(end + 1)))
            .findFirst()
            .orElseThrow(() -> new IllegalArgumentException("there is no test " + test));
    return DiscoverySelectors.selectMethod(type, method);
  }

  /** A class that does not load, or a port that is taken, says nothing about the mistake. */
  private static boolean isAccident(Throwable failure) {
    return failure instanceof LinkageError
        || failure instanceof BindException
        || (failure.getCause() != null && isAccident(failure.getCause()));
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      boolean isDetection = test.isTest() && !isAccident(result.getThrowable().orElseThrow());
      failed += isDetection ? 1 : 0;
      surroundingsFailed |= !isDetection;
      System.out.println("FAILED: " + test.getDisplayName());
      result.getThrowable().ifPresent(Throwable::printStackTrace);
      rest.cancel();
    } else if (test.isTest() && result.getStatus() == TestExecutionResult.Status.SUCCESSFUL) {
      passed++;
    } else if (result.getThrowable().orElse(null) instanceof EarlierProgram.NoHistory) {
      lacksHistory = true;
    }
  }
}
