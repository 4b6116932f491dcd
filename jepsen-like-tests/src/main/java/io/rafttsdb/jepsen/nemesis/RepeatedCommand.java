package io.rafttsdb.jepsen.nemesis;

import io.rafttsdb.jepsen.NodeProcess;
import java.io.IOException;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Repeats a change of members in the background until it is done, and prints each new answer. */
final class RepeatedCommand implements AutoCloseable {

  private static final Duration DONE_MAX = Duration.ofMinutes(6);
  private static final long PAUSE_MS = 300;

  /** A refusal too, since a fault may have stopped the majority that the change needs. */
  private static final Set<Integer> REPEATED = Set.of(202, 409, 503);

  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private final Future<?> result;

  /** Asks the nodes in turn. */
  RepeatedCommand(List<NodeProcess> nodes, String method, String path) {
    Scene.note(method + " " + path);
    result = thread.submit(() -> repeat(nodes, method, path));
  }

  private static void repeat(List<NodeProcess> nodes, String method, String path) {
    long endNs = System.nanoTime() + DONE_MAX.toNanos();
    Set<String> printed = new HashSet<>();
    String last = "none";
    for (int i = 0; System.nanoTime() - endNs < 0; i++) {
      try {
        HttpResponse<String> answer =
            nodes.get(i % nodes.size()).request(method, "/api/v1/cluster/" + path);
        int status = answer.statusCode();
        last = status + " " + answer.body().strip();
        if (printed.add(status + last.replaceAll("\\d", ""))) {
          Scene.note("  " + last);
        }
        // A removal whose answer was lost finds no member the next time.
        if (status == 200 || (status == 404 && method.equals("DELETE"))) {
          return;
        }
        if (!REPEATED.contains(status)) {
          break;
        }
      } catch (IOException e) {
        // That node is down or cut off, so the next one is asked.
      }
      Scene.pause(PAUSE_MS);
    }
    throw new AssertionError(method + " " + path + " is not done; its last answer: " + last);
  }

  /** Throws if the command has failed, or has taken too long. */
  boolean isDone() {
    Future.State state = result.state();
    if (state == Future.State.FAILED) {
      throw new AssertionError(result.exceptionNow().getMessage(), result.exceptionNow());
    }
    return state == Future.State.SUCCESS;
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
