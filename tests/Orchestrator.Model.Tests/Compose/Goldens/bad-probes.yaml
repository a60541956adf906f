name: shop
services:
  web:
    image: web:1
    x-orc-probes:
      startup:
        interval: 5s
      readiness:
        http: localhost:8080/ready
        tcp: 80
      liveness:
        http:
          path: ready
          scheme: ftp
          status: 20
          headers: {"bad name": x}
        successes: 2
        timeout: 0s
  db:
    image: db:1
    x-orc-probes:
      startup:
        tcp: 70000
      readiness:
        grpc: {service: a}
        failures: 0
      liveness:
        exec: []
      alive: {}
