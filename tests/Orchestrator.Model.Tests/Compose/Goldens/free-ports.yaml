services:
  range: { image: shop:5, ports: ["8000-8010:80"] }
  udp: { image: shop:5, ports: ["5300:53/UDP"] }
  any: { image: shop:5, ports: ["0:80", { target: 81, published: 0 }] }
