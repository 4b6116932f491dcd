package io.rafttsdb.cli.diagnosis;

import io.rafttsdb.cli.command.Answer;
import io.rafttsdb.cli.command.ClusterClient;
import io.rafttsdb.cli.command.CommandConsole;
import io.rafttsdb.cli.terminal.Humanize;
import io.rafttsdb.node.text.JsonRecords;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/** Output that the commands for diagnosis share. */
final class Shown {

  private Shown() {}

  static String time(double seconds) {
    return seconds < 1
        ? Math.round(seconds * 1000) + " ms"
        : Humanize.duration(Duration.ofSeconds(Math.round(seconds)));
  }

  static String orDash(String text) {
    return text.isEmpty() ? "-" : text;
  }

  static String oneLine(String text) {
    return text.replaceAll("\\s*\\R\\s*", " ");
  }

  static void silentNodes(List<String> names, CommandConsole console) {
    if (!names.isEmpty()) {
      console.say("warning: this lacks the nodes that did not answer: " + String.join(", ", names));
    }
  }

  /** Fetches a report, and prints it as it came or for people. */
  static <T> T report(
      CommandConsole console,
      ClusterClient.Request request,
      Class<T> type,
      boolean isJson,
      Consumer<T> print)
      throws IOException, InterruptedException {
    Answer answer = request.send();
    if (answer.statusCode() != 200) {
      throw new IOException("says: " + answer.readable());
    }
    T report = JsonRecords.read(answer.body(), type);
    if (isJson) {
      console.out().println(answer.body());
    } else {
      print.accept(report);
    }
    return report;
  }
}
