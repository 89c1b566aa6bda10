# The example of prometheus.yaml for servers with TLS. The targets must be names in the servers' certificates.
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files:
  - alerts.yaml
scrape_configs:
  - job_name: pando
    scheme: https
    # `pando init` writes this file. Put a copy here that Prometheus can read. With other certificates, name their PEM files;
    # the last two are needed only if the servers have --http-tls-client-ca.
    tls_config:
      ca_file: monitoring.profile
      cert_file: monitoring.profile
      key_file: monitoring.profile
    static_configs:
      - targets: [a.example:7402, b.example:7402, c.example:7402]
        labels:
          ensemble: pando
