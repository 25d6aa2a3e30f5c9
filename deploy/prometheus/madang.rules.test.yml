# promtool test rules deploy/prometheus/madang.rules.test.yml
# In each test the job "good" is healthy and the job "bad" has the fault.
rule_files: [madang.rules.yml]
evaluation_interval: 30s
tests:
  - interval: 1m
    input_series:
      - {series: 'madang_raft_has_leader{job="good", instance="n1"}', values: '1+0x20'}
      - {series: 'madang_raft_has_leader{job="bad", instance="n1"}', values: '0+0x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: MadangNoLeader, exp_alerts: []}
      - eval_time: 10m
        alertname: MadangNoLeader
        exp_alerts:
          - exp_labels: {severity: critical, job: bad}
            exp_annotations:
              summary: No node has a leader, so writes fail. Start the missing voters.
  - interval: 1m
    input_series:
      - {series: 'madang_cluster_members{job="good", instance="n1"}', values: '3+0x20'}
      - {series: 'madang_cluster_members{job="bad", instance="n1"}', values: '3+0x20'}
      - {series: 'madang_cluster_members_up{job="good", instance="n1"}', values: '3+0x20'}
      - {series: 'madang_cluster_members_up{job="bad", instance="n1"}', values: '2+0x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: MadangNodeDown, exp_alerts: []}
      - eval_time: 10m
        alertname: MadangNodeDown
        exp_alerts:
          - exp_labels: {severity: warning, job: bad}
            exp_annotations:
              summary: A node is away or cut off. Run madang cluster status, then start or replace it.
  - interval: 1m
    input_series:
      - {series: 'up{job="good", instance="n1"}', values: '1+0x20'}
      - {series: 'up{job="bad", instance="n1"}', values: '0+0x20'}
      - {series: 'madang_build_info{job="good", instance="n1"}', values: '1+0x20'}
      - {series: 'madang_build_info{job="bad", instance="n1"}', values: '1+0x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: MadangNodeUnreachable, exp_alerts: []}
      - eval_time: 10m
        alertname: MadangNodeUnreachable
        exp_alerts:
          - exp_labels: {severity: critical, job: bad, instance: n1}
            exp_annotations:
              summary: Prometheus cannot scrape the node. Start it, or check its ops listener and token.
  - interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{job="good", instance="n1"}', values: '1+0x20'}
      - {series: 'process_start_time_seconds{job="bad", instance="n1"}', values: '0+60x20'}
      - {series: 'madang_build_info{job="good", instance="n1"}', values: '1+0x20'}
      - {series: 'madang_build_info{job="bad", instance="n1"}', values: '1+0x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: MadangNodeRestarts
        exp_alerts:
          - exp_labels: {severity: warning, job: bad, instance: n1}
            exp_annotations:
              summary: The node restarts again and again. Read the last error of its log.
  - interval: 1m
    input_series:
      - {series: 'madang_raft_applied_index{job="good", instance="n1"}', values: '100+100x20'}
      - {series: 'madang_raft_applied_index{job="bad", instance="n1"}', values: '5+0x20'}
      - {series: 'madang_raft_applied_index{job="good", instance="n2"}', values: '110+100x20'}
      - {series: 'madang_raft_applied_index{job="bad", instance="n2"}', values: '110+100x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: MadangNodeLags, exp_alerts: []}
      - eval_time: 10m
        alertname: MadangNodeLags
        exp_alerts:
          - exp_labels: {severity: warning, job: bad, instance: n1}
            exp_annotations:
              summary: The node is over a minute behind the log. Check its CPU, disk and network.
  - interval: 1m
    input_series:
      - {series: 'madang_disk_free_bytes{job="good", instance="n1"}', values: '2000+0x20'}
      - {series: 'madang_disk_free_bytes{job="bad", instance="n1"}', values: '1999+0x20'}
      - {series: 'madang_limit{limit="limits.disk_free", job="good", instance="n1"}', values: '1000+0x20'}
      - {series: 'madang_limit{limit="limits.disk_free", job="bad", instance="n1"}', values: '1000+0x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: MadangDiskLow, exp_alerts: []}
      - eval_time: 10m
        alertname: MadangDiskLow
        exp_alerts:
          - exp_labels: {severity: critical, job: bad, instance: n1}
            exp_annotations:
              summary: The free space is near limits.disk_free. Add space, or shorten the retention.
  - interval: 1m
    input_series:
      - {series: 'madang_disk_stalled{job="good", instance="n1"}', values: '0+0x20'}
      - {series: 'madang_disk_stalled{job="bad", instance="n1"}', values: '1+0x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: MadangDiskStalled
        exp_alerts:
          - exp_labels: {severity: critical, job: bad, instance: n1}
            exp_annotations:
              summary: The disk does not answer. Check the kernel log.
  - interval: 1m
    input_series:
      - {series: 'madang_alert{job="good", instance="n1", name="disk_slow"}', values: '0+0x20'}
      - {series: 'madang_alert{job="bad", instance="n1", name="disk_slow"}', values: '1+0x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: MadangDiskSlow
        exp_alerts:
          - exp_labels: {severity: warning, job: bad, instance: n1, name: disk_slow}
            exp_annotations:
              summary: Syncs take over 250 ms. Check whether the volume is throttled.
  - interval: 1m
    input_series:
      - {series: 'madang_webhook_failed_total{job="good", instance="n1"}', values: '0+1x20'}
      - {series: 'madang_webhook_failed_total{job="bad", instance="n1"}', values: '0+1x20'}
      - {series: 'madang_webhook_sent_total{job="good", instance="n1"}', values: '0+9x20'}
      - {series: 'madang_webhook_sent_total{job="bad", instance="n1"}', values: '7+0x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: MadangWebhookFailing, exp_alerts: []}
      - eval_time: 10m
        alertname: MadangWebhookFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: bad, instance: n1}
            exp_annotations:
              summary: A receiver accepts no events. See GET /api/v1/webhooks.
  - interval: 1m
    input_series:
      - {series: 'madang_alert{job="good", instance="n1", name="memory_low"}', values: '0+0x20'}
      - {series: 'madang_alert{job="bad", instance="n1", name="memory_low"}', values: '0 1+0x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: MadangMemoryLow, exp_alerts: []}
      - eval_time: 10m
        alertname: MadangMemoryLow
        exp_alerts:
          - exp_labels: {severity: critical, job: bad, instance: n1, name: memory_low}
            exp_annotations:
              summary: The node refuses new clients. Add memory or a node.
  - interval: 1m
    input_series:
      - {series: 'madang_alert{job="good", instance="n1", name="push_failing"}', values: '0+0x20'}
      - {series: 'madang_alert{job="bad", instance="n1", name="push_failing"}', values: '0 1+0x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: MadangPushFailing, exp_alerts: []}
      - eval_time: 10m
        alertname: MadangPushFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: bad, instance: n1, name: push_failing}
            exp_annotations:
              summary: A push provider accepts no pushes. The log of the leader has the reason.
  - interval: 1m
    input_series:
      - {series: 'madang_alert{job="good", instance="n1", name="retention_waiting"}', values: '0+0x20'}
      - {series: 'madang_alert{job="bad", instance="n1", name="retention_waiting"}', values: '0 1+0x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: MadangRetentionWaiting, exp_alerts: []}
      - eval_time: 10m
        alertname: MadangRetentionWaiting
        exp_alerts:
          - exp_labels: {severity: warning, job: bad, instance: n1, name: retention_waiting}
            exp_annotations:
              summary: A stricter retention will delete entries. See madang retention show.
  - interval: 1m
    input_series:
      - {series: 'madang_alert{job="good", instance="n1", name="sso_failing"}', values: '0+0x20'}
      - {series: 'madang_alert{job="bad", instance="n1", name="sso_failing"}', values: '0 1+0x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: MadangSSOFailing, exp_alerts: []}
      - eval_time: 10m
        alertname: MadangSSOFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: bad, instance: n1, name: sso_failing}
            exp_annotations:
              summary: The SSO provider does not confirm users. The log of the leader has the reason.
  - interval: 1m
    input_series:
      - {series: 'madang_alert{job="good", instance="n1", name="log_failing"}', values: '0+0x20'}
      - {series: 'madang_alert{job="bad", instance="n1", name="log_failing"}', values: '0 1+0x20'}
    alert_rule_test:
      - {eval_time: 0m, alertname: MadangLogFailing, exp_alerts: []}
      - eval_time: 10m
        alertname: MadangLogFailing
        exp_alerts:
          - exp_labels: {severity: warning, job: bad, instance: n1, name: log_failing}
            exp_annotations:
              summary: The node cannot write its log. Start the program that reads it.
  - interval: 1m
    input_series:
      - {series: 'madang_certificate_expiry_timestamp_seconds{job="good", instance="n1"}', values: '700000+0x20'}
      - {series: 'madang_certificate_expiry_timestamp_seconds{job="bad", instance="n1"}', values: '500000+0x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: MadangCertificateExpiring
        exp_alerts:
          - exp_labels: {severity: warning, job: bad, instance: n1}
            exp_annotations:
              summary: A certificate ends within a week. Renew it; the cluster port needs a restart.
  - interval: 1m
    input_series:
      - {series: 'madang_jwks_fetch_timestamp_seconds{job="good", instance="n1"}', values: '300+0x20'}
      - {series: 'madang_jwks_fetch_timestamp_seconds{job="bad", instance="n1"}', values: '-4000+0x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: MadangKeysOld
        exp_alerts:
          - exp_labels: {severity: warning, job: bad, instance: n1}
            exp_annotations:
              summary: The keys of auth.jwt.jwks_url are over an hour old. Check the issuer.
  - interval: 1m
    input_series:
      - {series: 'madang_reload_ok{job="good", instance="n1"}', values: '1+0x20'}
      - {series: 'madang_reload_ok{job="bad", instance="n1"}', values: '0+0x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: MadangReloadFailed
        exp_alerts:
          - exp_labels: {severity: warning, job: bad, instance: n1}
            exp_annotations:
              summary: The last reload failed. Correct the file that the log names, and reload again.
  - interval: 1m
    input_series:
      - {series: 'madang_alert{name="backup_old", job="good", instance="n1"}', values: '0+0x20'}
      - {series: 'madang_alert{name="backup_old", job="bad", instance="n1"}', values: '1+0x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: MadangBackupOld
        exp_alerts:
          - exp_labels: {severity: warning, job: bad}
            exp_annotations:
              summary: The last backup is older than alerts.backup_age. Run madang backup.
  - interval: 1m
    input_series:
      - {series: 'madang_backup_lag_seconds{job="good", instance="n1"}', values: '1+0x20'}
      - {series: 'madang_backup_lag_seconds{job="bad", instance="n1"}', values: '1+60x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: MadangBackupLags
        exp_alerts:
          - exp_labels: {severity: warning, job: bad}
            exp_annotations:
              summary: The continuous backup is more than a minute behind. The leader's log has the cause.
  - interval: 1m
    input_series:
      - {series: 'madang_alert{name="error", job="good", instance="n1"}', values: '0+0x20'}
      - {series: 'madang_alert{name="error", job="bad", instance="n1"}', values: '1+0x20'}
      - {series: 'madang_panics_total{job="good", instance="n1"}', values: '0+0x20'}
      - {series: 'madang_panics_total{job="bad", instance="n1"}', values: '0+0x20'}
    alert_rule_test:
      - eval_time: 10m
        alertname: MadangError
        exp_alerts:
          - exp_labels: {severity: warning, job: bad, instance: n1}
            exp_annotations:
              summary: The node has logged an error or a panic. Read its log.
  - interval: 1m
    input_series:
      - {series: 'madang_log_oldest_entry_seconds{job="good", instance="n1"}', values: '0+60x130'}
      - {series: 'madang_log_oldest_entry_seconds{job="bad", instance="n1"}', values: '600+0x130'}
    alert_rule_test:
      - {eval_time: 30m, alertname: MadangLogTooShort, exp_alerts: []}
      - eval_time: 125m
        alertname: MadangLogTooShort
        exp_alerts:
          - exp_labels: {severity: info, job: bad, instance: n1}
            exp_annotations:
              summary: The log keeps less than an hour, so a node that returns needs a snapshot. Raise cluster.trailing_logs.
