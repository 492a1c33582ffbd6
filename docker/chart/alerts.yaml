# Alert rules for Prometheus; docs/monitoring/README.md says what to do about each.
# The labels `job` and `cluster` together identify a cluster, so aggregations and joins keep both. `cluster` may be missing.
groups:
  - name: curlew
    rules:
      - alert: CurlewNodeDown
        # A target that is down has no metrics. Its job counts as Curlew's if one of its targets had Curlew's metrics
        # within a day, or if it has the name `curlew`. ALERTS keeps the alert firing when all nodes are down for longer.
        # The join ignores `cluster`, so that a new cluster in a known job needs no successful scrape.
        expr: >-
          up == 0 and on (job) (
            last_over_time(curlew_node_id[1d])
            or last_over_time(ALERTS{alertname="CurlewNodeDown"}[1d])
            or up{job="curlew"})
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: {{ $labels.instance }} does not answer scrapes"
      - alert: CurlewNoLeader
        expr: curlew_has_leader == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: {{ $labels.instance }} has no leader and accepts no writes"
      - alert: CurlewTwoLeaders
        expr: count by (job, cluster) (curlew_is_leader == 1) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: more than one node claims to be the leader"
      - alert: CurlewNotReady
        expr: curlew_ready == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: {{ $labels.instance }} is not ready"
      - alert: CurlewPeerLost
        expr: curlew_peer_connected == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: {{ $labels.instance }} has no connection to node {{ $labels.peer }}"
      - alert: CurlewBehind
        expr: max by (job, cluster) (curlew_zxid) - on (job, cluster) group_right () curlew_zxid > 10000
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: {{ $labels.instance }} is {{ $value | humanize }} changes behind"
      - alert: CurlewApplyLag
        expr: curlew_apply_lag > 5000
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: {{ $labels.instance }} executes more slowly than the cluster decides"
      - alert: CurlewStale
        expr: curlew_staleness_seconds > 10
        for: 30s
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: local reads of {{ $labels.instance }} are {{ $value | humanizeDuration }} old"
      - alert: CurlewElections
        expr: increase(curlew_leader_changes_total[15m]) > 4
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: {{ $labels.instance }} has seen {{ $value | printf \"%.0f\" }} elections in 15 minutes"
      - alert: CurlewFlushSlow
        expr: histogram_quantile(0.99, rate(curlew_wal_fsync_duration_seconds_bucket[5m])) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: one flush in a hundred takes {{ $value | humanizeDuration }} on {{ $labels.instance }}"
      - alert: CurlewClusterFull
        expr: max by (job, cluster) (curlew_cluster_full) == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: the cluster is full and serves only reads and deletes"
      - alert: CurlewDiskFull
        expr: curlew_disk_full == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: {{ $labels.instance }} is short of disk space"
      - alert: CurlewDiskDamaged
        expr: curlew_disk_damaged == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: files of {{ $labels.instance }} were damaged: look at its disk"
      - alert: CurlewDiskFills
        expr: predict_linear(curlew_disk_free_bytes[6h], 86400) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: the disk of {{ $labels.instance }} is full in less than a day"
      - alert: CurlewWritesFail
        expr: sum by (job, cluster, instance, reason) (rate(curlew_proposals_failed_total[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: writes through {{ $labels.instance }} fail: {{ $labels.reason }}"
      - alert: CurlewRequestsFail
        expr: >-
          sum by (job, cluster, instance, op) (rate(curlew_request_duration_seconds_count{result="failed"}[5m]))
          / on (job, cluster, instance, op) sum by (job, cluster, instance, op) (rate(curlew_request_duration_seconds_count[5m])) > 0.01
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: {{ $value | humanizePercentage }} of the {{ $labels.op }} requests fail on {{ $labels.instance }}"
      - alert: CurlewConnectionsRefused
        expr: rate(curlew_connections_refused_total[5m]) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: {{ $labels.instance }} refuses connections: there are too many"
      - alert: CurlewAccessMixed
        expr: max by (job, cluster) (curlew_access_open) > on (job, cluster) min by (job, cluster) (curlew_access_open)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: some nodes require tokens and others do not: clients can bypass access control"
      - alert: CurlewReloadFails
        expr: curlew_reloads_failing > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: {{ $labels.instance }} cannot read a file or key set again: what was removed from it is still accepted"
      - alert: CurlewCertificateEnds
        expr: (curlew_tls_chain_end_seconds > 0) - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: a certificate for the clients of {{ $labels.instance }} {{ if lt $value 0.0 }}has expired{{ else }}expires in {{ $value | humanizeDuration }}{{ end }}"
      - alert: CurlewPeerCertificateEnds
        expr: (curlew_peer_tls_chain_end_seconds > 0) - time() < 28 * 86400
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: a certificate that {{ $labels.instance }} needs for other nodes {{ if lt $value 0.0 }}has expired{{ else }}expires in {{ $value | humanizeDuration }}{{ end }}"
      - alert: CurlewSessionsExpire
        # Each lock has a session, so one client that dies can end many at once. `for` outlasts such a burst.
        expr: increase(curlew_session_expirations_total[5m]) > 20
        for: 7m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: sessions and locks keep expiring, {{ $value | printf \"%.0f\" }} in the last 5 minutes: clients die, or renew too late"
      - alert: CurlewBackupOld
        # `up` ends the alert when the cluster is no longer scraped under these labels.
        expr: >-
          time() - max by (job, cluster) (max_over_time(curlew_backup_last_success_seconds[7d]) > 0) > 90000
          and on (job, cluster) up
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: the last backup is {{ $value | humanizeDuration }} old"
      - alert: CurlewStatesDiffer
        expr: curlew_peer_state_differs == 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: {{ $labels.instance }} and node {{ $labels.peer }} have different data at the same point of the log"
      - alert: CurlewUpgradeUnfinished
        expr: min by (job, cluster) (curlew_format) < on (job, cluster) max by (job, cluster) (curlew_release_format)
        for: 7d
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }}{{ with $labels.cluster }}/{{ . }}{{ end }}: the cluster has not switched to the format of its release for a week"
