package io.rafttsdb.node.backup;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.model.Ulid;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A successful answer about backups or imports, with each kind of {@code data} that
 * docs/http-api.md describes.
 */
public record AdminAnswer(String status, Object data) {

  static AdminAnswer success(Object data) {
    return new AdminAnswer("success", data);
  }

  /** {@code dense} is true or null. */
  public record Named(String name, @JsonInclude(NON_NULL) @Nullable Boolean dense) {}

  public record Names(List<String> names) {}

  public record FileSizes(Map<String, Long> files) {}

  /**
   * The last three tell that this node will not drop a block's labels, mix up two uploads, or
   * interleave an HA pair.
   */
  public record Uploaded(
      boolean known,
      Map<String, Long> files,
      @JsonRecords.MayBeAbsent boolean takesLabels,
      @JsonRecords.MayBeAbsent boolean takesContent,
      @JsonRecords.MayBeAbsent boolean fillsGaps) {}

  public record Received(long size) {}

  public record Imported(List<ImportedBlock> blocks) {}

  public record ImportedBlock(Ulid ulid, String result, @JsonRecords.MayBeAbsent long conflicts) {}

  /** The first release reads only its own disk, and leaves {@code here} out. */
  public record Restoring(String name, long upToMs, @Nullable Boolean here, List<Ulid> blocks) {}

  public record ConvertedSize(long sizeBytes) {}

  public record Outranked(@JsonRecords.MayBeAbsent long outranked) {}

  /** Empty for an intact block; null from a release that can't verify it. */
  public record Verified(@Nullable String damage) {}
}
