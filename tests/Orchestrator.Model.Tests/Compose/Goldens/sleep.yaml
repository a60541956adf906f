services:
  web:
    image: web
    depends_on: [db]
    x-orc-http: { host: shop.example.com, port: 80 }
    x-orc-sleep:
      after: 10m
      timeout: 30s
      queue: 50
      cpu: 20%
      ignore: [/healthz, /metrics]
  db:
    image: db
    x-orc-sleep: 1h
  worker:
    image: worker
    x-orc-sleep: { with: web }
  uncalled:
    image: worker
    x-orc-sleep: true
  mail:
    image: mail
    x-orc-sleep: false
