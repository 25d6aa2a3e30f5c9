# Alerts for Prometheus; docs/operate/monitoring.md explains them. The nodes of one cluster must share the label job.
groups:
  - name: madang
    rules:
      - alert: MadangNoLeader
        expr: max by (job) (madang_raft_has_leader) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: No node has a leader, so writes fail. Start the missing voters.
      - alert: MadangNodeDown
        expr: max by (job) (madang_cluster_members - madang_cluster_members_up) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A node is away or cut off. Run madang cluster status, then start or replace it.
      - alert: MadangNodeUnreachable
        expr: up == 0 and on (job) count by (job) (last_over_time(madang_build_info[1d]))
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus cannot scrape the node. Start it, or check its ops listener and token.
      - alert: MadangNodeRestarts
        expr: changes(process_start_time_seconds[30m]) > 2 and on (job, instance) madang_build_info
        labels: {severity: warning}
        annotations:
          summary: The node restarts again and again. Read the last error of its log.
      - alert: MadangNodeLags
        expr: madang_raft_applied_index < on (job) group_left () max by (job) (madang_raft_applied_index offset 1m)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The node is over a minute behind the log. Check its CPU, disk and network.
      - alert: MadangDiskLow
        expr: madang_disk_free_bytes < on (job, instance) 2 * madang_limit{limit="limits.disk_free"}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The free space is near limits.disk_free. Add space, or shorten the retention.
      - alert: MadangDiskStalled
        expr: madang_disk_stalled == 1
        labels: {severity: critical}
        annotations:
          summary: The disk does not answer. Check the kernel log.
      - alert: MadangDiskSlow
        expr: madang_alert{name="disk_slow"} == 1
        labels: {severity: warning}
        annotations:
          summary: Syncs take over 250 ms. Check whether the volume is throttled.
      - alert: MadangMemoryLow
        expr: madang_alert{name="memory_low"} == 1
        labels: {severity: critical}
        annotations:
          summary: The node refuses new clients. Add memory or a node.
      - alert: MadangWebhookFailing
        expr: rate(madang_webhook_failed_total[5m]) > 0 and rate(madang_webhook_sent_total[5m]) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A receiver accepts no events. See GET /api/v1/webhooks.
      - alert: MadangPushFailing
        expr: madang_alert{name="push_failing"} == 1
        labels: {severity: warning}
        annotations:
          summary: A push provider accepts no pushes. The log of the leader has the reason.
      - alert: MadangRetentionWaiting
        expr: madang_alert{name="retention_waiting"} == 1
        labels: {severity: warning}
        annotations:
          summary: A stricter retention will delete entries. See madang retention show.
      - alert: MadangSSOFailing
        expr: madang_alert{name="sso_failing"} == 1
        labels: {severity: warning}
        annotations:
          summary: The SSO provider does not confirm users. The log of the leader has the reason.
      - alert: MadangPasswordsSuspended
        expr: madang_alert{name="passwords_suspended"} == 1
        labels: {severity: warning}
        annotations:
          summary: Some accounts have only a password, which single sign-on has suspended.
      - alert: MadangLogFailing
        expr: madang_alert{name="log_failing"} == 1
        labels: {severity: warning}
        annotations:
          summary: The node cannot write its log. Start the program that reads it.
      - alert: MadangCertificateExpiring
        expr: madang_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        labels: {severity: warning}
        annotations:
          summary: A certificate ends within a week. Renew it; the cluster port needs a restart.
      - alert: MadangKeysOld
        expr: time() - madang_jwks_fetch_timestamp_seconds > 3600
        labels: {severity: warning}
        annotations:
          summary: The keys of auth.jwt.jwks_url are over an hour old. Check the issuer.
      - alert: MadangReloadFailed
        expr: madang_reload_ok == 0
        labels: {severity: warning}
        annotations:
          summary: The last reload failed. Correct the file that the log names, and reload again.
      - alert: MadangBackupOld
        expr: max by (job) (madang_alert{name="backup_old"}) == 1
        labels: {severity: warning}
        annotations:
          summary: The last backup is older than alerts.backup_age. Run madang backup.
      - alert: MadangBackupLags
        expr: max by (job) (madang_backup_lag_seconds) > 60
        labels: {severity: warning}
        annotations:
          summary: The continuous backup is more than a minute behind. The leader's log has the cause.
      - alert: MadangError
        expr: max by (job, instance) (madang_alert{name="error"}) == 1 or increase(madang_panics_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: The node has logged an error or a panic. Read its log.
      - alert: MadangLogTooShort
        expr: madang_log_oldest_entry_seconds < 3600
        for: 2h
        labels: {severity: info}
        annotations:
          summary: The log keeps less than an hour, so a node that returns needs a snapshot. Raise cluster.trailing_logs.
