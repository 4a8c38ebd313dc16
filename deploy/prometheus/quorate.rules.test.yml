# `promtool test rules deploy/prometheus/quorate.rules.test.yml`: each alert fires when it should, and
# a healthy cluster has none. The node n3 is faulty; n1 and n2 are healthy.
rule_files: [quorate.rules.yml]
evaluation_interval: 1m
tests:
  - name: a healthy cluster loses its majority
    interval: 1m
    input_series:
      - {series: 'up{job="quorate", cluster="c", instance="n1"}', values: "1x60"}
      - {series: 'up{job="quorate", cluster="c", instance="n2"}', values: "1x20 0x40"}
      - {series: 'up{job="quorate", cluster="c", instance="n3"}', values: "1x10 0x50"}
      - {series: 'quorate_ready{cluster="c", instance="n1"}', values: "1x20 0x40"}
      - {series: 'quorate_ready{cluster="c", instance="n2"}', values: "1x20 _x40"}
      - {series: 'quorate_ready{cluster="c", instance="n3"}', values: "1x10 _x50"}
    alert_rule_test:
      - {eval_time: 10m, alertname: QuorateNodeDown, exp_alerts: []}
      - {eval_time: 20m, alertname: QuorateNoBallots, exp_alerts: []}
      - eval_time: 15m
        alertname: QuorateNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: quorate, cluster: c, instance: n3}
            exp_annotations:
              summary: "A node does not answer"
              description: "n3 is down or unreachable. The other nodes continue if they are a majority. Restart it before another fails."
      - eval_time: 30m
        alertname: QuorateNoBallots
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: "No node accepts ballots"
              description: "No node of cluster c is ready. Start the nodes that are down. The log of a running node says what it is waiting for."
      - eval_time: 30m
        alertname: QuorateNodeNotReady
        exp_alerts:
          - exp_labels: {severity: warning, cluster: c, instance: n1}
            exp_annotations:
              summary: "A node is running but not ready"
              description: "http://n1/readyz says why."

  - name: all nodes are down
    interval: 1m
    input_series:
      - {series: 'up{job="quorate", cluster="c", instance="n1"}', values: "0x10"}
    alert_rule_test:
      - eval_time: 5m
        alertname: QuorateNoBallots
        exp_alerts:
          - exp_labels: {severity: critical, cluster: c}
            exp_annotations:
              summary: "No node accepts ballots"
              description: "No node of cluster c is ready. Start the nodes that are down. The log of a running node says what it is waiting for."

  - name: all other alerts, and values just below their thresholds
    interval: 1m
    input_series:
      - {series: 'quorate_calls_total{cluster="c", instance="n1", outcome="answered"}', values: "0+600x40"}
      - {series: 'quorate_calls_total{cluster="c", instance="n3", outcome="unknown"}', values: "0+60x40"}
      - {series: 'quorate_calls_total{cluster="c", instance="n3", outcome="busy"}', values: "0+120x40"}
      - {series: 'quorate_connections_ended_total{cluster="c", instance="n1", listener="voters"}', values: "0+1x40"}
      - {series: 'quorate_peer_lag_entries{cluster="c", instance="n1", peer="n2"}', values: "500x40"}
      - {series: 'quorate_peer_lag_entries{cluster="c", instance="n1", peer="n3"}', values: "9000x40"}
      - {series: 'quorate_raft_leader_changes_total{cluster="c", instance="n1"}', values: "1x40"}
      - {series: 'quorate_raft_leader_changes_total{cluster="c", instance="n3"}', values: "0+1x40"}
      - {series: 'quorate_certificate_end_timestamp_seconds{cluster="c", instance="n1", certificate="ca"}', values: "99999999x40"}
      - {series: 'quorate_certificate_end_timestamp_seconds{cluster="c", instance="n3", certificate="node"}', values: "259200x40"}
      - {series: 'quorate_disk_free_bytes{cluster="c", instance="n1"}', values: "2000000000x40"}
      - {series: 'quorate_disk_free_bytes{cluster="c", instance="n3"}', values: "536870912x40"}
      - {series: 'quorate_limit_used_ratio{cluster="c", instance="n1", limit="store"}', values: "0.8x40"}
      - {series: 'quorate_limit_used_ratio{cluster="c", instance="n1", limit="roll"}', values: "0.79x40"}
      - {series: 'process_open_fds{job="quorate", cluster="c", instance="n3"}', values: "900x40"}
      - {series: 'process_max_fds{job="quorate", cluster="c", instance="n3"}', values: "1024x40"}
      - {series: 'quorate_clock_offset_seconds{cluster="c", instance="n1"}', values: "0.1x40"}
      - {series: 'quorate_clock_offset_seconds{cluster="c", instance="n3"}', values: "-1x40"}
      - {series: 'quorate_clock_offset_limit_seconds{cluster="c", instance="n1"}', values: "2x40"}
      - {series: 'quorate_clock_offset_limit_seconds{cluster="c", instance="n3"}', values: "2x40"}
      - {series: 'quorate_log_sync_seconds_bucket{cluster="c", instance="n1", le="0.1"}', values: "0+100x40"}
      - {series: 'quorate_log_sync_seconds_bucket{cluster="c", instance="n1", le="+Inf"}', values: "0+100x40"}
      - {series: 'quorate_log_sync_seconds_bucket{cluster="c", instance="n3", le="0.1"}', values: "0+90x40"}
      - {series: 'quorate_log_sync_seconds_bucket{cluster="c", instance="n3", le="0.5"}', values: "0+100x40"}
      - {series: 'quorate_log_sync_seconds_bucket{cluster="c", instance="n3", le="+Inf"}', values: "0+100x40"}
    promql_expr_test:  # which alerts there are, and for whom
      - expr: count by (alertname, instance, peer, certificate) (ALERTS{alertstate="firing", cluster="c"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="QuorateCallsFail"}', value: 1}
          - {labels: '{alertname="QuorateCertificateEnds", instance="n3", certificate="node"}', value: 1}
          - {labels: '{alertname="QuorateCertificateEndsNow", instance="n3", certificate="node"}', value: 1}
          - {labels: '{alertname="QuorateClock", instance="n3"}', value: 1}
          - {labels: '{alertname="QuorateCrowd", instance="n3"}', value: 1}
          - {labels: '{alertname="QuorateDescriptors", instance="n3"}', value: 1}
          - {labels: '{alertname="QuorateDiskFull", instance="n3"}', value: 1}
          - {labels: '{alertname="QuorateLeaderChanges", instance="n3"}', value: 1}
          - {labels: '{alertname="QuorateLimitNear"}', value: 1}
          - {labels: '{alertname="QuoratePeerBehind", instance="n1", peer="n3"}', value: 1}
          - {labels: '{alertname="QuorateSlowDisk", instance="n3"}', value: 1}

  - name: an unfinished upgrade
    interval: 4m
    input_series:
      - {series: 'quorate_node_info{cluster="c", instance="n1", version="0.1.0"}', values: "1x400"}
      - {series: 'quorate_node_info{cluster="c", instance="n3", version="0.2.0"}', values: "1x400"}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", alertname="QuorateVersionsDiffer"})
        eval_time: 25h
        exp_samples:
          - {labels: '{alertname="QuorateVersionsDiffer"}', value: 1}

  - name: an off-site target that fails for a moment, and for good
    interval: 1m
    input_series:
      - {series: 'quorate_backup_off_site_failing{cluster="blip", instance="n1"}', values: "0x10 1x5"}
      - {series: 'quorate_backup_off_site_failing{cluster="dead", instance="n1"}', values: "1x15"}
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertstate="firing", alertname="QuorateBackupNotOffSite"})
        eval_time: 15m
        exp_samples:
          - {labels: '{cluster="dead"}', value: 1}

  - name: backups that go on, have stopped, and never began
    interval: 1m
    input_series:
      - {series: 'quorate_backup_timestamp_seconds{cluster="fine", instance="n1"}', values: "0+60x140"}
      - {series: 'quorate_backup_interval_seconds{cluster="fine", instance="n1"}', values: "3600x140"}
      - {series: 'quorate_backup_timestamp_seconds{cluster="fine", instance="new"}', values: "0x140"}
      - {series: 'quorate_backup_interval_seconds{cluster="fine", instance="new"}', values: "0x140"}
      - {series: 'quorate_backup_timestamp_seconds{cluster="stopped", instance="n1"}', values: "60x140"}
      - {series: 'quorate_backup_interval_seconds{cluster="stopped", instance="n1"}', values: "3600x140"}
      - {series: 'quorate_backup_timestamp_seconds{cluster="never", instance="n1"}', values: "0x140"}
      - {series: 'quorate_backup_interval_seconds{cluster="never", instance="n1"}', values: "0x140"}
    promql_expr_test:
      - expr: count by (cluster) (ALERTS{alertstate="firing", alertname="QuorateBackupOld"})
        eval_time: 2h
        exp_samples:
          - {labels: '{cluster="never"}', value: 1}
      - expr: count by (cluster) (ALERTS{alertstate="firing", alertname="QuorateBackupOld"})
        eval_time: 135m
        exp_samples:
          - {labels: '{cluster="never"}', value: 1}
          - {labels: '{cluster="stopped"}', value: 1}
