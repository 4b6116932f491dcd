package io.rafttsdb.raft;

import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.storage.model.Settings;
import io.rafttsdb.storage.model.Settings.SettingsChange;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The record of the settings that a node's flags and file named at its last start
 * (docs/format/configured.md). It tells a value that the operator has just changed from one that
 * {@code raft-tsdb settings} has made obsolete.
 */
final class ConfiguredSettings {
  private static final Logger LOG = LoggerFactory.getLogger(ConfiguredSettings.class);

  private static final String FILE_NAME = "configured";
  private static final int MAGIC = 0x52544353; // RTCS
  private static final int VERSION = 1;
  private static final int CHECKSUM_OFFSET = 40;
  private static final int LENGTH = 44;
  private static final long NOT_NAMED = -1;

  private ConfiguredSettings() {}

  /** The configured values that are to replace the present settings of a single node. */
  static SettingsChange toAdopt(
      SettingsChange configured, Optional<SettingsChange> recorded, Settings present) {
    return recorded
        .map(earlier -> changed(configured, earlier))
        .orElseGet(() -> withoutShorterRetention(configured, present))
        .differingFrom(present);
  }

  private static SettingsChange changed(SettingsChange now, SettingsChange earlier) {
    return new SettingsChange(
        changed(now.outOfOrderWindowMs(), earlier.outOfOrderWindowMs()),
        changed(now.retentionMs(), earlier.retentionMs()),
        changed(now.retentionBytes(), earlier.retentionBytes()),
        changed(now.rangeFactor(), earlier.rangeFactor()));
  }

  private static <T> @Nullable T changed(@Nullable T now, @Nullable T earlier) {
    return Objects.equals(now, earlier) ? null : now;
  }

  private static SettingsChange withoutShorterRetention(SettingsChange now, Settings present) {
    return new SettingsChange(
        now.outOfOrderWindowMs(),
        unlessBelow(now.retentionMs(), present.retentionMs()),
        unlessBelow(now.retentionBytes(), present.retentionBytes()),
        now.rangeFactor());
  }

  private static @Nullable Long unlessBelow(@Nullable Long value, long present) {
    return value == null || value < present ? null : value;
  }

  /** Empty if there is no record, or if it can't be read. */
  static Optional<SettingsChange> read(Path directory) {
    Path file = directory.resolve(FILE_NAME);
    try {
      return Files.exists(file) ? Optional.of(decode(Files.readAllBytes(file))) : Optional.empty();
    } catch (IOException e) {
      LOG.warn("{} can't be read and will be written again: {}", file, e.getMessage());
      return Optional.empty();
    }
  }

  private static SettingsChange decode(byte[] content) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(content);
    if (content.length != LENGTH || bytes.getInt() != MAGIC || bytes.getInt() != VERSION) {
      throw new IOException("expected " + LENGTH + " bytes of version " + VERSION);
    }
    if (bytes.getInt(CHECKSUM_OFFSET) != checksum(content)) {
      throw new IOException("its checksum is wrong");
    }
    Long windowMs = value(bytes);
    Long retentionMs = value(bytes);
    Long retentionBytes = value(bytes);
    Long factor = value(bytes);
    return new SettingsChange(
        windowMs, retentionMs, retentionBytes, factor == null ? null : factor.intValue());
  }

  private static @Nullable Long value(ByteBuffer bytes) {
    long value = bytes.getLong();
    return value == NOT_NAMED ? null : value;
  }

  /** Durably replaces the record. */
  static void write(Path directory, SettingsChange configured) throws IOException {
    byte[] content = new byte[LENGTH];
    ByteBuffer bytes = ByteBuffer.wrap(content).putInt(MAGIC).putInt(VERSION);
    put(bytes, configured.outOfOrderWindowMs());
    put(bytes, configured.retentionMs());
    put(bytes, configured.retentionBytes());
    put(bytes, configured.rangeFactor());
    bytes.putInt(checksum(content));
    DurableFiles.replace(
        directory.resolve(FILE_NAME), directory.resolve(FILE_NAME + ".tmp"), content);
  }

  private static void put(ByteBuffer bytes, @Nullable Number value) {
    bytes.putLong(value == null ? NOT_NAMED : value.longValue());
  }

  private static int checksum(byte[] content) {
    CRC32C crc = new CRC32C();
    crc.update(content, 0, CHECKSUM_OFFSET);
    return (int) crc.getValue();
  }
}
