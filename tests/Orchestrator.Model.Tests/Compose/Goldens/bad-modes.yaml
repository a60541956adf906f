name: shop
services:
  logs:
    image: fluentd:1
    deploy: {mode: global, replicas: 3}
  other:
    image: fluentd:1
    deploy: {mode: everywhere}
