package io.rafttsdb.raft.settings;

import io.rafttsdb.command.CommandCodec;
import io.rafttsdb.command.LogCommand;
import io.rafttsdb.command.UnknownFormat;
import io.rafttsdb.raft.log.DurableFiles;
import io.rafttsdb.storage.api.Settings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A copy of a shard's settings beside its snapshots (docs/format/configured.md). They decide which
 * labels a series gets, so a recovery that lacks the snapshots or log entries needs them too.
 *
 * @param index a log entry after which the shard had these settings
 */
public record SettingsCopy(long index, Settings settings) {

  private static final String FILE_NAME = "settings";

  /** More than any log entry. */
  private static final int BYTES_MAX = 16 << 20;

  public void write(Path directory) throws IOException {
    byte[] entry = CommandCodec.encode(new LogCommand.Configure(settings));
    byte[] content = new byte[Long.BYTES + entry.length + Integer.BYTES];
    ByteBuffer.wrap(content).putLong(index).put(entry).putInt(checksum(content));
    DurableFiles.replace(
        directory.resolve(FILE_NAME), directory.resolve(FILE_NAME + ".tmp"), content);
  }

  /** Null if there is none, or if it can't be read. */
  public static @Nullable SettingsCopy read(Path directory) {
    Path file = directory.resolve(FILE_NAME);
    try {
      if (Files.size(file) <= Long.BYTES + Integer.BYTES || Files.size(file) > BYTES_MAX) {
        return null;
      }
      byte[] content = Files.readAllBytes(file);
      int end = content.length - Integer.BYTES;
      byte[] entry = Arrays.copyOfRange(content, Long.BYTES, end);
      return ByteBuffer.wrap(content).getInt(end) == checksum(content)
              && CommandCodec.decode(entry) instanceof LogCommand.Configure(Settings settings)
          ? new SettingsCopy(ByteBuffer.wrap(content).getLong(), settings)
          : null;
    } catch (IOException | UnknownFormat e) {
      return null;
    }
  }

  /** Of all but the file's last four bytes, which hold it. */
  private static int checksum(byte[] content) {
    CRC32C crc = new CRC32C();
    crc.update(content, 0, content.length - Integer.BYTES);
    return (int) crc.getValue();
  }
}
