package io.rafttsdb.storage.snapshot;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.api.BlockFile;
import io.rafttsdb.storage.api.RemoteShard;
import io.rafttsdb.storage.file.CorruptFile;
import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.model.Ulid;
import io.rafttsdb.storage.shard.ShardState;
import io.rafttsdb.storage.shard.part.BlockFiles;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * What a snapshot directory holds (docs/format/snapshot.md): the state after exactly one entry,
 * whose term and index it has.
 *
 * @param stateHash in hexadecimal digits, equal on every replica at this index
 * @param files those that belong to no block, each once; the image of the engine is among them
 * @param blocks each once
 * @param members of the cluster as of that entry, as Ratis names them
 */
public record SnapshotManifest(
    UUID clusterId,
    long term,
    long index,
    String stateHash,
    List<SnapshotFile> files,
    List<SnapshotBlock> blocks,
    List<String> members) {

  public static final String FILE_NAME = "manifest";

  private static final int MAGIC = 0x5254534d; // RTSM
  private static final int VERSION = 2;
  private static final int TEXT_BYTES_MAX = 0xffff;
  private static final int BYTES_MIN = 12;
  private static final int BYTES_MAX = RemoteShard.MANIFEST_BYTES_MAX;

  public SnapshotManifest {
    if (term < 0 || index < 0) {
      throw new IllegalArgumentException("invalid snapshot term " + term + ", index " + index);
    }
    files = List.copyOf(files);
    blocks = List.copyOf(blocks);
    members = List.copyOf(members);
    Set<Object> names = new HashSet<>();
    files.forEach(file -> requireNew(names, file.path()));
    blocks.forEach(block -> requireNew(names, block.ulid()));
    if (!names.contains(ShardState.IMAGE_NAME)) {
      throw new IllegalArgumentException(
          "the snapshot is missing the file " + ShardState.IMAGE_NAME);
    }
  }

  private static void requireNew(Set<Object> names, Object name) {
    if (!names.add(name)) {
      throw new IllegalArgumentException("the snapshot lists " + name + " twice");
    }
  }

  public String name() {
    return term + "_" + index;
  }

  /** Size of the image, the only file written for this snapshot; the others are links. */
  public long writtenBytes() {
    return file(ShardState.IMAGE_NAME).map(SnapshotFile::sizeBytes).orElse(0L);
  }

  public Optional<SnapshotFile> file(String path) {
    return files.stream().filter(file -> file.path().equals(path)).findFirst();
  }

  public SnapshotManifest withBlocks(List<SnapshotBlock> others) {
    return new SnapshotManifest(clusterId, term, index, stateHash, files, others, members);
  }

  public Optional<SnapshotBlock> block(Ulid ulid) {
    return blocks.stream().filter(block -> block.ulid().equals(ulid)).findFirst();
  }

  /** Throws {@link IOException} rather than return bytes that could not be read again. */
  public byte[] encode() throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    write(out);
    out.writeInt(crc(bytes.toByteArray(), bytes.size()));
    checkWritable("a snapshot manifest", bytes.size(), BYTES_MAX);
    return bytes.toByteArray();
  }

  private static void checkWritable(String what, int bytes, int bytesMax) throws IOException {
    if (bytes > bytesMax) {
      throw new IOException(
          "can't write " + what + " of " + bytes + " bytes: the limit is " + bytesMax);
    }
  }

  private void write(DataOutputStream out) throws IOException {
    out.writeInt(MAGIC);
    out.writeInt(VERSION);
    out.writeLong(clusterId.getMostSignificantBits());
    out.writeLong(clusterId.getLeastSignificantBits());
    out.writeLong(term);
    out.writeLong(index);
    writeBytes(out, HexFormat.of().parseHex(stateHash));
    out.writeInt(files.size());
    for (SnapshotFile file : files) {
      writeBytes(out, file.path().getBytes(UTF_8));
      out.writeLong(file.sizeBytes());
      out.writeInt(file.crc());
    }
    out.writeInt(blocks.size());
    for (SnapshotBlock block : blocks) {
      out.writeLong(block.ulid().high());
      out.writeLong(block.ulid().low());
      out.write(block.checksum().toBytes());
      out.writeInt(block.files().size());
      for (BlockFile file : block.files()) {
        writeBytes(out, file.name().getBytes(UTF_8));
        out.writeLong(file.sizeBytes());
      }
    }
    out.writeShort(members.size());
    for (String member : members) {
      writeBytes(out, member.getBytes(UTF_8));
    }
  }

  /** Throws {@link IOException} if the bytes are damaged or of another version. */
  public static SnapshotManifest decode(byte[] bytes) throws IOException {
    return decode(bytes, Path.of(FILE_NAME));
  }

  private static SnapshotManifest decode(byte[] bytes, Path file) throws IOException {
    if (bytes.length < BYTES_MIN) {
      throw new IOException("the snapshot manifest is truncated: only " + bytes.length + " bytes");
    }
    int bodyEnd = bytes.length - Integer.BYTES;
    int expected = ByteBuffer.wrap(bytes).getInt(bodyEnd);
    int found = crc(bytes, bodyEnd);
    if (expected != found) {
      throw new IOException(
          "snapshot manifest checksum mismatch: expected " + expected + ", found " + found);
    }
    DataInputStream in =
        new DataInputStream(new ByteArrayInputStream(Arrays.copyOf(bytes, bodyEnd)));
    if (in.readInt() != MAGIC) {
      throw new IOException("invalid snapshot manifest: it does not begin with RTSM");
    }
    CorruptFile.checkVersion(file, Integer.BYTES, VERSION, Integer.toUnsignedLong(in.readInt()));
    try {
      SnapshotManifest manifest = read(in);
      if (in.available() > 0) {
        throw new IOException("the snapshot manifest has " + in.available() + " trailing bytes");
      }
      return manifest;
    } catch (IllegalArgumentException e) {
      throw new IOException("invalid snapshot manifest: " + e.getMessage(), e);
    }
  }

  private static SnapshotManifest read(DataInputStream in) throws IOException {
    UUID clusterId = new UUID(in.readLong(), in.readLong());
    long term = in.readLong();
    long index = in.readLong();
    String stateHash = HexFormat.of().formatHex(readBytes(in));
    List<SnapshotFile> files = new ArrayList<>();
    for (int left = count(in); left > 0; left--) {
      files.add(new SnapshotFile(readText(in), in.readLong(), in.readInt()));
    }
    List<SnapshotBlock> blocks = new ArrayList<>();
    for (int left = count(in); left > 0; left--) {
      blocks.add(readBlock(in));
    }
    List<String> members = new ArrayList<>();
    for (int left = in.readUnsignedShort(); left > 0; left--) {
      members.add(readText(in));
    }
    return new SnapshotManifest(clusterId, term, index, stateHash, files, blocks, members);
  }

  private static SnapshotBlock readBlock(DataInputStream in) throws IOException {
    Ulid ulid = new Ulid(in.readLong(), in.readLong());
    byte[] checksum = new byte[Digest.BYTES];
    in.readFully(checksum);
    List<BlockFile> files = new ArrayList<>();
    for (int left = count(in); left > 0; left--) {
      files.add(new BlockFile(readText(in), in.readLong()));
    }
    return new SnapshotBlock(ulid, Digest.of(checksum), files);
  }

  /** Reads an element count, which can't exceed the remaining bytes. */
  private static int count(DataInputStream in) throws IOException {
    int count = in.readInt();
    if (count < 0 || count > in.available()) {
      throw new IOException(count + " elements in " + in.available() + " bytes");
    }
    return count;
  }

  private static int crc(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }

  private static void writeBytes(DataOutputStream out, byte[] bytes) throws IOException {
    checkWritable("a string", bytes.length, TEXT_BYTES_MAX);
    out.writeShort(bytes.length);
    out.write(bytes);
  }

  private static String readText(DataInputStream in) throws IOException {
    return new String(readBytes(in), UTF_8);
  }

  private static byte[] readBytes(DataInputStream in) throws IOException {
    byte[] bytes = new byte[in.readUnsignedShort()];
    in.readFully(bytes);
    return bytes;
  }

  static SnapshotManifest read(Path directory) throws IOException {
    Path file = directory.resolve(FILE_NAME);
    if (Files.size(file) > BYTES_MAX) {
      throw new IOException(
          file + " has " + Files.size(file) + " bytes, which exceeds the limit of " + BYTES_MAX);
    }
    try {
      return decode(Files.readAllBytes(file), file);
    } catch (CorruptFile e) {
      throw e; // names the file, and its type tells a format of another release from damage
    } catch (IOException e) {
      throw new IOException(file + ": " + e.getMessage(), e);
    }
  }

  /** A block's files below {@code blocks/<ULID>/}, and the checksum that replicas compare. */
  public record SnapshotBlock(Ulid ulid, Digest checksum, List<BlockFile> files) {

    public static final String DIRECTORY = "blocks";

    public SnapshotBlock {
      files = List.copyOf(files);
    }

    public Path directory(Path snapshot) {
      return snapshot.resolve(DIRECTORY).resolve(ulid.toString());
    }

    public long sizeBytes() {
      return BlockFiles.countedBytes(files);
    }

    /** Checks names and sizes. Bytes are checked when the block is opened, read or scrubbed. */
    public void check(Path snapshot) throws IOException {
      Path directory = directory(snapshot);
      List<BlockFile> found = BlockFiles.of(directory);
      if (!found.equals(files)) {
        throw new IOException(directory + " has " + found + ", expected " + files);
      }
    }
  }

  /** A file that belongs to no block: its path below the snapshot with slashes, and its CRC32C. */
  public record SnapshotFile(String path, long sizeBytes, int crc) {
    private static final Pattern PATH = Pattern.compile("[a-z0-9_-]{1,64}(/[a-z0-9_-]{1,64}){0,3}");

    public SnapshotFile {
      if (!isPath(path)) {
        throw new IllegalArgumentException(
            String.format(
                Locale.ROOT,
                "invalid snapshot file path \"%s\", expected up to four components of"
                    + " lowercase letters and digits",
                path));
      }
      if (sizeBytes < 0) {
        throw new IllegalArgumentException(
            "snapshot file " + path + " has an invalid size of " + sizeBytes + " bytes");
      }
    }

    /** Whether a text is a valid path; a valid one can't escape the snapshot's directory. */
    static boolean isPath(String text) {
      return PATH.matcher(text).matches()
          && !text.equals(SnapshotManifest.FILE_NAME)
          && !(text + "/").startsWith(SnapshotBlock.DIRECTORY + "/");
    }

    public static SnapshotFile of(Path snapshot, String path) throws IOException {
      Path file = snapshot.resolve(path);
      return new SnapshotFile(path, Files.size(file), checksum(file));
    }

    public void check(Path snapshot) throws IOException {
      Path file = snapshot.resolve(path);
      long found = Files.size(file);
      if (found != sizeBytes) {
        throw new IOException(file + " has " + found + " bytes, expected " + sizeBytes);
      }
      int foundCrc = checksum(file);
      if (foundCrc != crc) {
        throw new IOException(file + " has checksum " + foundCrc + ", expected " + crc);
      }
    }

    public static int checksum(Path file) throws IOException {
      CRC32C crc = new CRC32C();
      byte[] buffer = new byte[1 << 18];
      try (var in = Files.newInputStream(file)) {
        for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
          crc.update(buffer, 0, read);
        }
      }
      return (int) crc.getValue();
    }
  }
}
