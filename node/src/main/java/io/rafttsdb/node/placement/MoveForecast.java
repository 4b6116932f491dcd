package io.rafttsdb.node.placement;

import io.rafttsdb.node.config.PrometheusDuration;
import io.rafttsdb.node.shard.Placement;
import io.rafttsdb.node.shard.ReplicaReport;
import io.rafttsdb.node.shard.ShardRow;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * An estimate of what is left until a node is empty, or has its share.
 *
 * @param time if disks and network keep up with {@code move_rate}
 */
public record MoveForecast(long replicas, long bytes, Duration time) {

  /** An allowance for the snapshot and the changes of members. */
  private static final long SECONDS_PER_MOVE = 3;

  /** A block is downloaded and then checked, each at {@code move_rate}. */
  private static final long PASSES = 2;

  public static MoveForecast ofDrain(Survey survey, String node) {
    List<ShardRow> rows = rows(survey).filter(row -> row.holders().contains(node)).toList();
    if (survey.table().isOnAllNodes()) {
      return of(survey, rows.size(), 0, rows.size());
    }
    List<String> receivers =
        survey.eligible().stream()
            .filter(other ->
                survey.reports().containsKey(other)
                    && rows.stream().anyMatch(row -> !survey.votes(other, row.shard())))
            .toList();
    int inZone = survey.neighbors(node, receivers);
    return of(survey, rows.size(), bytesLeft(survey, rows), inZone > 0 ? inZone : receivers.size());
  }

  public static MoveForecast ofFill(Survey survey, String node) {
    Placement table = survey.table();
    List<ShardRow> given =
        rows(survey).filter(row -> table.isOnAllNodes() || row.wanted().contains(node)).toList();
    List<ShardRow> arriving =
        given.stream().filter(row -> !survey.votes(node, row.shard())).toList();
    int share =
        table.policy().balance()
            ? table.rows().size() * table.replicas() / Math.max(1, survey.eligible().size())
            : 0;
    int later = Math.max(0, Math.min(share, table.rows().size()) - given.size());
    long meanBytes =
        rows(survey).mapToLong(row -> bytes(survey.leader(row))).sum() / table.rows().size();
    return of(
        survey, (long) arriving.size() + later, bytesLeft(survey, arriving) + later * meanBytes, 1);
  }

  private static Stream<ShardRow> rows(Survey survey) {
    return survey.table().rows().stream().filter(row -> row.shard() != Placement.HOME_SHARD);
  }

  private static long bytesLeft(Survey survey, List<ShardRow> rows) {
    long left = 0;
    for (ShardRow row : rows) {
      long arrived =
          row.wanted().stream()
              .filter(node -> !survey.votes(node, row.shard()))
              .mapToLong(node -> bytes(survey.replica(node, row.shard())))
              .min()
              .orElse(0);
      left += Math.max(0, bytes(survey.leader(row)) - arrived);
    }
    return left;
  }

  private static long bytes(Optional<ReplicaReport> replica) {
    return replica.map(each -> each.size().blockBytes() + each.size().headBytes()).orElse(0L);
  }

  private static MoveForecast of(Survey survey, long replicas, long bytes, int receivers) {
    long rounds = Math.ceilDiv(replicas, Math.max(1, receivers));
    long secondsEach =
        PASSES * bytes / Math.max(1, replicas) / survey.table().policy().moveBytesPerSecond()
            + SECONDS_PER_MOVE;
    return new MoveForecast(replicas, bytes, Duration.ofSeconds(rounds * secondsEach));
  }

  /** Such as {@code 3 replicas (1200 MiB) left, about 28s}. */
  public String text() {
    Duration rounded = time.toMinutes() < 10 ? time : Duration.ofMinutes(time.toMinutes());
    return replicas
        + (replicas == 1 ? " replica (" : " replicas (")
        + Math.ceilDiv(bytes, 1 << 20)
        + " MiB) left, about "
        + PrometheusDuration.format(rounded);
  }
}
