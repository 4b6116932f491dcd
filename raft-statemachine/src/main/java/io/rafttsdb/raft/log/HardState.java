package io.rafttsdb.raft.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Properties;
import java.util.zip.CRC32C;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/**
 * Ratis's files beside the log, as org.apache.ratis.server.storage reads them: one with the node's
 * term and vote, and one with the members. We add a checksum to the first (docs/format/vote.md).
 */
public final class HardState {

  static final String FILE_NAME = "raft-meta";
  static final String MEMBERS_FILE_NAME = "raft-meta.conf";

  /** Equals no member's id, so that the node votes for nobody in that term. */
  private static final String FORGOTTEN_VOTE = "unknown";

  /**
   * Ratis and release 0.4.0 ignore this key, and write the file without it. It sorts before the
   * others, so a truncated file does not pass for one of theirs.
   */
  private static final String CHECKSUM_KEY = "crc";

  private HardState() {}

  static boolean isIn(Path directory) {
    return Files.exists(directory.resolve(FILE_NAME));
  }

  /** The node's term; empty if the file is missing or damaged. */
  public static OptionalLong term(Path directory) throws IOException {
    if (!isIn(directory)) {
      return OptionalLong.empty();
    }
    Properties values = new Properties();
    try (InputStream in = Files.newInputStream(directory.resolve(FILE_NAME))) {
      values.load(in);
      long term = Long.parseLong(values.getProperty("term", ""));
      String vote = values.getProperty("votedFor");
      String stored = values.getProperty(CHECKSUM_KEY);
      boolean isIntact = vote != null && (stored == null || stored.equals(checksum(term, vote)));
      return isIntact ? OptionalLong.of(term) : OptionalLong.empty();
    } catch (IllegalArgumentException damaged) {
      return OptionalLong.empty();
    }
  }

  private static String checksum(long term, String vote) {
    CRC32C crc = new CRC32C();
    crc.update((term + " " + vote).getBytes(UTF_8));
    return HexFormat.of().toHexDigits((int) crc.getValue());
  }

  static boolean hasMembers(Path directory) {
    return Files.exists(directory.resolve(MEMBERS_FILE_NAME));
  }

  /**
   * The last applied configuration entry, which may have been purged from the log; empty if the
   * file is missing or holds no such entry.
   */
  public static Optional<LogEntryProto> members(Path directory) throws IOException {
    if (!hasMembers(directory)) {
      return Optional.empty();
    }
    try {
      byte[] bytes = Files.readAllBytes(directory.resolve(MEMBERS_FILE_NAME));
      return Optional.of(LogEntryProto.parseFrom(bytes))
          .filter(entry -> entry.getConfigurationEntry().getPeersCount() > 0);
    } catch (InvalidProtocolBufferException damaged) {
      return Optional.empty();
    }
  }

  /** Replaces the file of members. */
  public static void writeMembers(Path directory, LogEntryProto entry) throws IOException {
    DurableFiles.replace(
        directory.resolve(MEMBERS_FILE_NAME),
        directory.resolve(FILE_NAME + ".new"),
        entry.toByteArray());
  }

  /** Creates a group's directory and starts it at a term in which this node has not voted. */
  public static void begin(Path directory, long term) throws IOException {
    Files.createDirectories(directory);
    write(directory, term, "");
    for (Path above = directory; above != null; above = above.getParent()) {
      DurableFiles.force(above);
      if (above.endsWith("raft")) {
        break;
      }
    }
  }

  /** Moves on to a term in which this node may have voted. */
  static void raise(Path directory, long term) throws IOException {
    write(directory, term, FORGOTTEN_VOTE);
  }

  /** Durably, or not at all. An empty vote is none. */
  public static void write(Path directory, long term, String vote) throws IOException {
    Properties values = new Properties();
    values.setProperty("term", Long.toString(term));
    values.setProperty("votedFor", vote);
    values.setProperty(CHECKSUM_KEY, checksum(term, vote));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    values.store(bytes, null);
    DurableFiles.replace(
        directory.resolve(FILE_NAME), directory.resolve(FILE_NAME + ".tmp"), bytes.toByteArray());
  }
}
