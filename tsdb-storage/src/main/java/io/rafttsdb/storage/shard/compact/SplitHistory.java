package io.rafttsdb.storage.shard.compact;

import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;
import io.rafttsdb.storage.model.Ulid;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The blocks that {@link RetentionSplit} has split, whose sizes the manifest no longer has. Kept in
 * memory only: a restart or a change of leader costs one more split. Thread-safe.
 */
public final class SplitHistory {

  /** A split is of little use if it removes less than this share of the expected bytes. */
  private static final double USEFUL_SHARE = 0.25;

  private final Map<Ulid, ManifestPart> sources = new ConcurrentHashMap<>();

  /** Also forgets the blocks of which no piece is left. */
  void add(ManifestPart source, Manifest manifest) {
    Set<Ulid> named = new HashSet<>();
    for (ManifestPart part : manifest.parts()) {
      named.add(part.ulid());
      part.parents().forEach(parent -> named.add(parent.ulid()));
    }
    sources.keySet().retainAll(named);
    sources.put(source.ulid(), source);
  }

  /** Whether the time that was cut off to make this piece turned out to be almost empty. */
  boolean hasBarelyShrunk(ManifestPart piece) {
    ManifestPart source =
        piece.parents().isEmpty() ? null : sources.get(piece.parents().getFirst().ulid());
    if (source == null) {
      return false;
    }
    double expectedBytes = source.sizeBytes() * (1 - lengthMs(piece) / lengthMs(source));
    return source.sizeBytes() - piece.sizeBytes() <= USEFUL_SHARE * expectedBytes;
  }

  private static double lengthMs(ManifestPart part) {
    return (double) part.endMs() - (double) part.minMs();
  }
}
