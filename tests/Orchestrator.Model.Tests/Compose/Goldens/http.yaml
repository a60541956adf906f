name: shop
services:
  web:
    image: web:1
    x-orc-http: {host: Shop.example.com, port: 8080, tls: shop_tls}
  auto:
    image: web:1
    x-orc-http: {host: auto.example.com, port: 80, tls: auto}
  api:
    image: api:1
    x-orc-http:
      - {host: shop.example.com, path: /api/, port: 9000, tls: shop_tls}
      - {host: "*.api.example.com", port: 9000, tls: off}
      - host: "*"
        path: /status
        port: 9001
secrets:
  shop_tls: { external: true }
