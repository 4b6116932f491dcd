package io.rafttsdb.node.diagnosis;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.node.usage.MetricReads;
import io.rafttsdb.raft.log.DurableFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The file {@code .reads} (docs/format/reads.md).
 *
 * @param closedIn the start of the node at whose end it was written; empty if the node ran on
 * @param members the ids of the cluster's members, as last seen
 */
public record ReadsFile(String closedIn, List<String> members, MetricReads.Image reads) {

  /** The dot makes every release take a directory with only this file for an empty one. */
  public static final String NAME = ".reads";

  private static final int MAGIC = 0x52545244; // "RTRD"
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 2 * Integer.BYTES;

  /** A character that takes two bytes in the record takes at most six in JSON. */
  static final int BYTES_MAX = 3 * MetricReads.BYTES_MAX;

  static ReadsFile read(Path directory) throws IOException {
    Path file = directory.resolve(NAME);
    long size = Files.size(file);
    if (size < HEADER_BYTES + Integer.BYTES || size > BYTES_MAX) {
      throw new IOException("it has " + size + " bytes");
    }
    ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(file));
    int end = bytes.limit() - Integer.BYTES;
    if (bytes.getInt() != MAGIC || bytes.getInt(end) != crc(bytes.array(), end)) {
      throw new IOException("it is damaged");
    }
    int version = bytes.getInt();
    if (version != VERSION) {
      throw new IOException("it has version " + version + ", expected " + VERSION);
    }
    return JsonRecords.read(Arrays.copyOfRange(bytes.array(), HEADER_BYTES, end), ReadsFile.class);
  }

  void write(Path directory) throws IOException {
    byte[] json = JsonRecords.toLine(this).getBytes(UTF_8);
    ByteBuffer bytes = ByteBuffer.allocate(HEADER_BYTES + json.length + Integer.BYTES);
    bytes.putInt(MAGIC).putInt(VERSION).put(json);
    bytes.putInt(crc(bytes.array(), bytes.position()));
    DurableFiles.replace(directory.resolve(NAME), directory.resolve(NAME + ".tmp"), bytes.array());
  }

  private static int crc(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }
}
