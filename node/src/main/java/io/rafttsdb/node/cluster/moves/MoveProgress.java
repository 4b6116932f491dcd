package io.rafttsdb.node.cluster.moves;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The speed of moves and how long they have stood still, from successive observations. Immutable.
 */
final class MoveProgress {

  static final MoveProgress NONE = new MoveProgress(Map.of(), 0);

  /** After a longer gap, a move of the same shard to the same node may be another one. */
  private static final Duration GAP_MAX = Duration.ofMinutes(2);

  /** A copy that has stood still for this long has no time left to show. */
  private static final Duration STALL_MIN = Duration.ofSeconds(30);

  private record Key(int shard, @Nullable String to) {
    Key(Move move) {
      this(move.shard(), move.to());
    }
  }

  /**
   * {@code furthest} never goes back, so that a copy that keeps starting over counts as stalled.
   */
  private record Track(Move first, long firstNanos, Move furthest, long advancedNanos) {}

  private final Map<Key, Track> tracks;
  private final long nanos;

  private MoveProgress(Map<Key, Track> tracks, long nanos) {
    this.tracks = tracks;
    this.nanos = nanos;
  }

  MoveProgress after(List<Move> moves, long nowNanos) {
    Map<Key, Track> known = nowNanos - nanos > GAP_MAX.toNanos() ? Map.of() : tracks;
    Map<Key, Track> next = new HashMap<>();
    for (Move move : moves) {
      Track track = known.get(new Key(move));
      if (track == null
          || move.step().compareTo(track.furthest.step()) > 0
          || isQueued(move, moves)) {
        track = new Track(move, nowNanos, move, nowNanos);
      } else if (move.isAheadOf(track.furthest)) {
        track = new Track(track.first, track.firstNanos, move, nowNanos);
      }
      next.put(new Key(move), track);
    }
    return new MoveProgress(next, nowNanos);
  }

  /** A node copies one shard at a time. */
  private static boolean isQueued(Move move, List<Move> all) {
    return move.step() == Move.Step.WAITING
        && all.stream()
            .anyMatch(other ->
                other.step() == Move.Step.COPYING && Objects.equals(other.to(), move.to()));
  }

  Duration stalled(Move move) {
    Track track = tracks.get(new Key(move));
    return Duration.ofNanos(track == null ? 0 : nanos - track.advancedNanos);
  }

  Duration longestStall() {
    return Duration.ofNanos(
        tracks.values().stream().mapToLong(track -> nanos - track.advancedNanos).max().orElse(0));
  }

  /** At the speed seen so far, or else at the limit. Null unless the move is copying. */
  @Nullable Long secondsLeft(Move move, long bytesPerSecondMax) {
    Track track = tracks.get(new Key(move));
    if (track == null
        || move.step() != Move.Step.COPYING
        || stalled(move).compareTo(STALL_MIN) >= 0) {
      return null;
    }
    long copied = move.copiedBytes() - track.first.copiedBytes();
    double bytesPerSecond =
        copied > 0 ? copied * 1e9 / (nanos - track.firstNanos) : (double) bytesPerSecondMax;
    return Math.max(1, Math.round(move.bytesLeft() / bytesPerSecond));
  }
}
