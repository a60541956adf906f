name: shop
services:
  logs:
    image: fluentd:1
    deploy: {mode: global, placement: {constraints: [node.role==agent]}}
  migrate:
    image: shop:1
    deploy: {mode: replicated-job, replicas: 3}
  clean:
    image: shop:1
    restart: "no"
    deploy: {mode: global-job}
