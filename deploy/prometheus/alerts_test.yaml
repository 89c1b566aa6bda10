# Tests that each alert fires only after its condition has lasted long enough, and only for the affected
# ensemble or server. Run: promtool test rules alerts_test.yaml
rule_files:
  - alerts.yaml
evaluation_interval: 15s
tests:
  - name: PandoNoMajority
    interval: 15s
    input_series:
      - series: 'up{ensemble="e",job="pando",instance="a"}'
        values: '1x20'
      - series: 'up{ensemble="e",job="pando",instance="b"}'
        values: '1x4 0x20'
      - series: 'up{ensemble="e",job="pando",instance="c"}'
        values: '1x4 0x20'
      # Kubernetes: the pods are gone, and so are their series. One server of `kept` is left, and works.
      - series: 'up{ensemble="gone",job="pando",instance="d"}'
        values: '1x4 stale'
      - series: 'up{ensemble="kept",job="pando",instance="e"}'
        values: '1x4 stale'
      - series: 'up{ensemble="kept",job="pando",instance="f"}'
        values: '1x24'
    alert_rule_test:
      - {eval_time: 1m, alertname: PandoNoMajority}
      - eval_time: 2m
        alertname: PandoNoMajority
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              severity: "critical"
            exp_annotations:
              summary: "e: no majority of the servers responds"
              description: "Writes fail until more than half of the servers run and can reach each other."
          - exp_labels:
              ensemble: "gone"
              severity: "critical"
            exp_annotations:
              summary: "gone: no majority of the servers responds"
              description: "Writes fail until more than half of the servers run and can reach each other."
  - name: PandoNoLeader
    interval: 15s
    input_series:
      - series: 'pando_raft_leader_id{ensemble="e",job="pando",instance="a"}'
        values: '1x4 0x20'
      - series: 'pando_raft_leader_id{ensemble="e",job="pando",instance="b"}'
        values: '1x4 0x20'
      - series: 'pando_raft_leader_id{ensemble="e",job="pando",instance="c"}'
        values: '1x4 0x20'
    alert_rule_test:
      - {eval_time: 1m, alertname: PandoNoLeader}
      - eval_time: 2m
        alertname: PandoNoLeader
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              severity: "critical"
            exp_annotations:
              summary: "e: there is no leader"
              description: "Writes fail. Local reads work, but may be stale."
  - name: PandoStoppedForRival
    interval: 15s
    input_series:
      - series: 'pando_stopped_for_rival{ensemble="e",job="pando",instance="a"}'
        values: '0x4 1x20'
      - series: 'pando_stopped_for_rival{ensemble="e",job="pando",instance="b"}'
        values: '0x24'
    alert_rule_test:
      - {eval_time: 1m, alertname: PandoStoppedForRival}
      - eval_time: 2m
        alertname: PandoStoppedForRival
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "critical"
            exp_annotations:
              summary: "a of e has stopped serving, because it has met a rival ensemble"
              description: "It keeps its data. `pando recover-quorum --lost` with the servers to give up decides; `pando doctor` shows both choices."
  - name: PandoNoSpace
    interval: 15s
    input_series:
      - series: 'pando_disk_no_space{ensemble="e",job="pando",instance="a"}'
        values: '0x4 1x20'
      - series: 'pando_disk_no_space{ensemble="e",job="pando",instance="b"}'
        values: '0x20'
      - series: 'pando_disk_no_space{ensemble="e",job="pando",instance="c"}'
        values: '0x20'
    alert_rule_test:
      - {eval_time: 1m, alertname: PandoNoSpace}
      - eval_time: 2m
        alertname: PandoNoSpace
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "critical"
            exp_annotations:
              summary: "a of e has no disk space left"
              description: "Writes are refused with NO_SPACE. They resume automatically when there is space again."
  - name: PandoTreeFull
    interval: 15s
    input_series:
      - series: 'pando_tree_bytes{ensemble="e",job="pando",instance="a"}'
        values: '100x4 995x60'
      - series: 'pando_tree_bytes_max{ensemble="e",job="pando",instance="a"}'
        values: '1000x60'
      - series: 'pando_tree_bytes{ensemble="e",job="pando",instance="b"}'
        values: '970x60'
      - series: 'pando_tree_bytes_max{ensemble="e",job="pando",instance="b"}'
        values: '1000x60'
      - series: 'pando_tree_bytes{ensemble="e",job="pando",instance="c"}'
        values: '995x60'
      - series: 'pando_tree_bytes_max{ensemble="e",job="pando",instance="c"}'
        values: '0x60'
    alert_rule_test:
      - {eval_time: 90s, alertname: PandoTreeFull}
      - eval_time: 10m
        alertname: PandoTreeFull
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "critical"
            exp_annotations:
              summary: "a of e: the tree has reached its memory limit"
              description: "Writes that would grow the tree are refused. Delete nodes, or give the servers more memory."
  - name: PandoOverloaded
    interval: 15s
    input_series:
      - series: 'pando_core_overloaded{ensemble="e",job="pando",instance="a"}'
        values: '0x4 1x20'
      - series: 'pando_core_overloaded{ensemble="e",job="pando",instance="b"}'
        values: '0x20'
      - series: 'pando_core_overloaded{ensemble="e",job="pando",instance="c"}'
        values: '0x20'
    alert_rule_test:
      - {eval_time: 1m, alertname: PandoOverloaded}
      - eval_time: 3m
        alertname: PandoOverloaded
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "critical"
            exp_annotations:
              summary: "a of e refuses writes with OVERLOADED"
              description: "Writes arrive faster than the disk can store them."
  - name: PandoNoSpareServer
    interval: 15s
    input_series:
      # All three voters are connected, but the disk of one hangs.
      - series: 'pando_raft_members{ensemble="hung",job="pando",instance="g"}'
        values: '3x64'
      - series: 'pando_raft_learners{ensemble="hung",job="pando",instance="g"}'
        values: '0x64'
      - series: 'pando_raft_voters_healthy{ensemble="hung",job="pando",instance="g"}'
        values: '3x4 2x60'
      - series: 'pando_raft_role{ensemble="hung",job="pando",instance="g",role="leader"}'
        values: '1x64'
      # One of three servers has lost its data, and is a learner.
      - series: 'pando_raft_members{ensemble="repair",job="pando",instance="h"}'
        values: '3x64'
      - series: 'pando_raft_learners{ensemble="repair",job="pando",instance="h"}'
        values: '1x64'
      - series: 'pando_raft_voters_healthy{ensemble="repair",job="pando",instance="h"}'
        values: '3x4 2x60'
      - series: 'pando_raft_role{ensemble="repair",job="pando",instance="h",role="leader"}'
        values: '1x64'
      # Two voters never have a spare.
      - series: 'pando_raft_members{ensemble="two",job="pando",instance="i"}'
        values: '2x64'
      - series: 'pando_raft_learners{ensemble="two",job="pando",instance="i"}'
        values: '0x64'
      - series: 'pando_raft_voters_healthy{ensemble="two",job="pando",instance="i"}'
        values: '2x64'
      - series: 'pando_raft_role{ensemble="two",job="pando",instance="i",role="leader"}'
        values: '1x64'
      # Three voters, of which the leader loses one, and two learners.
      - series: 'pando_raft_members{ensemble="e",job="pando",instance="a"}'
        values: '5x64'
      - series: 'pando_raft_voters_healthy{ensemble="e",job="pando",instance="a"}'
        values: '3x4 2x60'
      - series: 'pando_raft_learners{ensemble="e",job="pando",instance="a"}'
        values: '2x64'
      - series: 'pando_raft_role{ensemble="e",job="pando",instance="a",role="leader"}'
        values: '1x64'
      # A follower has other connections.
      - series: 'pando_raft_members{ensemble="e",job="pando",instance="b"}'
        values: '5x64'
      - series: 'pando_raft_voters_healthy{ensemble="e",job="pando",instance="b"}'
        values: '2x64'
      - series: 'pando_raft_learners{ensemble="e",job="pando",instance="b"}'
        values: '2x64'
      - series: 'pando_raft_role{ensemble="e",job="pando",instance="b",role="leader"}'
        values: '0x64'
      # Three voters are connected, and the learners are not.
      - series: 'pando_raft_members{ensemble="learners",job="pando",instance="c"}'
        values: '5x64'
      - series: 'pando_raft_voters_healthy{ensemble="learners",job="pando",instance="c"}'
        values: '3x64'
      - series: 'pando_raft_learners{ensemble="learners",job="pando",instance="c"}'
        values: '2x64'
      - series: 'pando_raft_role{ensemble="learners",job="pando",instance="c",role="leader"}'
        values: '1x64'
      # One of five voters is down: there is one to spare.
      - series: 'pando_raft_members{ensemble="five",job="pando",instance="d"}'
        values: '5x64'
      - series: 'pando_raft_voters_healthy{ensemble="five",job="pando",instance="d"}'
        values: '4x64'
      - series: 'pando_raft_learners{ensemble="five",job="pando",instance="d"}'
        values: '0x64'
      - series: 'pando_raft_role{ensemble="five",job="pando",instance="d",role="leader"}'
        values: '1x64'
      - series: 'pando_raft_members{ensemble="one",job="pando",instance="f"}'
        values: '1x64'
      - series: 'pando_raft_voters_healthy{ensemble="one",job="pando",instance="f"}'
        values: '1x64'
      - series: 'pando_raft_learners{ensemble="one",job="pando",instance="f"}'
        values: '0x64'
      - series: 'pando_raft_role{ensemble="one",job="pando",instance="f",role="leader"}'
        values: '1x64'
    alert_rule_test:
      - {eval_time: 5m, alertname: PandoNoSpareServer}
      - eval_time: 8m
        alertname: PandoNoSpareServer
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "critical"
            exp_annotations:
              summary: "e: only 2 voters are healthy, which is just a majority"
              description: "If one more fails, writes fail."
          - exp_labels:
              ensemble: "hung"
              instance: "g"
              job: "pando"
              severity: "critical"
            exp_annotations:
              summary: "hung: only 2 voters are healthy, which is just a majority"
              description: "If one more fails, writes fail."
          - exp_labels:
              ensemble: "repair"
              instance: "h"
              job: "pando"
              severity: "critical"
            exp_annotations:
              summary: "repair: only 2 voters are healthy, which is just a majority"
              description: "If one more fails, writes fail."
  - name: PandoDigestMismatch
    interval: 15s
    input_series:
      - series: 'pando_raft_digest_mismatches_total{ensemble="e",job="pando",instance="a"}'
        values: '0x8 1x60'
      - series: 'pando_raft_digest_mismatches_total{ensemble="e",job="pando",instance="b"}'
        values: '0x68'
    alert_rule_test:
      - {eval_time: 1m, alertname: PandoDigestMismatch}
      - eval_time: 5m
        alertname: PandoDigestMismatch
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "critical"
            exp_annotations:
              summary: "e: the data of a member differs from that of the leader, a"
              description: "A server that differs from the majority stops. Keep its data directory."
  - name: PandoServerDown
    interval: 15s
    input_series:
      - series: 'up{ensemble="e",job="pando",instance="a"}'
        values: '1x4 0x20'
      - series: 'up{ensemble="e",job="pando",instance="b"}'
        values: '1x20'
      - series: 'up{ensemble="e",job="pando",instance="c"}'
        values: '1x20'
    alert_rule_test:
      - {eval_time: 1m, alertname: PandoServerDown}
      - eval_time: 3m
        alertname: PandoServerDown
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "warning"
            exp_annotations:
              summary: "a of e does not respond"
              description: "The ensemble works as long as a majority of its servers runs."
  - name: PandoServerNotReady
    interval: 15s
    input_series:
      - series: 'pando_server_ready{ensemble="e",job="pando",instance="a"}'
        values: '1x4 0x60'
      - series: 'pando_server_ready{ensemble="e",job="pando",instance="b"}'
        values: '1x64'
    alert_rule_test:
      - {eval_time: 5m, alertname: PandoServerNotReady}
      - eval_time: 8m
        alertname: PandoServerNotReady
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "warning"
            exp_annotations:
              summary: "a of e runs but is not ready"
              description: "Load balancers send clients to other servers. /readyz?verbose on its HTTP port has the reason."
  - name: PandoPeerUnreachable
    interval: 15s
    input_series:
      - series: 'pando_peer_connected{ensemble="e",job="pando",instance="a",peer="3"}'
        values: '1x4 0x60'
      - series: 'pando_peer_connected{ensemble="e",job="pando",instance="b",peer="3"}'
        values: '1x4 0x60'
      - series: 'pando_peer_connected{ensemble="e",job="pando",instance="a",peer="2"}'
        values: '1x64'
      - series: 'pando_peer_connected{ensemble="e",job="pando",instance="b",peer="1"}'
        values: '1x64'
    alert_rule_test:
      - {eval_time: 2m, alertname: PandoPeerUnreachable}
      - eval_time: 5m
        alertname: PandoPeerUnreachable
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              peer: "3"
              severity: "warning"
            exp_annotations:
              summary: "e: 2 servers have no channel to server 3"
              description: "It is down or frozen, or there is a network problem."
  - name: PandoMemberUnhealthy
    interval: 15s
    input_series:
      - series: 'pando_raft_role{ensemble="e",job="pando",instance="a",role="leader"}'
        values: '1x64'
      - series: 'pando_peer_health{ensemble="e",job="pando",instance="a",peer="2",health="healthy"}'
        values: '1x4 0x60'
      - series: 'pando_peer_health{ensemble="e",job="pando",instance="a",peer="3",health="healthy"}'
        values: '1x64'
      # A follower that is cut off knows no verdicts.
      - series: 'pando_raft_role{ensemble="e",job="pando",instance="b",role="leader"}'
        values: '0x64'
      - series: 'pando_peer_health{ensemble="e",job="pando",instance="b",peer="1",health="healthy"}'
        values: '0x64'
    alert_rule_test:
      - {eval_time: 3m, alertname: PandoMemberUnhealthy}
      - eval_time: 6m
        alertname: PandoMemberUnhealthy
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              peer: "2"
              severity: "warning"
            exp_annotations:
              summary: "e: server 2 does not acknowledge writes in time"
              description: "The column HEALTH of `pando status` has the reason."
  - name: PandoMemberLags
    interval: 15s
    input_series:
      - series: 'pando_raft_follower_lag_entries{ensemble="e",job="pando",instance="a",peer="2"}'
        values: '0x4 2500x60'
      - series: 'pando_raft_follower_lag_entries{ensemble="e",job="pando",instance="a",peer="3"}'
        values: '1000x64'
      # Under load, a healthy follower may be further behind.
      - series: 'pando_raft_follower_lag_entries{ensemble="e",job="pando",instance="a",peer="4"}'
        values: '2500x64'
      - series: 'pando_peer_health{ensemble="e",job="pando",instance="a",peer="4",health="healthy"}'
        values: '1x64'
    alert_rule_test:
      - {eval_time: 3m, alertname: PandoMemberLags}
      - eval_time: 6m
        alertname: PandoMemberLags
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              peer: "2"
              severity: "warning"
            exp_annotations:
              summary: "e: server 2 is 2.5k entries behind"
              description: "Until it has caught up, it does not help to form a majority."
  - name: PandoLeaderUnsettled
    interval: 15s
    input_series:
      - series: 'pando_raft_leader_changes_total{ensemble="e",job="pando",instance="a"}'
        values: '1x68 1+1x4 5x60'
      - series: 'pando_raft_leader_changes_total{ensemble="e",job="pando",instance="b"}'
        values: '1x68 1+1x2 3x60'
      - series: 'process_cpu_seconds_total{ensemble="e",job="pando",instance="a"}'
        values: '0+1x140'
      - series: 'pando_raft_leader_changes_total{ensemble="calm",job="pando",instance="d"}'
        values: '1x80 2x60'
      # Two servers restart on their hosts, or in pods with new addresses.
      - series: 'pando_raft_leader_changes_total{ensemble="hosts",job="pando",instance="a"}'
        values: '1x68 1+1x5 6x60'
      - series: 'process_cpu_seconds_total{ensemble="hosts",job="pando",instance="a"}'
        values: '0+1x70 0+1x70'
      - series: 'process_cpu_seconds_total{ensemble="hosts",job="pando",instance="b"}'
        values: '0+1x72 0+1x70'
      - series: 'pando_raft_leader_changes_total{ensemble="pods",job="pando",instance="a"}'
        values: '1x68 1+1x5 6x60'
      - series: 'process_cpu_seconds_total{ensemble="pods",job="pando",instance="b"}'
        values: '_x70 0+1x70'
      - series: 'process_cpu_seconds_total{ensemble="pods",job="pando",instance="c"}'
        values: '_x72 0+1x70'
    alert_rule_test:
      - {eval_time: 17m, alertname: PandoLeaderUnsettled}
      - eval_time: 30m
        alertname: PandoLeaderUnsettled
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              severity: "warning"
            exp_annotations:
              summary: "e: the leader has changed 4 times in 15 minutes"
              description: "Each change delays writes. Usual causes are slow syncs and an unreliable network."
  - name: PandoPeerRefused
    interval: 15s
    input_series:
      - series: 'pando_peer_refused_total{ensemble="e",job="pando",instance="a",reason="SILENT"}'
        values: '0x8 1+1x60'
      # A removed server calls until its pod has stopped.
      - series: 'pando_peer_refused_total{ensemble="e",job="pando",instance="a",reason="NOT_A_MEMBER"}'
        values: '0x8 7+7x4 35x56'
      - series: 'pando_peer_refused_total{ensemble="e",job="pando",instance="b",reason="SILENT"}'
        values: '7x68'
    alert_rule_test:
      - {eval_time: 5m, alertname: PandoPeerRefused}
      - eval_time: 8m
        alertname: PandoPeerRefused
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              reason: "SILENT"
              severity: "warning"
            exp_annotations:
              summary: "a of e refused callers on its peer port: SILENT"
              description: "A client that is not a member uses the peer port, or a member needs repair. The log has the address."
  - name: PandoMajorityInOnePlace
    interval: 1m
    input_series:
      - series: 'pando_raft_members{ensemble="e",instance="0"}'
        values: '3x20'
      - series: 'pando_raft_learners{ensemble="e",instance="0"}'
        values: '0x20'
      - series: 'pando_server_placement{ensemble="e",instance="0",level="machine",name="m1"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="e",instance="0",level="zone",name="z1"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="e",instance="1",level="machine",name="m1"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="e",instance="1",level="zone",name="z1"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="e",instance="2",level="machine",name="m2"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="e",instance="2",level="zone",name="z2"}'
        values: '1x20'
      - series: 'pando_raft_members{ensemble="spread",instance="0"}'
        values: '4x20'
      - series: 'pando_raft_learners{ensemble="spread",instance="0"}'
        values: '1x20'
      - series: 'pando_raft_role{ensemble="spread",instance="3",role="learner"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="spread",instance="0",level="machine",name="m1"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="spread",instance="0",level="zone",name="z1"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="spread",instance="1",level="machine",name="m2"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="spread",instance="1",level="zone",name="z1"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="spread",instance="2",level="machine",name="m3"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="spread",instance="2",level="zone",name="z1"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="spread",instance="3",level="machine",name="m1"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="spread",instance="3",level="zone",name="z1"}'
        values: '1x20'
      - series: 'pando_raft_members{ensemble="single",instance="0"}'
        values: '1x20'
      - series: 'pando_raft_learners{ensemble="single",instance="0"}'
        values: '0x20'
      - series: 'pando_server_placement{ensemble="single",instance="0",level="machine",name="m1"}'
        values: '1x20'
      - series: 'pando_server_placement{ensemble="single",instance="0",level="zone",name="z1"}'
        values: '1x20'
    alert_rule_test:
      - {eval_time: 14m, alertname: PandoMajorityInOnePlace}
      - eval_time: 16m
        alertname: PandoMajorityInOnePlace
        exp_alerts:
          - exp_labels: {ensemble: "e", level: "machine", name: "m1", severity: "warning"}
            exp_annotations:
              summary: "e: 2 voters share the machine m1"
              description: "Its loss would take the majority, and stop all writes."
          - exp_labels: {ensemble: "e", level: "zone", name: "z1", severity: "warning"}
            exp_annotations:
              summary: "e: 2 voters share the zone z1"
              description: "Its loss would take the majority, and stop all writes."
  - name: PandoSnapshotsFail
    interval: 15s
    input_series:
      - series: 'pando_peer_snapshot_send_failures_total{ensemble="e",job="pando",instance="a",peer="3"}'
        values: '0x8 4x240'
      - series: 'pando_peer_snapshot_send_failures_total{ensemble="e",job="pando",instance="a",peer="2"}'
        values: '0x8 1x240'
    alert_rule_test:
      - {eval_time: 1m, alertname: PandoSnapshotsFail}
      - eval_time: 1h
        alertname: PandoSnapshotsFail
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              peer: "3"
              severity: "warning"
            exp_annotations:
              summary: "e: server 3 cannot receive a snapshot"
              description: "The transfer has failed 4 times within an hour."
  - name: PandoDamageFound
    interval: 4m
    input_series:
      - series: 'pando_storage_damage_timestamp_seconds{ensemble="e",job="pando",instance="a"}'
        values: '0x1 300x400'
      - series: 'pando_storage_damage_timestamp_seconds{ensemble="e",job="pando",instance="b"}'
        values: '0x400'
    alert_rule_test:
      - {eval_time: 4m, alertname: PandoDamageFound}
      - {eval_time: 25h, alertname: PandoDamageFound}
      - eval_time: 23h
        alertname: PandoDamageFound
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "warning"
            exp_annotations:
              summary: "a of e has found damaged data within the last day"
              description: "Its log names the files, and what it has done about them. Check its disk."
  - name: PandoMemberRejoined
    interval: 4m
    input_series:
      - series: 'pando_raft_member_rejoins_total{ensemble="e",job="pando",instance="a"}'
        values: '0x1 1x400'
      - series: 'pando_raft_member_rejoins_total{ensemble="e",job="pando",instance="b"}'
        values: '0x1 1x9 0x390'
      - series: 'pando_raft_member_rejoins_total{ensemble="f",job="pando",instance="c"}'
        values: '0x400'
    alert_rule_test:
      - {eval_time: 4m, alertname: PandoMemberRejoined}
      - {eval_time: 25h, alertname: PandoMemberRejoined}
      - eval_time: 23h
        alertname: PandoMemberRejoined
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              severity: "warning"
            exp_annotations:
              summary: "e: a server has come back without its data within the last day"
              description: "pando doctor names it. Unless its disk was replaced, check that its volume is mounted."
  - name: PandoRepairUnfinished
    interval: 15s
    input_series:
      - series: 'pando_server_rejoining{ensemble="e",job="pando",instance="a"}'
        values: '0x4 1x90'
      - series: 'pando_storage_set_aside{ensemble="e",job="pando",instance="a"}'
        values: '0x4 1x90'
      - series: 'pando_storage_set_aside{ensemble="e",job="pando",instance="b"}'
        values: '0x4 1x90'
      - series: 'pando_server_rejoining{ensemble="e",job="pando",instance="c"}'
        values: '0x4 1x40 0x50'
    alert_rule_test:
      - {eval_time: 15m, alertname: PandoRepairUnfinished}
      - eval_time: 20m
        alertname: PandoRepairUnfinished
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "warning"
            exp_annotations:
              summary: "a of e has not finished its repair"
              description: "Its log and /readyz say what it waits for."
          - exp_labels:
              ensemble: "e"
              instance: "b"
              job: "pando"
              severity: "warning"
            exp_annotations:
              summary: "b of e has not finished its repair"
              description: "Its log and /readyz say what it waits for."
  - name: PandoDiskNearlyFull
    interval: 15s
    input_series:
      - series: 'pando_disk_free_bytes{ensemble="e",job="pando",instance="a"}'
        values: '5e10x4 536870912x60'
      - series: 'pando_disk_warning_bytes{ensemble="e",job="pando",instance="a"}'
        values: '1073741824x64'
      - series: 'pando_disk_free_bytes{ensemble="e",job="pando",instance="c"}'
        values: '67108864x60'
      - series: 'pando_disk_warning_bytes{ensemble="e",job="pando",instance="c"}'
        values: '67108864x60'
      - series: 'pando_disk_free_bytes{ensemble="e",job="pando",instance="d"}'
        values: '67108865x4 67108864x60'
      - series: 'pando_disk_warning_bytes{ensemble="e",job="pando",instance="d"}'
        values: '67108865x60'
    alert_rule_test:
      - {eval_time: 3m, alertname: PandoDiskNearlyFull}
      - eval_time: 10m
        alertname: PandoDiskNearlyFull
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "warning"
            exp_annotations:
              summary: "a of e has 512MiB of disk left"
              description: "Below --disk-reserve, it refuses writes."
          - exp_labels:
              ensemble: "e"
              instance: "d"
              job: "pando"
              severity: "warning"
            exp_annotations:
              summary: "d of e has 64MiB of disk left"
              description: "Below --disk-reserve, it refuses writes."
  - name: PandoTreeNearlyFull
    interval: 15s
    input_series:
      - series: 'pando_tree_bytes{ensemble="e",job="pando",instance="a"}'
        values: '100x4 850x60'
      - series: 'pando_tree_bytes_max{ensemble="e",job="pando",instance="a"}'
        values: '1000x60'
      - series: 'pando_tree_bytes{ensemble="e",job="pando",instance="b"}'
        values: '790x60'
      - series: 'pando_tree_bytes_max{ensemble="e",job="pando",instance="b"}'
        values: '1000x60'
      - series: 'pando_tree_bytes{ensemble="e",job="pando",instance="c"}'
        values: '850x60'
      - series: 'pando_tree_bytes_max{ensemble="e",job="pando",instance="c"}'
        values: '0x60'
    alert_rule_test:
      - {eval_time: 3m, alertname: PandoTreeNearlyFull}
      - eval_time: 10m
        alertname: PandoTreeNearlyFull
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "warning"
            exp_annotations:
              summary: "a of e: the tree uses 85% of its memory limit"
              description: "At --max-tree-bytes, writes that would grow the tree are refused."
  - name: PandoSlowSync
    interval: 15s
    input_series:
      - series: 'pando_wal_sync_seconds_bucket{ensemble="e",job="pando",instance="a",le="0.005"}'
        values: '0+0x60'
      - series: 'pando_wal_sync_seconds_bucket{ensemble="e",job="pando",instance="a",le="0.25"}'
        values: '0+0x60'
      - series: 'pando_wal_sync_seconds_bucket{ensemble="e",job="pando",instance="a",le="0.5"}'
        values: '0+10x60'
      - series: 'pando_wal_sync_seconds_bucket{ensemble="e",job="pando",instance="a",le="+Inf"}'
        values: '0+10x60'
      - series: 'pando_wal_sync_seconds_bucket{ensemble="e",job="pando",instance="b",le="0.005"}'
        values: '0+10x60'
      - series: 'pando_wal_sync_seconds_bucket{ensemble="e",job="pando",instance="b",le="0.25"}'
        values: '0+10x60'
      - series: 'pando_wal_sync_seconds_bucket{ensemble="e",job="pando",instance="b",le="0.5"}'
        values: '0+10x60'
      - series: 'pando_wal_sync_seconds_bucket{ensemble="e",job="pando",instance="b",le="+Inf"}'
        values: '0+10x60'
    alert_rule_test:
      - {eval_time: 4m, alertname: PandoSlowSync}
      - eval_time: 10m
        alertname: PandoSlowSync
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              severity: "warning"
            exp_annotations:
              summary: "a of e: a sync takes 497.5ms"
              description: "Every write waits for a sync. The disk is slow, or other programs use it heavily."
  - name: PandoDiskStalled
    interval: 15s
    input_series:
      - series: 'pando_wal_wait_seconds{ensemble="e",job="pando",instance="a"}'
        values: '0x4 30x60'
      # One slow sync.
      - series: 'pando_wal_wait_seconds{ensemble="e",job="pando",instance="b"}'
        values: '0x12 3 0x50'
    alert_rule_test:
      - {eval_time: 3m, alertname: PandoDiskStalled}
      - eval_time: 4m
        alertname: PandoDiskStalled
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "warning"
            exp_annotations:
              summary: "a of e: a write has waited 30s for the disk"
              description: "The disk hangs or is very slow. The other servers go on without this one if they are a majority."
  - name: PandoSlowPeers
    interval: 15s
    input_series:
      - series: 'pando_peer_round_trip_seconds_bucket{ensemble="e",job="pando",instance="a",peer="2",le="0.05"}'
        values: '0+0x60'
      - series: 'pando_peer_round_trip_seconds_bucket{ensemble="e",job="pando",instance="a",peer="2",le="0.1"}'
        values: '0+10x60'
      - series: 'pando_peer_round_trip_seconds_bucket{ensemble="e",job="pando",instance="a",peer="2",le="+Inf"}'
        values: '0+10x60'
      - series: 'pando_peer_round_trip_seconds_bucket{ensemble="e",job="pando",instance="a",peer="3",le="0.05"}'
        values: '0+10x60'
      - series: 'pando_peer_round_trip_seconds_bucket{ensemble="e",job="pando",instance="a",peer="3",le="0.1"}'
        values: '0+10x60'
      - series: 'pando_peer_round_trip_seconds_bucket{ensemble="e",job="pando",instance="a",peer="3",le="+Inf"}'
        values: '0+10x60'
    alert_rule_test:
      - {eval_time: 4m, alertname: PandoSlowPeers}
      - eval_time: 10m
        alertname: PandoSlowPeers
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              peer: "2"
              severity: "warning"
            exp_annotations:
              summary: "e: the round trip from a to server 2 takes 99.5ms"
              description: "That is as long as the interval between heartbeats."
  - name: PandoPeerQueue
    interval: 15s
    input_series:
      - series: 'pando_peer_queued_bytes{ensemble="e",job="pando",instance="a",peer="2"}'
        values: '0x4 33554432x60'
      - series: 'pando_peer_queued_bytes{ensemble="e",job="pando",instance="a",peer="3"}'
        values: '0x64'
    alert_rule_test:
      - {eval_time: 1m, alertname: PandoPeerQueue}
      - eval_time: 4m
        alertname: PandoPeerQueue
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              peer: "2"
              severity: "warning"
            exp_annotations:
              summary: "e: 32MiB are queued in a for server 2"
              description: "The network or that server is too slow. At 64 MiB, the channel is closed."
  - name: PandoStoreLags
    interval: 15s
    input_series:
      - series: 'pando_store_unstored_bytes{ensemble="e",job="pando",instance="a"}'
        values: '0x4 201326592x60'
      - series: 'pando_store_unstored_bytes{ensemble="e",job="pando",instance="b"}'
        values: '0x60'
      - series: 'pando_store_unstored_bytes{ensemble="e",job="pando",instance="c"}'
        values: '0x60'
    alert_rule_test:
      - {eval_time: 3m, alertname: PandoStoreLags}
      - eval_time: 10m
        alertname: PandoStoreLags
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "warning"
            exp_annotations:
              summary: "a of e stores the tree more slowly than writes arrive"
              description: "192MiB wait for LevelDB. At 256 MiB, the server stops applying entries."
  - name: PandoFileDescriptors
    interval: 15s
    input_series:
      - series: 'process_open_fds{ensemble="e",job="pando",instance="a"}'
        values: '900x60'
      - series: 'process_open_fds{ensemble="e",job="pando",instance="b"}'
        values: '10x60'
      - series: 'process_open_fds{ensemble="e",job="pando",instance="c"}'
        values: '10x60'
      - series: 'process_max_fds{ensemble="e",job="pando",instance="a"}'
        values: '1000x60'
      - series: 'process_max_fds{ensemble="e",job="pando",instance="b"}'
        values: '1000x60'
      - series: 'process_max_fds{ensemble="e",job="pando",instance="c"}'
        values: '1000x60'
    alert_rule_test:
      - {eval_time: 4m, alertname: PandoFileDescriptors}
      - eval_time: 10m
        alertname: PandoFileDescriptors
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "warning"
            exp_annotations:
              summary: "a of e has 900 files and sockets open"
              description: "That is more than 80 % of its limit, at which no further client can connect."
  - name: PandoNamespaceNearLimit
    interval: 15s
    input_series:
      # One alert for the ensemble, although every server reports it.
      - series: 'pando_namespace_limit_used_ratio{ensemble="e",job="pando",instance="a",path="/full",limit="nodes"}'
        values: '0.1x4 0.85x60'
      - series: 'pando_namespace_limit_used_ratio{ensemble="e",job="pando",instance="b",path="/full",limit="nodes"}'
        values: '0.1x4 0.85x60'
      - series: 'pando_namespace_limit_used_ratio{ensemble="e",job="pando",instance="a",path="/full",limit="bytes"}'
        values: '0.5x60'
      - series: 'pando_namespace_limit_used_ratio{ensemble="e",job="pando",instance="a",path="/fine",limit="nodes"}'
        values: '0.8x60'
    alert_rule_test:
      - {eval_time: 4m, alertname: PandoNamespaceNearLimit}
      - eval_time: 12m
        alertname: PandoNamespaceNearLimit
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              path: "/full"
              limit: "nodes"
              severity: "warning"
            exp_annotations:
              summary: "e: the namespace /full uses 85% of its limit of nodes"
              description: "At the limit, its clients get QUOTA_EXCEEDED. Other namespaces are not affected."
  - name: PandoNamespaceNearRate
    interval: 15s
    input_series:
      # 45 writes a second on each of two servers.
      - series: 'pando_namespace_writes_total{ensemble="e",job="pando",instance="a",path="/many"}'
        values: '0+675x60'
      - series: 'pando_namespace_writes_total{ensemble="e",job="pando",instance="b",path="/many"}'
        values: '0+675x60'
      - series: 'pando_namespace_write_rate_max{ensemble="e",job="pando",instance="a",path="/many"}'
        values: '100x60'
      - series: 'pando_namespace_write_rate_max{ensemble="e",job="pando",instance="b",path="/many"}'
        values: '100x60'
      - series: 'pando_namespace_written_bytes_total{ensemble="e",job="pando",instance="a",path="/large"}'
        values: '0+15000x60'
      - series: 'pando_namespace_written_bytes_rate_max{ensemble="e",job="pando",instance="a",path="/large"}'
        values: '1000x60'
      - series: 'pando_namespace_writes_total{ensemble="e",job="pando",instance="a",path="/fine"}'
        values: '0+675x60'
      - series: 'pando_namespace_write_rate_max{ensemble="e",job="pando",instance="a",path="/fine"}'
        values: '100x60'
      - series: 'pando_namespace_writes_total{ensemble="e",job="pando",instance="a",path="/unlimited"}'
        values: '0+99999x60'
    alert_rule_test:
      - {eval_time: 4m, alertname: PandoNamespaceNearRate}
      - eval_time: 12m
        alertname: PandoNamespaceNearRate
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              path: "/many"
              severity: "warning"
            exp_annotations:
              summary: "e: the namespace /many writes at 90% of its rate limit"
              description: "At the limit, its writes wait. Other namespaces are not affected."
          - exp_labels:
              ensemble: "e"
              path: "/large"
              severity: "warning"
            exp_annotations:
              summary: "e: the namespace /large writes at 100% of its rate limit"
              description: "At the limit, its writes wait. Other namespaces are not affected."
  - name: PandoCertificateExpiresSoon
    interval: 15s
    input_series:
      - series: 'pando_certificate_expiry_timestamp_seconds{ensemble="e",job="pando",instance="a",port="client"}'
        values: '604000x200'
      - series: 'pando_certificate_expiry_timestamp_seconds{ensemble="e",job="pando",instance="b",port="client"}'
        values: '2592000x200'
      - series: 'pando_certificate_renewal_timestamp_seconds{ensemble="e",job="pando",instance="b",port="client"}'
        values: '1944000x200'
      - series: 'pando_certificate_expiry_timestamp_seconds{ensemble="e",job="pando",instance="c",port="client"}'
        values: '5184000x200'
      - series: 'pando_certificate_renewal_timestamp_seconds{ensemble="e",job="pando",instance="c",port="client"}'
        values: '0x200'
    alert_rule_test:
      - {eval_time: 14m, alertname: PandoCertificateExpiresSoon}
      - eval_time: 20m
        alertname: PandoCertificateExpiresSoon
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              port: "client"
              severity: "warning"
            exp_annotations:
              summary: "a of e: the certificate of its client port expires in 6d 23h 26m 40s"
              description: "Run `pando renew` if it is from `pando init`. The server loads a new certificate from the same file without a restart."
          - exp_labels: {ensemble: e, instance: c, job: pando, port: client, severity: warning}
            exp_annotations:
              summary: "c of e: the certificate of its client port expires in 59d 23h 40m 0s"
              description: "Run `pando renew` if it is from `pando init`. The server loads a new certificate from the same file without a restart."
  - name: PandoClientCertificateExpiresSoon
    interval: 15s
    input_series:
      - series: 'pando_client_certificate_expiry_timestamp_seconds{ensemble="e",job="pando",instance="a",subject="CN=shop"}'
        values: '5184000x200'
      - series: 'pando_client_certificate_expiry_timestamp_seconds{ensemble="e",job="pando",instance="b",subject="CN=shop"}'
        values: '2592000x200'
    alert_rule_test:
      - {eval_time: 14m, alertname: PandoClientCertificateExpiresSoon}
      - eval_time: 20m
        alertname: PandoClientCertificateExpiresSoon
        exp_alerts:
          - exp_labels: {ensemble: e, subject: CN=shop, severity: warning}
            exp_annotations:
              summary: "e: the certificate of the client CN=shop expires in 29d 23h 40m 0s"
              description: "Run `pando renew` if it is from `pando init`, and restart the client with its new certificate."
  - name: PandoCertificateExpired
    interval: 15s
    input_series:
      - series: 'pando_certificate_expiry_timestamp_seconds{ensemble="e",job="pando",instance="a",port="peer"}'
        values: '120x200'
      - series: 'pando_certificate_expiry_timestamp_seconds{ensemble="e",job="pando",instance="b",port="peer"}'
        values: '2592000x200'
    alert_rule_test:
      - {eval_time: 1m, alertname: PandoCertificateExpired}
      - eval_time: 3m
        alertname: PandoCertificateExpired
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              port: "peer"
              severity: "critical"
            exp_annotations:
              summary: "a of e: the certificate of its peer port has expired"
              description: "New connections fail. Existing connections continue."
  - name: PandoConnectionsRefused
    interval: 15s
    input_series:
      - series: 'pando_connections_refused_total{ensemble="e",job="pando",instance="a",port="client",reason="CERTIFICATE"}'
        values: '0+15x60'
      - series: 'pando_connections_refused_total{ensemble="e",job="pando",instance="b",port="client",reason="CERTIFICATE"}'
        values: '0+1x60'
    alert_rule_test:
      - {eval_time: 4m, alertname: PandoConnectionsRefused}
      - eval_time: 12m
        alertname: PandoConnectionsRefused
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              port: "client"
              reason: "CERTIFICATE"
              severity: "warning"
            exp_annotations:
              summary: "a of e refuses connections to its client port: CERTIFICATE"
              description: "1 per second. The log has the addresses and the reasons."
  - name: PandoSequenceEnding
    interval: 1m
    input_series:
      - series: 'pando_tree_high_sequence{ensemble="e",job="pando",instance="a"}'
        values: '0 0 1610612736 1610612736'
    alert_rule_test:
      - {eval_time: 1m, alertname: PandoSequenceEnding}
      - eval_time: 3m
        alertname: PandoSequenceEnding
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              severity: "warning"
            exp_annotations:
              summary: "e: a node has used 75% of its sequence numbers"
              description: "At their end, locks and elections below it fail. The log and pando doctor name the node."
  - name: PandoMoveLostWrites
    interval: 1m
    input_series:
      - series: 'pando_move_refused_clients_total{ensemble="e",job="pando",instance="a"}'
        values: '0 0 1 1'
    alert_rule_test:
      - {eval_time: 1m, alertname: PandoMoveLostWrites}
      - eval_time: 3m
        alertname: PandoMoveLostWrites
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              instance: "a"
              job: "pando"
              severity: "critical"
            exp_annotations:
              summary: "a of e has refused clients that have seen writes which the move from ZooKeeper lacks"
              description: "The move was made from a server that lagged, or while ZooKeeper still ran."
  - name: PandoBackupOverdue
    interval: 1m
    input_series:
      - series: 'pando_backup_last_success_timestamp_seconds{ensemble="e",instance="a"}'
        values: '60x20'
      - series: 'pando_backup_max_age_seconds{ensemble="e",instance="a"}'
        values: '600x20'
      # One server of `good` is cut off, and has missed the second backup.
      - series: 'pando_backup_last_success_timestamp_seconds{ensemble="good",instance="b"}'
        values: '60x20'
      - series: 'pando_backup_last_success_timestamp_seconds{ensemble="good",instance="c"}'
        values: '60x9 600x10'
      - series: 'pando_backup_max_age_seconds{ensemble="good",instance="c"}'
        values: '600x20'
    alert_rule_test:
      - {eval_time: 15m, alertname: PandoBackupOverdue}
      - eval_time: 18m
        alertname: PandoBackupOverdue
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              severity: "warning"
            exp_annotations:
              summary: "e: the last good backup is 17m 0s old"
              description: "The job that saves the backups fails, or does not run."
