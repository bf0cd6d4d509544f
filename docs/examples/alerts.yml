# Prometheus alert rules for `oncelog serve`, scraped as the job "oncelog".
groups:
  - name: oncelog
    rules:
      - alert: OncelogBrokerDown
        expr: up{job="oncelog"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The broker is stopped or recovering"
          runbook: docs/guides/operations.md#crash-or-power-loss
      - alert: OncelogCorruptLog
        expr: oncelog_damaged_logs > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A log is corrupt or has lost records"
          runbook: docs/guides/operations.md#what-to-do-after-a-loss
      - alert: OncelogDiskFailed
        expr: oncelog_directory_failed > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.directory }} is offline"
          runbook: docs/guides/operations.md#failed-disk
      - alert: OncelogDiskStalled
        expr: oncelog_directory_stalled_seconds > 10
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.directory }} completes no writes"
          runbook: docs/guides/operations.md#failed-disk
      - alert: OncelogPartitionsOffline
        expr: oncelog_offline_partitions > 0 or oncelog_log_failed > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Partitions are not served"
          runbook: docs/guides/operations.md#symptoms
      - alert: OncelogDiskFull
        expr: oncelog_directory_full > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.directory }} refuses appends"
          runbook: docs/guides/operations.md#full-disk
      - alert: OncelogDiskFilling
        expr: predict_linear(oncelog_directory_free_bytes[1h], 14400) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.directory }} will be full within four hours"
          runbook: docs/guides/operations.md#full-disk
      - alert: OncelogMaintenanceFailing
        expr: oncelog_log_maintenance_failures > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.task }} task of {{ $labels.topic }}-{{ $labels.partition }} keeps failing"
          runbook: docs/guides/operations.md#symptoms
      - alert: OncelogHangingTransaction
        expr: oncelog_log_oldest_open_transaction_seconds > 900
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A transaction blocks consumers of {{ $labels.topic }}-{{ $labels.partition }}"
          runbook: docs/guides/operations.md#hanging-transaction
      - alert: OncelogProduceErrors
        expr: rate(oncelog_request_errors_total{api="Produce"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Produce fails with {{ $labels.error }}"
          runbook: docs/reference/broker.md#limits-and-errors
      - alert: OncelogConnectionsRefused
        expr: rate(oncelog_refused_connections_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A connection limit is reached"
          runbook: docs/reference/broker.md#limits-and-errors
      - alert: OncelogLoopLag
        expr: histogram_quantile(0.9, rate(oncelog_loop_lag_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The network loops are overloaded"
          runbook: docs/reference/broker.md#threads
      - alert: OncelogConsumerLagGrowing
        expr: deriv(oncelog_group_lag_records[15m]) > 0 and oncelog_group_lag_records > 1000
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} is falling behind"
          runbook: docs/guides/operations.md#symptoms
      - alert: OncelogCertificateExpiring
        expr: oncelog_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.listener }} expires within two weeks"
          runbook: docs/guides/security.md#rotating-certificates
      - alert: OncelogUploadsBehind
        expr: >-
          min_over_time(oncelog_log_unuploaded_bytes[15m]) > 0
          and deriv(oncelog_log_unuploaded_bytes[15m]) >= 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Uploads of {{ $labels.topic }}-{{ $labels.partition }} are falling behind"
          runbook: docs/guides/tiered-storage.md#uploads-fall-behind
      - alert: OncelogRemoteDiverged
        expr: oncelog_log_remote_diverged > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The bucket contradicts {{ $labels.topic }}-{{ $labels.partition }}"
          runbook: docs/guides/tiered-storage.md#a-log-has-diverged
      - alert: OncelogRemoteBarred
        expr: oncelog_remote_barred > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found another node using its bucket"
          runbook: docs/guides/tiered-storage.md#a-node-is-fenced-from-the-bucket
      - alert: OncelogUnderMinIsr
        expr: oncelog_under_min_isr_partitions > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Partitions refuse acks=all"
          runbook: docs/guides/cluster.md#failures
      - alert: OncelogUnderReplicated
        expr: oncelog_under_replicated_partitions > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Replicas are out of sync"
          runbook: docs/guides/cluster.md#failures
      - alert: OncelogNoController
        expr: oncelog_broker_fenced > 0 or oncelog_controller_contact_age_seconds > 30
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The broker is fenced or cannot reach a controller"
          runbook: docs/guides/cluster.md#failures
      - alert: OncelogRepairUnfinished
        expr: oncelog_damaged_replicas + oncelog_incomplete_replicas > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Replicas are waiting for repair"
          runbook: docs/guides/cluster.md#damaged-replicas
