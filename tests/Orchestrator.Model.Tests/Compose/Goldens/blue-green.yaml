name: shop
services:
  web:
    image: web:2
    deploy:
      replicas: 3
      update_config:
        x-orc-blue-green: true
        x-orc-promote: manual
        x-orc-keep-old: 0s
        failure_action: rollback
