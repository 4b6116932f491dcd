package io.rafttsdb.storage.shard;

import io.rafttsdb.storage.manifest.Manifest;
import io.rafttsdb.storage.manifest.ManifestPart;

/** Remembers where the parts of a manifest end, since every write asks for that. Thread-safe. */
public final class PartsEnd {

  private record Known(Manifest manifest, long endMs) {}

  private volatile Known last = new Known(Manifest.EMPTY, Long.MIN_VALUE);

  /** The latest end of a part, built or not; {@link Long#MIN_VALUE} if there is none. */
  @SuppressWarnings("ReferenceEquality") // the same object until an entry changes it
  public long of(Manifest manifest) {
    Known known = last;
    if (known.manifest != manifest) {
      long endMs =
          manifest.parts().stream().mapToLong(ManifestPart::endMs).max().orElse(Long.MIN_VALUE);
      known = new Known(manifest, endMs);
      last = known;
    }
    return known.endMs;
  }
}
