services:
  web:
    image: web:1
    ports: ["80:8080", "443:8443"]
    x-orc-http:
      - {host: shop.example.com, port: 8080}
      - {host: shop.example.com, path: /, port: 8081}
      - {host: "https://shop.example.com", port: 8080}
      - {host: shop.example.com, path: cart, port: 0}
      - {host: "*", port: 80, tls: auto}
      - {host: b.example.com, port: 80, tls: nowhere}
      - {path: /x}
      - {host: c.example.com, port: 80, strip: true}
      - {host: d.example.com, port: 80, tls: on}
  api:
    image: api:1
    x-orc-http: {host: SHOP.example.com, port: 9000}
  hosted:
    image: api:1
    network_mode: host
    x-orc-http: {host: e.example.com, port: 9000}
  short:
    image: api:1
    x-orc-http: shop.example.com
