package io.rafttsdb.storage.manifest;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.rafttsdb.storage.manifest.BlockFacts.Digest;
import io.rafttsdb.storage.manifest.Manifest.BlockDelete;
import io.rafttsdb.storage.manifest.Manifest.OrderedCompaction;
import io.rafttsdb.storage.manifest.ManifestPart.Origin;
import io.rafttsdb.storage.manifest.ManifestPart.Parent;
import io.rafttsdb.storage.model.Matcher;
import io.rafttsdb.storage.model.Ulid;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** The binary form of a manifest (docs/format/manifest.md); canonical, as the state hash needs. */
public final class ManifestCodec {

  public static final int VERSION = 1;

  /** In the order of their codes, from 0. */
  private static final List<Origin> ORIGINS =
      List.of(Origin.HEAD, Origin.OUT_OF_ORDER, Origin.COMPACTION, Origin.IMPORT);

  private static final List<Matcher.Type> TYPES =
      List.of(
          Matcher.Type.EQUAL, Matcher.Type.NOT_EQUAL, Matcher.Type.REGEX, Matcher.Type.NOT_REGEX);

  private static final int WITHOUT_FACTS = 0;
  private static final int WITH_FACTS = 1;
  private static final int PART_BYTES_MIN = 40;

  private ManifestCodec() {}

  public static byte[] encode(Manifest manifest) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (DataOutputStream out = new DataOutputStream(bytes)) {
      out.writeByte(VERSION);
      out.writeLong(manifest.lastDelete());
      out.writeInt(manifest.parts().size());
      for (ManifestPart part : manifest.parts()) {
        encode(part, out);
      }
      out.writeInt(manifest.compactions().size());
      for (OrderedCompaction compaction : manifest.compactions()) {
        encode(compaction.result(), out);
        encode(compaction.sources(), out);
        out.writeLong(compaction.bakedDelete());
      }
      encodeDeletes(manifest.deletes(), out);
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory", e);
    }
    return bytes.toByteArray();
  }

  private static void encode(ManifestPart part, DataOutputStream out) throws IOException {
    encode(part.ulid(), out);
    out.writeByte(ORIGINS.indexOf(part.origin()));
    out.writeLong(part.minMs());
    out.writeLong(part.endMs());
    out.writeInt(part.level());
    encode(part.sources(), out);
    out.writeLong(part.bakedDelete());
    out.writeInt(part.parents().size());
    for (Parent parent : part.parents()) {
      encode(parent.ulid(), out);
      encodeDeletes(parent.carriedOut(), out);
    }
    BlockFacts facts = part.facts();
    if (facts == null) {
      out.writeByte(WITHOUT_FACTS);
    } else {
      out.writeByte(WITH_FACTS);
      out.write(facts.checksum().toBytes());
      out.writeLong(facts.sizeBytes());
      out.writeLong(facts.series());
      out.writeLong(facts.chunks());
      out.writeLong(facts.samples());
    }
  }

  private static void encodeDeletes(List<BlockDelete> deletes, DataOutputStream out)
      throws IOException {
    out.writeInt(deletes.size());
    for (BlockDelete delete : deletes) {
      encode(delete, out);
    }
  }

  private static void encode(BlockDelete delete, DataOutputStream out) throws IOException {
    out.writeLong(delete.number());
    out.writeLong(delete.minMs());
    out.writeLong(delete.maxMs());
    out.writeInt(delete.matchers().size());
    for (Matcher matcher : delete.matchers()) {
      out.writeByte(TYPES.indexOf(matcher.type()));
      encode(matcher.name(), out);
      encode(matcher.value(), out);
    }
  }

  private static void encode(String text, DataOutputStream out) throws IOException {
    byte[] bytes = text.getBytes(UTF_8);
    out.writeInt(bytes.length);
    out.write(bytes);
  }

  private static void encode(List<Ulid> ulids, DataOutputStream out) throws IOException {
    out.writeInt(ulids.size());
    for (Ulid ulid : ulids) {
      encode(ulid, out);
    }
  }

  private static void encode(Ulid ulid, DataOutputStream out) throws IOException {
    out.writeLong(ulid.high());
    out.writeLong(ulid.low());
  }

  public static Manifest decode(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    try {
      int version = Byte.toUnsignedInt(in.get());
      if (version != VERSION) {
        throw new IllegalArgumentException(
            "manifest of version " + version + ", expected version " + VERSION);
      }
      long lastDelete = in.getLong();
      List<ManifestPart> parts = list(in, PART_BYTES_MIN, () -> part(in));
      List<OrderedCompaction> compactions =
          list(in, Long.BYTES, () -> new OrderedCompaction(ulid(in), ulids(in), in.getLong()));
      List<BlockDelete> deletes = deletes(in);
      if (in.hasRemaining()) {
        throw new IllegalArgumentException(in.remaining() + " bytes after the manifest's end");
      }
      return new Manifest(parts, compactions, deletes, lastDelete);
    } catch (BufferUnderflowException e) {
      throw new IllegalArgumentException("manifest that ends after " + bytes.length + " bytes", e);
    }
  }

  private static ManifestPart part(ByteBuffer in) {
    Ulid ulid = ulid(in);
    Origin origin = constant(in, ORIGINS, "origin");
    long minMs = in.getLong();
    long endMs = in.getLong();
    int level = in.getInt();
    List<Ulid> sources = ulids(in);
    long bakedDelete = in.getLong();
    List<Parent> parents = list(in, 2 * Long.BYTES, () -> new Parent(ulid(in), deletes(in)));
    BlockFacts facts = null;
    if (in.get() != WITHOUT_FACTS) {
      Digest checksum = Digest.of(bytes(in, Digest.BYTES));
      facts = new BlockFacts(checksum, in.getLong(), in.getLong(), in.getLong(), in.getLong());
    }
    return new ManifestPart(
        ulid, origin, minMs, endMs, level, sources, bakedDelete, parents, facts);
  }

  private static List<BlockDelete> deletes(ByteBuffer in) {
    return list(in, Long.BYTES, () -> delete(in));
  }

  private static BlockDelete delete(ByteBuffer in) {
    long number = in.getLong();
    long minMs = in.getLong();
    long maxMs = in.getLong();
    List<Matcher> matchers =
        list(in, 1, () -> Matcher.stored(constant(in, TYPES, "matcher type"), text(in), text(in)));
    return new BlockDelete(number, matchers, minMs, maxMs);
  }

  private static <T> List<T> list(ByteBuffer in, int bytesEach, Supplier<T> element) {
    List<T> elements = new ArrayList<>();
    for (int left = count(in, bytesEach); left > 0; left--) {
      elements.add(element.get());
    }
    return elements;
  }

  private static <T> T constant(ByteBuffer in, List<T> constants, String what) {
    int code = Byte.toUnsignedInt(in.get());
    if (code >= constants.size()) {
      throw new IllegalArgumentException(
          what + " " + code + ", expected less than " + constants.size());
    }
    return constants.get(code);
  }

  private static String text(ByteBuffer in) {
    byte[] utf8 = bytes(in, count(in, 1));
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(utf8)).toString();
    } catch (CharacterCodingException e) {
      throw new IllegalArgumentException("text of " + utf8.length + " bytes, not in UTF-8", e);
    }
  }

  private static List<Ulid> ulids(ByteBuffer in) {
    return list(in, 2 * Long.BYTES, () -> ulid(in));
  }

  private static Ulid ulid(ByteBuffer in) {
    return new Ulid(in.getLong(), in.getLong());
  }

  private static byte[] bytes(ByteBuffer in, int length) {
    byte[] bytes = new byte[length];
    in.get(bytes);
    return bytes;
  }

  /**
   * Reads a count of elements of at least {@code bytesEach} bytes, checked against what remains.
   */
  private static int count(ByteBuffer in, int bytesEach) {
    int count = in.getInt();
    if (count < 0 || count > in.remaining() / bytesEach) {
      throw new IllegalArgumentException(
          "count of " + count + " with " + in.remaining() + " bytes left");
    }
    return count;
  }
}
