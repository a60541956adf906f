name: shop
services:
  a:
    image: a:1
    deploy:
      x-orc-autoscale: {min: 2, max: many, cpu: 0.7, rps: 100}
  b:
    image: b:1
    deploy:
      mode: global
      x-orc-autoscale: {min: 5, max: 3, cpu: 70%}
  c:
    image: c:1
    deploy:
      replicas: 1
      x-orc-autoscale: {min: 2, max: 3, memory: 70%}
  d:
    image: d:1
    deploy:
      x-orc-autoscale: {min: 2}
