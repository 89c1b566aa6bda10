# The tests of alerts that wait for a day. With the interval of alerts_test.yaml, each would take half a minute.
rule_files:
  - alerts.yaml
evaluation_interval: 1h
tests:
  - name: PandoNoBackup
    interval: 4m
    input_series:
      - series: 'pando_backup_last_success_timestamp_seconds{ensemble="e",instance="a"}'
        values: '0x400'
      - series: 'pando_backup_last_success_timestamp_seconds{ensemble="good",instance="b"}'
        values: '0x360 86400x40'
    alert_rule_test:
      - {eval_time: 25h, alertname: PandoNoBackup}
      - eval_time: 26h
        alertname: PandoNoBackup
        exp_alerts:
          - exp_labels:
              ensemble: "e"
              severity: "warning"
            exp_annotations:
              summary: "e: no backup has been recorded"
              description: "Backups are not set up, or none has succeeded yet."
