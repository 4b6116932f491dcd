package io.rafttsdb.storage.manifest;

import io.rafttsdb.storage.api.BlockEncoding;
import io.rafttsdb.storage.api.WriterVersion;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange;
import io.rafttsdb.storage.manifest.Manifest.ManifestChange.Refused;
import io.rafttsdb.storage.manifest.Manifest.OrderedCompaction;
import io.rafttsdb.storage.manifest.ManifestPart.Origin;
import io.rafttsdb.storage.manifest.ManifestPart.Parent;
import io.rafttsdb.storage.model.Ulid;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An order to split a block by time. Each piece is an {@link OrderedCompaction} of that one source,
 * and is built and certified like any other. The source stays in the manifest until the last piece
 * is certified; then all pieces take its place at once.
 *
 * @param atMs the boundaries between the pieces, ascending
 * @param results the names of the pieces, one more than there are boundaries
 * @param encoding of the pieces; see {@link Manifest#encodingOfResult}
 */
public record BlockSplit(Ulid source, List<Long> atMs, List<Ulid> results, BlockEncoding encoding) {

  /** Limit on the pieces of one split; each costs a scan of the source's index. */
  public static final int PIECES_MAX = 64;

  public BlockSplit {
    atMs = List.copyOf(atMs);
    results = List.copyOf(results);
    if (atMs.isEmpty()
        || results.size() > PIECES_MAX
        || results.size() != atMs.size() + 1
        || Set.copyOf(results).size() != results.size()
        || !atMs.equals(atMs.stream().sorted().distinct().toList())) {
      throw new IllegalArgumentException(
          "expected 2 to " + PIECES_MAX + " pieces in order, got " + results + " at " + atMs);
    }
  }

  /** A split that keeps the encoding of its source. */
  public BlockSplit(Ulid source, List<Long> atMs, List<Ulid> results) {
    this(source, atMs, results, BlockEncoding.PROMETHEUS);
  }

  /** The samples in [minMs, endMs) of the source; the facts are null until a majority has them. */
  public record Piece(long minMs, long endMs, @Nullable BlockFacts facts) {
    public Piece {
      if (minMs >= endMs) {
        throw new IllegalArgumentException("empty piece [" + minMs + ", " + endMs + ")");
      }
    }
  }

  /**
   * Orders this split and cancels a merge of its source. That merge may be waiting for disk space
   * which retention can only free after the split.
   */
  public ManifestChange orderIn(Manifest manifest, WriterVersion writer) {
    ManifestPart part = manifest.part(source).filter(ManifestPart::isSplittable).orElse(null);
    if (part == null) {
      return new Refused("no block " + source + " that can be split");
    }
    if (manifest.isBeingSplit(source)) {
      return new Refused("block " + source + " is being split");
    }
    if (atMs.getFirst() <= part.minMs() || atMs.getLast() >= part.endMs()) {
      return new Refused("expected boundaries within block " + source + ", got " + atMs);
    }
    List<OrderedCompaction> more = new ArrayList<>(manifest.compactions());
    more.removeIf(each -> each.sources().contains(source));
    BlockEncoding ofPieces = manifest.encodingOfResult(List.of(source), encoding);
    for (int i = 0; i < results.size(); i++) {
      if (manifest.isTaken(results.get(i))) {
        return new Refused("ULID " + results.get(i) + " is already in use");
      }
      long minMs = i == 0 ? part.minMs() : atMs.get(i - 1);
      Piece piece = new Piece(minMs, i == atMs.size() ? part.endMs() : atMs.get(i), null);
      more.add(
          new OrderedCompaction(
              results.get(i), List.of(source), manifest.lastDelete(), piece, ofPieces, writer));
    }
    return manifest.with(manifest.parts(), more);
  }

  /** Records the facts of a piece, and replaces the source if it was the last one. */
  static ManifestChange built(Manifest manifest, OrderedCompaction done, BlockFacts facts) {
    if (done.isBuilt()) {
      return new Refused("piece " + done.result() + " is already built");
    }
    Piece piece = Objects.requireNonNull(done.piece());
    List<OrderedCompaction> all = new ArrayList<>(manifest.compactions());
    all.set(
        all.indexOf(done),
        new OrderedCompaction(
            done.result(),
            done.sources(),
            done.bakedDelete(),
            new Piece(piece.minMs(), piece.endMs(), facts),
            done.encoding(),
            done.writer()));
    List<OrderedCompaction> pieces =
        all.stream().filter(each -> each.sources().equals(done.sources())).toList();
    if (!pieces.stream().allMatch(OrderedCompaction::isBuilt)) {
      return manifest.with(manifest.parts(), all);
    }
    all.removeAll(pieces);
    ManifestPart source = manifest.part(done.sources().getFirst()).orElseThrow();
    Parent parent = new Parent(source.ulid(), manifest.carriedOut(source, done));
    List<ManifestPart> parts = new ArrayList<>(manifest.parts());
    int place = parts.indexOf(source);
    parts.remove(place);
    parts.addAll(
        place,
        pieces.stream()
            .map(each -> partOf(each, source, parent))
            .filter(part -> !Objects.requireNonNull(part.facts()).isEmpty())
            .toList());
    return manifest.with(parts, all);
  }

  private static ManifestPart partOf(OrderedCompaction built, ManifestPart source, Parent parent) {
    Piece piece = Objects.requireNonNull(built.piece());
    return new ManifestPart(
        built.result(),
        Origin.SPLIT,
        piece.minMs(),
        piece.endMs(),
        source.level(),
        source.sources(),
        built.bakedDelete(),
        List.of(parent),
        piece.facts(),
        built.encoding(),
        built.writer());
  }
}
