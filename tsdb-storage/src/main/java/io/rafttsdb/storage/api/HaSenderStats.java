package io.rafttsdb.storage.api;

import io.rafttsdb.storage.api.HaVerdict.Takeover;
import io.rafttsdb.storage.model.HaSender;
import java.util.Map;

/**
 * What a {@link HaSender} owns on one shard.
 *
 * @param takeovers how often it became the owner of a series, since this node started
 */
public record HaSenderStats(HaSender haSender, long ownedSeries, Map<Takeover, Long> takeovers) {

  public HaSenderStats {
    takeovers = Map.copyOf(takeovers);
  }
}
