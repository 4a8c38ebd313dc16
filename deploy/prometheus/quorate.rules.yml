# Alerts on a Quorate cluster. docs/reference/monitoring.md says what each means, and what to do.
#
# severity: critical   ballots are not accepted, or soon will not be: act now
#           warning    one more failure may cause an outage: act today
groups:
  - name: quorate
    rules:
      # ------------------------------------------------------------------ availability
      - alert: QuorateNoBallots
        expr: (sum by (cluster) (quorate_ready) or sum by (cluster) (up{job="quorate"})) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No node accepts ballots"
          description: "No node of cluster {{ $labels.cluster }} is ready. Start the nodes that are down. The log of a running node says what it is waiting for."

      - alert: QuorateCallsFail
        expr: >-
          sum by (cluster) (rate(quorate_calls_total{outcome=~"not_done|unknown|failed"}[5m]))
          > 0.05 * sum by (cluster) (rate(quorate_calls_total[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 5% of calls fail"
          description: "{{ $value | humanize }} calls a second fail in cluster {{ $labels.cluster }}. Check the leader, its disk, and the network between the nodes."

      # ------------------------------------------------------------------ nodes
      - alert: QuorateNodeDown
        expr: up{job="quorate"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A node does not answer"
          description: "{{ $labels.instance }} is down or unreachable. The other nodes continue if they are a majority. Restart it before another fails."

      - alert: QuorateNodeNotReady
        expr: quorate_ready == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A node is running but not ready"
          description: "http://{{ $labels.instance }}/readyz says why."

      - alert: QuoratePeerBehind
        expr: quorate_peer_lag_entries > 5000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A member lags behind"
          description: "{{ $labels.peer }} is {{ $value }} entries behind. Check that it runs, and that its disk and network are fast enough."

      - alert: QuorateLeaderChanges
        expr: increase(quorate_raft_leader_changes_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "The leader changes often"
          description: "{{ $labels.instance }} has seen {{ $value | humanize }} leaders in 15 minutes. Check the nodes' load and the network between them."

      # ------------------------------------------------------------------ resources
      - alert: QuorateCertificateEnds
        expr: quorate_certificate_end_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate expires soon"
          description: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. Renew it with `quorate certificate renew`."

      - alert: QuorateCertificateEndsNow
        expr: quorate_certificate_end_timestamp_seconds - time() < 3 * 86400
        labels: {severity: critical}
        annotations:
          summary: "A certificate expires within three days"
          description: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}. Nodes and clients will then reject it. Renew it now with `quorate certificate renew`."

      - alert: QuorateDiskFull
        expr: quorate_disk_free_bytes < 1e9
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A disk is nearly full"
          description: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left on its data disk. Free some space: a node stops when its disk is full."

      - alert: QuorateLimitNear
        expr: max by (cluster, limit) (quorate_limit_used_ratio) >= 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A limit of the cluster is nearly reached"
          description: "The limit `{{ $labels.limit }}` is {{ $value | humanizePercentage }} used. For `store`, run `quorate mail pack ELECTION`. For `electorates`, run `quorate election delete NAME`. For the others, plan a new installation: see docs/operations/scaling.md."

      - alert: QuorateDescriptors
        expr: process_open_fds{job="quorate"} > 0.8 * process_max_fds{job="quorate"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "File descriptors are running out"
          description: "{{ $labels.instance }} has {{ $value }} open, and will refuse connections at the limit. Raise LimitNOFILE, or find out who holds the connections."

      # ------------------------------------------------------------------ backups
      # A node that knows of no backup reports the time 0, so this also fires if none was ever made.
      - alert: QuorateBackupOld
        expr: >-
          time() - max by (cluster) (quorate_backup_timestamp_seconds)
          > 2 * max by (cluster) (quorate_backup_interval_seconds) + 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "There is no recent backup"
          description: "Cluster {{ $labels.cluster }} has missed two scheduled backups, or has never had one. See that `quorate backups run` runs, and read its log."

      - alert: QuorateBackupNotOffSite
        expr: max by (cluster) (quorate_backup_off_site_failing) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Backups do not reach the off-site target"
          description: "The backups of cluster {{ $labels.cluster }} stay on its servers. `quorate status` gives the reason."

      # ------------------------------------------------------------------ clocks, load and versions
      - alert: QuorateClock
        expr: abs(quorate_clock_offset_seconds) > 0.25 * quorate_clock_offset_limit_seconds
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A clock is off"
          description: "{{ $labels.instance }} is {{ $value | humanizeDuration }} off the members' median. At the limit it accepts no ballots. Synchronise its clock with NTP."

      - alert: QuorateSlowDisk
        expr: histogram_quantile(0.99, sum by (cluster, instance, le) (rate(quorate_log_sync_seconds_bucket[10m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A disk syncs slowly"
          description: "One sync in a hundred takes {{ $value | humanizeDuration }} or more on {{ $labels.instance }}. Every ballot waits for a sync on a majority of nodes. Check what else uses the disk."

      - alert: QuorateCrowd
        expr: >-
          sum by (cluster, instance) (rate(quorate_connections_ended_total[5m])) > 1
          or sum by (cluster, instance) (rate(quorate_calls_total{outcome="busy"}[5m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A node is overloaded"
          description: "{{ $labels.instance }} rejects {{ $value | humanize }} calls or connections a second. Check for an attack, or more voters than expected."

      - alert: QuorateVersionsDiffer
        expr: count by (cluster) (count by (cluster, version) (quorate_node_info)) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "An upgrade is unfinished"
          description: "Nodes of cluster {{ $labels.cluster }} have run {{ $value }} different versions for a day. Finish the upgrade."
