name: shop
services:
  web:
    image: web:1
    deploy:
      update_config:
        parallelism: -1
        failure_action: explode
        max_failure_ratio: 1.5
        order: sideways
        x-orc-canary: some
        x-orc-canary-traffic: 0.5
        x-orc-promote: never
        speed: fast
      rollback_config:
        failure_action: rollback
        delay: soon
