# Alerts for Prometheus. The names of the jobs are those of prometheus.yml.
groups:
  - name: orchestrator-cluster
    rules:
      - alert: OrchestratorNoLeader
        expr: sum(orchestrator_raft_leader) == 0 or absent(orchestrator_raft_leader)
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: The cluster has no leader and accepts no changes
          description: Containers run on. `orc cluster info` shows which servers cannot be reached.
      - alert: OrchestratorServerDown
        expr: up{job="orchestrator-servers"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The server {{ $labels.instance }} does not answer
          description: The cluster accepts changes only while a majority of its servers works.
      - alert: OrchestratorServerBehind
        expr: scalar(max(orchestrator_revision)) - orchestrator_revision > 1000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The server {{ $labels.instance }} is behind the others
          description: Its disk may be full or slow. `orc doctor` looks for the cause.
      - alert: OrchestratorLeaderChanges
        expr: max(changes(orchestrator_raft_term[15m])) > 3
        labels: { severity: warning }
        annotations:
          summary: The servers have chosen a new leader more than three times in 15 minutes
          description: Their disks or the network between them may be too slow.
      - alert: OrchestratorSlowCommits
        expr: histogram_quantile(0.99, sum by (le) (rate(orchestrator_commit_seconds_bucket[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Changes of the cluster take {{ $value | humanizeDuration }}
          description: Servers flush every change to their disks, so look at these first.
      - alert: OrchestratorStateBroken
        expr: increase(orchestrator_broken_laws_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: The server {{ $labels.instance }} found a contradiction in the state of the cluster
          description: This is a bug of Orchestrator. The log of the server has the details.

  - name: orchestrator-workers
    rules:
      - alert: OrchestratorNodeDown
        expr: max(orchestrator_nodes{status="NodeDown"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Workers that are down: {{ $value }}"
          description: Their replicas run elsewhere, except those with volumes. `orc node ls` names the workers.
      - alert: OrchestratorReplicasWait
        expr: max(orchestrator_replicas{state="Pending"}) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Replicas that no worker can take: {{ $value }}"
          description: "`orc ps` gives the reason for each."
      - alert: OrchestratorHttpErrors
        expr: >-
          sum by (service) (rate(orchestrator_http_requests_total{code=~"5.."}[5m]))
          / sum by (service) (rate(orchestrator_http_requests_total[5m])) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.service }} answers {{ $value | humanizePercentage }} of its requests with an error"
          description: "`orc logs {{ $labels.service }}` shows what the service says."
      - alert: OrchestratorCertificateOrderFails
        expr: max by (host) (orchestrator_certificate_order_failed) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: The cluster gets no certificate for {{ $labels.host }}
          description: "`orc doctor` shows the reason that the authority gives."
      - alert: OrchestratorCertificateExpires
        expr: min by (host) (orchestrator_certificate_expiry_timestamp_seconds) - time() < 10 * 86400
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The certificate for {{ $labels.host }} expires in {{ $value | humanizeDuration }}
          description: "`orc doctor` says how to renew it."
