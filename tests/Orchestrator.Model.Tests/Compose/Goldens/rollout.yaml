name: shop
services:
  web:
    image: web:1
    deploy:
      replicas: 4
      update_config:
        parallelism: 2
        delay: 10s
        failure_action: rollback
        monitor: 30s
        max_failure_ratio: 0.25
        order: start-first
        x-orc-progress-deadline: 5m
        x-orc-canary: 1
        x-orc-canary-traffic: 5%
      rollback_config:
        parallelism: 0
        delay: 1s
        failure_action: continue
        monitor: 2s
        x-orc-run-again: true
        max_failure_ratio: "0.5"
        order: stop-first
