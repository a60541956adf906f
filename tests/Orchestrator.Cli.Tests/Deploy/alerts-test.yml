# Situations in which the alerts of deploy/monitoring must fire, for `promtool test rules`.
rule_files: [../../../deploy/monitoring/orchestrator-alerts.yml]
evaluation_interval: 15s
tests:
  - name: two servers are lost, and the third one is no leader
    interval: 15s
    input_series:
      - { series: 'up{job="orchestrator-servers", instance="a"}', values: "1x20" }
      - { series: 'up{job="orchestrator-servers", instance="b"}', values: "1 1 0x18" }
      - { series: 'orchestrator_raft_leader{instance="a"}', values: "0x20" }
      - { series: 'orchestrator_raft_leader{instance="b"}', values: "1 1 stale" }
    alert_rule_test:
      - { eval_time: 15s, alertname: OrchestratorNoLeader }
      - eval_time: 2m
        alertname: OrchestratorNoLeader
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: The cluster has no leader and accepts no changes
              description: Containers run on. `orc cluster info` shows which servers cannot be reached.
      - eval_time: 4m
        alertname: OrchestratorServerDown
        exp_alerts:
          - exp_labels: { severity: critical, job: orchestrator-servers, instance: b }
            exp_annotations:
              summary: The server b does not answer
              description: The cluster accepts changes only while a majority of its servers works.

  - name: one of ten answers of a service is an error
    interval: 15s
    input_series:
      - { series: 'orchestrator_http_requests_total{service="shop/web", code="200"}', values: "0+90x60" }
      - { series: 'orchestrator_http_requests_total{service="shop/web", code="502"}', values: "0+10x60" }
      - { series: 'orchestrator_http_requests_total{service="shop/api", code="200"}', values: "0+90x60" }
    alert_rule_test:
      - eval_time: 12m
        alertname: OrchestratorHttpErrors
        exp_alerts:
          - exp_labels: { severity: warning, service: shop/web }
            exp_annotations:
              summary: shop/web answers 10% of its requests with an error
              description: "`orc logs shop/web` shows what the service says."
