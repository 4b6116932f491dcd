package io.rafttsdb.node.shard;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.rafttsdb.node.text.JsonRecords;
import io.rafttsdb.storage.ShardReader;
import io.rafttsdb.storage.api.KeyValue;
import io.rafttsdb.storage.api.Piece;
import io.rafttsdb.storage.api.Transaction;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Stores a {@link Placement} as a key-value; see docs/format/placement.md. */
public final class PlacementFormat {

  private PlacementFormat() {}

  /** Stores a table unless the one that it was derived from has been replaced meanwhile. */
  public static Transaction update(Placement changed) {
    return new Transaction(
        List.of(new Transaction.Condition(KeyValue.PLACEMENT_KEY, changed.revision())),
        List.of(new Transaction.Change(KeyValue.PLACEMENT_KEY, write(changed))),
        null);
  }

  /** The key-value with the table, as far as this replica of shard 0 has applied its log. */
  public static Optional<KeyValue> findIn(ShardReader home) {
    return home.keyValues(KeyValue.PLACEMENT_KEY).stream()
        .filter(each -> each.key().equals(KeyValue.PLACEMENT_KEY))
        .findFirst();
  }

  public static String write(Placement placement) {
    return JsonRecords.toLine(Table.of(placement));
  }

  /** Only nodes write the table, so one that can't be read is a bug. */
  public static Placement read(KeyValue stored) {
    try {
      return JsonRecords.read(stored.value(), Table.class).toPlacement(stored.revision());
    } catch (IOException | IllegalArgumentException e) {
      throw new UncheckedIOException(
          "the placement table is invalid: " + e.getMessage(), new IOException(e));
    }
  }

  private record Table(
      UUID cluster,
      int replicas,
      int nextShard,
      List<Row> shards,
      @Nullable Split split,
      Goal goal,
      List<String> draining,
      List<Zone> zones,
      Policy policy) {

    static Table of(Placement placement) {
      ShardSplit split = placement.split();
      return new Table(
          placement.clusterId(),
          placement.replicas(),
          placement.nextShard(),
          placement.rows().stream().map(Row::from).toList(),
          split == null
              ? null
              : new Split(Row.from(split.parent()), split.children(), split.isSwitched()),
          Goal.of(placement.goal()),
          placement.draining(),
          placement.zones().keySet().stream()
              .sorted()
              .map(id -> new Zone(id, placement.zoneOf(id)))
              .toList(),
          Policy.of(placement.policy()));
    }

    Placement toPlacement(long revision) {
      return new Placement(
          cluster,
          revision,
          replicas,
          nextShard,
          shards.stream().map(Row::toRow).toList(),
          split == null
              ? null
              : new ShardSplit(split.parent.toRow(), split.children, split.switched),
          goal.toGoal(),
          draining,
          zones.stream().collect(Collectors.toMap(Zone::member, Zone::zone)),
          policy.toPolicy());
    }
  }

  private record Split(Row parent, List<Integer> children, boolean switched) {}

  private record Zone(String member, String zone) {}

  private record Row(
      int shard,
      int piece,
      int of,
      List<String> wanted,
      List<String> holders,
      String forkHash,
      @JsonInclude(NON_NULL) @Nullable ShardRebuild rebuild) {

    static Row from(ShardRow row) {
      return new Row(
          row.shard(),
          row.piece().index(),
          row.piece().count(),
          row.wanted(),
          row.holders(),
          row.forkHash(),
          row.rebuild());
    }

    ShardRow toRow() {
      return new ShardRow(shard, new Piece(piece, of), wanted, holders, forkHash, rebuild);
    }
  }

  private record Goal(int shards, int replicas, long pauseMaxMs, String failure, int firstRound) {

    static Goal of(ScaleGoal goal) {
      return new Goal(
          goal.shards(),
          goal.replicas(),
          goal.pauseMax().toMillis(),
          goal.failure(),
          goal.firstRound());
    }

    ScaleGoal toGoal() {
      return new ScaleGoal(shards, replicas, Duration.ofMillis(pauseMaxMs), failure, firstRound);
    }
  }

  private record Policy(boolean balance, long replaceAfterMs, long moveBytesPerSecond) {

    static Policy of(MovePolicy policy) {
      Duration replaceAfter = policy.replaceAfter();
      return new Policy(
          policy.balance(),
          replaceAfter == null ? 0 : replaceAfter.toMillis(),
          policy.moveBytesPerSecond());
    }

    MovePolicy toPolicy() {
      return new MovePolicy(
          balance,
          replaceAfterMs == 0 ? null : Duration.ofMillis(replaceAfterMs),
          moveBytesPerSecond);
    }
  }
}
