# `critical` alerts need action at once, `warning` alerts within a day. docs/operations.md has a section for
# each alert. The label `ensemble`, and `namespace` if there is one, identify the ensemble.
groups:
  - name: pando
    rules:

      # --- Writes fail, or are about to fail ---------------------------------------------------
      # On Kubernetes, the series of a pod that does not run ends, and `up` is not 0. The second part finds
      # ensembles of which no series is left.
      - alert: PandoNoMajority
        expr: >-
          sum by (namespace, ensemble) (up{job="pando"})
          <= 0.5 * count by (namespace, ensemble) (up{job="pando"})
          or count by (namespace, ensemble) (last_over_time(up{job="pando"}[1d]))
          unless count by (namespace, ensemble) (up{job="pando"})
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.ensemble }}: no majority of the servers responds"
          description: Writes fail until more than half of the servers run and can reach each other.
      - alert: PandoNoLeader
        expr: max by (namespace, ensemble) (pando_raft_leader_id) == 0
        for: 10s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.ensemble }}: there is no leader"
          description: Writes fail. Local reads work, but may be stale.
      - alert: PandoStoppedForRival
        expr: pando_stopped_for_rival == 1
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} has stopped serving, because it has met a rival ensemble"
          description: It keeps its data. `pando recover-quorum --lost` with the servers to give up decides; `pando doctor` shows both choices.
      - alert: PandoNoSpace
        expr: pando_disk_no_space == 1
        for: 15s
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} has no disk space left"
          description: Writes are refused with NO_SPACE. They resume automatically when there is space again.
      # A write is refused if it would pass the limit, so the tree stops a little below it.
      - alert: PandoTreeFull
        expr: pando_tree_bytes / (pando_tree_bytes_max > 0) > 0.98
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }}: the tree has reached its memory limit"
          description: Writes that would grow the tree are refused. Delete nodes, or give the servers more memory.
      - alert: PandoOverloaded
        expr: pando_core_overloaded == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} refuses writes with OVERLOADED"
          description: Writes arrive faster than the disk can store them.
      # Two voters count if there is a third member, which may be under repair.
      - alert: PandoNoSpareServer
        expr: >-
          pando_raft_voters_healthy <= (pando_raft_members - pando_raft_learners) / 2 + 1
          and pando_raft_members - pando_raft_learners > 1 and pando_raft_members > 2
          and on (namespace, ensemble, instance) pando_raft_role{role="leader"} == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.ensemble }}: only {{ $value }} voters are healthy, which is just a majority"
          description: If one more fails, writes fail.
      - alert: PandoDigestMismatch
        expr: increase(pando_raft_digest_mismatches_total[1h]) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.ensemble }}: the data of a member differs from that of the leader, {{ $labels.instance }}"
          description: A server that differs from the majority stops. Keep its data directory.

      # --- A server does not work --------------------------------------------------------------
      - alert: PandoServerDown
        expr: up{job="pando"} == 0
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} does not respond"
          description: The ensemble works as long as a majority of its servers runs.
      - alert: PandoServerNotReady
        expr: pando_server_ready == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} runs but is not ready"
          description: Load balancers send clients to other servers. /readyz?verbose on its HTTP port has the reason.
      - alert: PandoPeerUnreachable
        expr: sum by (namespace, ensemble, peer) (pando_peer_connected == bool 0) > 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: {{ $value }} servers have no channel to server {{ $labels.peer }}"
          description: It is down or frozen, or there is a network problem.
      - alert: PandoMemberUnhealthy
        expr: >-
          max by (namespace, ensemble, peer) (pando_peer_health{health="healthy"}
          and on (namespace, ensemble, instance) pando_raft_role{role="leader"} == 1) == 0
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: server {{ $labels.peer }} does not acknowledge writes in time"
          description: The column HEALTH of `pando status` has the reason.
      - alert: PandoMemberLags
        expr: >-
          pando_raft_follower_lag_entries > 1000
          unless on (namespace, ensemble, instance, peer) pando_peer_health{health="healthy"} == 1
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: server {{ $labels.peer }} is {{ $value | humanize }} entries behind"
          description: Until it has caught up, it does not help to form a majority.
      # A leader hands over when it stops, so each start of a server explains one change. A server that has started has a new
      # series, or one that has begun at 0 again.
      - alert: PandoLeaderUnsettled
        expr: >-
          max by (namespace, ensemble) (increase(pando_raft_leader_changes_total[15m])) > 3
          unless max by (namespace, ensemble) (increase(pando_raft_leader_changes_total[15m]))
          <= 3 + sum by (namespace, ensemble) (process_cpu_seconds_total{job="pando"} * 0 + 1
          unless process_cpu_seconds_total{job="pando"} offset 15m or resets(process_cpu_seconds_total{job="pando"}[15m]))
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: the leader has changed {{ $value | humanize }} times in 15 minutes"
          description: Each change delays writes. Usual causes are slow syncs and an unreliable network.
      # Servers refuse each other for a moment when one is removed, and during a restore. One that is still refused calls every 2 s.
      - alert: PandoPeerRefused
        expr: sum by (namespace, ensemble, instance, reason) (increase(pando_peer_refused_total[2m])) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} refused callers on its peer port: {{ $labels.reason }}"
          description: A client that is not a member uses the peer port, or a member needs repair. The log has the address.
      # Many ensembles are meant to be in a single zone.
      - alert: PandoMajorityInOnePlace
        expr: >-
          count by (namespace, ensemble, level, name) (pando_server_placement
          unless on (namespace, ensemble, instance) pando_raft_role{role="learner"} == 1)
          >= on (namespace, ensemble) group_left
          max by (namespace, ensemble) (pando_raft_members - pando_raft_learners > 2) / 2
          unless on (namespace, ensemble, level) count by (namespace, ensemble, level)
          (count by (namespace, ensemble, level, name) (pando_server_placement{level="zone"})) == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: {{ $value }} voters share the {{ $labels.level }} {{ $labels.name }}"
          description: Its loss would take the majority, and stop all writes.
      - alert: PandoSnapshotsFail
        expr: sum by (namespace, ensemble, peer) (increase(pando_peer_snapshot_send_failures_total[1h])) > 2
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: server {{ $labels.peer }} cannot receive a snapshot"
          description: The transfer has failed {{ $value | humanize }} times within an hour.

      # --- A server repairs itself -------------------------------------------------------------
      # A timestamp, because a server may start again for the repair, which resets its counters.
      - alert: PandoDamageFound
        expr: time() - (pando_storage_damage_timestamp_seconds > 0) < 86400
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} has found damaged data within the last day"
          description: Its log names the files, and what it has done about them. Check its disk.
      # Every other server counts the same rejoin, and one that restarts forgets it.
      - alert: PandoMemberRejoined
        expr: max by (namespace, ensemble) (increase(pando_raft_member_rejoins_total[24h])) > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: a server has come back without its data within the last day"
          description: pando doctor names it. Unless its disk was replaced, check that its volume is mounted.
      - alert: PandoRepairUnfinished
        expr: pando_server_rejoining == 1 or pando_storage_set_aside == 1
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} has not finished its repair"
          description: Its log and /readyz say what it waits for.

      # --- A server is slow or full ------------------------------------------------------------
      - alert: PandoDiskNearlyFull
        expr: pando_disk_free_bytes < pando_disk_warning_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} has {{ $value | humanize1024 }}B of disk left"
          description: Below --disk-reserve, it refuses writes.
      - alert: PandoTreeNearlyFull
        expr: pando_tree_bytes / (pando_tree_bytes_max > 0) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }}: the tree uses {{ $value | humanizePercentage }} of its memory limit"
          description: At --max-tree-bytes, writes that would grow the tree are refused.
      - alert: PandoSlowSync
        expr: >-
          histogram_quantile(0.99, sum by (namespace, ensemble, instance, le)
          (rate(pando_wal_sync_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }}: a sync takes {{ $value | humanizeDuration }}"
          description: Every write waits for a sync. The disk is slow, or other programs use it heavily.
      # A sync that never ends is in no histogram.
      - alert: PandoDiskStalled
        expr: max_over_time(pando_wal_wait_seconds[1m]) > 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }}: a write has waited {{ $value | humanizeDuration }} for the disk"
          description: The disk hangs or is very slow. The other servers go on without this one if they are a majority.
      - alert: PandoSlowPeers
        expr: >-
          histogram_quantile(0.99, sum by (namespace, ensemble, instance, peer, le)
          (rate(pando_peer_round_trip_seconds_bucket[5m]))) > 0.05
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: the round trip from {{ $labels.instance }} to server {{ $labels.peer }} takes {{ $value | humanizeDuration }}"
          description: That is as long as the interval between heartbeats.
      - alert: PandoPeerQueue
        expr: pando_peer_queued_bytes > 16777216
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: {{ $value | humanize1024 }}B are queued in {{ $labels.instance }} for server {{ $labels.peer }}"
          description: The network or that server is too slow. At 64 MiB, the channel is closed.
      - alert: PandoStoreLags
        expr: pando_store_unstored_bytes > 134217728
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} stores the tree more slowly than writes arrive"
          description: "{{ $value | humanize1024 }}B wait for LevelDB. At 256 MiB, the server stops applying entries."
      - alert: PandoFileDescriptors
        expr: process_open_fds{job="pando"} > 0.8 * process_max_fds{job="pando"}
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} has {{ $value }} files and sockets open"
          description: That is more than 80 % of its limit, at which no further client can connect.

      # --- Namespaces of Pando, whose label is `path` ------------------------------------------
      - alert: PandoNamespaceNearLimit
        expr: max by (namespace, ensemble, path, limit) (pando_namespace_limit_used_ratio) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: the namespace {{ $labels.path }} uses {{ $value | humanizePercentage }} of its limit of {{ $labels.limit }}"
          description: At the limit, its clients get QUOTA_EXCEEDED. Other namespaces are not affected.
      - alert: PandoNamespaceNearRate
        expr: >-
          sum by (namespace, ensemble, path) (rate(pando_namespace_writes_total[5m]))
          / max by (namespace, ensemble, path) (pando_namespace_write_rate_max) > 0.8
          or sum by (namespace, ensemble, path) (rate(pando_namespace_written_bytes_total[5m]))
          / max by (namespace, ensemble, path) (pando_namespace_written_bytes_rate_max) > 0.8
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: the namespace {{ $labels.path }} writes at {{ $value | humanizePercentage }} of its rate limit"
          description: At the limit, its writes wait. Other namespaces are not affected.

      # --- ZooKeeper clients -------------------------------------------------------------------
      - alert: PandoSequenceEnding
        expr: max by (namespace, ensemble) (pando_tree_high_sequence) / 2147483647 > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: a node has used {{ $value | humanizePercentage }} of its sequence numbers"
          description: At their end, locks and elections below it fail. The log and pando doctor name the node.
      - alert: PandoMoveLostWrites
        expr: pando_move_refused_clients_total > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} has refused clients that have seen writes which the move from ZooKeeper lacks"
          description: The move was made from a server that lagged, or while ZooKeeper still ran.

      # --- Backups -----------------------------------------------------------------------------
      - alert: PandoBackupOverdue
        expr: >-
          time() - max by (namespace, ensemble) (pando_backup_last_success_timestamp_seconds > 0)
          > max by (namespace, ensemble) (pando_backup_max_age_seconds)
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: the last good backup is {{ $value | humanizeDuration }} old"
          description: The job that saves the backups fails, or does not run.
      - alert: PandoNoBackup
        expr: max by (namespace, ensemble) (pando_backup_last_success_timestamp_seconds) == 0
        for: 26h
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: no backup has been recorded"
          description: Backups are not set up, or none has succeeded yet.

      # --- Certificates ------------------------------------------------------------------------
      - alert: PandoCertificateExpiresSoon
        expr: >-
          pando_certificate_expiry_timestamp_seconds - time() < 7 * 86400
          or (pando_certificate_expiry_timestamp_seconds - time() and pando_certificate_renewal_timestamp_seconds < time())
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }}: the certificate of its {{ $labels.port }} port expires in {{ $value | humanizeDuration }}"
          description: Run `pando renew` if it is from `pando init`. The server loads a new certificate from the same file without a restart.
      - alert: PandoCertificateExpired
        expr: pando_certificate_expiry_timestamp_seconds - time() < 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }}: the certificate of its {{ $labels.port }} port has expired"
          description: New connections fail. Existing connections continue.
      - alert: PandoClientCertificateExpiresSoon
        expr: min by (namespace, ensemble, subject) (pando_client_certificate_expiry_timestamp_seconds) - time()
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.ensemble }}: the certificate of the client {{ $labels.subject }} expires in {{ $value | humanizeDuration }}"
          description: Run `pando renew` if it is from `pando init`, and restart the client with its new certificate.
      - alert: PandoConnectionsRefused
        expr: sum by (namespace, ensemble, instance, port, reason) (rate(pando_connections_refused_total[5m])) > 0.2
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.ensemble }} refuses connections to its {{ $labels.port }} port: {{ $labels.reason }}"
          description: "{{ $value | humanize }} per second. The log has the addresses and the reasons."
