package io.rafttsdb.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;

/** Asks the JVM which files and directories it has synced to disk. */
public final class ForcedFiles {

  private ForcedFiles() {}

  /** Those that any thread forced while the action ran, by their names at that moment. */
  public static List<Path> during(Callable<?> action) throws Exception {
    try (Recording recording = new Recording()) {
      recording.enable("jdk.FileForce").withoutThreshold().withoutStackTrace();
      recording.start();
      var _ = action.call();
      recording.stop();
      return pathsIn(recording);
    }
  }

  private static List<Path> pathsIn(Recording recording) throws IOException {
    Path events = Files.createTempFile("forced", ".jfr");
    try {
      recording.dump(events);
      return RecordingFile.readAllEvents(events).stream()
          .map(event -> Path.of(event.getString("path")))
          .toList();
    } finally {
      Files.delete(events);
    }
  }
}
