name: hits
services:
  web:
    image: flask-hits:1
    ports:
      - "8080:5000"
    environment:
      REDIS_HOST: redis
    depends_on: [redis]
    deploy:
      replicas: 3
  redis:
    image: "redis:${TAG}"
    command: ["redis-server", "--appendonly", "yes"]
    volumes:
      - data:/data
volumes:
  data:
