# The project that machines.sh deploys from its laptop.
x-postgres: &postgres
  image: 10.99.0.254:5000/postgres:1
  environment: {PATH: "/usr/lib/postgresql/15/bin:/usr/bin:/bin"}
services:
  web:
    build: .
    ports: ["8080:80"]
    volumes: ["./nginx.conf:/etc/nginx/nginx.conf"]
    depends_on: {migrate: {condition: service_completed_successfully}}
  sidecar:
    image: 10.99.0.254:5000/busybox:1
    command: sleep 99999
    init: true
    network_mode: service:web
  migrate:
    <<: *postgres
    command: psql -U postgres -h db -v ON_ERROR_STOP=1 -f /migrations/runs.sql
    volumes: ["./migrations:/migrations:ro"]
    depends_on: {db: {condition: service_healthy}}
  db:
    <<: *postgres
    command: /start-db
    stop_signal: SIGINT
    volumes: ["./data:/data", "./start-db:/start-db:ro"]
    healthcheck: {test: pg_isready -U postgres -h 127.0.0.1, interval: 1s, start_period: 2m}
