# Prometheus settings for a cluster on one machine, as `quorate init` creates it. For several machines,
# the targets are the `metrics` addresses in each node.toml. See docs/operations/experts/metrics.md.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - quorate.rules.yml

# Alertmanager sends the alerts to people. Without one they show only on Prometheus's own page.
alerting:
  alertmanagers:
    - static_configs:
        - targets: ["127.0.0.1:9093"]

scrape_configs:
  - job_name: quorate  # the rules and the dashboard look for this name
    static_configs:
      - targets: ["127.0.0.1:7701", "127.0.0.1:7702", "127.0.0.1:7703"]
        labels:
          cluster: mine  # one for each cluster
