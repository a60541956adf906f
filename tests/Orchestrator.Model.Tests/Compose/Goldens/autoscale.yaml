name: shop
services:
  web:
    image: web:1
    deploy:
      x-orc-autoscale: {min: 2, max: 10, cpu: 70%}
  worker:
    image: worker:1
    deploy:
      replicas: 4
      resources:
        reservations: {cpus: "0.5", memory: 256M}
      x-orc-autoscale:
        max: 8
        memory: 80%
        down_after: 10m
        warmup: 1m
  shop:
    image: shop:1
    x-orc-http: {host: shop.example.com, port: 8080}
    deploy:
      x-orc-autoscale: {min: 2, max: 20, rps: 150}
