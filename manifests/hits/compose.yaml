# Two services: a page that counts its hits, and the redis that remembers them.
name: hits

services:
  web:
    build:
      context: .
      args: [BASE]
    environment:
      REDIS_HOST: redis
    ports:
      - "8080:5000"
    links:
      - redis
    depends_on:
      redis:
        condition: service_healthy
    healthcheck:
      test: ["CMD", "python3", "-c", "import urllib.request as u; u.urlopen('http://127.0.0.1:5000/healthz', timeout=2)"]
      interval: 5s
      timeout: 5s
      retries: 3
      start_period: 20s
      start_interval: 500ms
    deploy:
      replicas: 3
      resources:
        limits:
          memory: 256M
        reservations:
          memory: 64M

  redis:
    image: ${REGISTRY:-docker.io/library}/redis:8
    command: redis-server --bind 0.0.0.0 --protected-mode no --dir /data --appendonly yes --appendfsync always
    volumes:
      - data:/data
    healthcheck:
      test: ["CMD", "redis-cli", "ping"]
      interval: 5s
      timeout: 3s
      start_period: 10s
      start_interval: 250ms
    stop_grace_period: 5s

volumes:
  data:
    x-orc-standby: { max_loss: 20s }
