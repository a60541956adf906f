# Docker knows these words, and they have a plain meaning here.
services:
  always:
    image: shop:5
    deploy: { restart_policy: { condition: always } }
  job:
    image: shop:5
    deploy: { restart_policy: { condition: unless-stopped } }
  checked:
    image: shop:5
    healthcheck: { test: [CMD-SHELL, is_ready, -p, "5432"], start_period: 1d, interval: 1w2d }
  on-the-node:
    image: shop:5
    network_mode: host
    ports: ["8123:8123"]
  beside-it:
    image: shop:5
    ports: ["8123:8123"]
  monitor:
    image: shop:5
    networks: [machine]
    ports: ["8123:8123"]
  silent:
    image: shop:5
    networks: [nothing]
  old-bridge:
    image: shop:5
    networks: [docker0]
  payments:
    image: shop:5
    networks: [safe, open]
networks:
  machine: { external: true, name: host }
  nothing: { external: { name: none } }
  docker0: { external: true, name: bridge }
  safe: { driver: overlay, driver_opts: { encrypted: "yes" } }
  open: { driver_opts: { encrypted: "false" } }
