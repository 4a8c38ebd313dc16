# Alerts on a Quorate cluster. What each means, and what to do: docs/OPERATING.md, "Watching it".
#
# severity: critical   ballots are not taken, or will not be soon: somebody must come now
#           warning    the next failure may be the one too many: somebody must look today
groups:
  - name: quorate
    rules:
      # ------------------------------------------------------------------ are ballots taken?
      - alert: QuorateNoBallots
        expr: (sum by (cluster) (quorate_ready) or sum by (cluster) (up{job="quorate"})) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No node takes ballots"
          description: "No node of cluster {{ $labels.cluster }} is ready. Start those that are down; the log of one that runs says what it waits for."

      - alert: QuorateCallsFail
        expr: >-
          sum by (cluster) (rate(quorate_calls_total{outcome=~"not_done|unknown|failed"}[5m]))
          > 0.05 * sum by (cluster) (rate(quorate_calls_total[5m]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Callers are told to try again"
          description: "{{ $value | humanize }} calls a second fail in cluster {{ $labels.cluster }}: more than one in twenty. Look at the leader, its disk, and the lines between the nodes."

      # ------------------------------------------------------------------ does a node fail?
      - alert: QuorateNodeDown
        expr: up{job="quorate"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A node does not answer"
          description: "{{ $labels.instance }} is down, or can't be reached. The others go on, if they are a majority: bring it back before another fails."

      - alert: QuorateNodeNotReady
        expr: quorate_ready == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A node runs, and takes no ballots"
          description: "http://{{ $labels.instance }}/readyz says why."

      - alert: QuoratePeerBehind
        expr: quorate_peer_lag_entries > 5000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A member does not keep up"
          description: "{{ $labels.peer }} lacks {{ $value }} entries that the others have: its disk or its line is too slow, or it is down."

      - alert: QuorateLeaderChanges
        expr: increase(quorate_raft_leader_changes_total[15m]) > 3
        labels: {severity: warning}
        annotations:
          summary: "The leader changes again and again"
          description: "{{ $labels.instance }} has seen {{ $value | humanize }} leaders in 15 minutes: nodes are overloaded, or lose one another."

      # ------------------------------------------------------------------ what runs out
      - alert: QuorateCertificateEnds
        expr: quorate_certificate_end_timestamp_seconds - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "A certificate ends soon"
          description: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}."

      - alert: QuorateCertificateEndsNow
        expr: quorate_certificate_end_timestamp_seconds - time() < 3 * 86400
        labels: {severity: critical}
        annotations:
          summary: "A certificate ends in days"
          description: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}; then no other node and no client talks to it."

      - alert: QuorateDiskFull
        expr: quorate_disk_free_bytes < 1e9
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A disk is nearly full"
          description: "{{ $labels.instance }} has {{ $value | humanize1024 }}B left where its data is. A node whose disk is full stops."

      - alert: QuorateDescriptors
        expr: process_open_fds{job="quorate"} > 0.8 * process_max_fds{job="quorate"}
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "File descriptors run out"
          description: "{{ $labels.instance }} has {{ $value }} open: callers are refused when there are no more. Raise the limit (LimitNOFILE), or look who holds connections."

      # ------------------------------------------------------------------ what makes it slow, or wrong
      - alert: QuorateClock
        expr: abs(quorate_clock_offset_seconds) > 0.25 * quorate_clock_offset_limit_seconds
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A clock is off"
          description: "{{ $labels.instance }} is {{ $value | humanizeDuration }} off the members' median. Four times as far, it takes no ballots: let NTP keep it."

      - alert: QuorateSlowDisk
        expr: histogram_quantile(0.99, sum by (cluster, instance, le) (rate(quorate_log_sync_seconds_bucket[10m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A disk syncs slowly"
          description: "One sync in a hundred takes {{ $value | humanizeDuration }} or more on {{ $labels.instance }}; every ballot waits for it on a majority of nodes."

      - alert: QuorateCrowd
        expr: >-
          sum by (cluster, instance) (rate(quorate_connections_ended_total[5m])) > 1
          or sum by (cluster, instance) (rate(quorate_calls_total{outcome="busy"}[5m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More callers than a node has room for"
          description: "{{ $labels.instance }} turns {{ $value | humanize }} a second away: an attack, or more voters than expected."

      - alert: QuorateVersionsDiffer
        expr: count by (cluster) (count by (cluster, version) (quorate_node_info)) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "An upgrade was left half-way"
          description: "Nodes of cluster {{ $labels.cluster }} run {{ $value }} different versions since yesterday."
