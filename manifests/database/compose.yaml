# PostgreSQL on one volume, and a dump of it every night. Backups older than two weeks are removed.
name: database

services:
  postgres:
    image: ${REGISTRY:-docker.io/library}/postgres:17
    environment:
      POSTGRES_PASSWORD_FILE: /run/secrets/password
    secrets: [password]
    volumes:
      - data:/var/lib/postgresql/data
    healthcheck:
      test: [CMD, pg_isready, -h, 127.0.0.1, -U, postgres]
      interval: 10s
      start_period: 1m
      start_interval: 500ms
    # Two servers on the same files would destroy them, so a replacement waits until the old one has ended.
    x-orc-identity: stable
    # The database runs on while the cluster's servers are away. Its volume keeps it on this node anyway.
    x-orc-fence-after: 24h
    stop_signal: SIGINT
    stop_grace_period: 30s
    deploy:
      resources:
        limits: { memory: 1G }
        reservations: { memory: 128M }

  backup:
    image: ${REGISTRY:-docker.io/library}/postgres:17
    secrets: [password]
    volumes:
      - backups:/backups
    command:
      - sh
      - -ec
      - |
        export PGPASSWORD="$$(cat /run/secrets/password)"
        file=/backups/$$(date +%Y-%m-%dT%H%M%S).dump
        pg_dump -h postgres -U postgres --format custom --file "$$file.part" postgres
        mv "$$file.part" "$$file"
        find /backups -name '*.dump' -mtime +14 -exec rm {} +
        echo "wrote $$file"
    x-orc-cron: "30 2 * * *"

volumes:
  data:
  backups:

secrets:
  # The cluster makes the password unless the variable has one. PostgreSQL reads it only at its first start.
  password: { environment: POSTGRES_PASSWORD, x-orc-generate: true }
