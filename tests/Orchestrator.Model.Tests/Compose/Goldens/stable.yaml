name: shop
services:
  db:
    image: db:1
    volumes: [data:/data]
    stop_grace_period: 30s
    deploy:
      replicas: 3
      x-orc-identity: stable
      x-orc-fence-after: 1m
  cache:
    image: cache:1
    x-orc-identity: stable
  web:
    image: web:1
    x-orc-fence-after: 30s
volumes:
  data:
