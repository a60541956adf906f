version: "3.8"
services:
  web:
    image: 42
    command: { a: b }
    ports: 80
    read_only: maybe
    hostname: a b
    stop_signal: SIGNOTHING
    stop_grace_period: 30
    cap_add: [NET_ADMIN, FLY]
    environment: text
    working_dir: app
    platform: windows/amd64
    labels: [=x, 7]
    init:
    user: 1000
    env_file: missing.env
    restart: sometimes
    depends_on: [web2, web2, nobody]
    networks: [nowhere]
    healthcheck:
      test: [curl, localhost]
      retries: 0
      interval: fast
    deploy:
      mode: global
      replicas: -1
      resources:
        limits: { cpus: 0, memory: 12 parsecs, pids: many }
        reservations: { pids: 3 }
      placement: { constraints: ["node.labels.a = b", "disk==ssd"] }
      restart_policy: { condition: always }
  web2:
  bad name: { image: x }
  list: [image, x]
