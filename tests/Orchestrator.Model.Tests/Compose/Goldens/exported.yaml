name: shop
services:
  web:
    image: registry.example.com:5000/shop/web:1.2
    command: serve --port 80
    environment: { PRICE: "5$$", SINCE: "2024-01-01", WORKERS: 4, EMPTY: "" }
    labels: [team=shop]
    ports: ["8000-8002:8000-8002", "127.0.0.1:53:53/udp", "9:9/sctp"]
    volumes: ["./site:/site:ro", "data:/data"]
    tmpfs: /tmp:size=64m,noexec
    secrets: [users, cert]
    pre_start: [{ command: migrate up, environment: { STEP: one } }]
    post_start: [{ command: warm up, user: root, working_dir: /site, privileged: true, environment: { A: b } }]
    pre_stop: [{ command: drain }]
    x-orc-drain: 90s
    x-orc-probes:
      readiness: { http: ":80/ready?key=1" }
    mem_limit: 512m
    x-orc-http:
      - host: shop.example.com
        path: /api
        match: prefix
        port: 80
        tls: cert
        allow: 10.0.0.0/8
        rate_limit: { requests: 10, per: 1m, burst: 3 }
        cors: { origins: "https://a.example.com", methods: PUT, headers: X-A, expose: X-B, credentials: true, max_age: 1h }
        max_body: 10m
        basic_auth: { users: users, realm: Shop, user_header: X-User, keep_header: true }
        forward_auth: { url: "http://proxy:9000/check", copy_headers: X-Name }
        strip_prefix: /api
        rewrite: { pattern: "^/v1/(.*)", to: "/$$1" }
        add_prefix: /inner
        request_headers: { X-Key: k, X-Gone: "" }
        response_headers: { X-Frame-Options: DENY }
        hsts: { max_age: 400d, subdomains: true, preload: true }
        compress: true
        sticky: { cookie: s, max_age: 1h, same_site: lax }
        scheme: https
        backend_tls: { ca: cert, name: web.internal }
      - host: old.example.com
        redirect: { to: "https://shop.example.com", permanent: true }
  proxy:
    image: envoy:1
    pid: service:web
    volumes_from: ["web:ro"]
    x-orc-allow: [web]
volumes:
  data:
secrets:
  users: { external: true }
  cert: { file: cert.pem }
