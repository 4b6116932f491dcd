package io.rafttsdb.raft.settings;

import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.storage.api.Setting;
import io.rafttsdb.storage.api.Settings;
import io.rafttsdb.storage.api.Settings.SettingsChange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The record of the value that a node's flags and file last named for each setting
 * (docs/format/configured.md). It tells a value that the operator has just changed from one that
 * {@code raft-tsdb settings} has made obsolete.
 *
 * @param values one for each of {@link #RECORDED}
 */
public record ConfiguredSettings(List<Long> values) {
  private static final Logger LOG = LoggerFactory.getLogger(ConfiguredSettings.class);

  private static final String FILE_NAME = "configured";
  private static final int MAGIC = 0x52544353; // RTCS
  private static final int VERSION = 1;
  private static final int CHECKSUM_OFFSET = 40;
  private static final int LENGTH = 44;

  private static final List<Setting<? extends Number>> RECORDED =
      List.of(
          Settings.OUT_OF_ORDER_WINDOW,
          Settings.RETENTION_TIME,
          Settings.RETENTION_SIZE,
          Settings.RANGE_FACTOR);

  /** No start has named the setting. */
  private static final long NOT_NAMED = -1;

  /** A start of which there is no record may have named it. */
  private static final long UNKNOWN = -2;

  /** The setting comes from another node or cluster, and this directory has seen no start since. */
  private static final long INHERITED = -3;

  /** For the directory of a founder, whose configuration gives the first settings. */
  public static final ConfiguredSettings NEW = all(NOT_NAMED);

  /** For a directory that was recovered, or that joins a cluster. */
  public static final ConfiguredSettings OF_OTHERS = all(INHERITED);

  private static ConfiguredSettings all(long value) {
    return new ConfiguredSettings(Collections.nCopies(RECORDED.size(), value));
  }

  /**
   * A value that differs from the one that an earlier start has named.
   *
   * @param from empty if none is recorded
   * @param isCertain false if a start before the record began may have named the same value
   */
  public record Edit(Setting<?> setting, String from, String to, boolean isCertain) {
    public SettingsChange change() {
      return new SettingsChange(Map.of(setting.name(), to));
    }
  }

  /** What was edited since the start that this record is of. */
  public List<Edit> editsIn(SettingsChange configured) {
    List<Edit> edits = new ArrayList<>();
    for (int i = 0; i < RECORDED.size(); i++) {
      Number now = configured.get(RECORDED.get(i));
      long earlier = values.get(i);
      if (now != null && now.longValue() != earlier && earlier != INHERITED) {
        String from = earlier < 0 ? "" : Long.toString(earlier);
        edits.add(new Edit(RECORDED.get(i), from, now.toString(), earlier != UNKNOWN));
      }
    }
    return edits;
  }

  /** The record after a start. A flag that is left out and comes back later has not changed. */
  public ConfiguredSettings after(SettingsChange configured) {
    return new ConfiguredSettings(
        IntStream.range(0, RECORDED.size())
            .mapToObj(i -> latest(configured.get(RECORDED.get(i)), values.get(i)))
            .toList());
  }

  private static long latest(@Nullable Number now, long earlier) {
    if (now != null) {
      return now.longValue();
    }
    return earlier == INHERITED ? UNKNOWN : earlier;
  }

  /** {@link #OF_OTHERS} if there is no record, or if it can't be read: no edit can be told. */
  public static ConfiguredSettings read(Path directory) {
    Path file = directory.resolve(FILE_NAME);
    try {
      return Files.exists(file) ? decode(Files.readAllBytes(file)) : OF_OTHERS;
    } catch (IOException e) {
      LOG.warn("{} can't be read and will be written again: {}", file, e.getMessage());
      return OF_OTHERS;
    }
  }

  private static ConfiguredSettings decode(byte[] content) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(content);
    if (content.length != LENGTH || bytes.getInt() != MAGIC || bytes.getInt() != VERSION) {
      throw new IOException("expected " + LENGTH + " bytes of version " + VERSION);
    }
    if (bytes.getInt(CHECKSUM_OFFSET) != checksum(content)) {
      throw new IOException("checksum mismatch");
    }
    return new ConfiguredSettings(RECORDED.stream().map(_ -> bytes.getLong()).toList());
  }

  /** Durably replaces the record. */
  public void write(Path directory) throws IOException {
    byte[] content = new byte[LENGTH];
    ByteBuffer bytes = ByteBuffer.wrap(content).putInt(MAGIC).putInt(VERSION);
    values.forEach(bytes::putLong);
    bytes.putInt(checksum(content));
    DurableFiles.replace(
        directory.resolve(FILE_NAME), directory.resolve(FILE_NAME + ".tmp"), content);
  }

  private static int checksum(byte[] content) {
    CRC32C crc = new CRC32C();
    crc.update(content, 0, CHECKSUM_OFFSET);
    return (int) crc.getValue();
  }
}
