package io.rafttsdb.node.monitor;

import io.rafttsdb.node.monitor.MetricSink.MetricFamily;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Exports renamed metrics under both names, since users' dashboards and alerts depend on the
 * released one. Sources report the released name.
 */
final class MetricAliases {

  /** The current name of each renamed metric, by its released name. */
  private static final Map<String, String> CURRENT_NAMES =
      Map.ofEntries(
          Map.entry("raft_tsdb_blocks_pulled_wrong_total", "raft_tsdb_blocks_pulled_corrupt_total"),
          Map.entry("raft_tsdb_blocks_split", "raft_tsdb_blocks_without_majority"),
          Map.entry("raft_tsdb_blocks_swept_total", "raft_tsdb_blocks_deleted_total"),
          Map.entry("raft_tsdb_clock_fit", "raft_tsdb_clock_in_sync"),
          Map.entry("raft_tsdb_deletes_borne", "raft_tsdb_pending_deletes"),
          Map.entry("raft_tsdb_head_closed", "raft_tsdb_head_refusing_new_series"),
          Map.entry(
              "raft_tsdb_http_connections_gave_way_total",
              "raft_tsdb_http_connections_evicted_total"),
          Map.entry("raft_tsdb_member_answers", "raft_tsdb_member_reachable"),
          Map.entry("raft_tsdb_read_memory_bytes_highest", "raft_tsdb_read_memory_peak_bytes"),
          Map.entry("raft_tsdb_retention_held_back", "raft_tsdb_retention_paused"),
          Map.entry(
              "raft_tsdb_snapshots_uncovered_total", "raft_tsdb_snapshots_missing_block_total"),
          Map.entry("raft_tsdb_state_split", "raft_tsdb_state_without_majority"));

  private MetricAliases() {}

  static List<MetricFamily> withAliases(List<MetricFamily> families) {
    List<MetricFamily> all = new ArrayList<>();
    for (MetricFamily family : families) {
      String current = CURRENT_NAMES.get(family.name());
      if (current == null) {
        all.add(family);
      } else {
        all.add(new MetricFamily(current, family.help(), family.type(), family.points()));
        String help = "Older name of " + current + ".";
        all.add(new MetricFamily(family.name(), help, family.type(), family.points()));
      }
    }
    return List.copyOf(all);
  }
}
