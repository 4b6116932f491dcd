# Alerts on the nodes. Have a Prometheus that scrapes them evaluate this file (prometheus.yaml has the job), or the cluster itself:
#     raft-tsdb rules load deploy/prometheus/alerts.yaml deploy/rules/watchdog.yaml
# A cluster that can't commit evaluates nothing, which only the watchdog reveals. docs/operations.md says what to do about each alert.
#
# "unless ... up == 0" leaves a dead node to RaftTsdbNodeDown: in the cluster, its last values stay visible for five minutes.
# A range is shorter than its alert's "for", so that one short event does not fire it. Samples must be at most 30 s apart.
groups:
  - name: raft-tsdb
    interval: 15s
    rules:
      - alert: RaftTsdbNodeDown
        expr: up{job="raft-tsdb"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: A cluster of three tolerates the loss of one node, not of two. Check its log and exit code, and restart it soon.
      # A cluster that refuses samples can't store the metrics that say why. A new one has none yet.
      - alert: RaftTsdbMetricsMissing
        expr: group by (job) (last_over_time(up{job="raft-tsdb"}[1d])) unless on (job) last_over_time(up{job="raft-tsdb"}[1m])
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The metrics of the nodes have stopped, so the other alerts on them can't fire
          description: The cluster refuses samples (raft-tsdb status says why), or self-monitoring or the scrape job was turned off.
      - alert: RaftTsdbNodeNotReady
        expr: raft_tsdb_ready == 0 unless on (job, instance) up{job="raft-tsdb"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} can't serve"
          description: Its /-/ready says what it waits for.
      - alert: RaftTsdbNoLeader
        expr: max by (job, shard) (raft_tsdb_raft_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "No node leads shard {{ $labels.shard }}"
          description: There are no writes and no linearizable reads. Start a majority of the nodes, and check the Raft port.
      # In a rolling restart, each voter may lose the leadership and get it back.
      - alert: RaftTsdbElections
        expr: max by (job, shard) (changes(raft_tsdb_raft_term[15m])) > 2 * max by (job, shard) (raft_tsdb_raft_voters)
        labels: { severity: warning }
        annotations:
          summary: "The leader of shard {{ $labels.shard }} changes again and again"
          description: Check the network, the load, the disks and jvm_gc_collection_seconds.
      - alert: RaftTsdbFollowerLags
        expr: |-
          max by (job, shard) (raft_tsdb_raft_commit_index) - on (job, shard) group_right () raft_tsdb_raft_applied_index > 10000
          unless on (job, instance) up{job="raft-tsdb"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} entries behind in shard {{ $labels.shard }}"
          description: It can't keep up, or is cut off from the leader. Check its CPU, disk and network.
      - alert: RaftTsdbWritesTurnedAway
        expr: |-
          sum by (instance) (rate(raft_tsdb_write_requests_total{status="503"}[1m])) > 0
          unless on (instance) up{job="raft-tsdb"} == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} answers writes with 503"
          description: The text of these answers, which Prometheus logs, says why.
      - alert: RaftTsdbSamplesRefused
        expr: max by (job) (rate(raft_tsdb_samples_refused_total[5m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Samples are refused
          description: Two senders write the same series, or a clock is wrong.
      - alert: RaftTsdbCertificateEnds
        expr: |-
          raft_tsdb_certificate_expiry_timestamp_seconds - time() < 14 * 86400
          unless on (job, instance) up{job="raft-tsdb"} == 0
        labels: { severity: warning }
        annotations:
          summary: "The certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          description: "Nodes and clients will then reject it. docs/security.md says how to renew it."
      - alert: RaftTsdbHeadFillsUp
        expr: sum by (job, instance) (raft_tsdb_head_bytes) > on (job, instance) 0.7 * raft_tsdb_head_bytes_max
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The Head of {{ $labels.instance }} takes {{ $value | humanize1024 }}B"
          description: Less backlog is accepted now, and new series are refused from 85% of storage.head-bytes-max. raft-tsdb status says what fills it. Send fewer series, or give every node more heap.
      - alert: RaftTsdbConnectionsRefused
        expr: increase(raft_tsdb_http_connections_refused_total[2m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no room for more connections"
          description: Allow the process more open files (LimitNOFILE of systemd, ulimit -n), or have clients keep fewer.
      - alert: RaftTsdbDiskSlow
        expr: raft_tsdb_raft_fsync_p99_seconds > 0.1 unless on (job, instance) up{job="raft-tsdb"} == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A forced write takes {{ $labels.instance }} {{ $value | humanizeDuration }}"
          description: Every write waits for an fsync on a majority of the nodes. Use a faster or dedicated disk.
      - alert: RaftTsdbDiskFillsUp
        expr: raft_tsdb_disk_free_bytes / raft_tsdb_disk_size_bytes < 0.15
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the disk of {{ $labels.instance }} is left"
          description: Add space. Below its reserve a node does not lead, and below half of it the node may stop.
      - alert: RaftTsdbDiskLow
        expr: raft_tsdb_disk_low == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has less disk space than its reserve"
          description: It hands leadership over, and stops cleanly (exit code 6) at half of the reserve where the other nodes can do without it.
      - alert: RaftTsdbDiskRefusesWrites
        expr: max by (job) (raft_tsdb_disk_writes_refused) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No samples are taken for want of disk space
          description: Less than a majority of the nodes has its reserve free. Senders keep what they have until there is room.
      - alert: RaftTsdbRetentionWaits
        expr: max by (job) (raft_tsdb_retention_waits_for_split) == 1
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: The blocks exceed the retention size, and a large one has not been split yet
          description: A split needs free space for a second copy of the block, and all nodes upgraded. The leader's log names the block.
      - alert: RaftTsdbCpuStarved
        expr: raft_tsdb_cpu_wait_ratio > 0.4 unless on (job, instance) up{job="raft-tsdb"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Threads of {{ $labels.instance }} wait for a processor {{ $value | humanizePercentage }} of the time"
          description: Where it leads, every write waits for it. Give it more CPU, or have another node lead (raft-tsdb move-leader).
      - alert: RaftTsdbClockOff
        expr: raft_tsdb_clock_fit == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The clock of {{ $labels.instance }} is off those of the other nodes"
          description: More than 60 s off the median a node does not lead, and takes no samples while nobody else can. Look at its time synchronization.
      - alert: RaftTsdbClockDrifts
        expr: |-
          abs(raft_tsdb_clock_offset_seconds) > 5
          unless on (job, instance) up{job="raft-tsdb"} == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value | humanizeDuration }} off those of the other nodes"
          description: At 60 s it does not lead any more. Look at its time synchronization.
      - alert: RaftTsdbSnapshotsFail
        expr: increase(raft_tsdb_snapshots_failed_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} could not write a snapshot"
          description: The disk is full or broken. Without snapshots the log grows.
      - alert: RaftTsdbSnapshotsUncovered
        expr: increase(raft_tsdb_snapshots_uncovered_total[15m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} lacks a block, and takes no snapshots"
          description: It keeps its log, which grows, until it has the block again. Its log names the block.
      - alert: RaftTsdbBackupOld
        expr: |-
          time() - raft_tsdb_backup_newest_timestamp_seconds > 2 * raft_tsdb_backup_interval_seconds
          unless on (job, instance) up{job="raft-tsdb"} == 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} sees no backup of the last two intervals"
          description: The volume of backup.directory is not mounted, full or broken. The nodes' logs say why.
      - alert: RaftTsdbAlertsUntold
        expr: |-
          increase(prometheus_notifications_errors_total{job="raft-tsdb"}[10m]) > 0
          and increase(prometheus_notifications_sent_total{job="raft-tsdb"}[10m]) == 0
          unless on (job, instance) up{job="raft-tsdb"} == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} can't tell {{ $labels.alertmanager }} of alerts"
          description: The node's log says why. With another Alertmanager that answers, people still hear of them.
      - alert: RaftTsdbRulesFail
        expr: |-
          sum by (job) (increase(prometheus_rule_evaluation_failures_total{job="raft-tsdb"}[5m])) > 0
          or max by (job) (raft_tsdb_rule_groups{health="err"} unless on (job, instance) up{job="raft-tsdb"} == 0) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Rules of the cluster fail
          description: They record nothing, and their alerts stay as they are. raft-tsdb rules list shows which, and why.
      - alert: RaftTsdbRulesLate
        expr: sum by (job) (increase(prometheus_rule_group_iterations_missed_total{job="raft-tsdb"}[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Evaluations of rules were left out
          description: A group takes longer than its interval, or the cluster was down for longer than rules_catch_up.
      - alert: RaftTsdbRuleGroupsLate
        expr: max by (job) (raft_tsdb_rule_groups{health="late"} unless on (job, instance) up{job="raft-tsdb"} == 0) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Rule groups are late: {{ $value }}"
          description: Their alerts are delayed. raft-tsdb rules list shows which, and why.
      - alert: RaftTsdbRuleCommitsFail
        expr: sum by (job) (increase(raft_tsdb_rule_commits_failed_total[2m])) > 0
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: Evaluations of rules can't be committed
          description: Their samples and alerts are not stored. raft-tsdb rules list shows which, and why.
      - alert: RaftTsdbRuleResultsRefused
        expr: sum by (job) (increase(raft_tsdb_rule_results_refused_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          summary: Results of rules were refused
          description: Recorded series have holes. raft-tsdb rules list shows which rule, and why.
      - alert: RaftTsdbAlertsOmitted
        expr: max by (job) (raft_tsdb_rule_alerts_omitted unless on (job, instance) up{job="raft-tsdb"} == 0) > 0
        labels: { severity: warning }
        annotations:
          summary: "Alerts are omitted, because there are too many: {{ $value }}"
          description: The rule sends its oldest alerts, and one with alerts_omitted="true". Aggregate in its expression, or shorten its annotations.
      - alert: RaftTsdbStateDiverged
        expr: increase(raft_tsdb_state_checks_diverged_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} found that replicas have different states"
          description: The log names the nodes. One that differs from a majority replaces its state by itself; distrust its memory and disk.
      - alert: RaftTsdbStateSplit
        expr: max by (job, shard) (raft_tsdb_state_split) == 1
        labels: { severity: critical }
        annotations:
          summary: No majority of the replicas has the same state
          description: No block is added or dropped until they agree. Back up each node, check memory and disks, and replace the faulty nodes.
      - alert: RaftTsdbReplayDiffers
        expr: raft_tsdb_state_replay_differs == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} got other results when it replayed its log"
          description: It has no peer to repair itself from, and samples written shortly before its restart may be missing. Copy its data directory and report a bug.
      - alert: RaftTsdbStateUnchecked
        expr: |-
          increase(raft_tsdb_state_checks_agreed_total[2h]) == 0 and raft_tsdb_state_checks_agreed_total offset 2h
          and on (instance) raft_tsdb_ready == 1 and increase(raft_tsdb_samples_stored_total[2h]) > 0
        labels: { severity: warning }
        for: 10m
        annotations:
          summary: "{{ $labels.instance }} was not compared with the other replicas for hours"
          description: Too few nodes take part, or the node can't read its own state.
      - alert: RaftTsdbUndecodableEntry
        expr: increase(raft_tsdb_raft_entries_malformed_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} met an entry that it can't decode"
          description: This is a bug; please report it.
