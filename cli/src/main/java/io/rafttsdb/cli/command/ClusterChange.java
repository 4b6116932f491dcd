package io.rafttsdb.cli.command;

import static java.net.HttpURLConnection.HTTP_ACCEPTED;
import static java.net.HttpURLConnection.HTTP_OK;

import java.io.IOException;
import java.net.http.HttpClient;

/** Follows a change of the cluster that takes time, such as adding a node. */
public final class ClusterChange {

  private ClusterChange() {}

  /**
   * Repeats the request as long as the node answers 202, and prints each new progress message.
   * Returns the exit code.
   */
  public static int await(ClusterClient.Request request, CommandConsole console)
      throws IOException, InterruptedException {
    String printed = "";
    try (HttpClient http = request.newHttpClient()) {
      while (true) {
        Answer answer = request.send(http);
        String text = answer.readable();
        if (answer.statusCode() != HTTP_ACCEPTED) {
          boolean isDone = answer.statusCode() == HTTP_OK;
          console.say(isDone ? text : "not done: " + text);
          ClusterOptions.secretHint(text).ifPresent(console.err()::println);
          return isDone ? ExitCode.OK : ExitCode.NOT_DONE;
        }
        if (!text.equals(printed)) {
          console.say(text);
          printed = text;
        }
      }
    }
  }
}
