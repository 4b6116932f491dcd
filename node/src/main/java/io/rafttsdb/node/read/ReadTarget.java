package io.rafttsdb.node.read;

import io.rafttsdb.storage.api.Piece;
import java.io.IOException;
import java.time.Duration;

/**
 * The start of a request to another node: which shard to read, how fresh, and in what time.
 *
 * @param barrierWait how long the replica may take to become fresh enough
 */
record ReadTarget(
    int shard,
    Piece piece,
    Freshness freshness,
    Duration barrierWait,
    Duration timeLeft,
    boolean isOfRule) {

  private static final int VERSION = 1;

  /** Longer times are cut to this, which still fits a long as nanoseconds. */
  private static final Duration TIME_MAX = Duration.ofDays(36_500);

  void write(WireWriter out) throws IOException {
    out.number(VERSION).number(shard).number(piece.index()).number(piece.count());
    Duration stalenessMax = freshness.stalenessMax();
    out.constant(freshness.consistency()).flag(stalenessMax != null);
    if (stalenessMax != null) {
      out.number(stalenessMax.toMillis());
    }
    out.number(freshness.seenIndex()).number(barrierWait.toMillis());
    out.number(timeLeft.toMillis() + 1); // rounded up, so that the asker times out first
    out.flag(isOfRule);
  }

  static ReadTarget read(WireReader in) throws IOException {
    long version = in.number();
    if (version != VERSION) {
      throw new IOException("expected version " + VERSION + ", got " + version);
    }
    return new ReadTarget(
        in.count(),
        new Piece(in.count(), in.count()),
        new Freshness(in.constant(Consistency.class), in.flag() ? duration(in) : null, in.number()),
        duration(in),
        duration(in),
        in.flag());
  }

  private static Duration duration(WireReader in) throws IOException {
    return Duration.ofMillis(Math.clamp(in.number(), 0, TIME_MAX.toMillis()));
  }
}
