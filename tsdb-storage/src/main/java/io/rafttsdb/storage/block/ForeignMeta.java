package io.rafttsdb.storage.block;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.rafttsdb.storage.file.Disk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** What other systems add to meta.json, such as the external labels of a Thanos block. */
public final class ForeignMeta {

  private static final JsonFactory JSON = new JsonFactory();
  private static final Set<String> OWN =
      Set.of("ulid", "minTime", "maxTime", "stats", "compaction", "version");

  /** Optional members of Thanos's section that describe files, which a rewrite changes. */
  private static final Set<String> OUTDATED = Set.of("files", "segment_files", "index_stats");

  private ForeignMeta() {}

  /** Adds the foreign members of a block, if it has any, to its unpublished rewrite. */
  public static void carryOver(Disk disk, Path block, Path rewrite) throws IOException {
    ByteArrayOutputStream merged = new ByteArrayOutputStream();
    try (JsonGenerator out = JSON.createGenerator(merged).useDefaultPrettyPrinter()) {
      out.writeStartObject();
      boolean _ = copyMembers(rewrite, out, Set.of());
      if (!copyMembers(block, out, OWN)) {
        return;
      }
      out.writeEndObject();
    }
    disk.delete(rewrite.resolve(Block.META));
    disk.write(rewrite.resolve(Block.META), merged.toByteArray());
    disk.forceDirectory(rewrite);
  }

  private static boolean copyMembers(Path block, JsonGenerator out, Set<String> except)
      throws IOException {
    try (InputStream file = Files.newInputStream(block.resolve(Block.META));
        JsonParser in = JSON.createParser(file)) {
      return in.nextToken() == JsonToken.START_OBJECT && copyMembers(in, out, except);
    }
  }

  /** Returns whether any was copied. */
  private static boolean copyMembers(JsonParser in, JsonGenerator out, Set<String> except)
      throws IOException {
    boolean isAnyCopied = false;
    for (String name = in.nextFieldName(); name != null; name = in.nextFieldName()) {
      JsonToken value = in.nextToken();
      if (except.contains(name)) {
        in.skipChildren();
        continue;
      }
      isAnyCopied = true;
      out.writeFieldName(name);
      if (name.equals("thanos") && value == JsonToken.START_OBJECT) {
        out.writeStartObject();
        boolean _ = copyMembers(in, out, OUTDATED);
        out.writeEndObject();
      } else {
        out.copyCurrentStructure(in);
      }
    }
    return isAnyCopied;
  }
}
