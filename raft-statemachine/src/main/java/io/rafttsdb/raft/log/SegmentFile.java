package io.rafttsdb.raft.log;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * One file of Ratis's segmented log, known by its name.
 *
 * @param endIndex of the last entry; {@link #OPEN} while it is being written
 */
record SegmentFile(Path path, long startIndex, long endIndex) {

  static final long OPEN = -1;

  // Named as org.apache.ratis.server.raftlog.segmented.LogSegmentStartEnd does.
  private static final Pattern CLOSED_NAME = Pattern.compile("log_(\\d{1,18})-(\\d{1,18})");
  private static final Pattern OPEN_NAME = Pattern.compile("log_inprogress_(\\d{1,18})");

  /** Names that Ratis never writes but would read as an open segment; usually a copy of one. */
  private static final Pattern FOREIGN_NAME = Pattern.compile("log_inprogress_\\d+\\..*");

  boolean isOpen() {
    return endIndex == OPEN;
  }

  /** Files that Ratis would read as segments, though it did not write them. */
  static List<Path> listForeign(Path directory) throws IOException {
    return files(directory).stream()
        .filter(path -> FOREIGN_NAME.matcher(String.valueOf(path.getFileName())).matches())
        .toList();
  }

  private static List<Path> files(Path directory) throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> paths = Files.list(directory)) {
      return paths.toList();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }

  /** The segments of a log directory in order; none where it does not exist. */
  static List<SegmentFile> list(Path directory) throws IOException {
    List<SegmentFile> segments = new ArrayList<>();
    for (Path path : files(directory)) {
      String name = String.valueOf(path.getFileName());
      Matcher closed = CLOSED_NAME.matcher(name);
      Matcher open = OPEN_NAME.matcher(name);
      if (closed.matches()) {
        segments.add(
            new SegmentFile(
                path, Long.parseLong(closed.group(1)), Long.parseLong(closed.group(2))));
      } else if (open.matches()) {
        segments.add(new SegmentFile(path, Long.parseLong(open.group(1)), OPEN));
      }
    }
    segments.sort(Comparator.comparingLong(SegmentFile::startIndex));
    return segments;
  }
}
