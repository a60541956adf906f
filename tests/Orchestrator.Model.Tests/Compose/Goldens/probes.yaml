name: shop
services:
  web:
    image: web:1
    x-orc-probes:
      startup:
        http: :8080/started
        initial_delay: 2s
        failures: 100
      readiness:
        http:
          port: 8443
          path: /ready?full=1
          scheme: https
          headers:
            Host: shop.example.org
          status: [200, 204]
        interval: 2s
        successes: 2
      liveness:
        grpc:
          port: 9000
          service: shop.v1.Cart
        timeout: 500ms
  db:
    image: db:1
    healthcheck:
      test: pg_isready
    x-orc-probes:
      startup:
        exec: pg_isready -q
      readiness:
        exec: [pg_isready, -q]
      liveness:
        tcp: 5432
  cache:
    image: cache:1
    x-orc-probes:
      readiness:
        http: https://:8443
      liveness:
        grpc: 9000
