# Alert rules for Prometheus. Scrape every member, with one job per cluster whose name begins with "essaim".
groups:
  - name: essaim
    rules:
      - alert: EssaimDaemonDown
        expr: up{job=~"essaim.*"} == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: 'essaimd on {{ $labels.instance }} does not answer'}
      - alert: EssaimNoMaster
        expr: max by (job) (essaim_master_known and essaim_member == 1) == 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: 'The cluster has no master'}
      - alert: EssaimQuorumAtRisk
        expr: essaim_voters_reachable <= essaim_voters_needed < essaim_voters and essaim_master == 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: 'The loss of one more voter would stop the cluster'}
      - alert: EssaimMemberUnreachable
        expr: max by (job, node) (essaim_member_reachable and on (job, instance) essaim_master == 1) == 0
        for: 2m
        labels: {severity: warning}
        annotations: {summary: 'The master cannot reach {{ $labels.node }}'}
      - alert: EssaimFinding
        expr: max by (job, code, about) (essaim_finding_open{severity="error"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: 'The doctor reports {{ $labels.code }}; run essaim doctor'}
      - alert: EssaimLedgerAlmostFull
        expr: max by (job) (essaim_ledger_used_bytes / essaim_ledger_user_limit_bytes) > 0.9
        for: 10m
        labels: {severity: warning}
        annotations: {summary: 'The ledger will soon refuse new keys'}
      - alert: EssaimStorageAlmostFull
        expr: essaim_storage_free_bytes / essaim_storage_size_bytes < 0.1
        for: 10m
        labels: {severity: warning}
        annotations: {summary: 'Storage {{ $labels.name }} on {{ $labels.instance }} is over 90 % full'}
      - alert: EssaimDrbdUnhealthy
        expr: min by (job, name) (essaim_drbd_healthy) == 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: 'DRBD resource {{ $labels.name }} needs attention'}
      - alert: EssaimOperationSlow
        expr: max by (job, operation) (essaim_operation_age_seconds) > 6 * 3600
        for: 5m
        labels: {severity: warning}
        annotations: {summary: 'Operation {{ $labels.operation }} has been open for six hours'}
