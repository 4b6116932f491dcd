package io.rafttsdb.jepsen;

import io.rafttsdb.testing.LiveFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Locates the Raft log segments and the commit mark of a shard in a node's data directory. */
public record RaftLogFiles(Path data, int shard) {

  private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");
  private static final String COMMIT_MARK = "commit-mark";
  private static final int MARK_INDEX_OFFSET = 16;

  /** Of the first shard. */
  public RaftLogFiles(Path data) {
    this(data, 0);
  }

  /** Index of the first entry that the log still has. */
  public long firstIndex() throws IOException {
    return firstIndex(
        segments().stream()
            .findFirst()
            .orElseThrow(() -> new IOException("no log segment in " + data)));
  }

  /** Index of the last entry that a stopped node has. */
  public long lastIndex() throws IOException {
    RaftLogFile last = readChecked(segments().getLast());
    return firstIndex(last.path()) + last.records().size() - 1;
  }

  /** Reads a stopped node's segment. Only the log's uncommitted end may be incomplete. */
  public RaftLogFile readChecked(Path segment) throws IOException {
    RaftLogFile log = RaftLogFile.read(segment);
    long next = firstIndex(segment) + log.records().size();
    if (!log.isWhole() && (!isOpen(segment) || next <= commitMark())) {
      throw new IOException(segment + " is damaged at entry " + next);
    }
    return log;
  }

  private static boolean isOpen(Path file) {
    return file.getFileName().toString().startsWith("log_inprogress_");
  }

  /** All segments, oldest first. */
  public List<Path> segments() throws IOException {
    return files().stream()
        .filter(file -> SEGMENT.matcher(file.getFileName().toString()).matches())
        .sorted(Comparator.comparingLong(RaftLogFiles::firstIndex))
        .toList();
  }

  private static long firstIndex(Path segment) {
    Matcher name = SEGMENT.matcher(segment.getFileName().toString());
    return name.matches() ? Long.parseLong(name.group(1)) : -1;
  }

  /** The segment that was written to last. */
  public Path openSegment() throws IOException {
    return files().stream()
        .filter(RaftLogFiles::isOpen)
        .max(Comparator.comparing(Path::toString))
        .orElseThrow(() -> new IOException("no open log segment in " + data));
  }

  /** Empty if the node was killed between two segments, before a first record, or within one. */
  public Optional<RaftLogFile> openSegmentWithWholeRecords() throws IOException {
    if (segments().stream().noneMatch(RaftLogFiles::isOpen)) {
      return Optional.empty();
    }
    return Optional.of(readChecked(openSegment()))
        .filter(log -> log.isWhole() && !log.records().isEmpty());
  }

  /** The commit index that the node has persisted, or -1 if there is none yet. */
  public long commitMark() throws IOException {
    for (Path file : files()) {
      if (file.endsWith(COMMIT_MARK)) {
        return ByteBuffer.wrap(Files.readAllBytes(file)).getLong(MARK_INDEX_OFFSET);
      }
    }
    return -1;
  }

  public Path commitMarkFile() {
    return data.resolve("shard-" + shard).resolve(COMMIT_MARK);
  }

  private List<Path> files() throws IOException {
    Path directory = data.resolve("shard-" + shard);
    return Files.exists(data) && !Files.exists(directory) ? List.of() : LiveFiles.below(directory);
  }
}
