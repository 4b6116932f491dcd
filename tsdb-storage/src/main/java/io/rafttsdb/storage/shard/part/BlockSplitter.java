package io.rafttsdb.storage.shard.part;

import io.rafttsdb.storage.api.BlockLimits;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;

/**
 * Writes samples as blocks that are within the {@link BlockLimits}, oldest first. No piece crosses
 * a boundary of the longest compaction range, so merging it with the blocks that it overlaps can't
 * give a longer one either. Ranges without samples are skipped.
 */
public record BlockSplitter(BlockLimits limits, OccupiedRanges occupied) {

  /** More than two years in pieces of two hours. Each piece costs a scan of all series. */
  static final int PIECES_MAX = 10_000;

  /** Where the pieces go. */
  public interface Output {

    /** Writes the samples in [minMs, endMs) as the next block, and returns its size. */
    long write(long minMs, long endMs, boolean isLast) throws IOException, InterruptedException;

    /** Removes the block that was written last: it turned out to be too large. */
    void discard() throws IOException;
  }

  private record Span(long minMs, long endMs) {}

  /** {@code expectedBytes} is an estimate of the whole, which saves writing pieces twice. */
  public void write(long minMs, long endMs, long expectedBytes, Output output)
      throws IOException, InterruptedException {
    long rangeMs =
        limits.permits(minMs, endMs, expectedBytes)
            ? limits.rangesMs().getLast()
            : limits.splitRangeMs(minMs, endMs, expectedBytes);
    Deque<Span> left = new ArrayDeque<>(split(new Span(minMs, endMs), rangeMs));
    while (!left.isEmpty()) {
      Span piece = left.removeFirst();
      long sizeBytes = output.write(piece.minMs, piece.endMs, left.isEmpty());
      if (limits.isTooLarge(piece.minMs, piece.endMs, sizeBytes)) {
        output.discard();
        long shorterMs = limits.splitRangeMs(piece.minMs, piece.endMs, sizeBytes);
        split(piece, shorterMs).reversed().forEach(left::addFirst);
      }
    }
  }

  private List<Span> split(Span whole, long rangeMs) throws IOException {
    List<Span> pieces = new ArrayList<>();
    OptionalLong start = occupied.start(whole.minMs, whole.endMs);
    while (start.isPresent()) {
      if (pieces.size() == PIECES_MAX) {
        throw new IOException(
            "it would have to be split into more than "
                + PIECES_MAX
                + " blocks"
                + ": raise retention_time or retention_size");
      }
      long endMs = BlockLimits.pieceEndMs(start.getAsLong(), whole.endMs, rangeMs);
      pieces.add(new Span(start.getAsLong(), occupied.end(endMs)));
      start = occupied.start(endMs, whole.endMs);
    }
    return pieces;
  }
}
